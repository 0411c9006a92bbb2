package io.tempo.backend.scheduler;

import io.tempo.core.storage.NoSuchObjectException;
import io.tempo.core.storage.ObjectStore;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;

/**
 * Detects Grafana Tempo's own scheduler, which may work on the same bucket and ignores the lease.
 * Two schedulers that merge and delete the same blocks would lose data.
 */
final class ForeignSchedulerDetector {

    /**
     * The name of Tempo's job list, which it writes every minute ({@code backend_flush_interval}).
     */
    static final String STATE = "work.json";

    /** Tempo's scheduler counts as running for this long after its last write. */
    static final Duration SILENCE = Duration.ofMinutes(10);

    private ForeignSchedulerDetector() {}

    /** The time of its last write; empty if it has never used this store. */
    static Optional<Instant> lastSeen(ObjectStore objects) throws IOException {
        try {
            return Optional.of(objects.stat(STATE).modified());
        } catch (NoSuchObjectException none) {
            return Optional.empty();
        }
    }
}
