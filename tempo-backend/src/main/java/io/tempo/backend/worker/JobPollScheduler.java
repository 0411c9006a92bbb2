package io.tempo.backend.worker;

import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.IntFunction;
import java.util.function.IntPredicate;

/**
 * Decides when a thread of a worker asks for a job. While polls find jobs, all threads for which
 * there is room may ask at once. Otherwise one asks, with back-off. Thread-safe.
 */
final class JobPollScheduler {

    private static final long URGENCY_CHECK_NANOS = Duration.ofSeconds(1).toNanos();

    private final IntPredicate hasRoomBeside;
    private final BooleanSupplier hasUrgentWork;
    private final IntFunction<Duration> backoff;
    private final Consumer<Duration> onIdle;

    /** Held by the thread that is next, so that the others need not wake up. */
    private final ReentrantLock next = new ReentrantLock();

    private int polls;
    private int jobs;
    private int misses;
    private boolean lastPollFoundJob;
    private long dueNanos = System.nanoTime();
    private boolean stopped;

    /**
     * Creates polls of which the first is due.
     *
     * @param hasRoomBeside whether a job may begin beside so many others, at least one
     * @param backoff the pause after so many polls in a row without a job
     * @param onIdle receives the length of each pause during which no job runs
     */
    JobPollScheduler(
            IntPredicate hasRoomBeside,
            BooleanSupplier hasUrgentWork,
            IntFunction<Duration> backoff,
            Consumer<Duration> onIdle) {
        this.hasRoomBeside = hasRoomBeside;
        this.hasUrgentWork = hasUrgentWork;
        this.backoff = backoff;
        this.onIdle = onIdle;
    }

    /** Waits until the caller is to poll, and then call {@link #polled}; false after a stop. */
    boolean awaitTurn() throws InterruptedException {
        next.lockInterruptibly();
        try {
            return awaitPoll();
        } finally {
            next.unlock();
        }
    }

    private synchronized boolean awaitPoll() throws InterruptedException {
        while (!stopped) {
            long left = dueNanos - System.nanoTime();
            if (!lastPollFoundJob && (polls > 0 || left > 0)) {
                boolean isLong = polls > 0 || left > URGENCY_CHECK_NANOS;
                TimeUnit.NANOSECONDS.timedWait(this, isLong ? URGENCY_CHECK_NANOS : left);
                if (isLong && hasUrgentWork.getAsBoolean()) {
                    dueNanos = System.nanoTime();
                }
            } else if (polls + jobs == 0 || hasRoomBeside.test(polls + jobs)) {
                polls++;
                return true;
            } else {
                wait(LowPriorityThrottle.STEP.toMillis());
            }
        }
        return false;
    }

    /** Ends a poll. If it has found a job, call {@link #jobEnded} later. */
    synchronized void polled(boolean foundJob) {
        polls--;
        lastPollFoundJob = foundJob;
        if (foundJob) {
            jobs++;
            misses = 0;
        } else if (polls == 0) {
            Duration pause = backoff.apply(++misses);
            dueNanos = System.nanoTime() + pause.toNanos();
            if (jobs == 0) {
                onIdle.accept(pause);
            }
        }
        notifyAll();
    }

    /** Schedules a poll, since one job often leads to the next. */
    synchronized void jobEnded() {
        jobs--;
        misses = 0;
        dueNanos = System.nanoTime();
        notifyAll();
    }

    synchronized void stop() {
        stopped = true;
        notifyAll();
    }
}
