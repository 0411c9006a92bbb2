package io.tempo.simulation;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.collect.Comparators;
import com.google.common.collect.EvictingQueue;

import io.tempo.core.tasks.PeriodicTask;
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

    private static final Duration MAX_OVERRUN = Duration.ofSeconds(4);
    private static final int KEPT_LOG_LINES = 5_000;

    private static final Set<String> RENEWALS = Set.of("scheduler-lease", "blocklist-poller");

    private static volatile Simulation active;

    private final long seed;
    private final Map<String, Integer> sizes;
    private final Path folder;
    private final SimulatedKafka kafka;
    private final MemoryObjectStore objects;
    private final StoreFaults storeFaults = new StoreFaults();
    private final List<Volume> volumes = new ArrayList<>();
    private final List<SimulatedProcess> processes = new ArrayList<>();
    private final Map<String, Machine> machines = new HashMap<>();
    private final Set<PeriodicTask> awake = ConcurrentHashMap.newKeySet();
    private final Map<String, Random> uuids = new ConcurrentHashMap<>();
    private final Queue<String> log = EvictingQueue.create(KEPT_LOG_LINES);
    private final Clock trueClock;

    /** The process whose code is running. */
    private volatile SimulatedProcess current;

    private volatile boolean isInCall;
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
     * @param sizes the {@code SizeThresholds} that differ from their defaults. The product reads
     *     each once, so all simulations of a test class need the same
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

    /** Failures of the store that all processes see. */
    public StoreFaults storeFaults() {
        return storeFaults;
    }

    /** The content of the bucket, without faults. */
    public MemoryObjectStore objects() {
        return objects;
    }

    /** Creates a volume that is attached to a machine, and so has the times of its clock. */
    Volume newVolume(Machine machine) {
        volumes.add(new Volume(folder.resolve("blocks"), machine.clock()));
        return volumes.getLast();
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
        machines.values().forEach(machine -> machine.disk().stampNewFiles());
        volumes.forEach(Volume::stampNewFiles);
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
        machine.disk().stampNewFiles();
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
        isInCall = true;
        T result;
        try {
            result = code.get();
        } finally {
            isInCall = false;
        }
        AssertionError first = failure;
        failure = null;
        if (first != null) {
            throw first;
        }
        return result;
    }

    /** Whether the test waits for a step or a request, so that the product may be running. */
    boolean isInCall() {
        return isInCall;
    }

    /** Fails the test because of the calling thread, even if the product catches the result. */
    AssertionError escaped(String activity) {
        AssertionError error =
                new AssertionError(
                        "escaped thread: %s %s outside the simulation's control; see ThreadInterceptors"
                                .formatted(Thread.currentThread(), activity));
        failure = error;
        return error;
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
        return step(order, now());
    }

    private boolean step(Random order, Instant now) {
        record Due(SimulatedProcess process, Task task) {}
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
        renewMemberships();
        // Writes of a log in the bucket take time, in which more tasks become due.
        Instant limit = now().plus(MAX_OVERRUN);
        for (int steps = 0; step(order, Comparators.min(now(), limit)); steps++) {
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
        renewMemberships();
        runDue(processes, RENEWALS);
        tick(Duration.ZERO, order);
    }

    /**
     * Replicas renew their heartbeats first, and the holder its lease. Most ticks are longer than
     * these timeouts, so replicas would otherwise take over from each other all the time.
     */
    private void renewMemberships() {
        if (runDue(processes, Set.of("peers-heartbeat"))) {
            String lease = new String(lease(), UTF_8);
            runDue(
                    processes.stream()
                            .filter(p -> lease.contains(p.name() + "-" + p.pid()))
                            .toList(),
                    Set.of("scheduler-lease"));
        }
    }

    private byte[] lease() {
        try {
            return objects.get("backend-scheduler.json");
        } catch (IOException none) {
            return new byte[0];
        }
    }

    /** Returns whether any of the tasks was due. */
    private boolean runDue(List<SimulatedProcess> some, Set<String> periodicTasks) {
        boolean wasDue = false;
        for (SimulatedProcess process : some) {
            for (Task task : process.dueTasks(now())) {
                if (task instanceof RepeatedTask && periodicTasks.contains(task.name())) {
                    runStep(process, task);
                    wasDue = true;
                }
            }
        }
        return wasDue;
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
