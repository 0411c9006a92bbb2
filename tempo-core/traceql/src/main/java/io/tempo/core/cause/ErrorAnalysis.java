package io.tempo.core.cause;

import io.tempo.core.tempopb.TraceCause;

import java.util.List;
import java.util.Set;

/**
 * The analysis of the errors in one subtree of a trace: where they began, and whether they failed
 * the request. The subtree is that of the root, or that of the spans whose common parent is in
 * another block. So a trace that is stored in several blocks has several verdicts, which a query
 * combines. Spans are identified by their position within their trace.
 *
 * @param tops the topmost spans of the subtree
 * @param outcome the outcome that the request would have if it had no other spans
 * @param reach how far up the error that caused the failure was passed
 * @param origins the errors, at the spans in which they began; the cause of the failure comes first
 */
public record ErrorAnalysis(
        List<Integer> tops, TraceOutcome outcome, Reach reach, List<Origin> origins) {
    /**
     * How far up the error that failed a request was passed. The order is part of the stored
     * format.
     */
    public enum Reach {
        /**
         * The root reports the failure, or a span whose parent is missing does and so passes it on
         * to that parent.
         */
        TOP,
        /**
         * A consumer span reports the failure, which fails the request whatever the consumer's
         * parent reports.
         */
        CONSUMER,
        /**
         * The request did not fail, or neither a topmost span nor a consumer span reports the
         * failure.
         */
        OTHER
    }

    /**
     * A yes-or-no property of an error, or of the span in which it began. The order is part of the
     * stored format.
     */
    public enum Trait {
        /** The error made the request fail. */
        CAUSE,
        /** The trace leaves open whether the error made the request fail. */
        UNCERTAIN,
        /**
         * The span is a client or producer span without children, so the callee's span may be
         * missing.
         */
        LACKS_CALLEE,
        /** The error's text or code says that time ran out. */
        TIMEOUT,
        /** The error's text says that a connection was closed. */
        HANG_UP,
        /** The error's text or code says that the work was cancelled. */
        CANCELLATION,
        /** The span is a client's call without a response. */
        UNANSWERED,
        /** The error has an exception or a message, and not only a code. */
        TEXT
    }

    /**
     * An error, with the span in which it began.
     *
     * @param type the properties that all occurrences of this error share. It has no span ID or
     *     times, and its message has placeholders for IDs and numbers. Its {@code chain} lists the
     *     calls that propagated the error
     * @param message the message as it was sent
     */
    public record Origin(int span, TraceCause type, String message, Set<Trait> traits) {}
}
