package io.tempo.core.ingest.kafka;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * The records of one push on their way. One thread sends them and waits for the answers; Kafka's
 * client answers on any thread. Records that the topic finds too large are given back, to be sent
 * in smaller ones.
 */
final class PushDelivery {

    /**
     * A record that the topic does not take.
     *
     * @param partition that it was for
     * @param parts what it has
     * @param bytes of its value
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

    /** One more record is on its way. */
    synchronized void sending() {
        unanswered++;
    }

    /** A record is answered; the failure is null if there is none. */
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

    /** A record is answered: the topic takes none so large, however often it is sent. */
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

    /** What went wrong first; null if nothing has so far. */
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
     * @param deadlineNanos of {@link System#nanoTime}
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

    /** No more records are sent. */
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
