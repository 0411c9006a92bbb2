package io.tempo.livestore;

import io.tempo.core.retry.Backoff;

import java.time.Duration;
import java.time.Instant;

/** When work that failed is tried again. Thread-safe. */
final class Retry {

    private final Backoff backoff = new Backoff(Duration.ofSeconds(30), Duration.ofSeconds(120));
    private boolean queued;

    /** Whether the work is to be queued now; says so once until it has failed. */
    synchronized boolean claim(Instant now) {
        if (queued || !backoff.isDue(now)) {
            return false;
        }
        queued = true;
        return true;
    }

    /** The work has failed and will be tried again; gives after how long. */
    synchronized Duration postpone(Instant now) {
        queued = false;
        return backoff.failed(now);
    }

    /** Makes the work due, if it waits. */
    synchronized void hurry() {
        backoff.hurry();
    }

    synchronized int failures() {
        return backoff.failures();
    }
}
