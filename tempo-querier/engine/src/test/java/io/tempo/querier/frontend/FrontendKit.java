package io.tempo.querier.frontend;

import com.google.protobuf.TextFormat;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.opentelemetry.proto.trace.v1.TracesData;
import io.tempo.core.block.BlockLineage;
import io.tempo.core.block.BlockMeta;
import io.tempo.core.block.BlockReader;
import io.tempo.core.block.BlockSpec;
import io.tempo.core.block.BlockVersion;
import io.tempo.core.block.BlockWriter;
import io.tempo.core.block.merge.BlockMerger;
import io.tempo.core.columns.SpanColumns;
import io.tempo.core.config.QueryFrontendConfig;
import io.tempo.core.config.loader.ConfigLoader;
import io.tempo.core.facts.FactsPart;
import io.tempo.core.index.IndexStore;
import io.tempo.core.ingest.kafka.PartitionOwnership;
import io.tempo.core.memory.MemoryAccount;
import io.tempo.core.memory.MemoryPool;
import io.tempo.core.memory.QueryMemory;
import io.tempo.core.model.AttributeScope;
import io.tempo.core.model.HashRange;
import io.tempo.core.model.TenantId;
import io.tempo.core.model.TraceId;
import io.tempo.core.parquet.ColumnCache;
import io.tempo.core.recent.RecentData;
import io.tempo.core.recent.RecentView;
import io.tempo.core.search.TypedValue;
import io.tempo.core.storage.blocks.BlockList;
import io.tempo.core.storage.blocks.BlockListPoller;
import io.tempo.core.storage.blocks.BlockStore;
import io.tempo.core.storage.blocks.CompactedBlock;
import io.tempo.core.testing.Golden;
import io.tempo.core.testing.GoldenSpans;
import io.tempo.core.testing.MemoryObjectStore;
import io.tempo.core.testing.TestBlocks;
import io.tempo.core.testing.Traces;
import io.tempo.core.traceql.TraceQl;
import io.tempo.core.traceql.metrics.MetricsRequest;
import io.tempo.core.traceql.metrics.TimeAxis;
import io.tempo.querier.frontend.context.Caller;
import io.tempo.querier.frontend.context.ExplainListener;
import io.tempo.querier.frontend.context.QueryContext;
import io.tempo.querier.frontend.queue.FrontendMetrics;
import io.tempo.querier.frontend.queue.JobQueue;
import io.tempo.querier.job.JobScope;
import io.tempo.querier.job.SearchTask;
import io.tempo.querier.job.SeriesTask;
import io.tempo.querier.job.SpanFilter;
import io.tempo.querier.job.TagNamesTask;
import io.tempo.querier.job.TagValuesTask;
import io.tempo.querier.job.TraceOutline;
import io.tempo.querier.remote.MemoryPart;
import io.tempo.querier.sources.RecentSource;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;

/**
 * A query-frontend over the golden data set in ten blocks, stored or still on their way there;
 * queriers are up to the test.
 */
public final class FrontendKit {

    public static final int BLOCKS = 10;

    /** Traces of the data set. */
    public static final int TRACES = 320;

    /** Spans of the data set. */
    public static final int SPANS = 3129;

    /** When the last span has just ended. */
    public static final Clock CLOCK =
            Clock.fixed(Instant.ofEpochSecond(Golden.WINDOW_END_SECONDS), ZoneOffset.UTC);

    /** One job a block, small as the blocks are. */
    static final String SMALL_JOBS =
            """
            query_frontend:
              search: {target_bytes_per_job: 1}
              metrics: {target_bytes_per_job: 1}
            """;

    private static final TenantId TENANT = TenantId.SINGLE_TENANT;
    private static final List<byte[]> REQUESTS = GoldenSpans.requests();

    private static final long START = Golden.WINDOW_START_SECONDS * 1_000_000_000L;
    private static final long END = Golden.WINDOW_END_SECONDS * 1_000_000_000L;

    public final MemoryObjectStore objects = new MemoryObjectStore();
    public final BlockStore store =
            new BlockStore(objects, 1 << 24, 1 << 24, new ColumnCache(1 << 24));
    public final IndexStore indexes = new IndexStore(store, 1 << 24, List.of(new FactsPart()));
    public final BlockList blocks = new BlockList(Clock.systemUTC());
    /** Keeps nothing unless a test resizes it. */
    public final ResultCache results = ResultCache.of(blocks, 0);

    public final SimpleMeterRegistry meters = new SimpleMeterRegistry();
    public final QueryFrontendConfig config;
    public final JobQueue queue;
    public final MemoryAccount answers;
    public final QueryFrontend frontend;

