package io.tempo.backend.job;

import java.util.Locale;

/** The purpose of a job. */
public enum JobKind {
    /** Merges several blocks into one. */
    COMPACTION,
    /** Drops expired traces. */
    RETENTION,
    /** Finds or drops the traces of a redaction. */
    REDACTION,
    /** Builds block indexes or a day file, and changes no block. */
    INDEX;

    /** The name in sentences: {@code compaction}. */
    public String text() {
        return name().toLowerCase(Locale.ROOT);
    }

    /**
     * The kind with a {@link #text}.
     *
     * @throws IllegalArgumentException if no kind has this name
     */
    public static JobKind of(String text) {
        return valueOf(text.toUpperCase(Locale.ROOT));
    }

    /** The name in metrics and in {@code tempopb.JobType}. */
    public String label() {
        return "JOB_TYPE_" + name();
    }
}
