package io.tempo.app.process;

import io.micrometer.core.instrument.MeterRegistry;
import io.tempo.backend.worker.JobMemory;
import io.tempo.core.config.Target;
import io.tempo.core.server.MemoryBudget;
import io.tempo.core.tasks.PeriodicTask;
import io.tempo.querier.TableMemory;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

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
 * share what these and the block writers leave of {@link #USABLE}, and caches shrink to what is
 * left then.
 */
final class HeapBudgets implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(HeapBudgets.class);

    /** Of the heap. The rest is for the young generation, and for what no budget counts. */
    static final double USABLE = 3.0 / 4;

    /** Caches shrink in steps of this fraction of their limits, and keep one step. */
    private static final int CACHE_STEPS = 16;

    /** Of the heap. A merge gets this much at any time, so that blocks do not pile up. */
    private static final double LEAST_FOR_JOB = 1.0 / 40;

    /** Of the heap. If all uses exceed {@link #USABLE} by more, the job has to give way. */
    private static final double MAX_EXCESS = 1.0 / 32;

    /** Of the heap: how much the limit of jobs grows back in each interval, 1% a minute. */
    private static final double JOB_LIMIT_STEP = 0.01 / 600;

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

    /** The thread of the job, if its reservation can be revoked. Guarded by this. */
    private Thread jobThread;

    /** Halved by a revocation, so that the next attempt lasts. Guarded by this. */
    private long jobLimit;

    /** The steps that caches may fill now. Guarded by this. */
    private int cacheSteps = CACHE_STEPS;

    private record Cache(long maxBytes, LongConsumer resize) {}

    HeapBudgets(Target target, boolean multitenant, long heapBytes, MeterRegistry metrics) {
        this.target = target;
        this.multitenant = multitenant;
        this.heapBytes = heapBytes;
        this.jobLimit = heapBytes;
        long tableBytes = bytes(MemoryShare.TABLES);
        this.tables =
                new TableMemory(
                        tableBytes,
                        () -> Math.max(liveBytes.getAsLong(), tableBytes - freeBytes()));
        this.resizing =
                new PeriodicTask(
                        "cache-sizes", "resizing the caches failed", metrics, this::rebalance);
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
    synchronized long reserveForJob(long wantedBytes) {
        long share = Math.min(jobLimit, (freeBytes() + jobBytes - tables.used()) * 2 / 3);
        jobBytes = Math.min(wantedBytes, Math.max(share, (long) (heapBytes * LEAST_FOR_JOB)));
        jobThread = jobBytes > heapBytes * LEAST_FOR_JOB ? Thread.currentThread() : null;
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

    /** Makes the job and the caches give way to the other uses, or grow again. */
    synchronized void rebalance() {
        jobLimit = Math.min(heapBytes, jobLimit + (long) (heapBytes * JOB_LIMIT_STEP));
        if (jobThread != null && tables.used() - freeBytes() > heapBytes * MAX_EXCESS) {
            LOG.info(
                    "Interrupting the backend job, which will be repeated: ingest and queries need"
                            + " its {} MiB of memory",
                    jobBytes >> 20);
            jobLimit = jobBytes / 2;
            jobThread.interrupt();
            jobThread = null;
        }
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
