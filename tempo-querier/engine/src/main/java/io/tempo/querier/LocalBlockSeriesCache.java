package io.tempo.querier;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import com.github.benmanes.caffeine.cache.Scheduler;
import com.google.common.primitives.Ints;

import io.tempo.core.block.BlockIdentity;
import io.tempo.core.memory.MemoryPool;
import io.tempo.core.recent.BlockPart;
import io.tempo.core.recent.RecentPart;
import io.tempo.core.traceql.metrics.PartialSeries;
import io.tempo.querier.job.Answer;
import io.tempo.querier.job.CachedResult;
import io.tempo.querier.job.JobResult;
import io.tempo.querier.job.JobWorkStats;
import io.tempo.querier.job.SeriesTask;
import io.tempo.querier.job.TaskKey;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;

/**
 * Caches the series of a live-store's local blocks, so that a repeated metrics query reads only new
 * data. The query-frontend cannot cache these, because it asks for all recent data in one job.
 * Thread-safe.
 */
final class LocalBlockSeriesCache {

    private static final int POOL_DIVISOR = 32;
    private static final int ENTRY_BYTES = 500;

    /** Nothing tells this cache of deleted blocks. Their results are never asked for again. */
    private static final Duration LIFETIME = Duration.ofMinutes(2);

    private final Cache<Key, CachedResult> results;

    private record Key(BlockIdentity block, TaskKey query) {}

    LocalBlockSeriesCache(MemoryPool pool) {
        results =
                Caffeine.newBuilder()
                        .maximumWeight(0)
                        .weigher(LocalBlockSeriesCache::bytesOf)
                        .expireAfterAccess(LIFETIME)
                        .scheduler(Scheduler.systemScheduler())
                        .executor(Runnable::run)
                        .build();
        pool.addCache(
                pool.capacity() / POOL_DIVISOR,
                results.policy().eviction().orElseThrow()::setMaximum,
                () -> results.estimatedSize() > 0);
    }

    private static int bytesOf(Key key, CachedResult result) {
        long query = key.query.toString().length();
        return Ints.saturatedCast(ENTRY_BYTES + query + result.memoryBytes());
    }

    /** The series of all parts; {@code scan} gives those of one part. */
    JobResult of(
            SeriesTask task,
            List<RecentPart> parts,
            JobResources job,
            Function<RecentPart, JobResult> scan) {
        PartialSeries all = task.plan().empty();
        JobWorkStats work = JobWorkStats.NONE;
        List<String> unreadable = new ArrayList<>();
        for (RecentPart part : parts) {
            JobResult result =
                    part instanceof BlockPart block ? cached(task, block, scan) : scan.apply(part);
            all.add(task.answerOf(result).series());
            job.hold(all.memoryBytes());
            work = work.plus(result.work());
            unreadable.addAll(result.work().unreadable());
        }
        return new JobResult(new Answer.Series(all), work.withUnreadable(unreadable));
    }

    private JobResult cached(
            SeriesTask task, BlockPart block, Function<RecentPart, JobResult> scan) {
        Key key = new Key(block.meta().identity(), task.key());
        CachedResult known = results.getIfPresent(key);
        if (known != null && known.holdsFor(task)) {
            return known.resultFor(task);
        }
        JobResult result = scan.apply(block);
        if (result.work().unreadable().isEmpty()) {
            results.put(key, new CachedResult(task, result, 0));
        }
        return result;
    }
}
