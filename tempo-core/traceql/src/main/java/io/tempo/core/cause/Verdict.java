package io.tempo.core.cause;

import io.tempo.core.tempopb.TraceCause;

import java.util.List;
import java.util.Set;

/**
 * What became of the errors below a root, or below the spans that share one missing parent. If a
 * trace is stored in several blocks, each block can have several verdicts for it, which a query
 * then combines. Spans are named by their position within their trace.
 *
 * @param tops the root, or the spans whose parent is missing
 * @param outcome the outcome if these spans were a whole request
 * @param reach how far the error of the cause went
 * @param origins the spans in which errors began; the cause is the first, if there is one
 */
public record Verdict(List<Integer> tops, Outcome outcome, Reach reach, List<Origin> origins) {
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
     * An error, at the span in which it began.
     *
     * @param type the error without what differs between its occurrences: it has no span id or
     *     times, and placeholders for the ids and numbers in its message. Its chain lists the calls
     *     that passed it on
     * @param message the message as it was sent
     */
    public record Origin(int span, TraceCause type, String message, Set<Trait> traits) {}
}
