package io.tempo.querier.frontend;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import com.github.benmanes.caffeine.cache.stats.ConcurrentStatsCounter;
import com.github.benmanes.caffeine.cache.stats.StatsCounter;
import com.google.common.hash.Hasher;
import com.google.common.hash.Hashing;

import io.micrometer.core.instrument.MeterRegistry;
import io.tempo.core.block.BlockIdentity;
import io.tempo.core.block.BlockMeta;
import io.tempo.core.index.search.Stripes;
import io.tempo.core.model.TenantId;
import io.tempo.core.recent.BlockPart;
import io.tempo.core.storage.blocks.BlockList;
import io.tempo.core.storage.blocks.CacheMetrics;
import io.tempo.querier.job.CachedResult;
import io.tempo.querier.job.Job;
import io.tempo.querier.job.JobResult;
import io.tempo.querier.job.JobScope;
import io.tempo.querier.job.SourceSlice;
import io.tempo.querier.job.Task;
import io.tempo.querier.job.TaskKey;
import io.tempo.querier.job.TraceSubset;

import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;

/**
 * Caches the results of jobs on stored blocks, up to a number of bytes. Blocks never change, so a
 * repeated query scans only new blocks, and those at the edges of its time range if that has moved.
 * Thread-safe.
 *
 * <p>It holds results only for blocks that are in the block list. When a block leaves the block
 * list, its results are removed before that update returns. A redaction waits until every frontend
 * has seen the update, so no redacted trace stays here. A frontend whose polls fail cannot see
 * updates, so it drops all results once its list is outdated.
 */
public final class ResultCache {

    /**
     * The overhead of a key, an entry and the cache's node, without the result, the query and the
     * blocks.
     */
    private static final int ENTRY_BYTES = 500;

    private static final int BLOCK_BYTES = 72;

    /** A result that takes more than 1/n of the cache is not cached. */
    private static final int MAX_ENTRY_PART = 8;

    private final BlockList blocks;
    private final StatsCounter stats = new ConcurrentStatsCounter();
    private final Cache<Key, Entry> entries;
    private volatile long maxBytes;

    /** A cache key: the query, and where a job's data begins. */
    private record Key(TenantId tenant, TaskKey query, BlockIdentity block, int rowGroup) {}

    /**
     * The blocks and row groups that a job has read.
     *
     * @param toRowGroup the one after the last; 0 for several blocks, which are read whole
     */
    private record Data(List<BlockIdentity> blocks, int fromRowGroup, int toRowGroup) {

        static Data of(JobScope scope) {
            return switch (scope) {
                case JobScope.LocalBlock(BlockPart part, int from, int to) ->
                        new Data(List.of(part.meta().identity()), from, to);
                case JobScope.StoredBlock(BlockMeta meta, int from, int to, _) ->
                        new Data(List.of(meta.identity()), from, to);
                case JobScope.Places places -> new Data(identities(places.blocks()), 0, 0);
                case JobScope.Shares all ->
                        new Data(
                                all.shares().stream()
                                        .flatMap(share -> of(share.source()).blocks.stream())
                                        .toList(),
                                0,
                                0);
                case JobScope.Live _, JobScope.Partitions _ ->
                        throw new IllegalArgumentException("recent data is not cached");
            };
        }

        Key key(Job job) {
            return new Key(job.tenant(), queryOf(job), blocks.getFirst(), fromRowGroup);
        }
    }

    private record Entry(Data data, CachedResult result, int bytes) {}

    private ResultCache(BlockList blocks, long maxBytes) {
        this.blocks = blocks;
        this.maxBytes = maxBytes;
        this.entries =
                Caffeine.newBuilder()
                        .maximumWeight(maxBytes)
                        .weigher((Key _, Entry entry) -> entry.bytes)
                        .recordStats(() -> stats)
                        .executor(Runnable::run)
                        .build();
    }

    /**
     * A cache for the blocks of a list.
     *
     * @param maxBytes 0 keeps nothing
     */
    public static ResultCache of(BlockList blocks, long maxBytes) {
        ResultCache cache = new ResultCache(blocks, maxBytes);
        blocks.onRemoval(cache::removeDeadBlocks);
        return cache;
    }

    /** Sets the limit, and evicts what exceeds it. */
    public void resize(long bytes) {
        maxBytes = bytes;
        entries.policy().eviction().orElseThrow().setMaximum(bytes);
    }

    /** Measures it under the role that Tempo's cache of search jobs has. */
    public void bindMetrics(MeterRegistry registry) {
        new CacheMetrics(registry).bind("frontend-search", entries);
    }

    /** The result of a job, if it is known. */
    Optional<CachedResult> get(Job job) {
        Task<?> task = job.task();
        if (!isCached(job)) {
            return Optional.empty();
        }
        Data data = Data.of(job.scope());
        Entry entry = entries.asMap().get(data.key(job));
        if (entry == null || !entry.data.equals(data) || !entry.result.holdsFor(task)) {
            stats.recordMisses(1);
            return Optional.empty();
        }
        stats.recordHits(1);
        return Optional.of(entry.result);
    }

    /**
     * Returns how many of the first of some blocks one cached result covers; 0 if there is none.
     * These should share a job again, however the planner would group them now.
     */
    int blocksOfResult(TenantId tenant, Task.OfTables<?> task, List<BlockMeta> candidates) {
        Key key = new Key(tenant, task.key(), candidates.getFirst().identity(), 0);
        Entry entry = task.isCacheable() ? entries.asMap().get(key) : null;
        if (entry == null || !entry.result.holdsFor(task)) {
            return 0;
        }
        int count = Math.min(entry.data.blocks.size(), candidates.size());
        return entry.data.blocks.equals(identities(candidates.subList(0, count))) ? count : 0;
    }

