package io.tempo.core.ingest.kafka;

import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * The size up to which records are packed: the configured size, or a smaller one for a few minutes
 * after the topic has refused a record, so that later pushes do not fail the same way. Brokers
 * limit compressed batches without reporting the limit; a raised limit is noticed after those
 * minutes. Thread-safe.
 */
final class RecordSizeLimit {

    static final long REMEMBERED_NANOS = TimeUnit.MINUTES.toNanos(5);

    /** The lower bound, so that one unusual push cannot make all records tiny. */
    private static final int LEAST_BYTES = 64 << 10;

    private final int configured;
    private final LongSupplier nanoTime;
    private int learned;
    private long learnedNanos;

    /**
     * @param configured bytes of a value
     * @param nanoTime a monotonic clock, such as {@link System#nanoTime}
     */
    RecordSizeLimit(int configured, LongSupplier nanoTime) {
        this.configured = configured;
        this.nanoTime = nanoTime;
        this.learned = configured;
    }

    /** Bytes of a value that holds more than one span, at most. */
    synchronized int bytes() {
        if (learned < configured && nanoTime.getAsLong() - learnedNanos >= REMEMBERED_NANOS) {
            learned = configured;
        }
        return learned;
    }

    /** Records that the topic refused a value of this size. */
    synchronized void refused(int bytes) {
        int smaller = Math.max(LEAST_BYTES, bytes / 2);
        if (smaller < bytes()) {
            learned = smaller;
            learnedNanos = nanoTime.getAsLong();
        }
    }
}
