package io.tempo.querier.diagnosis.statistics;

/** How the frequency of an error compares with its baseline; see {@link ErrorFrequencies#trend}. */
public enum Trend {
    /** The baseline lacks the error, and that is not chance. */
    NEW,

    /** The error is much more frequent than in the baseline, and that is not chance. */
    GROWING,

    /** The baseline has the error, and it is not much more frequent now. */
    USUAL,

    /** There are too few requests or errors to tell. */
    UNCLEAR;

    public boolean isIncrease() {
        return this == NEW || this == GROWING;
    }
}
