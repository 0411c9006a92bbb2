package io.tempo.backend.scheduler;

import com.fasterxml.jackson.databind.node.ObjectNode;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.opentelemetry.proto.trace.v1.TracesData;
import io.tempo.backend.job.BlockJob;
import io.tempo.backend.job.BlockJobResult;
import io.tempo.backend.redaction.RecentSpans;
import io.tempo.backend.scheduler.state.BlockSizes;
import io.tempo.backend.scheduler.state.Clocks;
import io.tempo.backend.scheduler.state.CompactionPolicy;
import io.tempo.backend.scheduler.state.RetentionPolicy;
import io.tempo.backend.scheduler.state.SchedulerContext;
import io.tempo.backend.scheduler.state.SchedulerMetrics;
import io.tempo.backend.scheduler.state.SchedulerSettings;
import io.tempo.backend.scheduler.state.ScriptedRecentSpans;
import io.tempo.backend.worker.BlockIndexer;
import io.tempo.backend.worker.BlockRewriter;
import io.tempo.core.block.BlockMeta;
import io.tempo.core.block.BlockReader;
import io.tempo.core.block.BlockSpec;
import io.tempo.core.block.BlockVersion;
import io.tempo.core.block.BlockWriter;
import io.tempo.core.block.SortedTraces;
import io.tempo.core.columns.SpanColumns;
import io.tempo.core.columns.TraceLayout;
import io.tempo.core.config.Config;
import io.tempo.core.config.Target;
import io.tempo.core.config.loader.ConfigLoader;
import io.tempo.core.facts.FactsPart;
import io.tempo.core.index.IndexStore;
import io.tempo.core.memory.MemoryAccount;
import io.tempo.core.model.TenantId;
import io.tempo.core.model.TraceId;
import io.tempo.core.otlp.TraceEncoder;
import io.tempo.core.parquet.ColumnCache;
import io.tempo.core.search.TraceSummaryLine;
import io.tempo.core.storage.DiskCapacity;
import io.tempo.core.storage.NoSuchObjectException;
import io.tempo.core.storage.ObjectInfo;
import io.tempo.core.storage.blocks.BlockList;
import io.tempo.core.storage.blocks.BlockListPoller;
import io.tempo.core.storage.blocks.BlockStore;
import io.tempo.core.storage.pins.Pin;
import io.tempo.core.storage.pins.PinStore;
import io.tempo.core.tasks.OutcomeCounter;
import io.tempo.core.testing.FaultyObjectStore;
import io.tempo.core.testing.MemoryObjectStore;
import io.tempo.core.testing.MutableClock;
import io.tempo.core.testing.TestBlocks;
import io.tempo.core.testing.TestSpans;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.IntStream;

/** Processes that maintain the blocks of one store, without threads and with simulated time. */
final class Simulation {

    static final TenantId TENANT = new TenantId("tenant");

    /** Blocks are merged, and kept for ever. */
    static final CompactionPolicy KEEP = keepFor(Duration.ZERO, "");

    static final long INDEX_BYTES = 32 << 20;

    private static final Instant START = Instant.parse("2026-01-02T12:30:00Z");

    final MutableClock clock = new MutableClock(START);
    final FaultyObjectStore objects = new FaultyObjectStore(new MemoryObjectStore(clock));
    final Map<TenantId, CompactionPolicy> policies = new HashMap<>();
    final Config config;

    /** For servers that are started from now on. */
    boolean tiered;

    RecentSpans recent;
    DiskCapacity.Room room = new DiskCapacity.Room(1L << 40, 1L << 40);
    DiskCapacity disk = () -> room;
    int manyBlocks = SchedulerSettings.MANY_BLOCKS;
    private Duration passed = Duration.ZERO;
    private int blocks;

    Simulation() {
        this("");
    }

    /**
     * @param yaml the configuration of all processes
     */
    Simulation(String yaml) {
        config = ConfigLoader.fromYaml(yaml);
        recent = config.target() == Target.ALL ? new ScriptedRecentSpans() : RecentSpans.NONE;
    }

    static CompactionPolicy keepFor(Duration retention, String key) {
        return keep(new RetentionPolicy(retention, key, List.of(), 0, false));
    }

