package io.tempo.backend.scheduler.state;

import io.tempo.backend.job.ExpiredTraces;
import io.tempo.core.config.OverrideLimits.TraceRetention;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The expiry times of a block's traces.
 *
 * @param end the end of the block's last span
 * @param others the retention of traces that match no rule; zero for ever
 * @param traces rules; the first that matches a trace decides
 */
public record BlockExpiry(Instant end, Duration others, List<TraceRetention> traces) {

    private boolean isExpired(Duration retention, Instant now) {
        return !retention.isZero() && end.plus(retention).isBefore(now);
    }

    private Stream<Duration> retentions() {
        return Stream.concat(Stream.of(others), traces.stream().map(TraceRetention::retention));
    }

    /** Whether all traces have expired, whatever queries find. */
    public boolean isOver(Instant now) {
        return retentions().allMatch(retention -> isExpired(retention, now));
    }

    /** The latest expiry time that has passed; empty if none has. */
    public Optional<Instant> lastExpiry(Instant now) {
        return retentions()
                .filter(retention -> isExpired(retention, now))
                .map(end::plus)
                .max(Instant::compareTo);
    }

    /** Returns a selection of the traces that have expired; null if none has. */
    public ExpiredTraces expired(Instant now) {
        if (lastExpiry(now).isEmpty()) {
            return null;
        }
        return new ExpiredTraces(
                traces.stream()
                        .map(t -> new ExpiredTraces.Rule(t.query(), isExpired(t.retention(), now)))
                        .toList(),
                isExpired(others, now));
    }
}
