package io.tempo.querier.frontend;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.opentelemetry.proto.trace.v1.ResourceSpans;
import io.opentelemetry.proto.trace.v1.ScopeSpans;
import io.opentelemetry.proto.trace.v1.Span;
import io.tempo.core.block.BlockLineage;
import io.tempo.core.block.BlockMeta;
import io.tempo.core.block.BlockReader;
import io.tempo.core.block.BlockSpec;
import io.tempo.core.block.BlockVersion;
import io.tempo.core.block.merge.BlockMerger;
import io.tempo.core.config.QueryFrontendConfig;
import io.tempo.core.config.loader.ConfigLoader;
import io.tempo.core.index.IndexStore;
import io.tempo.core.model.TenantId;
import io.tempo.core.storage.blocks.BlockListPoller;
import io.tempo.core.storage.blocks.BlockStore;
import io.tempo.core.testing.FullSuite;
import io.tempo.core.testing.MemoryObjectStore;
import io.tempo.core.testing.MutableClock;
import io.tempo.core.testing.Seeds;
import io.tempo.core.testing.TestBlocks;
import io.tempo.core.traceql.metrics.MetricsRequest;
import io.tempo.core.traceql.metrics.TimeAxis;
import io.tempo.livestore.SteppedLiveStore;
import io.tempo.querier.Querier;
import io.tempo.querier.TestQueriers;
import io.tempo.querier.job.SearchTask;
import io.tempo.querier.job.SeriesTask;

import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.UUID;
import java.util.function.Predicate;
import java.util.stream.LongStream;

/**
 * A live-store and a query-frontend with all its caches get spans, maintenance and queries in a
 * seeded order. Each answer equals what is computed from the acknowledged spans, whatever was asked
 * before. Traces are split over blocks, and some come from clocks that are wrong.
 */
class QuerySequencesTest {
    private static final TenantId TENANT = TenantId.SINGLE_TENANT;
    private static final QueryFrontendConfig CONFIG = ConfigLoader.fromYaml("{}").queryFrontend();
    private static final Instant BEGIN = Instant.parse("2026-01-02T12:00:00Z");
    private static final long MINUTE = Duration.ofMinutes(1).toNanos();
    private static final int STEPS = 150;
    private static final int ALL = 1000;

    private static final List<Filter> FILTERS =
            List.of(
                    new Filter("{ name = \"a\" }", trace -> trace.has("a")),
                    new Filter(
                            "{ name = \"a\" } && { name = \"b\" }",
                            trace -> trace.has("a") && trace.has("b")),
                    new Filter("{ name = \"a\" } > { name = \"b\" }", Trace::hasBUnderA));

    private final MutableClock clock = new MutableClock(BEGIN);
    private final MemoryObjectStore objects = new MemoryObjectStore(clock);
    private final List<Trace> traces = new ArrayList<>();
    private final List<Event> history = new ArrayList<>();
    private Random random;
    private SteppedLiveStore liveStore;
    private Queries queries;

    /** The moment of the last answer that a follower got; 0 if it has to begin anew. */
    private long followed;

    /** Traces that got a span with the name "a" since then. */
    private final Set<Long> arrived = new HashSet<>();

    private enum Event {
        SEND,
        CUT,
        MERGE,
        INDEX,
        RESTART,
        SEARCH,
        PAGE,
        FOLLOW,
        COUNT
    }

    private record Filter(String text, Predicate<Trace> matches) {}

    /** Each span is the child of the one before it. */
    private record Trace(long id, long startNanos, List<String> names) {
        boolean has(String name) {
            return names.contains(name);
        }

        boolean hasBUnderA() {
            return Collections.indexOfSubList(names, List.of("a", "b")) >= 0;
        }
    }

    /** What a restart loses. */
    private final class Queries implements AutoCloseable {
        final BlockStore store = liveStore.backend().store();
        final IndexStore indexes = new IndexStore(store, 1 << 24);
        final SimpleMeterRegistry meters = new SimpleMeterRegistry();
        final FrontendMetrics metrics = new FrontendMetrics(meters);
        final JobQueue queue = new JobQueue(CONFIG.maxOutstandingPerTenant(), metrics);
        final LocalWorkers workers =
                new LocalWorkers(
                        queue,
                        new Querier(
                                store,
                                Querier.NO_PARTITIONS,
                                TestQueriers.scheduler(),
                                indexes,
                                false),
                        2,
                        2,
                        0);
        final BlockListPoller poller =
                new BlockListPoller(
                        store,
                        liveStore.backend().list(),
                        TestBlocks.DEFAULT_POLLING,
                        _ -> true,
                        clock,
                        meters);
        final QueryFrontend frontend =
                new QueryFrontend(
                        new QueryFrontend.Stores(
                                new RecentSource.InProcess(liveStore.recent()),
                                liveStore.backend().list(),
                                indexes,
                                Duration.ZERO),
                        ResultCache.of(liveStore.backend().list(), 1 << 24),
                        queue,
                        CONFIG,
                        FrontendKit.memory(1 << 30),
                        metrics,
                        clock);

