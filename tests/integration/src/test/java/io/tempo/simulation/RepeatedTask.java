package io.tempo.simulation;

import io.tempo.core.tasks.PeriodicTask;

import java.time.Duration;
import java.time.Instant;
import java.util.function.Supplier;

/** A started {@link PeriodicTask}. It runs once if the time has jumped over several intervals. */
final class RepeatedTask implements Task {

    private final PeriodicTask task;
    private final Supplier<Duration> interval;
    private Instant due;

    RepeatedTask(PeriodicTask task, Supplier<Duration> interval) {
        this.task = task;
        this.interval = interval;
        this.due = Simulation.active().now().plus(interval.get());
    }

    boolean runs(PeriodicTask other) {
        return task.equals(other);
    }

    @Override
    public String name() {
        return task.name();
    }

    @Override
    public boolean isDue(Instant now) {
        return !now.isBefore(due) || Simulation.active().isAwake(task);
    }

    @Override
    public void step() {
        Simulation.active().clearWakeUp(task);
        task.runOnce();
        due = Simulation.active().now().plus(interval.get());
    }
}
