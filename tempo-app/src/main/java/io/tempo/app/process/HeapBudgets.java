package io.tempo.app.process;

import io.micrometer.core.instrument.MeterRegistry;
import io.tempo.backend.worker.JobMemory;
import io.tempo.core.config.Target;
import io.tempo.core.server.MemoryBudget;
import io.tempo.core.tasks.PeriodicTask;
import io.tempo.querier.TableMemory;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;

/**
 * The memory budgets of a process, each made once. Thread-safe.
 *
 * <p>Their {@linkplain MemoryShare limits} add up to more than the heap, so they have ranks. Spans,
 * answers and series may always fill their limits, which fit together. Scans and a backend job
 * share what these leave of {@link #USABLE}, and caches shrink to what is left then.
 */
final class HeapBudgets implements AutoCloseable {

    /** Of the heap. The rest is for writing blocks and for garbage collection. */
    static final double USABLE = 7.0 / 8;

    /** Caches shrink in steps of this fraction of their limits, and keep one step. */
    private static final int CACHE_STEPS = 16;

    /** Of the heap. A merge gets this much at any time, so that blocks do not pile up. */
    private static final double LEAST_FOR_JOB = 1.0 / 40;

    /** What the others can take meanwhile fits into the rest of the heap. */
    private static final Duration RESIZE_INTERVAL = Duration.ofMillis(100);

    private final Target target;
    private final boolean multitenant;
    private final long heapBytes;
    private final Map<MemoryShare, MemoryBudget> budgets = new ConcurrentHashMap<>();

    private final List<Cache> caches = new CopyOnWriteArrayList<>();
    private final TableMemory tables;
    private final PeriodicTask resizing;
    private volatile LongSupplier liveBytes = () -> 0;

    private volatile long jobBytes;

    /** The steps that caches may fill now. Guarded by this. */
    private int cacheSteps = CACHE_STEPS;

    private record Cache(long maxBytes, LongConsumer resize) {}

    HeapBudgets(Target target, boolean multitenant, long heapBytes, MeterRegistry metrics) {
        this.target = target;
        this.multitenant = multitenant;
        this.heapBytes = heapBytes;
        long tableBytes = bytes(MemoryShare.TABLES);
        this.tables =
                new TableMemory(
                        tableBytes,
                        () -> Math.max(liveBytes.getAsLong(), tableBytes - freeBytes()));
        this.resizing =
                new PeriodicTask(
                        "cache-sizes", "resizing the caches failed", metrics, this::resizeCaches);
    }

    /** The limit of a use. */
    long bytes(MemoryShare share) {
        return (long) (heapBytes * share.of(target, multitenant));
    }

    /** The budget of a use, which all of its users share. */
    MemoryBudget budget(MemoryShare share) {
        return budgets.computeIfAbsent(share, _ -> new MemoryBudget(bytes(share)));
    }

    /** The memory for scans. */
    TableMemory tables() {
        return tables;
    }

    /** Counts the bytes that the live-store holds, within {@link MemoryShare#LIVE_COLUMNS}. */
    void countLiveColumns(LongSupplier bytes) {
        liveBytes = bytes;
    }

    /**
     * Makes a cache give way to the other uses.
     *
     * @param resize sets its limit in bytes, and evicts what exceeds it
     */
    synchronized void addCache(MemoryShare share, LongConsumer resize) {
        Cache cache = new Cache(bytes(share), resize);
        caches.add(cache);
        resize.accept(cache.maxBytes() * cacheSteps / CACHE_STEPS);
    }

    /** Implements {@link JobMemory}. A job leaves a third of what is free to scans. */
    long reserveForJob(long wantedBytes) {
        long share = (freeBytes() + jobBytes - tables.used()) * 2 / 3;
        jobBytes = Math.min(wantedBytes, Math.max(share, (long) (heapBytes * LEAST_FOR_JOB)));
        return jobBytes;
    }

    /** Starts to adapt the caches, if there are any. */
    void start() {
        if (!caches.isEmpty()) {
            resizing.start(RESIZE_INTERVAL);
        }
    }

    /** What is left for scans and caches; negative if there is nothing. */
    private long freeBytes() {
        long free = (long) (heapBytes * USABLE) - liveBytes.getAsLong() - jobBytes;
        for (Map.Entry<MemoryShare, MemoryBudget> use : budgets.entrySet()) {
            long setAside = bytes(use.getKey()) - use.getValue().limit();
            free -= use.getValue().used() + setAside;
        }
        return free;
    }

    synchronized void resizeCaches() {
        long wanted = Math.max(1, caches.stream().mapToLong(Cache::maxBytes).sum());
        int steps =
                Math.clamp(CACHE_STEPS * (freeBytes() - tables.used()) / wanted, 1, CACHE_STEPS);
        if (steps != cacheSteps) {
            cacheSteps = steps;
            caches.forEach(cache -> cache.resize().accept(cache.maxBytes() * steps / CACHE_STEPS));
        }
    }

    @Override
    public void close() {
        resizing.close();
    }
}
