package io.tempo.core.memory;

import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;

import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.BooleanSupplier;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;

/**
 * Divides the heap of a process. Ingest, the metrics-generator and the backend have {@linkplain
 * #account accounts} that they can always fill. {@linkplain QueryMemory Queries} get the rest, and
 * caches use whatever is then still free. Thread-safe.
 */
public final class MemoryPool {

    /** Caches shrink in steps of this fraction of their limits. */
    private static final int CACHE_STEPS = 16;

    /**
     * The minimum size of the caches, in steps. With less, each search of a page would read the
     * same indexes and traces again.
     */
    private static final int LEAST_CACHE_STEPS = 4;

    private final long capacity;
    private final MeterRegistry metrics;
    private final List<LongSupplier> uses = new CopyOnWriteArrayList<>();
    private final List<Cache> caches = new CopyOnWriteArrayList<>();
    private final QueryMemory queries;
    private volatile boolean heapFull;
    private volatile boolean collectorBehind;
    private volatile BooleanSupplier ingestBehind = () -> false;

    /** The steps that caches may fill now. Written while this is locked. */
    private volatile int cacheSteps = CACHE_STEPS;

    private record Cache(long maxBytes, LongConsumer resize, BooleanSupplier inUse) {}

    /**
     * An empty pool.
     *
     * @param capacity bytes for all uses together
     * @param answerBytes the part of the capacity that query results may take
     */
    public MemoryPool(long capacity, long answerBytes, MeterRegistry metrics) {
        this.capacity = capacity;
        this.metrics = metrics;
        this.queries =
                new QueryMemory(
                        this, account("answers", answerBytes), account("results", answerBytes / 2));
        measure("jobs", queries::jobBytes);
        FunctionCounter.builder("tempo_memory_ended_queries", queries, QueryMemory::endedQueries)
                .register(metrics);
        Gauge.builder("tempo_memory_capacity_bytes", () -> capacity).register(metrics);
    }

    /**
     * Opens the account of a use.
     *
     * @param use the account's label in metrics
     */
    public MemoryAccount account(String use, long limitBytes) {
        MemoryAccount account = new MemoryAccount(limitBytes);
        count(use, account::reserved);
        FunctionCounter.builder("tempo_memory_refusals", account, MemoryAccount::refusals)
                .tag("use", use)
                .register(metrics);
        return account;
    }

    /**
     * Counts a use that enforces its own limit.
     *
     * @param bytes called often and under the pool's locks, so it must not block
     */
    public void count(String use, LongSupplier bytes) {
        uses.add(bytes);
        measure(use, bytes);
    }

    /**
     * Lets scans run only one at a time while ingest is behind, which leaves it memory and
     * processors.
     *
     * @param isBehind as for {@link #count}
     */
    public void yieldToIngest(BooleanSupplier isBehind) {
        ingestBehind = isBehind;
    }

    /**
     * Sets whether the garbage collector is falling behind; the next {@link #rebalance} applies it.
     */
    void setCollectorBehind(boolean behind) {
        collectorBehind = behind;
    }

    /** Whether only one scan may run at a time. */
    boolean areScansThrottled() {
        return collectorBehind || ingestBehind.getAsBoolean();
    }

    private void measure(String use, LongSupplier bytes) {
        Gauge.builder("tempo_memory_reserved_bytes", bytes::getAsLong)
                .tag("use", use)
                .register(metrics);
    }

    /**
     * Registers a cache, which shrinks whenever other consumers need the memory.
     *
     * @param resize sets its limit in bytes, and evicts what exceeds it
     */
    public void addCache(long maxBytes, LongConsumer resize) {
        addCache(maxBytes, resize, () -> true);
    }

    /** Registers a cache that is mostly empty, and then takes no room from the other caches. */
    public synchronized void addCache(long maxBytes, LongConsumer resize, BooleanSupplier inUse) {
        caches.add(new Cache(maxBytes, resize, inUse));
        resize.accept(maxBytes * cacheSteps / CACHE_STEPS);
    }

    public QueryMemory queries() {
        return queries;
    }

    /** Bytes for all uses together. */
    public long capacity() {
        return capacity;
    }

    /**
     * Bytes that optional work may take without crowding out ingest and queries. Negative if it
     * should give some back.
     */
    public long spareBytes() {
        return heapFull ? -1 : unreserved() - queries.jobBytes() - capacity / 8;
    }

    /** Adapts jobs and caches to the accounts. To be called several times a second. */
    public void rebalance() {
        queries.rebalance();
        resizeCaches();
    }

    /** Returns the bytes that the accounts leave to jobs and caches; may be negative. */
    long unreserved() {
        long bytes = capacity;
        for (LongSupplier use : uses) {
            bytes -= use.getAsLong();
        }
        return bytes;
    }

    /** Shrinks the caches before a job allocates what it has reserved. */
    void makeRoom() {
        if (fittingCacheSteps() < cacheSteps) {
            resizeCaches();
        }
    }

    private synchronized void resizeCaches() {
        int steps = fittingCacheSteps();
        if (steps != cacheSteps) {
            cacheSteps = steps;
            caches.forEach(cache -> cache.resize.accept(cache.maxBytes * steps / CACHE_STEPS));
        }
    }

    private int fittingCacheSteps() {
        long wanted = 1;
        for (Cache cache : caches) {
            wanted += cache.inUse.getAsBoolean() ? cache.maxBytes : 0;
        }
        long free = unreserved() - queries.jobBytes();
        return heapFull
                ? 0
                : Math.clamp(CACHE_STEPS * free / wanted, LEAST_CACHE_STEPS, CACHE_STEPS);
    }

    boolean isHeapFull() {
        return heapFull;
    }

    /** While the real heap is full, caches are empty and scans get no memory. */
    void setHeapFull(boolean full) {
        heapFull = full;
        rebalance();
    }
}
