package io.tempo.core.cause;

import java.util.Arrays;
import java.util.Locale;

/** How the request of a trace ended. */
public enum Outcome {
    /** The outcome of every span is ok. */
    NO_ERRORS,
    /** The request failed. It has a cause. */
    FAILED,
    /** The request was answered with HTTP 4xx or a gRPC code of that meaning. It has a cause. */
    REFUSED,
    /** The caller stopped waiting. The cause is the span at which the work was broken off. */
    CANCELLED,
    /** The request succeeded despite its errors. */
    HANDLED,
    /** The trace does not say whether its errors did harm. */
    UNDECIDED,
    /** The trace has errors, but is no request; see {@link Background}. It may have a cause. */
    BACKGROUND;

    /** The outcome as answers spell it, such as {@code failed}; "" for {@link #NO_ERRORS}. */
    public String word() {
        return this == NO_ERRORS ? "" : name().toLowerCase(Locale.ROOT);
    }

    /**
     * Reads a {@link #word}. Queriers of earlier releases send no word, so the outcome then follows
     * from the errors that they send.
     */
    static Outcome of(String word, boolean hasCause, boolean hasOtherErrors) {
        if (word.isEmpty()) {
            return hasCause ? FAILED : hasOtherErrors ? HANDLED : NO_ERRORS;
        }
        return Arrays.stream(values())
                .filter(one -> one.word().equals(word))
                .findFirst()
                .orElse(UNDECIDED);
    }
}
