package io.tempo.simulation;

import com.google.common.collect.EvictingQueue;

import io.tempo.core.tasks.PeriodicTask;
import io.tempo.core.testing.FaultyObjectStore;
import io.tempo.core.testing.MemoryObjectStore;
import io.tempo.core.testing.TestFolders;
import io.tempo.core.testing.kafka.SimulatedKafka;

import org.slf4j.event.Level;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Random;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiConsumer;
import java.util.function.Supplier;

/**
 * A clock, a bucket, a Kafka and the processes that use them. Time stands still unless the test
 * advances it. One simulation is active at a time, and only the test's thread may control it.
 */
public final class Simulation implements AutoCloseable {

    /** A round that takes more steps has a task that never waits. */
    private static final int MAX_STEPS_OF_A_ROUND = 20_000;

    private static final int KEPT_LOG_LINES = 5_000;

    private static final Set<String> RENEWALS = Set.of("scheduler-lease", "blocklist-poller");

    private static volatile Simulation active;

    private final long seed;
    private final Map<String, Integer> sizes;
    private final Path folder;
    private final SimulatedKafka kafka;
    private final MemoryObjectStore objects;
    private final FaultyObjectStore bucket;
    private final List<SimulatedProcess> processes = new ArrayList<>();
    private final Map<String, Machine> machines = new HashMap<>();
    private final Set<PeriodicTask> awake = ConcurrentHashMap.newKeySet();
    private final Map<String, Random> uuids = new ConcurrentHashMap<>();
    private final Queue<String> log = EvictingQueue.create(KEPT_LOG_LINES);
    private final Clock trueClock;

    /** The process whose code is running. */
    private volatile SimulatedProcess current;

    private volatile AssertionError failure;
    private BiConsumer<String, Runnable> stepObserver = (_, step) -> step.run();
    private long lastNanos;
    private int started;
    private int jobs;

    /**
     * Creates a simulation without processes.
     *
     * @param seed of the IDs that the product draws
     * @param start at least two years in the past
     * @param sizes the {@code SizeSettings} that differ from their defaults. The product reads each
     *     once, so all simulations of a test class need the same
     */
    public Simulation(long seed, Instant start, Map<String, Integer> sizes) throws IOException {
        if (!"simulation".equals(getClass().getClassLoader().getName())) {
            throw new IllegalStateException("the test needs @ExtendWith(InSimulation.class)");
        }
        this.seed = seed;
        this.sizes = sizes;
        this.folder = TestFolders.create("simulation-");
        this.kafka = SimulatedKafka.stepped(start);
        this.trueClock = kafka.clock();
        this.objects = new MemoryObjectStore(trueClock);
        this.bucket = new FaultyObjectStore(objects);
        activate(this);
    }

    private static void activate(Simulation simulation) {
        active = simulation;
    }

    static Simulation active() {
        return active;
    }

    public SimulatedKafka kafka() {
        return kafka;
    }

    /** The bucket as the processes reach it. */
    public FaultyObjectStore bucket() {
        return bucket;
    }

    /** The content of the bucket, without faults. */
    public MemoryObjectStore objects() {
        return objects;
    }

    /** For files that all machines share. */
    Path folder() {
        return folder;
    }

    String size(String name) {
        return sizes.containsKey(name) ? sizes.get(name).toString() : null;
    }

    /** Each class has its own sequence, so the order of threads does not change the IDs. */
    UUID nextUuid(String caller) {
        return randomUuid(uuids.computeIfAbsent(caller, _ -> new Random(seed ^ caller.hashCode())));
    }

    /** As {@link UUID#randomUUID}, but from a seeded source. */
    public static UUID randomUuid(Random random) {
        return new UUID(
                (random.nextLong() & ~0xf000L) | 0x4000L, (random.nextLong() >>> 2) | 1L << 63);
    }

    // ---- time ----

    /** The true time, which Kafka and the bucket have too. */
    public Instant now() {
        return trueClock.instant();
    }

    /** Lets time pass in which no process does anything. */
    public void advance(Duration time) {
        machines.values().forEach(Machine::stampNewFiles);
        kafka.advance(time);
    }

    /** No two readings are equal, because the product orders events by them. */
    synchronized long nanoTime() {
        lastNanos = Math.max(lastNanos + 1, trueClock.millis() * 1_000_000);
        return lastNanos;
    }

    Clock currentClock() {
        SimulatedProcess process = current;
        return process == null ? trueClock : process.machine().clock();
    }

    // ---- processes ----

