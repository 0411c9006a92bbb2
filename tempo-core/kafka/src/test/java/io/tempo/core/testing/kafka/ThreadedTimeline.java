package io.tempo.core.testing.kafka;

import org.apache.kafka.common.errors.InterruptException;

import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

/**
 * Time that passes in real time, and by {@link #advance}. Clients run on their own threads and wait
 * for each other; one more thread runs the due events.
 */
final class ThreadedTimeline extends Timeline {

    private final long startMillis = System.currentTimeMillis();
    private final long startNanos = System.nanoTime();
    private volatile long skippedMillis;
    private long processed = -1;
    private long changes;
    private boolean closed;

    ThreadedTimeline() {
        Thread.ofVirtual().name("simulated-kafka").start(this::run);
    }

    private void run() {
        boolean open = true;
        while (open) {
            open = locked(this::work);
        }
    }

    private boolean work() {
        try {
            while (!closed && processed == changes && nextMillis() > millis()) {
                changed.await(Math.max(1, nextMillis() - millis()), TimeUnit.MILLISECONDS);
            }
        } catch (InterruptedException e) {
            throw new IllegalStateException("nobody interrupts this thread", e);
        }
        processed = changes;
        process();
        return !closed;
    }

    @Override
    long millis() {
        long passed = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - startNanos);
        return startMillis + skippedMillis + passed;
    }

    @Override
    boolean await(BooleanSupplier condition, long mostMillis) {
        long deadline = deadline(mostMillis);
        try {
            while (!condition.getAsBoolean()) {
                long left = deadline - millis();
                if (left <= 0) {
                    return false;
                }
                changed.await(left, TimeUnit.MILLISECONDS);
            }
            return true;
        } catch (InterruptedException e) {
            throw new InterruptException(e);
        }
    }

    @Override
    void changed() {
        changes++;
        changed.signalAll();
    }

    @Override
    @SuppressWarnings("NonAtomicVolatileUpdate") // with the lock held
    void advance(Duration by) {
        locked(() -> {
            skippedMillis += by.toMillis();
            changed();
        });
    }

    @Override
    void settle() {
        // The other thread does.
    }

    @Override
    public void close() {
        locked(() -> {
            closed = true;
            changed();
        });
    }
}