        @Override
        public void close() {
            queue.close();
            workers.close();
        }
    }

    private static LongStream seeds() {
        return new Random(Seeds.ofRun()).longs(6);
    }

    static LongStream firstSeeds() {
        return seeds().limit(1);
    }

    static LongStream otherSeeds() {
        return seeds().skip(1);
    }

    @ParameterizedTest
    @MethodSource("otherSeeds")
    @FullSuite
    void alsoInMoreSequences(long seed, @TempDir Path folder) throws Exception {
        eachAnswerIsTrue(seed, folder);
    }

    @ParameterizedTest
    @MethodSource("firstSeeds")
    void eachAnswerIsTrue(long seed, @TempDir Path volume) throws Exception {
        random = new Random(seed);
        try (SteppedLiveStore started = new SteppedLiveStore(volume, objects, clock)) {
            liveStore = started;
            queries = new Queries();
            try {
                for (int step = 0; step < STEPS; step++) {
                    history.add(Event.values()[random.nextInt(Event.values().length)]);
                    apply(history.getLast());
                }
            } finally {
                queries.close();
            }
        }
    }

    private void apply(Event event) throws Exception {
        // All steps together take less than the hour within which fragments of a trace are joined.
        clock.advance(Duration.ofSeconds(random.nextInt(1, 20)));
        queries.poller.poll();
        switch (event) {
            case SEND -> send();
            case CUT -> {
                send();
                liveStore.flush();
            }
            case MERGE -> merge();
            case INDEX -> index();
            case RESTART -> restart();
            case SEARCH -> search();
            case PAGE -> page();
            case FOLLOW -> follow();
            case COUNT -> count();
        }
    }

    private static long nanos(Instant time) {
        return Instant.EPOCH.until(time, ChronoUnit.NANOS);
    }

    private void send() throws Exception {
        ScopeSpans.Builder spans = ScopeSpans.newBuilder();
        for (int left = random.nextInt(1, 8); left > 0; left--) {
            if (traces.isEmpty() || random.nextBoolean()) {
                long skew = random.nextInt(8) == 0 ? random.nextInt(-20, 40) * MINUTE : 0;
                long id = traces.size() + 1L;
                traces.add(new Trace(id, nanos(clock.instant()) + skew + id, new ArrayList<>()));
                spans.addSpans(nextSpan(traces.getLast()));
            } else {
                spans.addSpans(nextSpan(traces.get(random.nextInt(traces.size()))));
            }
        }
        liveStore.send(TENANT, ResourceSpans.newBuilder().addScopeSpans(spans).build());
    }

    private Span nextSpan(Trace trace) {
        int parent = trace.names.size();
        trace.names.add(random.nextBoolean() ? "a" : "b");
        if (trace.names.getLast().equals("a")) {
            arrived.add(trace.id);
        }
        long start = trace.startNanos + 1_000_000L * parent;
        return Span.newBuilder()
                .setTraceId(bytes(0).concat(bytes(trace.id)))
                .setSpanId(bytes(parent + 1L))
                .setParentSpanId(parent == 0 ? ByteString.EMPTY : bytes(parent))
                .setName(trace.names.getLast())
                .setStartTimeUnixNano(start)
                .setEndTimeUnixNano(start + 1_000_000)
                .build();
    }

    private static ByteString bytes(long id) {
        return ByteString.copyFrom(ByteBuffer.allocate(Long.BYTES).putLong(id).array());
    }

    private List<BlockMeta> someBlocks() {
        return liveStore.backend().list().blocks(TENANT).live().stream()
                .sorted(Comparator.comparing(BlockMeta::endTime))
                .filter(_ -> random.nextInt(4) == 0)
                .toList();
    }

    private void merge() throws IOException {
        List<BlockMeta> inputs = someBlocks();
        if (inputs.size() < 2) {
            return;
        }
        BlockStore store = queries.store;
        List<BlockReader> readers = new ArrayList<>();
        for (BlockMeta input : inputs) {
            readers.add(store.open(input));
        }
        BlockSpec spec =
                BlockSpec.of(new UUID(1, history.size()), TENANT.value(), BlockVersion.VPARQUET5)
                        .withLineage(BlockLineage.of(inputs));
        store.publish(new BlockMerger(spec, null, store::create).merge(readers).meta());
        for (BlockMeta input : inputs) {
            store.markCompacted(TENANT, input.blockId());
        }
        followed = 0; // followers read no stored blocks
    }

