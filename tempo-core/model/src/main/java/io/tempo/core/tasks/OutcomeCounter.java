package io.tempo.core.tasks;

import com.google.common.collect.MapMaker;

import io.micrometer.core.instrument.MeterRegistry;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArraySet;
import java.util.concurrent.atomic.LongAdder;

/**
 * Counts the successes and failures of one kind of work, and keeps the last failure's reason. The
 * cluster status judges these counts, whatever caused the failures. Thread-safe.
 *
 * <p>As with meters, the work of a process is found by its {@link MeterRegistry}. Meters themselves
 * cannot carry a reason.
 */
public final class OutcomeCounter {

    private record OfProcess(
            OutcomeCounter queries, OutcomeCounter pushes, Set<OutcomeCounter> failingTasks) {}

    private static final Map<MeterRegistry, OfProcess> PROCESSES =
            new MapMaker().weakKeys().makeMap();

    private final String name;

    /**
     * The set that contains this counter only while it fails, so that a process does not retain
     * finished tasks.
     */
    private final Set<OutcomeCounter> failing;

    private final LongAdder succeeded = new LongAdder();
    private final LongAdder failed = new LongAdder();
    private volatile String reason = "";
    private volatile boolean isFailing;

    /**
     * The counts since the start of the process.
     *
     * @param reason the reason for the last failure; "" if there was none
     */
    public record Counts(long succeeded, long failed, String reason) {}

    private OutcomeCounter(String name, Set<OutcomeCounter> failing) {
        this.failing = failing;
        this.name = name;
    }

    private static OfProcess of(MeterRegistry process) {
        return PROCESSES.computeIfAbsent(
                process,
                _ ->
                        new OfProcess(
                                new OutcomeCounter("queries", new CopyOnWriteArraySet<>()),
                                new OutcomeCounter("pushes", new CopyOnWriteArraySet<>()),
                                new CopyOnWriteArraySet<>()));
    }

    /**
     * Returns the counter of a process's queries. A partial result counts as a failure, and a
     * user's mistake is not counted.
     */
    public static OutcomeCounter ofQueries(MeterRegistry process) {
        return of(process).queries;
    }

    /** Returns the counter of a process's ingest requests. */
    public static OutcomeCounter ofPushes(MeterRegistry process) {
        return of(process).pushes;
    }

    /**
     * Adds background work that is retried until it succeeds.
     *
     * @param name the task's name in {@code /status/services}
     */
    public static OutcomeCounter addTask(String name, MeterRegistry process) {
        return new OutcomeCounter(name, of(process).failingTasks);
    }

    /** The background work whose last attempt has failed. */
    public static List<OutcomeCounter> failingTasks(MeterRegistry process) {
        return List.copyOf(of(process).failingTasks);
    }

    /** Counts a success, or work that is no longer needed. */
    public void succeeded() {
        succeeded.increment();
        if (isFailing) { // Concurrent requests only read the shared field.
            setFailing(false);
        }
    }

    /** Counts a failure; the reason says what has failed, and why. */
    public void failed(String why) {
        reason = why;
        failed.increment();
        setFailing(true);
    }

    private synchronized void setFailing(boolean fails) {
        isFailing = fails;
        if (fails) {
            failing.add(this);
        } else {
            failing.remove(this);
        }
    }

    /** Counts a failure if there is a reason, and otherwise a success. */
    public void ended(Optional<String> failure) {
        failure.ifPresentOrElse(this::failed, this::succeeded);
    }

    public String name() {
        return name;
    }

    public Counts counts() {
        return new Counts(succeeded.sum(), failed.sum(), reason);
    }

    /** Why the last attempt failed; empty if it succeeded, or if there has been none. */
    public Optional<String> problem() {
        return isFailing ? Optional.of(reason) : Optional.empty();
    }
}
