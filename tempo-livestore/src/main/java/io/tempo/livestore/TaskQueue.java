package io.tempo.livestore;

import io.tempo.core.storage.ThreadPools;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;

/**
 * A few threads that write or copy blocks. Small and large blocks take turns, so that thousands of
 * quiet tenants do not delay a busy one until its memory is full. Thread-safe.
 */
final class TaskQueue {

    private static final Logger LOG = LoggerFactory.getLogger(TaskQueue.class);

    private final ExecutorService threads;
    private final Deque<Runnable> small = new ArrayDeque<>();
    private final Deque<Runnable> large = new ArrayDeque<>();
    private boolean smallIsNext;
    private int pending;

    TaskQueue(String name, int concurrency) {
        threads =
                Executors.newFixedThreadPool(
                        concurrency,
                        Thread.ofPlatform().daemon().name(name + "-", 0).factory());
    }

    /** Runs a task soon; not at all if the queue was closed. */
    void submit(boolean isSmall, Runnable task) {
        synchronized (this) {
            (isSmall ? small : large).add(task);
            pending++;
        }
        try {
            threads.execute(() -> run(next()));
        } catch (RejectedExecutionException closed) {
            done();
        }
    }

    private synchronized Runnable next() {
        boolean takeSmall = large.isEmpty() || smallIsNext && !small.isEmpty();
        smallIsNext = !takeSmall;
        return (takeSmall ? small : large).remove();
    }

    private void run(Runnable task) {
        try {
            task.run();
        } catch (RuntimeException | Error e) {
            LOG.error("A task of the live-store failed", e);
        } finally {
            done();
        }
    }

    private synchronized void done() {
        pending--;
        notifyAll();
    }

    /** Tasks that have not ended. */
    synchronized int pending() {
        return pending;
    }

    /** Waits until there is no task; false if there still is one after that time. */
    synchronized boolean awaitIdle(Duration most) throws InterruptedException {
        long deadline = System.nanoTime() + most.toNanos();
        while (pending > 0) {
            long left = deadline - System.nanoTime();
            if (left <= 0) {
                return false;
            }
            TimeUnit.NANOSECONDS.timedWait(this, left);
        }
        return true;
    }

    /** Whether {@link #close} was called; tasks that fail then were interrupted. */
    boolean isClosed() {
        return threads.isShutdown();
    }

    /** Takes no more tasks, and interrupts those that run. */
    void close() {
        threads.shutdownNow();
        ThreadPools.awaitEnd(threads, LOG, "the writing or copying of a block");
    }
}
