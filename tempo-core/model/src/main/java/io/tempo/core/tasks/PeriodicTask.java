package io.tempo.core.tasks;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import io.tempo.core.files.FileFailure;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * Runs work repeatedly on a thread of its own, until it is closed. Thread-safe; runs never overlap.
 *
 * <p>No failure ends the task, not even an {@link Error}. Each is counted in {@code
 * tempo_periodic_task_failures_total{task}}, and logged unless the previous run failed for the same
 * reason: an {@link IOException} as a warning, anything else as an error with its stack trace. Once
 * the task is started, failures are also among the process's {@link OutcomeCounter}.
 */
public final class PeriodicTask implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(PeriodicTask.class);
    private static final Duration MAX_STOP_TIME = Duration.ofSeconds(5);

    private final String name;
    private final String failureMessage;
    private final Work work;
    private final Counter failures;
    private final OutcomeCounter outcomes;
    private final Semaphore wakeUps = new Semaphore(0);
    private final Object running = new Object();

    private volatile Thread thread;
    private volatile boolean closed;

    /** Why the last run failed; null if it succeeded. */
    private volatile String problem;

    /** One run of a task. It is interrupted when the task is closed. */
    @FunctionalInterface
    public interface Work {
        void run() throws IOException;
    }

    /**
     * Creates a task, which is idle until it is started.
     *
     * @param name the thread's name, which is also the metric's label: {@code tokens-reload}
     * @param failureMessage precedes the reason in the log: "block maintenance failed, will retry"
     */
    public PeriodicTask(String name, String failureMessage, MeterRegistry metrics, Work work) {
        this.name = name;
        this.failureMessage = failureMessage;
        this.work = work;
        this.failures = metrics.counter("tempo_periodic_task_failures_total", "task", name);
        this.outcomes = OutcomeCounter.addTask(name, metrics);
    }

    /** Starts the thread. It waits for the interval before each run, also before the first. */
    public void start(Duration interval) {
        start(() -> interval);
    }

    /** Starts the task with an interval that is recomputed before each wait. */
    public void start(Supplier<Duration> interval) {
        start(interval, Duration.ZERO);
    }

    /**
     * Starts a task that can be woken more often than it should run; {@code cooldown} limits its
     * rate.
     *
     * @param cooldown follows each run, before the interval; {@link #wake} does not shorten it
     */
    public void start(Supplier<Duration> interval, Duration cooldown) {
        // A platform thread, so that busy virtual threads delay no heartbeat.
        thread = Thread.ofPlatform().daemon().name(name).start(() -> repeat(interval, cooldown));
    }

    /** Ends the current or next wait of the thread, so that a run begins without delay. */
    public void wake() {
        wakeUps.release();
    }

    private void repeat(Supplier<Duration> interval, Duration cooldown) {
        while (!closed) {
            try {
                long nanos = TimeUnit.NANOSECONDS.convert(interval.get());
                var _ = wakeUps.tryAcquire(nanos, TimeUnit.NANOSECONDS);
                wakeUps.drainPermits();
                if (!closed) {
                    runOnce();
                    Thread.sleep(cooldown);
                }
            } catch (InterruptedException | OutOfMemoryError e) {
                // Only closing ends the task. Logging a failure can run out of memory as well.
            }
        }
    }

    /**
     * Runs the work in the calling thread, and handles a failure as in any other run.
     *
     * @return whether it succeeded
     */
    public boolean runOnce() {
        synchronized (running) {
            try {
                work.run();
            } catch (IOException | RuntimeException | Error e) {
                if (!closed) { // closing interrupts the work
                    failed(e);
                }
                return false;
            }
            outcomes.succeeded();
            if (problem != null) {
                problem = null;
                LOG.info("the periodic task {} has recovered", name);
            }
            return true;
        }
    }

    private void failed(Throwable failure) {
        failures.increment();
        boolean expected = failure instanceof IOException && failure.getMessage() != null;
        String reason = expected ? FileFailure.describe(failure) : failure.toString();
        if (thread != null) { // work on demand may never be tried again
            outcomes.failed(failureMessage + ": " + reason);
        }
        if (reason.equals(problem)) {
            return;
        }
        problem = reason;
        if (expected) {
            LOG.warn("{}: {}", failureMessage, reason);
        } else {
            LOG.error("{}: {}", failureMessage, reason, failure);
        }
    }

    /** The name of its thread. */
    public String name() {
        return name;
    }

    /** Why the last run failed; empty if it succeeded, or if there has been none. */
    public Optional<String> problem() {
        return Optional.ofNullable(problem);
    }

    /** Interrupts a run on the task's thread, and waits up to five seconds for it to end. */
    @Override
    public void close() {
        stop(true);
    }

    /**
     * Stops the task like {@link #close}, but without an interrupt, which would close a run's file
     * channels.
     */
    public void finish() {
        stop(false);
    }

    private void stop(boolean interrupt) {
        closed = true;
        outcomes.succeeded();
        Thread started = thread;
        if (started == null || started.equals(Thread.currentThread())) {
            return;
        }
        wake();
        if (interrupt) {
            started.interrupt();
        }
        try {
            if (!started.join(MAX_STOP_TIME)) {
                LOG.warn(
                        "the periodic task {} is still running after {} s",
                        name,
                        MAX_STOP_TIME.toSeconds());
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