    /** Keeps a result if it is complete; the arguments are as for {@link CachedResult}. */
    void put(Job job, JobResult result, long floorNanos) {
        Task<?> task = job.task();
        if (!isCached(job) || !result.work().unreadable().isEmpty()) {
            return;
        }
        Data data = Data.of(job.scope());
        put(data.key(job), data, new CachedResult(task, result, floorNanos));
    }

    /** The sum of the results of one task on several blocks. */
    public record Sum(List<BlockIdentity> blocks, CachedResult result) {}

    /** Returns a cached sum whose blocks are all in a set, if there is one. */
    public Optional<Sum> sumAmong(TenantId tenant, TaskKey query, Set<BlockIdentity> wanted) {
        Optional<Sum> found =
                wanted.stream()
                        .map(first -> entries.asMap().get(new Key(tenant, query, first, 0)))
                        .filter(entry -> entry != null && wanted.containsAll(entry.data.blocks))
                        .max(Comparator.comparingInt(entry -> entry.data.blocks.size()))
                        .filter(_ -> blocks.isCurrent(tenant))
                        .map(entry -> new Sum(entry.data.blocks, entry.result));
        found.ifPresentOrElse(_ -> stats.recordHits(1), () -> stats.recordMisses(1));
        return found;
    }

    /** Keeps a sum while all its blocks are live, in place of one with the same first block. */
    public void putSum(TenantId tenant, TaskKey query, List<BlockMeta> summed, CachedResult sum) {
        Data data = new Data(identities(summed), 0, 0);
        put(new Key(tenant, query, data.blocks.getFirst(), 0), data, sum);
    }

    private void put(Key key, Data data, CachedResult cached) {
        long bytes =
                ENTRY_BYTES
                        + key.query.toString().length()
                        + (long) BLOCK_BYTES * data.blocks.size()
                        + cached.memoryBytes();
        if (bytes > Math.min(Integer.MAX_VALUE, maxBytes / MAX_ENTRY_PART)) {
            return;
        }
        Entry entry = new Entry(data, cached, (int) bytes);
        entries.put(key, entry);
        // Checked afterwards: a removal either finds the entry, or has changed the list by now.
        if (!isLive(key.tenant, entry)) {
            entries.asMap().remove(key, entry);
        }
    }

    /** A result holds only for the traces that its job had; a digest stands for their ids. */
    private static TaskKey queryOf(Job job) {
        TaskKey query = taskKeyOf(job).orElseThrow();
        if (job.scope() instanceof JobScope.StoredBlock block
                && !block.stripes().equals(Stripes.ALL)) {
            query = TaskKey.of(query, block.stripes());
        }
        if (job.subset().equals(TraceSubset.ALL) && !(job.scope() instanceof JobScope.Shares)) {
            return query;
        }
        Hasher traces = Hashing.sha256().newHasher().putBytes(job.subset().without().toBytes());
        if (job.scope() instanceof JobScope.Shares all) {
            for (SourceSlice share : all.shares()) {
                traces.putInt(share.traces().size()).putBytes(share.traces().toBytes());
            }
        }
        return TaskKey.of(query, traces.hash());
    }

    /** Returns the cache key of a job's task; empty if its results are not cached. */
    private static Optional<TaskKey> taskKeyOf(Job job) {
        return switch (job) {
            case Job.Scan scan ->
                    Optional.of(scan.task())
                            .filter(Task.OfTables::isCacheable)
                            .map(Task.OfTables::key);
            case Job.PluginScan scan -> Optional.of(scan.task().key());
            case Job.PluginJoin join -> Optional.of(join.task().key());
            case Job.FindSplit find -> Optional.of(TaskKey.of(find.task()));
            case Job.Index _, Job.Recent _, Job.Lookup _ -> Optional.empty();
        };
    }

    private boolean isCached(Job job) {
        return maxBytes > 0
                && isOfBlocks(job.scope())
                && taskKeyOf(job).isPresent()
                && blocks.isCurrent(job.tenant());
    }

    /**
     * Returns whether a scope has only blocks. A local block shares its results with a stored copy
     * of the same identity.
     */
    private static boolean isOfBlocks(JobScope scope) {
        return switch (scope) {
            case JobScope.Shares all ->
                    all.shares().stream().allMatch(share -> isOfBlocks(share.source()));
            case JobScope.LocalBlock _ -> true;
            case JobScope.StoredBlock _,
                    JobScope.Places _,
                    JobScope.Live _,
                    JobScope.Partitions _ ->
                    scope.isStored();
        };
    }

    private void removeDeadBlocks(Set<TenantId> tenants) {
        entries.asMap()
                .forEach((key, entry) -> {
                    if (tenants.contains(key.tenant) && !isLive(key.tenant, entry)) {
                        entries.invalidate(key);
                    }
                });
    }

    private boolean isLive(TenantId tenant, Entry entry) {
        return blocks.isCurrent(tenant)
                && entry.data.blocks.stream()
                        .map(BlockIdentity::blockId)
                        .allMatch(blocks.blocks(tenant)::isLive);
    }

    private static List<BlockIdentity> identities(List<BlockMeta> metas) {
        return metas.stream().map(BlockMeta::identity).toList();
    }

    /** The blocks of which it has results. */
    List<UUID> blocks() {
        return entries.asMap().values().stream()
                .flatMap(e -> e.data.blocks.stream())
                .map(BlockIdentity::blockId)
                .toList();
    }
}
