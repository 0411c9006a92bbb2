package io.tempo.querier.frontend.split;

import com.github.benmanes.caffeine.cache.AsyncCache;
import com.github.benmanes.caffeine.cache.Caffeine;
import com.github.benmanes.caffeine.cache.Scheduler;
import com.google.common.primitives.Ints;

import io.tempo.core.index.file.Cacheable;
import io.tempo.core.memory.MemoryPool;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.function.BooleanSupplier;

/**
 * Keeps the result of a join of split traces for ten seconds, so that the requests of a UI page
 * share it. Thread-safe.
 */
public final class SharedJoins {
    private static final int POOL_DIVISOR = 16;

    /** It is short, since nothing tells this cache of late spans or of redactions. */
    private static final Duration LIFETIME = Duration.ofSeconds(10);

    private final AsyncCache<Record, Cacheable> joins;

    /** Makes a join. */
    @FunctionalInterface
    public interface Joining<T> {
        T join() throws InterruptedException;
    }

    /** Creates an empty cache, which takes its memory from the pool. */
    public SharedJoins(MemoryPool pool) {
        joins =
                Caffeine.newBuilder()
                        .maximumWeight(0)
                        .weigher(
                                (Record _, Cacheable join) ->
                                        Ints.saturatedCast(join.memoryBytes()))
                        .expireAfterWrite(LIFETIME)
                        .scheduler(Scheduler.systemScheduler())
                        .executor(Runnable::run)
                        .buildAsync();
        pool.addCache(
                pool.capacity() / POOL_DIVISOR,
                joins.synchronous().policy().eviction().orElseThrow()::setMaximum,
                () -> !joins.asMap().isEmpty());
    }

    /**
     * The join with a key: one that is kept, or that another request is making, or else a new one.
     *
     * @param key has all that the join depends on
     * @param isWhole tells whether a join that this request has made may serve others
     */
    public <T extends Cacheable> T get(
            Record key, Class<T> type, Joining<T> joining, BooleanSupplier isWhole)
            throws InterruptedException {
        CompletableFuture<Cacheable> own = new CompletableFuture<>();
        CompletableFuture<Cacheable> other = joins.asMap().putIfAbsent(key, own);
        try {
            Cacheable shared = other == null ? null : other.get();
            T join = shared == null ? joining.join() : type.cast(shared);
            own.complete(isWhole.getAsBoolean() ? join : null);
            return join;
        } catch (ExecutionException e) {
            throw new IllegalStateException("a join never completes with an exception", e);
        } finally {
            // Those who wait for a request that has failed make their own join.
            own.complete(null);
        }
    }
}
