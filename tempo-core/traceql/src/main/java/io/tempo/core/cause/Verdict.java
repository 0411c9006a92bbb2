package io.tempo.core.cause;

import io.tempo.core.tempopb.TraceCause;

import java.util.List;
import java.util.Set;

/**
 * What became of the errors below a root, or below the spans that share one missing parent. A
 * fragment of a split trace can have several verdicts, which can be combined with the verdicts of
 * the trace's other fragments. Spans are named by their position within their trace.
 *
 * @param tops the root, or the spans whose parent is missing
 * @param outcome the outcome if these spans were a whole request
 * @param reach how far the error of the cause went
 * @param origins the spans in which errors began; the cause is the first, if there is one
 */
public record Verdict(List<Integer> tops, Outcome outcome, Reach reach, List<Origin> origins) {
    /** Which kind of span the error of a cause reached. The order is part of the stored format. */
    public enum Reach {
        /** A top span admits the failure, and hands it to its parent. */
        TOP,
        /**
         * A consumer admits the failure, which fails the request whatever the consumer's parent
         * reports.
         */
        CONSUMER,
        /** There is no cause, or no span admits its error. */
        OTHER
    }

    /** What is known of an error. The order is part of the stored format. */
    public enum Trait {
        /** The error made the request fail. */
        CAUSE,
        /** The trace leaves open whether the error made the request fail. */
        UNCERTAIN,
        /** The span is a call, and has no span below it. */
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
     * @param type what the error shares with the others of its group: a masked message, and as its
     *     chain the calls that passed it on, but no span id or times
     * @param message the message as it was sent
     */
    public record Origin(int span, TraceCause type, String message, Set<Trait> traits) {}
}
