package io.tempo.core.ingest.kafka.client;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.locks.LockSupport;
import java.util.function.LongSupplier;

/**
 * Notices that the wall clock was set back. The timers of Kafka's clients then stand still until it
 * has reached the latest time that they have seen. A thread reads the clock every second while
 * there are listeners. Thread-safe.
 */
final class ClockRollbackDetector {

    private static final Logger LOG = LoggerFactory.getLogger(ClockRollbackDetector.class);

    /** Smaller clock steps are ignored, since the stall ends before any session expires. */
    private static final long TOLERATED_MILLIS = 5_000;

    private static final Duration INTERVAL = Duration.ofSeconds(1);

    private final LongSupplier wallMillis;
    private final Set<Runnable> listeners = new HashSet<>();
    private long latestMillis;
    private boolean watching;

    ClockRollbackDetector(LongSupplier wallMillis) {
        this.wallMillis = wallMillis;
    }

    /** Adds a listener, which must not block. */
    synchronized void add(Runnable listener) {
        listeners.add(listener);
        if (!watching) {
            watching = true;
            latestMillis = wallMillis.getAsLong();
            Thread.ofPlatform().daemon().name("kafka-clock-watch").start(this::watch);
        }
    }

    synchronized void remove(Runnable listener) {
        listeners.remove(listener);
    }

    private void watch() {
        do {
            LockSupport.parkNanos(INTERVAL.toNanos());
            check();
        } while (keepWatching());
    }

    private synchronized boolean keepWatching() {
        watching = !listeners.isEmpty();
        return watching;
    }

    /** Reads the clock, and calls the listeners if it was set back. */
    synchronized void check() {
        long now = wallMillis.getAsLong();
        long behind = latestMillis - now;
        if (behind <= TOLERATED_MILLIS) {
            latestMillis = Math.max(latestMillis, now);
            return;
        }
        latestMillis = now;
        LOG.warn("the clock was set back by about {} s; recreating Kafka's clients", behind / 1000);
        List.copyOf(listeners).forEach(Runnable::run);
    }
}
