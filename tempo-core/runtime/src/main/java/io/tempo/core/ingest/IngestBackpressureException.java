package io.tempo.core.ingest;

import java.time.Duration;
import java.util.Optional;

/**
 * Thrown if a batch was not stored because memory, disk or the log is full; it may be accepted
 * later. With replicas, the outcome can also be {@linkplain #mayBeStored unknown}.
 */
public final class IngestBackpressureException extends Exception {

    private static final long serialVersionUID = 1L;

    private final transient Duration retryAfter;
    private final boolean mayBeStored;

    /** The tenant's limit that caused the refusal; null if it had another cause. */
    private final String tenantLimit;

    /**
     * @param message what is full, and how full
     * @param retryAfter when another try is worth it
     */
    public IngestBackpressureException(String message, Duration retryAfter) {
        this(message, retryAfter, false, null);
    }

    private IngestBackpressureException(String message, Duration retryAfter, boolean mayBeStored, String tenantLimit) {
        super(message, null, false, false);
        this.retryAfter = retryAfter;
        this.mayBeStored = mayBeStored;
        this.tenantLimit = tenantLimit;
    }

    /**
     * The refusal of a tenant that has reached one of its own limits.
     *
     * @param reason the label {@code reason} of {@code tempo_discarded_spans_total}
     */
    public static IngestBackpressureException ofTenantLimit(String reason, String message, Duration retryAfter) {
        return new IngestBackpressureException(message, retryAfter, false, reason);
    }

    /** The reason given to {@link #ofTenantLimit}; empty if the server itself lacks capacity. */
    public Optional<String> tenantLimit() {
        return Optional.ofNullable(tenantLimit);
    }

    /** Returns a copy that says that some or all spans of the batch may have been stored. */
    public IngestBackpressureException asUncertain() {
        return new IngestBackpressureException(getMessage(), retryAfter, true, tenantLimit);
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