    private void index() throws IOException {
        for (BlockMeta block : someBlocks()) {
            queries.indexes.writeBlockIndex(block, IndexKit.MEMORY_BYTES, () -> false);
        }
        queries.indexes.publish(TENANT, queries.indexes.survey(TENANT));
    }

    /** Only some of the time, so that the caches have something in them. */
    private void restart() throws Exception {
        if (random.nextInt(4) == 0) {
            queries.close();
            liveStore.killAndStart();
            queries = new Queries();
            followed = 0;
        }
    }

    /** A window that moves with the clock, and has all spans. */
    private TimeAxis window() {
        long now = nanos(clock.instant().truncatedTo(ChronoUnit.MINUTES));
        return TimeAxis.range(now - 120 * MINUTE, now + 60 * MINUTE, MINUTE);
    }

    private Filter anyFilter() {
        return FILTERS.get(random.nextInt(FILTERS.size()));
    }

    private String hint() {
        return random.nextInt(5) == 0 ? " with (index=false)" : "";
    }

    private SearchTask task(String query, int limit) {
        return new SearchTask(
                new SearchTask.Question.TraceQlQuery(query),
                new SearchTask.Limits(
                        window().startNanos(), window().endNanos(), limit, 3, 1L << 30));
    }

    private List<Long> newestFirst(Filter filter) {
        return traces.stream()
                .filter(filter.matches)
                .sorted(Comparator.comparingLong(Trace::startNanos).reversed())
                .map(Trace::id)
                .toList();
    }

    private List<Long> ids(SearchAnswer answer) {
        assertThat(answer.work().unreadable()).as("after %s", history).isEmpty();
        return answer.traces().stream().map(trace -> trace.traceId().low()).toList();
    }

    private SearchAnswer ask(SearchTask task) throws InterruptedException {
        return queries.frontend.search(FrontendKit.query(), task, PartialAnswers.unwanted());
    }

    private void search() throws InterruptedException {
        Filter filter = anyFilter();
        int limit = random.nextBoolean() ? ALL : 3;
        assertThat(ids(ask(task(filter.text + hint(), limit))))
                .as("%d of %s after %s", limit, filter.text, history)
                .isEqualTo(newestFirst(filter).stream().limit(limit).toList());
    }

    private void page() throws InterruptedException {
        Filter filter = anyFilter();
        SearchTask task = task(filter.text + hint(), 3 + traces.size() / 10);
        List<Long> found = new ArrayList<>();
        for (Optional<SearchPage> page = Optional.of(SearchPage.FIRST); page.isPresent(); ) {
            SearchAnswer answer =
                    queries.frontend.search(
                            FrontendKit.query(), task, page.get(), PartialAnswers.unwanted());
            found.addAll(ids(answer));
            page = answer.next();
        }
        assertThat(found)
                .as("pages of %s after %s", filter.text, history)
                .isEqualTo(newestFirst(filter));
    }

    /** A poll may repeat traces, but must have those that got a matching span. */
    private void follow() throws InterruptedException {
        long moment = Long.MAX_VALUE;
        for (Filter filter : FILTERS) {
            SearchAnswer answer = ask(task(filter.text, ALL).since(followed));
            assertThat(ids(answer))
                    .as("poll of %s after %s", filter.text, history)
                    .isSubsetOf(newestFirst(filter));
            if (filter.equals(FILTERS.getFirst())) {
                assertThat(ids(answer)).as("poll after %s", history).containsAll(arrived);
            }
            moment = Math.min(moment, answer.moment());
        }
        followed = moment;
        arrived.clear();
    }

    private void count() throws InterruptedException {
        boolean children = random.nextBoolean();
        String query = (children ? FILTERS.getLast() : FILTERS.getFirst()).text;
        List<String> wanted = children ? List.of("a", "b") : List.of("a");
        long spans = 0;
        for (Trace trace : traces) {
            for (int i = wanted.size(); i <= trace.names.size(); i++) {
                spans += trace.names.subList(i - wanted.size(), i).equals(wanted) ? 1 : 0;
            }
        }
        SeriesTask task =
                new SeriesTask(
                        query + " | count_over_time()" + hint(),
                        new MetricsRequest(window(), false, 0, 1L << 30));
        MetricsAnswer answer =
                queries.frontend.metrics(FrontendKit.query(), task, 0, PartialAnswers.unwanted());
        assertThat(answer.work().unreadable()).isEmpty();
        assertThat(
                        answer.series().stream()
                                .flatMapToDouble(series -> Arrays.stream(series.values()))
                                .filter(count -> count > 0)
                                .sum())
                .as("%s after %s", query, history)
                .isEqualTo((double) spans);
    }
}
