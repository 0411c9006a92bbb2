package io.tempo.backend.worker;

import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Predicate;

/**
 * Lets the jobs of a worker yield to other work. Redactions come first, then the older jobs. The
 * first job always advances, with a {@link LowPriorityThrottle}. Each further one runs only on a
 * processor and in memory that nothing else needs: it pauses while there is no such processor, and
 * is interrupted when memory gets short. Thread-safe.
 */
final class JobPacing {

    private final WorkerResources resources;
    private final Collection<Thread> threads;
    private final Predicate<Duration> pause;

    /** The throttle, which only the first job uses, or a poll while no job runs. */
    private final LowPriorityThrottle priority;

    /** The running jobs, by priority. Modified only while this object is locked. */
    private final List<Pace> running = new CopyOnWriteArrayList<>();

    /**
     * Set from the interruption of a job until another one ends. Spare memory rises and falls with
     * each segment of a live-store, so the job would otherwise be started and interrupted again and
     * again.
     */
    private volatile boolean wasShortOfMemory;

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
        this.priority = new LowPriorityThrottle(this::othersLoad, this::delaysQueries, pause);
    }

    /**
     * A job that has one of two processors keeps the load of all others at about a half. So it must
     * not wait for a high load before it yields the last free processor to a query.
     */
    private boolean delaysQueries() {
        return resources.hasQueries().getAsBoolean() && freeProcessors() <= 1;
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
        return !wasShortOfMemory
                && jobs < freeProcessors()
                && needed <= resources.spareBytes().getAsLong();
    }

    /** Delegates to {@link LowPriorityThrottle#wasIdle}. Call it only while no job runs. */
    void wasIdle(Duration time) {
        priority.wasIdle(time);
    }

    /**
     * Begins a job on the calling thread.
     *
     * @param bytes the size of the job's inputs
     * @param isUrgent whether somebody waits for it, so that it does not pause as the first job
     */
    synchronized Pace begin(long bytes, boolean isUrgent) {
        Pace pace = new Pace(isUrgent, isUrgent ? () -> {} : priority.ofJob(bytes));
        running.add(
                (int) running.stream().filter(other -> other.isUrgent || !isUrgent).count(), pace);
        return pace;
    }

    private synchronized void end(Pace pace) {
        running.remove(pace);
        if (!pace.wasInterrupted) {
            wasShortOfMemory = false;
        }
    }

    /** The pacing of one job, which calls it between its steps and closes it at its end. */
    final class Pace implements Runnable, AutoCloseable {
        private final Thread thread = Thread.currentThread();
        private final boolean isUrgent;
        private final Runnable asFirst;
        private long nextCheckNanos = System.nanoTime();
        private boolean wasInterrupted;

        private Pace(boolean isUrgent, Runnable asFirst) {
            this.isUrgent = isUrgent;
            this.asFirst = asFirst;
        }

        @Override
        public void run() {
            if (System.nanoTime() - nextCheckNanos >= 0) {
                yieldToOthers();
                nextCheckNanos = System.nanoTime() + LowPriorityThrottle.STEP.toNanos();
            }
        }

        private void yieldToOthers() {
            for (int ahead = running.indexOf(this); ahead > 0; ahead = running.indexOf(this)) {
                if (ahead == running.size() - 1 && resources.spareBytes().getAsLong() < 0) {
                    wasInterrupted = true;
                    wasShortOfMemory = true;
                    thread.interrupt();
                    return;
                }
                if (ahead < freeProcessors() || pause.test(LowPriorityThrottle.STEP)) {
                    return;
                }
            }
            if (resources.maxJobs() == 1 || freeProcessors() <= 1) {
                asFirst.run();
            }
        }

        @Override
        public void close() {
            end(this);
        }
    }
}
