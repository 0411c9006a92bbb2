package io.tempo.backend.scheduler.retention;

import io.tempo.backend.scheduler.state.Clocks;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.time.Duration;
import java.time.Instant;

/**
 * Detects jumps of the wall clock, so that a clock that is briefly a year ahead does not make
 * retention delete a year of data. Thread-safe.
 */
final class ClockJumpDetector {

    private static final Logger LOG = LoggerFactory.getLogger(ClockJumpDetector.class);
    private static final Duration TOLERANCE = Duration.ofMinutes(5);
    private static final Duration DISTRUST = Duration.ofHours(1);

    private final Clocks clocks;
    private Instant last;
    private long lastNanos;
    private boolean distrusted;
    private long distrustedSince;

    ClockJumpDetector(Clocks clocks) {
        this.clocks = clocks;
        this.last = clocks.now();
        this.lastNanos = clocks.nanos();
    }

    /** Whether no clock jump was detected in the last hour of running time. */
    synchronized boolean isSteady() {
        Instant now = clocks.now();
        long nanos = clocks.nanos();
        Duration jump = Duration.between(last.plusNanos(nanos - lastNanos), now);
        if (jump.abs().compareTo(TOLERANCE) > 0) {
            LOG.warn(
                    "the clock jumped from {} to {}; retention by age is paused for an hour. Unless"
                            + " this host was asleep, check its time synchronization",
                    now.minus(jump),
                    now);
            distrusted = true;
            distrustedSince = nanos;
        } else if (distrusted && clocks.hasPassed(DISTRUST, distrustedSince)) {
            distrusted = false;
        }
        last = now;
        lastNanos = nanos;
        return !distrusted;
    }
}
