package io.tempo.livestore.kafka;

import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.tempo.core.ingest.kafka.LogPartition;
import io.tempo.core.ingest.kafka.ReadProgress;

import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.Optional;

/**
 * Whether a live-store that was started knows enough to be asked: it is a member of its group, and
 * has read its partitions up to the configured lag, or has tried to for long enough. Once it is
 * ready it stays so. Thread-safe.
 */
final class CatchUp {

    /** A backlog of no more records counts as none. */
    private static final long SMALL_BACKLOG = 1_000;

    private final Duration targetLag;
    private final Duration maxWait;
    private final Clock clock;
    private final Instant began;
    private volatile String missing = "no partitions are assigned yet";
    private volatile double seconds;

    CatchUp(KafkaLiveStoreSettings settings, Clock clock, MeterRegistry registry) {
        this.targetLag = settings.readinessTargetLag();
        this.maxWait = settings.readinessMaxWait();
        this.clock = clock;
        this.began = clock.instant();
        Gauge.builder("tempo_live_store_ready", () -> missing == null ? 1 : 0)
                .strongReference(true)
                .register(registry);
        Gauge.builder("tempo_live_store_catch_up_duration_seconds", () -> seconds)
                .strongReference(true)
                .register(registry);
    }

    /**
     * Looks how far it is.
     *
     * @param joined whether it has been given its partitions
     */
    void look(boolean joined, Collection<LogPartition> partitions) {
        if (missing == null) {
            return;
        }
        Duration waited = Duration.between(began, clock.instant());
        seconds = waited.toMillis() / 1e3;
        if (waited.compareTo(maxWait) >= 0) {
            missing = null;
        } else if (joined) {
            missing = targetLag.isZero() ? null : behind(partitions);
        }
    }

    private String behind(Collection<LogPartition> partitions) {
        for (LogPartition partition : partitions) {
            ReadProgress progress = partition.progress();
            boolean small =
                    progress.position() >= 0
                            && progress.end() >= 0
                            && progress.backlog() <= SMALL_BACKLOG;
            if (!small && progress.lag(clock.millis()).compareTo(targetLag) > 0) {
                return "partition %d has %,d unread records"
                        .formatted(partition.number(), progress.backlog());
            }
        }
        return null;
    }

    /** What it waits for; empty if it is ready. */
    Optional<String> missing() {
        return Optional.ofNullable(missing);
    }
}