    static CompactionPolicy keep(RetentionPolicy retention) {
        return new CompactionPolicy(false, Duration.ZERO, retention);
    }

    /** Advances the wall clock and the monotonic clock. */
    void pass(Duration time) {
        clock.advance(time);
        passed = passed.plus(time);
    }

    /** The bytes of a block's files, as a listing of the store has them. */
    long storedBytes(BlockMeta block) throws IOException {
        String folder = block.tenantId() + "/" + block.blockId() + "/";
        return objects.list(folder).stream().mapToLong(ObjectInfo::size).sum();
    }

    /** A process with a scheduler, a worker and a block list. */
    final class Server {
        final String name;
        final SimpleMeterRegistry metrics = new SimpleMeterRegistry();
        final BlockStore store =
                new BlockStore(objects, 1 << 20, 1 << 20, new ColumnCache(1 << 20));
        final BlockList list = new BlockList(clock);
        final BlockListPoller poller =
                new BlockListPoller(
                        store, list, TestBlocks.DEFAULT_POLLING, t -> true, clock, metrics);
        final MemoryAccount memory = new MemoryAccount(1L << 30);
        final BlockRewriter rewriter =
                new BlockRewriter(store, config.storage().trace().block(), t -> List.of(), metrics);
        final IndexStore indexes = new IndexStore(store, 4 << 20, List.of(new FactsPart()));
        final BlockIndexer indexer = new BlockIndexer(indexes, metrics);
        final BackendScheduler scheduler;

        Server(String name) {
            this(name, recent);
        }

        Server(String name, RecentSpans recent) {
            this.name = name;
            this.scheduler =
                    new BackendScheduler(
                            new SchedulerContext(
                                    SchedulerSettings.of(config, manyBlocks, tiered),
                                    tenant -> policies.getOrDefault(tenant, KEEP),
                                    store,
                                    indexes,
                                    list,
                                    new BlockSizes(store.objects()),
                                    new Clocks(clock, () -> passed.toNanos()),
                                    new SchedulerMetrics(metrics),
                                    recent,
                                    () -> disk.room(),
                                    name),
                            name,
                            poller::pollForNewBlocks);
        }

        /** Runs its periodic tasks once. */
        void turn() {
            scheduler.keepLease();
            scheduler.maintain();
            scheduler.redact();
        }

        /** The reasons of failing work, as the cluster status gets them. */
        List<String> failures() {
            return OutcomeCounter.failingTasks(metrics).stream()
                    .map(task -> task.counts().reason())
                    .toList();
        }

        /** Does one job; empty if there is none. */
        Optional<BlockJobResult> work() throws IOException {
            Optional<BlockJob> job = scheduler.next(name);
            if (job.isEmpty()) {
                return Optional.empty();
            }
            BlockJobResult result = rewriter.run(job.get());
            try {
                scheduler.report(job.get().id(), result);
            } catch (IOException e) {
                scheduler.report(job.get().id(), result); // as a worker does after a while
            }
            return Optional.of(result);
        }

        /** Does all index jobs that there are; gives them. */
        List<BlockJob> indexAll() throws IOException {
            List<BlockJob> jobs = new ArrayList<>();
            for (Optional<BlockJob> job = scheduler.nextIndexJob(name);
                    job.isPresent();
                    job = scheduler.nextIndexJob(name)) {
                jobs.add(job.get());
                scheduler.report(job.get().id(), indexer.run(job.get(), scheduler, INDEX_BYTES));
            }
            return jobs;
        }

        /** Does all jobs that there are; gives how many there were. */
        int workAll() throws IOException {
            int jobs = 0;
            while (work().isPresent()) {
                jobs++;
            }
            return jobs;
        }
    }

    // ---- blocks ----

    /** A block of received data that ended just now. */
    BlockMeta block(long... spans) throws IOException {
        return block(clock.instant(), spans);
    }

    /**
     * A block of received data, with one trace for each ten span ids.
     *
     * @param end of the last span
     */
    BlockMeta block(Instant end, long... spans) throws IOException {
        return block(TENANT, end, spans);
    }

