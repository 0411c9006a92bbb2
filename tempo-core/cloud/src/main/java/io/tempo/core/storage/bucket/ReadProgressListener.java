package io.tempo.core.storage.bucket;

import java.util.Optional;

/** Lets a {@link Bucket} report that the response to a read is arriving. Thread-safe. */
public final class ReadProgressListener {

    private static final ScopedValue<ReadProgressListener> CURRENT = ScopedValue.newInstance();

    private final BucketOutageDetector outage;
    private volatile long lastNanos;
    private volatile boolean isUnobserved;

    ReadProgressListener(BucketOutageDetector outage, long sentNanos) {
        this.outage = outage;
        this.lastNanos = sentNanos;
    }

    /** The progress of the read that this thread runs; empty outside of one. */
    public static Optional<ReadProgressListener> current() {
        return CURRENT.isBound() ? Optional.of(CURRENT.get()) : Optional.empty();
    }

    void track(Runnable read) {
        ScopedValue.where(CURRENT, this).run(read);
    }

    /** Some bytes of the body have arrived. */
    void advanced() {
        lastNanos = System.nanoTime();
        outage.answered(lastNanos);
    }

    /** The headers have arrived, and the vendor's library reads the body without reporting. */
    public void continuesUnobserved() {
        isUnobserved = true;
    }

    /** The nanoseconds for which the read is known to have received nothing. */
    long stalledNanos(long now) {
        return isUnobserved ? 0 : now - lastNanos;
    }
}
