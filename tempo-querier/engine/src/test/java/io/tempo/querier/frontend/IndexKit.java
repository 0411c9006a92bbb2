package io.tempo.querier.frontend;

import static java.util.stream.Collectors.groupingBy;

import com.google.common.collect.Lists;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tempo.core.block.BlockLineage;
import io.tempo.core.block.BlockMeta;
import io.tempo.core.block.BlockReader;
import io.tempo.core.block.BlockSpec;
import io.tempo.core.block.BlockVersion;
import io.tempo.core.block.BlockWriter;
import io.tempo.core.block.merge.BlockMerger;
import io.tempo.core.block.merge.DropFilter;
import io.tempo.core.columns.SpanColumns;
import io.tempo.core.config.QueryFrontendConfig;
import io.tempo.core.config.loader.ConfigLoader;
import io.tempo.core.facts.FactsPart;
import io.tempo.core.index.IndexStore;
import io.tempo.core.memory.MemoryPool;
import io.tempo.core.memory.QueryMemory;
import io.tempo.core.model.TenantId;
import io.tempo.core.parquet.ColumnCache;
import io.tempo.core.recent.BlockPart;
import io.tempo.core.storage.blocks.BlockList;
import io.tempo.core.storage.blocks.BlockStore;
import io.tempo.core.testing.MemoryObjectStore;
import io.tempo.core.testing.TestBlocks;
import io.tempo.querier.Querier;
import io.tempo.querier.ScanScheduler;
import io.tempo.querier.TestQueriers;
import io.tempo.querier.frontend.queue.FrontendMetrics;
import io.tempo.querier.frontend.queue.JobQueue;
import io.tempo.querier.frontend.queue.LocalWorkers;
import io.tempo.querier.job.Job;
import io.tempo.querier.job.JobRunner;
import io.tempo.querier.sources.RecentSource;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.time.Clock;
import java.time.Duration;
import java.time.LocalDate;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalDouble;
import java.util.Set;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;

/** Blocks with index files in memory, and query-frontends over them. */
public final class IndexKit {
    public static final TenantId TENANT = TenantId.SINGLE_TENANT;
    static final long MEMORY_BYTES = 64 << 20;

    private static final QueryFrontendConfig CONFIG = ConfigLoader.fromYaml("{}").queryFrontend();

    public final MemoryObjectStore objects = new MemoryObjectStore();
    public final List<BlockMeta> live = new ArrayList<>();

    final BlockStore store = new BlockStore(objects, 1 << 24, 1 << 24, new ColumnCache(0));
    public final IndexStore indexes = new IndexStore(store, 1 << 24, List.of(new FactsPart()));
    private long ids;

    /** What the servers have that are made from now on. */
    public RecentSource recent = new RecentSource.InProcess(new FrontendKit.NothingRecent());

    public JobRunner liveStores;
    public UnaryOperator<JobRunner> wire = UnaryOperator.identity();
    public long resultCacheBytes;

    /** A query-frontend with a querier, whose caches are empty at first. */
    public final class Server implements AutoCloseable {
        public final BucketReads reads = new BucketReads();
        public final BlockStore own =
                new BlockStore(reads.over(objects), 1 << 26, 1 << 24, new ColumnCache(1 << 26));
        public final QueryFrontend frontend;
        private final BlockList list = new BlockList(Clock.systemUTC());
        private final ResultCache results = ResultCache.of(list, resultCacheBytes);
        final Querier querier;

        final JobQueue queue;
        final LocalWorkers workers;

        Server(long answerBytes) {
            this(FrontendKit.memory(answerBytes), TestQueriers.scheduler());
        }

        public Server(QueryMemory memory, ScanScheduler scans) {
            poll();
            FrontendMetrics metrics = new FrontendMetrics(new SimpleMeterRegistry());
            queue = new JobQueue(CONFIG.maxOutstandingPerTenant(), metrics);
            frontend =
                    new QueryFrontend(
                            new QueryFrontend.Stores(
                                    recent,
                                    list,
                                    new IndexStore(own, 32 << 20, List.of(new FactsPart())),
                                    Duration.ZERO),
                            results,
                            queue,
                            CONFIG,
                            memory,
                            metrics,
                            Clock.systemUTC());
            querier =
                    new Querier(
                            own,
                            liveStores,
                            scans,
                            new IndexStore(own, 32 << 20, List.of(new FactsPart())),
                            false);
            workers = new LocalWorkers(queue, wire.apply(querier), 2, 2, 0);
        }

        /** Takes over the changes of {@link #live}. */
        public void poll() {
            List<UUID> removed =
                    list.blocks(TENANT).live().stream()
                            .filter(meta -> !live.contains(meta))
                            .map(BlockMeta::blockId)
                            .toList();
            list.update(TENANT, live, removed, List.of(), Set.of());
        }

