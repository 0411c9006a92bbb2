package io.tempo.core.ingest.kafka;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * Tracks the in-flight Kafka records of one push. One thread sends them and waits for the
 * acknowledgements, which Kafka's client delivers on any thread. Records that are too large for the
 * topic are returned, to be split and sent again.
 */
final class PushDelivery {

    /**
     * A record that the topic has refused as too large.
     *
     * @param partition the record's partition
     * @param parts the record's content
     * @param bytes the size of its value
     */
    record TooLarge(int partition, SpanLogEncoder.Parts parts, int bytes) {}

    private final Runnable onDone;

    // Guarded by this object.
    private int unanswered;
    private boolean complete;
    private Exception failure;
    private List<TooLarge> tooLarge = new ArrayList<>();

    /**
     * @param onDone run once, when all is sent and answered, by the thread that notices
     */
    PushDelivery(Runnable onDone) {
        this.onDone = onDone;
    }

    /** Counts one more record as in flight. */
    synchronized void sending() {
        unanswered++;
    }

    /** Completes one record; {@code failed} is null if it was acknowledged. */
    void answered(Exception failed) {
        boolean done;
        synchronized (this) {
            if (failed != null) {
                fail(failed);
            }
            unanswered--;
            if (unanswered == 0) {
                notifyAll();
            }
            done = complete && unanswered == 0;
        }
        if (done) {
            onDone.run();
        }
    }

    /** Completes a record that the topic has refused as too large, so that a retry cannot help. */
    void tooLarge(TooLarge record) {
        synchronized (this) {
            tooLarge.add(record);
        }
        answered(null);
    }

    /** Something else went wrong. */
    synchronized void fail(Exception failed) {
        if (failure == null) {
            failure = failed;
        }
    }

    /** Returns the first failure; null if there was none so far. */
    synchronized Exception failure() {
        return failure;
    }

    /** The records that were found too large since this was last asked. */
    synchronized List<TooLarge> takeTooLarge() {
        List<TooLarge> taken = tooLarge;
        tooLarge = new ArrayList<>();
        return taken;
    }

    /**
     * Waits until all that was sent is answered.
     *
     * @param deadlineNanos a value of {@link System#nanoTime}
     * @return whether it is
     */
    synchronized boolean await(long deadlineNanos) throws InterruptedException {
        while (unanswered > 0) {
            long left = deadlineNanos - System.nanoTime();
            if (left <= 0) {
                return false;
            }
            TimeUnit.NANOSECONDS.timedWait(this, left);
        }
        return true;
    }

    /** Marks that no more records will be sent. */
    void complete() {
        boolean done;
        synchronized (this) {
            complete = true;
            done = unanswered == 0;
        }
        if (done) {
            onDone.run();
        }
    }
}
