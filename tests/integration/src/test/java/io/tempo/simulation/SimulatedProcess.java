package io.tempo.simulation;

import io.tempo.app.config.ServerConfigLoader;
import io.tempo.app.process.StartException;
import io.tempo.app.process.TempoProcess;
import io.tempo.core.config.Config;
import io.tempo.core.config.loader.LoadedConfig;
import io.tempo.core.storage.ObjectStore;
import io.tempo.core.tasks.PeriodicTask;
import io.tempo.core.testing.FaultyObjectStore;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.BiConsumer;
import java.util.function.BiPredicate;
import java.util.function.Supplier;

/** One run of a server on a {@link Machine}, from its start to its stop or kill. */
public final class SimulatedProcess {

    /** Above the process IDs of Linux, so that the product finds no such process running. */
    private static final long FIRST_PID = 10_000_000;

    private static final Set<String> WRITES = Set.of("put", "putIf", "create", "rename", "delete");

    private final Simulation simulation;
    private final Machine machine;
    private final long pid;
    private final Instant started;
    private final StoreFaults storeFaults = new StoreFaults();
    private final List<Task> tasks = new CopyOnWriteArrayList<>();
    private final Set<String> kafkaClients = new ConcurrentSkipListSet<>();
    private Config config;
    private TempoProcess server;
    private volatile BiPredicate<String, String> crashPoint = (_, _) -> false;
    private volatile BiPredicate<String, String> pausePoint = (_, _) -> false;
    private volatile BiConsumer<String, String> hold = (_, _) -> {};
    private volatile boolean paused;

    /** The disk at the moment of the kill; null while the process is alive. */
    private volatile Disk.Snapshot diskAtDeath;

    SimulatedProcess(Simulation simulation, Machine machine, int number) {
        this.simulation = simulation;
        this.machine = machine;
        this.pid = FIRST_PID + number;
        this.started = simulation.now();
    }

    void start(String yaml) {
        LoadedConfig loaded = ServerConfigLoader.loadYaml(name() + ".yaml", yaml);
        config = loaded.config();
        try {
            server = TempoProcess.start(loaded);
        } catch (StartException e) {
            throw new AssertionError(name() + " does not start: " + e.getMessage(), e);
        }
    }

    public String name() {
        return machine.name();
    }

    public Machine machine() {
        return machine;
    }

    /** The configuration that it was started with. */
    public Config config() {
        return config;
    }

    /** The true time at which it was started. */
    public Instant started() {
        return started;
    }

    long pid() {
        return pid;
    }

    TempoProcess server() {
        return server;
    }

    ObjectStore withFaults(ObjectStore store) {
        FaultyObjectStore faulty = new FaultyObjectStore(store);
        faulty.failWhen(this::beforeRequest);
        faulty.loseAnswerWhen(simulation.storeFaults()::afterRequest);
        return faulty;
    }

    void connectsToKafkaAs(String clientId) {
        if (isDead()) {
            throw new IllegalStateException(name() + " was killed");
        }
        kafkaClients.add(clientId);
    }

    // ---- background work ----

    <T extends Task> T add(T task) {
        tasks.add(task);
        return task;
    }

    void repeat(PeriodicTask task, Supplier<Duration> interval) {
        add(new RepeatedTask(task, interval));
    }

    void stopRepeating(PeriodicTask task) {
        tasks.removeIf(one -> one instanceof RepeatedTask repeated && repeated.runs(task));
    }

    List<Task> dueTasks(Instant now) {
        return paused || isDead()
                ? List.of()
                : tasks.stream().filter(task -> task.isDue(now)).toList();
    }

    /** Runs all that waits in thread pools; false if the process is dead. */
    boolean drainExecutors() {
        while (!isDead()) {
            List<Task> waiting =
                    tasks.stream()
                            .filter(t -> t instanceof QueuedExecutor && t.isDue(simulation.now()))
                            .toList();
            if (waiting.isEmpty()) {
                return true;
            }
            waiting.getFirst().step();
        }
        return false;
    }

    // ---- faults ----

    /** Failures of the store that only this process sees. */
    public StoreFaults storeFaults() {
        return storeFaults;
    }

    /** Kills the process at the first bucket request, by operation and key, that matches. */
    public void crashAt(BiPredicate<String, String> request) {
        crashPoint = request;
    }

    /** Pauses the process before the first matching request of a worker or block-builder. */
    public void pauseAt(BiPredicate<String, String> request) {
        pausePoint = request;
    }

    /** Suspends all background work. The process still answers requests, from what it knows. */
    public void pause() {
        paused = true;
    }

    public boolean isPaused() {
        return paused;
    }

    /** Ends a pause, and cancels the pause or crash that has not happened yet. */
    public void resume() {
        paused = false;
        pausePoint = (_, _) -> false;
        crashPoint = (_, _) -> false;
    }

    /** Sets an action that may block each request to the store. */
    void holdWith(BiConsumer<String, String> action) {
        hold = action;
    }

    private void beforeRequest(String operation, String key) throws IOException {
        hold.accept(operation, key);
        if (WRITES.contains(operation) && !simulation.isInCall()) {
            throw simulation.escaped("writes " + key);
        }
        if (Thread.currentThread() instanceof Coroutine thread && pausePoint.test(operation, key)) {
            pausePoint = (_, _) -> false;
            pause();
            thread.yieldFor(Duration.ZERO);
        }
        if (crashPoint.test(operation, key)) {
            die();
        }
        if (isDead()) {
            throw new IOException(name() + " was killed");
        }
        storeFaults.beforeRequest(operation, key);
        simulation.storeFaults().beforeRequest(operation, key);
    }

    /** From now on, nothing that the process does reaches its disk, the bucket or Kafka. */
    synchronized void die() {
        if (!isDead()) {
            simulation.note("kill " + name());
            diskAtDeath = machine.disk().snapshot();
            kafkaClients.forEach(simulation.kafka()::kill);
        }
    }

    public boolean isDead() {
        return diskAtDeath != null;
    }

    /** Shuts down in order, or frees the ports and threads of a dead process. */
    void close() {
        resume();
        server.close();
        for (Task task : tasks) {
            if (task instanceof Coroutine thread) {
                thread.abort();
            }
        }
        if (isDead()) {
            machine.disk().restore(diskAtDeath);
        }
    }
}
