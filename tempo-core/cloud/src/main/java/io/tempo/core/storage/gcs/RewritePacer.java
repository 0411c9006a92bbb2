package io.tempo.core.storage.gcs;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;

import io.tempo.core.storage.bucket.BucketException;

import java.time.Duration;

/**
 * Limits how often this process changes one object. GCS allows one change per second to an object
 * name, and returns 429 for more (Cloud Storage documentation, "Quotas & limits"). Changes by other
 * processes can still be throttled, and are then retried. Thread-safe.
 */
final class RewritePacer {

    private final Duration interval;

    /** The {@link System#nanoTime} from which each recently written object may change again. */
    private final Cache<String, Long> due;

    RewritePacer(Duration interval) {
        this.interval = interval;
        this.due = Caffeine.newBuilder().expireAfterWrite(interval).executor(Runnable::run).build();
    }

    /** Sends a request that writes an object, once that is allowed. */
    <T> T write(String name, GcsFailures.Call<T> request) throws BucketException {
        await(name);
        try {
            T result = GcsFailures.send(request);
            changed(name);
            return result;
        } catch (BucketException e) {
            if (e.kind() == BucketException.Kind.TRANSIENT) {
                // Perhaps only the response was lost.
                changed(name);
            }
            throw e;
        }
    }

    private void changed(String name) {
        due.put(name, System.nanoTime() + interval.toNanos());
    }

    /** Waits until an object may change. */
    void await(String name) throws BucketException {
        Long nanos = due.getIfPresent(name);
        if (nanos != null) {
            try {
                Thread.sleep(Duration.ofNanos(nanos - System.nanoTime()));
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                throw new BucketException(BucketException.Kind.OTHER, "interrupted", e);
            }
        }
    }
}
