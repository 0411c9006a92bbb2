package io.tempo.core.cause;

import java.util.Arrays;
import java.util.Locale;

/** How the request of a trace ended. */
public enum TraceOutcome {
    /** The outcome of every span is ok. */
    NO_ERRORS,
    /** The request failed, and {@link RootCauseFinder} names the span that made it fail. */
    FAILED,
    /**
     * The request was answered with HTTP 4xx or a gRPC code of that meaning. {@link
     * RootCauseFinder} names the span in which the refusal began.
     */
    REFUSED,
    /** The caller stopped waiting. The cause is the span at which the work was broken off. */
    CANCELLED,
    /** The request succeeded despite its errors. */
    HANDLED,
    /** The trace does not say whether its errors did harm. */
    UNDECIDED,
    /**
     * The trace has errors, but is no request; an example is a worker's failed poll. See {@link
     * BackgroundTraceDetector}.
     */
    BACKGROUND;

    /** The outcome as API responses spell it, such as {@code failed}; "" for {@link #NO_ERRORS}. */
    public String word() {
        return this == NO_ERRORS ? "" : name().toLowerCase(Locale.ROOT);
    }

    /** Parses the text that {@link #word} returns. */
    static TraceOutcome of(String word) {
        return Arrays.stream(values())
                .filter(one -> one.word().equals(word))
                .findFirst()
                .orElse(UNDECIDED);
    }
}
