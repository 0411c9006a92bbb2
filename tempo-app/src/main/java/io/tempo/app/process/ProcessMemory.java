package io.tempo.app.process;

import io.micrometer.core.instrument.MeterRegistry;
import io.tempo.core.config.Target;
import io.tempo.core.memory.HeapCircuitBreaker;
import io.tempo.core.memory.HeapMonitor;
import io.tempo.core.memory.HeapTrimmer;
import io.tempo.core.memory.MemoryAccount;
import io.tempo.core.memory.MemoryPool;
import io.tempo.core.tasks.PeriodicTask;

import java.time.Duration;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;

/**
 * The {@link MemoryPool} of a process, with the {@link MemoryShare}s of its target. Thread-safe.
 */
final class ProcessMemory implements AutoCloseable {

    /** The usable share of the old generation. A fuller one would be collected too often. */
    private static final double USABLE_SHARE = 0.85;

    /** The heap for libraries, configuration, metrics and connections. */
    private static final long BASE_BYTES = 56 << 20;

    private static final Duration CHECK_INTERVAL = Duration.ofMillis(100);

    /**
     * The interval of heap checks while most of the heap is not committed. The checks are a third
     * of an idle server's work.
     */
    private static final Duration IDLE_CHECK_INTERVAL = Duration.ofMillis(500);

    private final Target target;
    private final boolean multitenant;
    private final MeterRegistry metrics;
    private final HeapMonitor heap = HeapMonitor.ofThisJvm();
    private final long heapBytes = Runtime.getRuntime().maxMemory();
    private final Map<MemoryShare, MemoryAccount> accounts = new ConcurrentHashMap<>();
    private final MemoryPool pool;
    private final PeriodicTask checks;
    private volatile Runnable checkHeap = () -> {};

    ProcessMemory(Target target, boolean multitenant, MeterRegistry metrics) {
        this.target = target;
        this.multitenant = multitenant;
        this.metrics = metrics;
        // A collector without fixed generations still needs room for young objects.
        long old =
                heap.oldCapacityBytes() < heapBytes ? heap.oldCapacityBytes() : heapBytes * 3 / 4;
        long usable = (long) (USABLE_SHARE * Math.min(old, heapBytes * 8 / 9));
        this.pool =
                new MemoryPool(
                        usable - Math.min(BASE_BYTES, usable / 6),
                        bytes(MemoryShare.ANSWERS),
                        metrics);
        this.checks =
                new PeriodicTask(
                        "memory-pool",
                        "checking the heap failed, will retry",
                        metrics,
                        this::check);
    }

    MemoryPool pool() {
        return pool;
    }

    /** Returns the limit of a memory share, in bytes. */
    long bytes(MemoryShare share) {
        return (long) (heapBytes * share.of(target, multitenant));
    }

    /** Returns the account of a memory share, which all its consumers use together. */
    MemoryAccount account(MemoryShare share) {
        return accounts.computeIfAbsent(
                share, _ -> pool.account(share.name().toLowerCase(Locale.ROOT), bytes(share)));
    }

    /** Counts the bytes that the live-store holds, within {@link MemoryShare#LIVE_COLUMNS}. */
    void countLiveColumns(LongSupplier bytes) {
        pool.count("live_columns", bytes);
    }

    /** Registers a resizable cache; see {@link MemoryPool#addCache}. */
    void addCache(MemoryShare share, LongConsumer resize) {
        // Every job needs a footer, and that of a large block takes longer to read than the job.
        // Without the cache each job would hold a copy, so it stays even when the heap is full.
        long least = share == MemoryShare.READER_CACHE ? bytes(share) : 0;
        pool.addCache(bytes(share), left -> resize.accept(Math.max(least, left)));
    }

    void start() {
        Runtime jvm = Runtime.getRuntime();
        checks.start(
                () -> jvm.totalMemory() < heapBytes / 8 ? IDLE_CHECK_INTERVAL : CHECK_INTERVAL);
    }

    /**
     * Adds a {@link HeapCircuitBreaker} and a {@link HeapTrimmer}, if the process has the JVM to
     * itself.
     */
    void watchHeap(Runnable onStall) {
        HeapCircuitBreaker breaker = new HeapCircuitBreaker(pool, heap, onStall, metrics);
        HeapTrimmer trimmer = new HeapTrimmer(HeapTrimmer.HeapSize.ofThisJvm());
        long began = System.nanoTime();
        checkHeap =
                () -> {
                    long millis = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - began);
                    breaker.check(millis);
                    trimmer.check(millis);
                };
    }

    private void check() {
        checkHeap.run();
        pool.rebalance();
    }

    @Override
    public void close() {
        checks.close();
    }
}
