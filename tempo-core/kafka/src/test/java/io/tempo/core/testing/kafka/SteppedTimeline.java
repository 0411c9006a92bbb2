package io.tempo.core.testing.kafka;

import java.time.Duration;
import java.time.Instant;
import java.util.function.BooleanSupplier;

/**
 * Simulated time that stands still until a client waits, and then jumps to the next due event. For
 * one thread, which never blocks, so a run is deterministic.
 */
final class SteppedTimeline extends Timeline {

    private volatile long now;

    SteppedTimeline(Instant start) {
        now = start.toEpochMilli();
    }

    @Override
    long millis() {
        return now;
    }

    @Override
    boolean await(BooleanSupplier condition, long mostMillis) {
        long deadline = deadline(mostMillis);
        while (true) {
            process();
            if (condition.getAsBoolean()) {
                return true;
            }
            if (now >= deadline) {
                return false;
            }
            now = Math.max(now, Math.min(deadline, nextMillis()));
        }
    }

    @Override
    void changed() {
        // A waiting client checks its condition again anyway.
    }

    @Override
    void advance(Duration by) {
        locked(() -> await(() -> false, by.toMillis()));
    }

    @Override
    void settle() {
        locked(() -> await(() -> !hasQuestions(), Long.MAX_VALUE));
    }

    @Override
    public void close() {
        // There is no thread.
    }
}