        /** The blocks of which the result cache has anything. */
        public List<UUID> cachedBlocks() {
            return results.blocks();
        }

        @Override
        public void close() {
            queue.close();
            workers.close();
        }
    }

    public Server server() {
        return new Server(1 << 30);
    }

    Server server(ScanScheduler scans) {
        return new Server(FrontendKit.memory(1 << 30), scans);
    }

    Server server(MemoryPool pool) {
        return new Server(pool.queries(), new ScanScheduler(pool, 2));
    }

    /** Passes each job that a querier gets to a listener. */
    public void onJob(Consumer<Job> listener) {
        wire =
                querier ->
                        (job, control) -> {
                            listener.accept(job);
                            return querier.run(job, control);
                        };
    }

    /** Answers a request of the diagnosis with a server of its own. */
    public <T> T diagnose(Subqueries.Answering<T> answering) throws InterruptedException {
        return diagnose(1 << 30, answering);
    }

    /** As the other {@code diagnose}, with a limit on the memory of the answer. */
    public <T> T diagnose(long answerBytes, Subqueries.Answering<T> answering)
            throws InterruptedException {
        try (Server server = new Server(answerBytes)) {
            return server.frontend.withSubqueries(FrontendKit.query(), answering);
        }
    }

    public BlockSpec spec(BlockVersion version) {
        return BlockSpec.of(new UUID(1, ++ids), TENANT.value(), version);
    }

    public BlockMeta write(SpanColumns spans) throws IOException {
        return write(spans, spec(BlockVersion.VPARQUET5));
    }

    /** A block that only a live-store has. */
    public BlockPart writeRecent(SpanColumns spans) throws IOException {
        BlockMeta meta = write(spans);
        live.remove(meta);
        return new BlockPart(store, meta, false);
    }

    /** Stores a live block, in place of any with its id. */
    public BlockMeta write(SpanColumns spans, BlockSpec spec) throws IOException {
        BlockMeta meta =
                BlockWriter.write(
                        spans,
                        spec,
                        name ->
                                new ByteArrayOutputStream() {
                                    @Override
                                    public void close() {
                                        objects.put(
                                                BlockStore.key(TENANT, spec.blockId(), name),
                                                toByteArray());
                                    }
                                });
        store.forget(TENANT, meta.blockId());
        live.removeIf(other -> other.blockId().equals(meta.blockId()));
        live.add(meta);
        return meta;
    }

    /**
     * Replaces blocks by a merged one. Their files stay.
     *
     * @param dropped traces to leave out; null for none
     */
    public void merge(List<BlockMeta> inputs, DropFilter dropped) throws IOException {
        List<BlockReader> readers = new ArrayList<>();
        for (BlockMeta input : inputs) {
            readers.add(store.open(input));
        }
        BlockSpec spec =
                TestBlocks.withRowGroupBytes(spec(BlockVersion.VPARQUET5), 100_000)
                        .withLineage(BlockLineage.of(inputs));
        BlockMeta merged = new BlockMerger(spec, dropped, store::create).merge(readers).meta();
        live.removeAll(inputs);
        if (merged != null) {
            store.publish(merged);
            live.add(merged);
        }
    }

    void index(BlockMeta meta, long memoryBytes) throws IOException {
        indexes.writeBlockIndex(meta, memoryBytes, () -> false);
    }

    /** Makes a day file for each day from the indexes that the live blocks have. */
    void writeDayFiles(long memoryBytes) throws IOException {
        for (var day : live.stream().collect(groupingBy(IndexStore::dayOf)).entrySet()) {
            indexes.writeDayFile(TENANT, day.getKey(), day.getValue(), memoryBytes, () -> false);
        }
    }

    /**
     * Makes and publishes the indexes of all blocks, and groups as large blocks have them.
     *
     * @param share of the blocks' size that a group keeps to
     */
    void indexInGroups(int blocksOfGroup, double share) throws IOException {
        for (List<BlockMeta> group : Lists.partition(live, blocksOfGroup)) {
            for (BlockMeta meta : group) {
                index(meta, MEMORY_BYTES);
            }
            LocalDate day = IndexStore.dayOf(group.getFirst());
            indexes.writeDayFile(
                    TENANT, day, group, OptionalDouble.of(share), MEMORY_BYTES, () -> false);
        }
        publish();
    }

    public void publish() throws IOException {
        indexes.publish(TENANT, indexes.survey(TENANT));
    }

    /** Makes and publishes the indexes of all blocks, and the day files. */
    public void indexAll() throws IOException {
        for (BlockMeta meta : live) {
            index(meta, MEMORY_BYTES);
        }
        writeDayFiles(MEMORY_BYTES);
        publish();
    }
}
