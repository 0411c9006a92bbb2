package io.tempo.querier.frontend.split;

import com.github.benmanes.caffeine.cache.AsyncCache;
import com.github.benmanes.caffeine.cache.Caffeine;
import com.github.benmanes.caffeine.cache.Scheduler;
import com.google.common.primitives.Ints;

import io.tempo.core.block.BlockIdentity;
import io.tempo.core.block.BlockMeta;
import io.tempo.core.index.file.Cacheable;
import io.tempo.core.memory.MemoryPool;
import io.tempo.core.model.TenantId;
import io.tempo.core.split.SourceId;
import io.tempo.querier.job.SourceSlice;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.function.BiPredicate;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;

/**
 * Keeps the result of a join of split traces, or of a search for anomalies, for ten seconds, so
 * that the requests of a UI page share it. Thread-safe.
 */
public final class SharedJoinCache {
    private static final int POOL_DIVISOR = 16;

    /** How long an entry is kept. It is short, since late spans do not invalidate this cache. */
    private static final Duration LIFETIME = Duration.ofSeconds(10);

    private final AsyncCache<Key, Cacheable> joins;

    /**
     * A join with its sources, whose ids include the tenant.
     *
     * @param blocks recent data keeps its id when it is written as a block, and may have gained
     *     spans
     */
    private record Key(Record what, List<SourceId> sources, List<Optional<BlockIdentity>> blocks) {}

    /** Computes a join. */
    @FunctionalInterface
    public interface Joining<T> {
        T join() throws InterruptedException;
    }

    /** Creates an empty cache, which takes its memory from the pool. */
    public SharedJoinCache(MemoryPool pool) {
        joins =
                Caffeine.newBuilder()
                        .maximumWeight(0)
                        .weigher((Key _, Cacheable join) -> Ints.saturatedCast(join.memoryBytes()))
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
     * @param key has all that the join depends on besides its sources
     * @param isWhole tells whether a join that this request has made may serve others
     */
    public <T extends Cacheable> T get(
            Record key,
            List<SourceSlice> sources,
            Class<T> type,
            Joining<T> joining,
            BooleanSupplier isWhole)
            throws InterruptedException {
        Key whole =
                new Key(
                        key,
                        sources.stream().map(SourceSlice::id).toList(),
                        sources.stream()
                                .map(one -> one.source().block().map(BlockMeta::identity))
                                .toList());
        CompletableFuture<Cacheable> own = new CompletableFuture<>();
        CompletableFuture<Cacheable> other = joins.asMap().putIfAbsent(whole, own);
        try {
            Cacheable shared = other == null ? null : other.get();
            T join = shared == null ? joining.join() : type.cast(shared);
            own.complete(isWhole.getAsBoolean() ? join : null);
            return join;
        } catch (ExecutionException e) {
            throw new IllegalStateException("a join never completes with an exception", e);
        } finally {
            // Requests that wait for a failed request compute the join themselves.
            own.complete(null);
        }
    }

    /**
     * Drops each join that has other sources than live blocks, since it may have redacted spans.
     */
    public void retain(BiPredicate<TenantId, UUID> live) {
        Predicate<SourceId> isLive =
                source ->
                        source instanceof SourceId.Block(TenantId tenant, UUID id)
                                && live.test(tenant, id);
        joins.asMap().keySet().removeIf(key -> !key.sources.stream().allMatch(isLive));
    }
}
