package io.tempo.blockbuilder;

import java.time.Clock;
import java.util.function.BooleanSupplier;

/**
 * Detects that another block-builder has committed a section while its blocks are being written
 * here. That takes a long pause of this process, so Kafka is asked only every few seconds.
 * Thread-safe.
 */
final class ForeignCommitDetector {
    private static final long INTERVAL_MILLIS = 10_000;

    private final Clock clock;
    private final BooleanSupplier isCommitted;
    private long askedMillis;
    private boolean fired;

    /** Begins to watch; {@code isCommitted} is called by one thread at a time. */
    ForeignCommitDetector(Clock clock, BooleanSupplier isCommitted) {
        this.clock = clock;
        this.isCommitted = isCommitted;
        this.askedMillis = clock.millis();
    }

    synchronized boolean hasFired() {
        if (!fired && Math.abs(clock.millis() - askedMillis) >= INTERVAL_MILLIS) {
            long now = clock.millis();
            fired = isCommitted.getAsBoolean();
            askedMillis = now;
        }
        return fired;
    }
}