    private final List<BlockMeta> written = new ArrayList<>();

    /**
     * A kit with all blocks listed.
     *
     * @param yaml configuration; with none, each block is a job
     */
    public FrontendKit(String... yaml) throws IOException {
        this(1L << 30, yaml);
    }

    public FrontendKit(long answerBytes, String... yaml) throws IOException {
        this(new RecentSource.InProcess(new NothingRecent()), answerBytes, yaml);
        for (int b = 0; b < BLOCKS; b++) {
            list(b);
        }
    }

    /** A frontend that lists no block yet, beside the span log. */
    public static FrontendKit overPartitions(Supplier<PartitionOwnership> owners, String... yaml)
            throws IOException {
        return new FrontendKit(new RecentSource.Partitions(owners), 1L << 30, yaml);
    }

    FrontendKit(RecentSource recent, long answerBytes, String... yaml) throws IOException {
        this.config =
                ConfigLoader.fromYaml(
                                yaml.length == 0 ? SMALL_JOBS : String.join("\n", yaml))
                        .queryFrontend();
        FrontendMetrics metrics = new FrontendMetrics(meters);
        this.queue = new JobQueue(config.maxOutstandingPerTenant(), metrics);
        QueryMemory memory = memory(answerBytes);
        this.answers = memory.answers();
        writeBlocks();
        this.frontend =
                new QueryFrontend(
                        new QueryFrontend.Stores(
                                recent, blocks, indexes, Duration.ofMinutes(10)),
                        results,
                        queue,
                        config,
                        memory,
                        metrics,
                        CLOCK);
    }

    /** Memory for queries, with ample room for jobs. */
    static QueryMemory memory(long answerBytes) {
        return new MemoryPool(1L << 32, answerBytes, new SimpleMeterRegistry()).queries();
    }

    /** Has queriers do jobs that are of no query. */
    public void offer(JobQueue.Assignment... jobs) {
        Queue<JobQueue.Assignment> left = new ConcurrentLinkedQueue<>(List.of(jobs));
        queue.admit("a test")
                .add(
                        room ->
                                left.isEmpty()
                                        ? null
                                        : new JobQueue.Offer(
                                                left.poll(), false, new HashSet<>()));
    }

    /** The spans of a block. */
    public static SpanColumns section(int block) {
        int each = REQUESTS.size() / BLOCKS;
        return Traces.columns(
                REQUESTS.subList(block * each, (block + 1) * each).toArray(byte[][]::new));
    }

    /** The id that a block has, or is going to have. */
    public static UUID id(int block) {
        return new UUID(1, block);
    }

    /** The frontend learns that a block is stored. */
    public void list(int block) {
        blocks.add(TenantId.SINGLE_TENANT, written.get(block));
    }

    /** The frontend learns that a block was compacted into another one. */
    public void compact(int block) throws IOException {
        BlockMeta before = written.get(block);
        BlockMeta after = write(section(block), new UUID(2, block), 1);
        blocks.update(
                TenantId.SINGLE_TENANT,
                List.of(after),
                List.of(),
                List.of(new CompactedBlock(before, CLOCK.instant().minus(Duration.ofHours(1)))),
                List.of());
    }

    private void writeBlocks() throws IOException {
        for (int b = 0; b < BLOCKS; b++) {
            written.add(write(section(b), id(b), 0));
        }
    }

    /** Stores spans beside the data set, in a block that the frontend knows. */
    public void store(UUID block, SpanColumns spans) throws IOException {
        blocks.add(TenantId.SINGLE_TENANT, write(spans, block, 0));
    }

    private BlockMeta write(SpanColumns spans, UUID id, int compactionLevel) throws IOException {
        BlockSpec spec = BlockSpec.of(id, TenantId.SINGLE_TENANT.value(), BlockVersion.VPARQUET5);
        return BlockWriter.write(
                spans,
                new BlockSpec(
                        spec.blockId(),
                        spec.tenantId(),
                        spec.version(),
                        spec.dedicatedColumns(),
                        spec.bloomFalsePositive(),
                        spec.bloomShardBytes(),
                        spec.rowGroupBytes(),
                        compactionLevel,
                        spec.earliest(),
                        spec.latest()),
                name ->
                        new ByteArrayOutputStream() {
                            @Override
                            public void close() throws IOException {
                                objects.put(
                                        BlockStore.key(TenantId.SINGLE_TENANT, id, name),
                                        toByteArray());
                            }
                        });
    }