    BlockMeta block(TenantId tenant, Instant end, long... spans) throws IOException {
        return write(tenant, new UUID(0, ++blocks), columns(end, spans));
    }

    /** The spans of one trace that ended just now, as {@link #block} stores them. */
    TracesData otlp(long... spans) {
        int[] all = IntStream.range(0, spans.length).toArray();
        return TraceEncoder.toTrace(columns(clock.instant(), spans), all, 0, all.length);
    }

    /** Pins the spans of one trace that ended just now. */
    Pin pin(long... spans) throws IOException {
        TraceId trace = new TraceId(0, spans[0] / 10 + 1);
        ObjectNode description =
                TraceSummaryLine.of(trace, otlp(spans))
                        .put("pinnedUnixMs", clock.millis())
                        .put("note", "INC-1")
                        .put("pinnedBy", "ada");
        PinStore pins = store().pins();
        Pin pin = pins.write(TENANT, trace, description, otlp(spans));
        pins.commit(pin);
        return pin;
    }

    private static SpanColumns columns(Instant end, long... spans) {
        TestSpans data = new TestSpans();
        long nanos = end.getEpochSecond() * 1_000_000_000L;
        for (long span : spans) {
            data.begin(span / 10 + 1, span, 0).time(nanos - 1_000_000, 1_000_000).end();
        }
        return data.columns();
    }

    BlockMeta write(TenantId tenant, UUID id, SpanColumns columns) throws IOException {
        BlockStore store = store();
        BlockSpec spec = BlockSpec.of(id, tenant.value(), BlockVersion.VPARQUET5);
        try (BlockWriter block = store.create(spec)) {
            block.add(new SortedTraces(columns, TraceLayout.of(columns)));
            BlockMeta meta = block.finish();
            block.publish();
            return meta;
        }
    }

    /** The files of a block whose writer ended before it had published it. */
    UUID unpublishedBlock(long... spans) throws IOException {
        UUID block = block(spans).blockId();
        objects.delete(BlockStore.key(TENANT, block, BlockStore.META));
        objects.delete(BlockStore.key(TENANT, block, BlockStore.META_COPY));
        return block;
    }

    /** Moves a block's folder out of the store; returns its objects by key. */
    Map<String, byte[]> takeAway(UUID block) throws IOException {
        Map<String, byte[]> folder = new HashMap<>();
        for (ObjectInfo object : objects.list(BlockStore.key(TENANT, block, ""))) {
            folder.put(object.key(), objects.get(object.key()));
            objects.delete(object.key());
        }
        return folder;
    }

    void putBack(Map<String, byte[]> folder) throws IOException {
        for (Map.Entry<String, byte[]> object : folder.entrySet()) {
            objects.put(object.getKey(), object.getValue());
        }
    }

    BlockStore store() {
        return new BlockStore(objects, 1 << 20, 1 << 20, new ColumnCache(1 << 20));
    }

    /** The ids of all spans that are in live blocks, in ascending order, as often as they are. */
    List<Long> spans() throws IOException {
        List<Long> spans = new ArrayList<>();
        for (BlockMeta meta : live()) {
            BlockReader reader = store().open(meta);
            for (int group = 0; group < reader.rowGroupCount(); group++) {
                SpanColumns columns = reader.readRows(group, 0, reader.rows(group));
                for (int span = 0; span < columns.spanCount; span++) {
                    spans.add(columns.spanId[span]);
                }
            }
        }
        Collections.sort(spans);
        return spans;
    }

    /** The live blocks, but for those that others replace. */
    List<BlockMeta> live() throws IOException {
        while (true) {
            try {
                return listed();
            } catch (NoSuchObjectException e) {
                // Merged by a worker since it was listed: there is another one now.
            }
        }
    }

    private List<BlockMeta> listed() throws IOException {
        List<BlockMeta> live = new ArrayList<>();
        for (UUID id : store().list(TENANT).live()) {
            live.add(store().meta(TENANT, id));
        }
        List<UUID> replaced = live.stream().flatMap(b -> b.replaces().stream()).toList();
        live.removeIf(block -> replaced.contains(block.blockId()));
        return live;
    }
}
