package io.tempo.core.memory;

import java.util.concurrent.Semaphore;

/**
 * Decides how many tasks of a stage run at once: one for each processor, as far as the stage's
 * memory allows. A task gets an equal share of the memory, or more if it asks for more; then fewer
 * run beside it. Tasks are admitted in the order of their arrival. Thread-safe.
 */
public final class ConcurrencyBudget {

    private static final int PERMITS_PER_SHARE = 1024;

    private final long bytes;
    private final int maxTasks;
    private final Semaphore permits;

    /**
     * Creates an unused budget.
     *
     * @param bytes heap for all tasks together
     * @param maxTasks at least 1; usually {@link #parallelism}
     */
    public ConcurrencyBudget(long bytes, int maxTasks) {
        this.bytes = Math.max(1, bytes);
        this.maxTasks = maxTasks;
        this.permits = new Semaphore(allPermits(), true);
    }

    /** How many tasks of a size the processors and some memory allow; at least 1. */
    public static int parallelism(long bytes, long bytesPerTask) {
        return Math.clamp(bytes / bytesPerTask, 1, UsableProcessors.count());
    }

    /** The most tasks that run at once. */
    public int maxTasks() {
        return maxTasks;
    }

    /** The bytes that a task gets at least. */
    public long shareBytes() {
        return bytes / maxTasks;
    }

    /** Waits until a task may run. One that wants more than the whole budget runs alone. */
    public Grant acquire(long wantedBytes) throws InterruptedException {
        long granted = Math.clamp(wantedBytes, shareBytes(), bytes);
        int count =
                granted == shareBytes()
                        ? PERMITS_PER_SHARE
                        : (int) Math.ceil((double) granted / (double) bytes * allPermits());
        permits.acquire(count);
        return new Grant(granted, count);
    }

    private int allPermits() {
        return Math.clamp((long) maxTasks * PERMITS_PER_SHARE, 1, Integer.MAX_VALUE);
    }

    /** The right of one task to run; close it once. */
    public final class Grant implements AutoCloseable {
        private final long grantedBytes;
        private final int count;

        private Grant(long grantedBytes, int count) {
            this.grantedBytes = grantedBytes;
            this.count = count;
        }

        /** The heap that the task may take. */
        public long bytes() {
            return grantedBytes;
        }

        @Override
        public void close() {
            permits.release(count);
        }
    }
}