    /** Lists what is stored, now and whenever the frontend finds that blocks are gone. */
    void poll() throws IOException {
        new BlockListPoller(
                        store,
                        blocks,
                        TestBlocks.DEFAULT_POLLING,
                        tenant -> true,
                        Clock.systemUTC(),
                        new SimpleMeterRegistry())
                .poll();
    }

    /** Merges stored blocks into one, and deletes them, as another process would. */
    void mergeAndDelete(int... some) {
        try {
            List<BlockMeta> inputs = new ArrayList<>();
            List<BlockReader> readers = new ArrayList<>();
            for (int block : some) {
                inputs.add(written.get(block));
                readers.add(store.open(written.get(block)));
            }
            BlockSpec spec =
                    BlockSpec.of(UUID.randomUUID(), TENANT.value(), BlockVersion.VPARQUET5)
                            .withLineage(
                                    BlockLineage.of(inputs));
            store.publish(new BlockMerger(spec, null, store::create).merge(readers).meta());
            for (BlockMeta input : inputs) {
                store.markCompacted(TENANT, input.blockId());
                store.delete(TENANT, input.blockId());
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** A query that somebody waits for until {@code gone}. */
    public static QueryContext query(AtomicBoolean gone, Duration timeout) {
        return query("single-tenant", gone, timeout);
    }

    public static QueryContext query(String tenant, AtomicBoolean gone, Duration timeout) {
        return new QueryContext(
                caller(tenant, gone),
                QueryContext.Operation.SEARCH,
                "a test",
                timeout,
                ExplainListener.NONE);
    }

    /** Somebody who waits until {@code gone}, and has an answer as soon as it is there. */
    public static Caller caller(String tenant, AtomicBoolean gone) {
        return new Caller(
                List.of(new TenantId(tenant)), gone::get, CompletableFuture.completedFuture(null));
    }

    public static QueryContext query() {
        return query(new AtomicBoolean(), Duration.ZERO);
    }

    /** A search over all the data. */
    public static SearchTask search(String query, int limit) {
        return new SearchTask(
                new SearchTask.Question.TraceQlQuery(query),
                new SearchTask.Limits(START, END, limit, 3, 1L << 40));
    }

    /** A metrics query over all the data, in one-minute intervals. */
    public static SeriesTask series(String query) {
        return new SeriesTask(
                query,
                new MetricsRequest(
                        TimeAxis.range(START, END, 60_000_000_000L), false, 10, 1L << 40));
    }

    /** Answers of a search, as somebody outside of the package can compare them. */
    public String searchText(String query, int limit) throws InterruptedException {
        StringBuilder text = new StringBuilder();
        for (var trace :
                frontend.search(query(), search(query, limit), PartialResultListener.unwanted())
                        .traces()) {
            text.append("TraceMatch[").append(trace.durationNanos()).append(' ');
            text.append(TextFormat.printer().emittingSingleLine(true).printToString(trace.toProto(true))).append("]\n");
        }
        return text.toString();
    }

    /** Answers of a metrics query, as somebody outside of the package can compare them. */
    public String seriesText(String query) throws InterruptedException {
        StringBuilder text = new StringBuilder();
        var answer = frontend.metrics(query(), series(query), 0, PartialResultListener.unwanted());
        answer.series().forEach(s -> text.append(s.toTimeSeries(answer.axis(), 0, answer.axis().intervals())));
        return text.toString();
    }

    /** What could not be read for a search, as somebody outside of the package can see it. */
    public List<String> unreadable(String query) throws InterruptedException {
        return frontend.search(query(), search(query, 10), PartialResultListener.unwanted())
                .work()
                .caveats()
                .missing();
    }

    /** How many jobs a metrics query over all data takes. */
    public long metricsJobs() throws InterruptedException {
        return frontend.metrics(query(), series("{ } | rate()"), 0, PartialResultListener.unwanted())
                .work()
                .jobs();
    }

    /** How many tables a search for some traces looks at. */
    public int tablesSearched(String query) throws InterruptedException {
        return frontend.search(query(), search(query, 5), PartialResultListener.unwanted())
                .work()
                .work()
                .rowGroups();
    }

    /** Up to when a search has seen all that arrived; 0 if it cannot say. */
    public long seenMoment() throws InterruptedException {
        return frontend.search(query(), search("{ }", 1), PartialResultListener.unwanted()).moment();
    }

    /** A search that somebody waits for until {@code gone}. */
    public void searchUntil(AtomicBoolean gone, String query) throws InterruptedException {
        frontend.search(query(gone, Duration.ZERO), search(query, 10), PartialResultListener.unwanted());
    }

    /** Names of all tags and values of one, as somebody outside of the package can compare them. */
    public String tagsText() throws InterruptedException {
        var names =
                frontend.tagNames(
                        query(),
                        new TagNamesTask(
                                EnumSet.allOf(AttributeScope.class),
                                SpanFilter.ALL,
                                0,
                                0,
                                START,
                                END,
                                true),
                        PartialResultListener.unwanted());
        var values =
                frontend.tagValues(
                        query(),
                        new TagValuesTask(
                                TraceQl.parseAttribute("resource.service.name"),
                                SpanFilter.ALL,
                                0,
                                0,
                                START,
                                END,
                                true),
                        PartialResultListener.unwanted());
        Map<AttributeScope, Set<String>> sorted = new TreeMap<>();
        names.found().names().forEach((scope, keys) -> sorted.put(scope, new TreeSet<>(keys)));
        return sorted
                + " "
                + values.found().values().stream().map(TypedValue::toString).sorted().toList();
    }

    /** A trace by id from recent data alone. */
    public String recentTraceText(String hex) throws InterruptedException {
        return traceText(hex, TraceByIdQuery.Where.RECENT_ONLY);
    }

    /** A trace by id, as somebody outside of the package can compare it. */
    public String traceText(String hex) throws InterruptedException {
        return traceText(hex, TraceByIdQuery.Where.EVERYWHERE);
    }

    private String traceText(String hex, TraceByIdQuery.Where where) throws InterruptedException {
        return trace(TraceId.fromHex(hex), where, SpanFilter.ALL, 0).trace().toString();
    }

    /** A trace by id of at most so many bytes, as somebody outside of the package can see it. */
    public CutTrace trace(TraceId id, long maxBytes) throws InterruptedException {
        return trace(id, SpanFilter.ALL, maxBytes);
    }

    /** The spans that match of a trace from everywhere, as somebody outside of the package can see it. */
    public CutTrace trace(TraceId id, SpanFilter filter, long maxBytes) throws InterruptedException {
        TraceAnswer answer = trace(id, TraceByIdQuery.Where.EVERYWHERE, filter, maxBytes);
        return new CutTrace(answer.trace(), answer.tooLarge());
    }

    /** A trace, and whether it was cut. */
    public record CutTrace(TracesData trace, boolean isCut) {}

    private TraceAnswer trace(
            TraceId id, TraceByIdQuery.Where where, SpanFilter filter, long maxBytes)
            throws InterruptedException {
        return frontend.findTrace(
                query(),
                new TraceByIdQuery(id, where, Long.MIN_VALUE, Long.MAX_VALUE, maxBytes),
                filter);
    }

    /** Starts of the spans of an outline, and whether it was cut to so many. */
    public record CutOutline(long[] starts, boolean isCut) {}

    /** The outline of a trace, as somebody outside of the package can see it. */
    public CutOutline outline(TraceId id, int maxSpans) throws InterruptedException {
        TraceLookup.Outlined found =
                frontend.outline(
                        query(),
                        new TraceByIdQuery(
                                id, TraceByIdQuery.Where.EVERYWHERE, Long.MIN_VALUE, Long.MAX_VALUE, 0),
                        SpanFilter.ALL,
                        maxSpans);
        long[] starts = found.outline().column(TraceOutline.Column.START);
        return new CutOutline(Arrays.copyOf(starts, found.outline().count()), found.isCut());
    }

    static final class NothingRecent implements RecentData {
        @Override
        public RecentView open(TenantId tenant) {
            return new FixedView(Set.of(), List.of(), () -> {});
        }
    }

    /** A row group of a stored block that does not exist. */
    static JobScope rowGroup(int block, int rowGroup) {
        BlockMeta meta =
                new BlockMeta(
                        "vParquet5", new UUID(7, 1000L * block), "t", Instant.EPOCH, Instant.EPOCH,
                        1, 1, 1, rowGroup + 1, 1, 1, List.of(), 1, List.of(), List.of(), 0,
                        HashRange.ALL);
        return new JobScope.StoredBlock(meta, rowGroup, rowGroup + 1);
    }

    /** A block in which traces are looked up; it has no files. */
    static JobScope.Places storedPlace() {
        return new JobScope.Places(List.of(), List.of(rowGroup(0, 0).block().orElseThrow()));
    }

    /** Spans of the query's view in which traces are looked up. */
    static JobScope.Places livePlace() {
        return new JobScope.Places(List.of(new MemoryPart(new UUID(0, 0), null)), List.of());
    }
}
