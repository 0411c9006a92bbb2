package io.tempo.core.storage.bucket;

import java.time.Duration;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Distinguishes an unresponsive bucket from a dead connection or a slow object, by listing one name
 * on a new connection. The probe is asynchronous, and reports a response to the {@link
 * BucketOutageDetector}. Thread-safe.
 */
final class BucketProbe implements AutoCloseable {

    private final Bucket bucket;
    private final Bucket.Listing listing;
    private final BucketOutageDetector outage;
    private final Duration interval;
    private final AtomicBoolean isRepeating = new AtomicBoolean();
    private long sentAt;
    private volatile boolean isClosed;

    BucketProbe(Bucket bucket, String prefix, BucketOutageDetector outage, Duration interval) {
        this.bucket = bucket;
        this.listing = new Bucket.Listing(prefix, false, null, null, 1);
        this.outage = outage;
        this.interval = interval;
        this.sentAt = System.nanoTime() - interval.toNanos();
    }

    /**
     * Sends a probe unless one was sent within the interval. Either way, later requests use no
     * connection that is older than the interval.
     */
    synchronized void sendIfDue() {
        long now = System.nanoTime();
        if (!isClosed && now - sentAt >= interval.toNanos()) {
            sentAt = now;
            // A firewall that has forgotten one idle connection has usually forgotten them all.
            bucket.reconnect();
            Thread.ofPlatform().daemon().name("bucket-probe").start(() -> send(now));
        }
    }

    private void send(long sent) {
        try {
            var _ = bucket.list(listing);
        } catch (BucketException e) {
            if (e.kind() == BucketException.Kind.TRANSIENT) {
                return;
            }
        } catch (IllegalStateException closedMeanwhile) {
            return;
        }
        outage.answered(sent, System.nanoTime());
    }

    /** Keeps probing while reads are refused, since they cannot end the outage themselves. */
    void repeatWhileSilent() {
        if (!isClosed && outage.refusal().isPresent() && isRepeating.compareAndSet(false, true)) {
            Thread.ofVirtual().name("bucket-probes").start(this::repeat);
        }
    }

    private void repeat() {
        try {
            while (!isClosed && outage.refusal().isPresent()) {
                sendIfDue();
                Thread.sleep(interval.dividedBy(5));
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } finally {
            isRepeating.set(false);
        }
    }

    @Override
    public synchronized void close() {
        isClosed = true;
    }
}
