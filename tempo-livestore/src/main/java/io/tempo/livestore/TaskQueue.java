package io.tempo.livestore;

import io.tempo.core.memory.ConcurrencyBudget;
import io.tempo.core.storage.ThreadPoolShutdown;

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
 * The threads that write or copy blocks. Small and large blocks take turns, so that thousands of
 * quiet tenants do not delay a busy one until its memory is full. Thread-safe.
 */
final class TaskQueue {

    private static final Logger LOG = LoggerFactory.getLogger(TaskQueue.class);

    private record Task(long heapBytes, Runnable work) {}

    private final ConcurrencyBudget budget;
    private final ExecutorService threads;
    private final Deque<Task> small = new ArrayDeque<>();
    private final Deque<Task> large = new ArrayDeque<>();
    private boolean smallIsNext;
    private int pending;

    TaskQueue(String name, ConcurrencyBudget budget) {
        this.budget = budget;
        threads =
                Executors.newFixedThreadPool(
                        budget.maxTasks(),
                        Thread.ofPlatform().daemon().name(name + "-", 0).factory());
    }

    /** Runs a task once the budget has room for it; not at all if the queue was closed. */
    void submit(boolean isSmall, long heapBytes, Runnable task) {
        synchronized (this) {
            (isSmall ? small : large).add(new Task(heapBytes, task));
            pending++;
        }
        try {
            threads.execute(() -> run(next()));
        } catch (RejectedExecutionException closed) {
            done();
        }
    }

    private synchronized Task next() {
        boolean takeSmall = large.isEmpty() || smallIsNext && !small.isEmpty();
        smallIsNext = !takeSmall;
        return (takeSmall ? small : large).remove();
    }

    private void run(Task task) {
        try (ConcurrencyBudget.Grant _ = budget.acquire(task.heapBytes())) {
            task.work().run();
        } catch (InterruptedException closed) {
            Thread.currentThread().interrupt();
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
        ThreadPoolShutdown.awaitEnd(threads, LOG, "the writing or copying of a block");
    }
}