    Machine machine(String name) {
        return machines.computeIfAbsent(
                name, _ -> new Machine(name, folder.resolve(name), trueClock));
    }

    SimulatedProcess start(Machine machine, String yaml) {
        note("start " + machine.name());
        machine.stampNewFiles();
        SimulatedProcess process = new SimulatedProcess(this, machine, ++started);
        runIn(process, () -> process.start(yaml));
        processes.add(process);
        return process;
    }

    /** Shuts a process down in order, unless it is dead. */
    void stop(SimulatedProcess process) {
        note("stop " + process.name());
        processes.remove(process);
        runIn(process, process::close);
    }

    SimulatedProcess current() {
        return current;
    }

    private void runIn(SimulatedProcess process, Runnable code) {
        callIn(
                process,
                () -> {
                    code.run();
                    return process;
                });
    }

    /** Attributes all that happens meanwhile, on any thread, to a process. */
    <T> T callIn(SimulatedProcess process, Supplier<T> code) {
        current = process;
        T result = code.get();
        AssertionError first = failure;
        failure = null;
        if (first != null) {
            throw first;
        }
        return result;
    }

    // ---- background work ----

    void wake(PeriodicTask task) {
        awake.add(task);
    }

    boolean isAwake(PeriodicTask task) {
        return awake.contains(task);
    }

    void clearWakeUp(PeriodicTask task) {
        awake.remove(task);
    }

    void countJob() {
        jobs++;
    }

    /** How many jobs the backend-workers have run. */
    public int jobs() {
        return jobs;
    }

    /** Passes each later step to an observer, with the task's name. The observer must run it. */
    public void observeSteps(BiConsumer<String, Runnable> observer) {
        stepObserver = observer;
    }

    private void runStep(SimulatedProcess process, Task task) {
        runIn(process, () -> stepObserver.accept(task.name(), task::step));
    }

    /** Runs one step of a random task that is due; false if none is. */
    public boolean step(Random order) {
        record Due(SimulatedProcess process, Task task) {}
        Instant now = now();
        List<Due> due = new ArrayList<>();
        for (SimulatedProcess process : processes) {
            process.dueTasks(now).forEach(task -> due.add(new Due(process, task)));
        }
        if (due.isEmpty()) {
            return false;
        }
        Due chosen = due.get(order.nextInt(due.size()));
        runStep(chosen.process, chosen.task);
        return true;
    }

    /** Advances the time, and then runs tasks in a random order until none is due. */
    public void tick(Duration time, Random order) {
        advance(time);
        for (int steps = 0; step(order); steps++) {
            if (steps == MAX_STEPS_OF_A_ROUND) {
                throw new AssertionError("busy loop: tasks stay due although no time passes");
            }
        }
    }

    /**
     * A {@link #tick} that stands for many intervals. Leases and block lists are renewed first, as
     * they would have been meanwhile; otherwise most other tasks would refuse to work.
     */
    public void longTick(Duration time, Random order) {
        advance(time);
        for (SimulatedProcess process : processes) {
            for (Task task : process.dueTasks(now())) {
                if (task instanceof RepeatedTask repeated && RENEWALS.contains(repeated.name())) {
                    runStep(process, task);
                }
            }
        }
        tick(Duration.ZERO, order);
    }

    // ---- the log ----

    /** Adds a line of the test to the log. */
    public synchronized void note(String line) {
        log.add(now() + " " + line);
    }

    void logged(Level level, String message, Throwable cause) {
        SimulatedProcess process = current;
        if (process != null && !process.isDead()) {
            note("%s %s %s".formatted(process.name(), level, message));
            if (level == Level.ERROR && isBug(cause)) {
                failed("logged bug: " + message, cause);
            }
        }
    }

    /** Faults of the bucket and of Kafka reach the log as other exceptions. */
    private static boolean isBug(Throwable logged) {
        return logged instanceof RuntimeException
                && logged.getClass().getName().startsWith("java.")
                && !(logged instanceof UncheckedIOException);
    }

    /** Fails the test when its thread has control again. */
    void failed(String message, Throwable cause) {
        if (failure == null && !current.isDead()) {
            failure = new AssertionError(message, cause);
        }
    }

    /** The last lines that the processes and the test have logged. */
    public synchronized List<String> log() {
        return List.copyOf(log);
    }

    @Override
    public void close() throws IOException {
        for (SimulatedProcess process : List.copyOf(processes.reversed())) {
            process.die();
            stop(process);
        }
        TestFolders.delete(folder);
    }
}
