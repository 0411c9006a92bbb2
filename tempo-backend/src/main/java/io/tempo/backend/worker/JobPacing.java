package io.tempo.backend.worker;

import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Predicate;

/**
 * Lets the jobs of a worker yield to other work. The oldest job always advances, with a {@link
 * LowPriority}. Each further one runs only on a processor and in memory that nothing else needs: it
 * pauses while there is no such processor, and is interrupted when memory gets short. Thread-safe.
 */
final class JobPacing {

    private final WorkerResources resources;
    private final Collection<Thread> threads;
    private final Predicate<Duration> pause;

    /** Only the oldest job uses it, or a poll while no job runs. */
    private final LowPriority priority;

    /** Oldest first. */
    private final List<Pace> running = new CopyOnWriteArrayList<>();

    /**
     * Creates the pacing of an idle worker.
     *
     * @param threads all of the worker
     * @param pause waits; true if the worker is stopping or the thread is interrupted
     */
    JobPacing(WorkerResources resources, Collection<Thread> threads, Predicate<Duration> pause) {
        this.resources = resources;
        this.threads = threads;
        this.pause = pause;
        this.priority = new LowPriority(this::othersLoad, resources.hasQueries(), pause);
    }

    private double othersLoad() {
        return resources.othersLoad().applyAsDouble(threads);
    }

    private long freeProcessors() {
        return Math.round(resources.processors() * (1 - othersLoad()));
    }

    /** Whether a job may begin beside so many others. */
    boolean hasRoomBeside(int jobs) {
        // The running jobs may not yet use all that they are entitled to.
        long needed = (jobs + 1) * resources.jobBytes() - resources.memory().used();
        return jobs < freeProcessors() && needed <= resources.spareBytes().getAsLong();
    }

    /** As {@link LowPriority#wasIdle}; only while no job runs. */
    void wasIdle(Duration time) {
        priority.wasIdle(time);
    }

    /**
     * Begins a job on the calling thread.
     *
     * @param bytes of its inputs
     * @param isUrgent whether somebody waits for it, so that it does not pause as the oldest job
     */
    Pace begin(long bytes, boolean isUrgent) {
        Pace pace = new Pace(isUrgent ? () -> {} : priority.ofJob(bytes));
        running.add(pace);
        return pace;
    }

    /** What a job calls between its steps, and closes at its end. */
    final class Pace implements Runnable, AutoCloseable {
        private final Thread thread = Thread.currentThread();
        private final Runnable asOldest;
        private long nextCheckNanos = System.nanoTime();

        private Pace(Runnable asOldest) {
            this.asOldest = asOldest;
        }

        @Override
        public void run() {
            if (System.nanoTime() - nextCheckNanos >= 0) {
                yieldToOthers();
                nextCheckNanos = System.nanoTime() + LowPriority.STEP.toNanos();
            }
        }

        private void yieldToOthers() {
            for (int older = running.indexOf(this); older > 0; older = running.indexOf(this)) {
                if (older == running.size() - 1 && resources.spareBytes().getAsLong() < 0) {
                    thread.interrupt();
                    return;
                }
                if (older < freeProcessors() || pause.test(LowPriority.STEP)) {
                    return;
                }
            }
            if (resources.maxJobs() == 1 || freeProcessors() <= 1) {
                asOldest.run();
            }
        }

        @Override
        public void close() {
            running.remove(this);
        }
    }
}
