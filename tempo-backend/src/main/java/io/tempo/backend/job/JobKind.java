package io.tempo.backend.job;

import java.util.Locale;

/** The purpose of a job. */
public enum JobKind {
    /** Several blocks become one. */
    COMPACTION,
    /** Drops expired traces. */
    RETENTION,
    /** Finds or drops the traces of a redaction. */
    REDACTION,
    /** Makes indexes or a day file; changes no block. */
    INDEX;

    /** The name in sentences: {@code compaction}. */
    public String text() {
        return name().toLowerCase(Locale.ROOT);
    }

    /**
     * The kind with a {@link #text}.
     *
     * @throws IllegalArgumentException if there is none
     */
    public static JobKind of(String text) {
        return valueOf(text.toUpperCase(Locale.ROOT));
    }

    /** The name in metrics and in {@code tempopb.JobType}. */
    public String label() {
        return "JOB_TYPE_" + name();
    }
}
