package io.tempo.core.ingest;

import java.time.Duration;

/**
 * Nothing was stored because memory, disk or the log cannot take more now; the same batch may be
 * taken later. With peers, the outcome can also be {@linkplain #mayBeStored unknown}.
 */
public final class IngestBackpressureException extends Exception {

    private static final long serialVersionUID = 1L;

    private final transient Duration retryAfter;
    private final boolean mayBeStored;

    /**
     * @param message what is full, and how full
     * @param retryAfter when another try is worth it
     */
    public IngestBackpressureException(String message, Duration retryAfter) {
        this(message, retryAfter, false);
    }

    private IngestBackpressureException(String message, Duration retryAfter, boolean mayBeStored) {
        super(message, null, false, false);
        this.retryAfter = retryAfter;
        this.mayBeStored = mayBeStored;
    }

    /** The same failure, after which some or all spans of the batch may be stored. */
    public IngestBackpressureException asUncertain() {
        return new IngestBackpressureException(getMessage(), retryAfter, true);
    }

    /** Whether spans may be stored after all, so that only the client should send them again. */
    public boolean mayBeStored() {
        return mayBeStored;
    }

    /** When another try is worth it. */
    public Duration retryAfter() {
        return retryAfter;
    }
}
