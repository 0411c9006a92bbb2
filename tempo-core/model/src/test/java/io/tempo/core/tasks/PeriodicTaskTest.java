package io.tempo.core.tasks;

import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tempo.core.testing.Eventually;

import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.logging.Logger;

class PeriodicTaskTest {

    private final SimpleMeterRegistry metrics = new SimpleMeterRegistry();
    private final AtomicInteger runs = new AtomicInteger();

    private PeriodicTask task(PeriodicTask.Work work) {
        return new PeriodicTask("sweep", "sweeping failed", metrics, work);
    }

    private double failures() {
        return metrics.counter("tempo_periodic_task_failures_total", "task", "sweep").count();
    }

    @Test
    void noFailureEndsTheTask() {
        try (PeriodicTask task =
                task(() -> {
                    switch (runs.incrementAndGet()) {
                        case 1 -> throw new IOException("disk");
                        case 2 -> throw new IllegalStateException("bug");
                        case 3 -> throw new OutOfMemoryError("heap");
                        case 4 -> Thread.currentThread().interrupt();
                        default -> {}
                    }
                })) {
            task.start(Duration.ofMillis(1));
            Eventually.until("it runs again", () -> runs.get() > 5);
            assertThat(failures()).isEqualTo(3);
            assertThat(task.problem()).isEmpty();
        }
    }

    @Test
    void aRepeatedFailureIsLoggedOnceAndCountedEachTime() {
        List<String> logged = new CopyOnWriteArrayList<>();
        Logger log = Logger.getLogger(PeriodicTask.class.getName());
        log.setFilter(record -> !logged.add(record.getMessage()));
        AtomicReference<String> reason = new AtomicReference<>("disk");
        try (PeriodicTask task =
                task(() -> {
                    throw new IOException(reason.get());
                })) {
            assertThat(task.runOnce()).isFalse();
            task.runOnce();
            reason.set("network");
            task.runOnce();
            assertThat(task.problem()).hasValue("network");
        } finally {
            log.setFilter(null);
        }
        assertThat(logged).containsExactly("sweeping failed: disk", "sweeping failed: network");
        assertThat(failures()).isEqualTo(3);
    }

    @Test
    void wakingStartsARunAndClosingInterruptsIt() {
        AtomicBoolean interrupted = new AtomicBoolean();
        try (PeriodicTask task =
                task(() -> {
                    runs.incrementAndGet();
                    try {
                        new CountDownLatch(1).await();
                    } catch (InterruptedException e) {
                        interrupted.set(true);
                        throw new InterruptedIOException("interrupted");
                    }
                })) {
            task.wake();
            task.start(Duration.ofDays(365_000));
            Eventually.until("it runs", () -> runs.get() == 1);
        }
        Eventually.until("the run is interrupted", interrupted::get);
        assertThat(failures()).isZero();
    }

    @Test
    void wakingDoesNotShortenTheCooldown() {
        AtomicReference<PeriodicTask> self = new AtomicReference<>();
        AtomicReference<Thread> thread = new AtomicReference<>();
        try (PeriodicTask task =
                task(() -> {
                    runs.incrementAndGet();
                    self.get().wake();
                    thread.set(Thread.currentThread());
                })) {
            self.set(task);
            task.start(() -> Duration.ZERO, Duration.ofDays(1));
            Eventually.until(
                    "it pauses after a run",
                    () ->
                            thread.get() != null
                                    && thread.get().getState() == Thread.State.TIMED_WAITING);
            assertThat(runs).hasValue(1);
        }
        assertThat(thread.get().isAlive()).isFalse();
    }
}
