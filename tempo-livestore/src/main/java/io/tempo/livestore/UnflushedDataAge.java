package io.tempo.livestore;

import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.UUID;
import java.util.function.LongSupplier;

/**
 * Measures in running time how long a live-store has had spans that are in no stored block.
 * Thread-safe.
 */
final class UnflushedDataAge {
    private final LongSupplier nanoTime;

    /** For each unstored block, a time before its first span arrived. */
    private Map<UUID, Long> sinceNanos = Map.of();

    private long measuredNanos;

    UnflushedDataAge(LongSupplier nanoTime) {
        this.nanoTime = nanoTime;
        this.measuredNanos = nanoTime.getAsLong();
    }

    /**
     * Returns an upper bound on the age, which is too high by at most the time between two calls.
     */
    synchronized Duration of(LiveStore store) {
        long now = nanoTime.getAsLong();
        Map<UUID, Long> unstored = new HashMap<>();
        store.tenants().stream()
                .flatMap(tenant -> store.unstored(tenant).stream())
                .forEach(block ->
                        unstored.put(block, sinceNanos.getOrDefault(block, measuredNanos)));
        sinceNanos = unstored;
        measuredNanos = now;
        return Duration.ofNanos(
                unstored.values().stream().mapToLong(since -> now - since).max().orElse(0));
    }
}
