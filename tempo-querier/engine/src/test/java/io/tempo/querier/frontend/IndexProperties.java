package io.tempo.querier.frontend;

import static io.tempo.querier.frontend.IndexKit.MEMORY_BYTES;
import static io.tempo.querier.frontend.IndexKit.TENANT;
import static io.tempo.querier.frontend.PartialResultListener.unwanted;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tempo.core.block.BlockMeta;
import io.tempo.core.block.BlockSpec;
import io.tempo.core.block.BlockVersion;
import io.tempo.core.columns.LogRecordSpans;
import io.tempo.core.columns.SpanColumns;
import io.tempo.core.columns.TraceTable;
import io.tempo.core.index.IndexEntry;
import io.tempo.core.index.file.IndexPart;
import io.tempo.core.index.search.IndexPredicates;
import io.tempo.core.index.search.Stripes;
import io.tempo.core.memory.MemoryPool;
import io.tempo.core.model.AttributeScope;
import io.tempo.core.model.TraceId;
import io.tempo.core.testing.FullSuite;
import io.tempo.core.testing.TestBlocks;
import io.tempo.core.testing.TestSpans;
import io.tempo.core.traceql.Pipeline;
import io.tempo.core.traceql.TraceQl;
import io.tempo.core.traceql.TraceQlException;
import io.tempo.core.traceql.engine.TraceQlEvaluationException;
import io.tempo.core.traceql.metrics.MetricsRequest;
import io.tempo.core.traceql.metrics.TimeAxis;
import io.tempo.querier.ScanScheduler;
import io.tempo.querier.frontend.context.QueryWorkStats;
import io.tempo.querier.job.Answer;
import io.tempo.querier.job.Job;
import io.tempo.querier.job.JobResult;
import io.tempo.querier.job.JobScope;
import io.tempo.querier.job.PatientControl;
import io.tempo.querier.job.SearchTask;
import io.tempo.querier.job.SeriesTask;
import io.tempo.querier.job.SpanFilter;
import io.tempo.querier.job.TagNamesTask;
import io.tempo.querier.job.TagValuesTask;
import io.tempo.querier.remote.Wire;

import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.ShrinkingMode;
import net.jqwik.api.statistics.Statistics;

import java.io.IOException;
import java.util.Arrays;
import java.util.BitSet;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;

/** Queries have the same answers with and without indexes, whatever state these are in. */
final class IndexProperties {
    private static final int QUESTIONS = 60;

    /** What a query found, and how many jobs that took. */
    private record Outcome(Object found, QueryWorkStats work) {}

    private record Question(String text, Asking asking) {}

    @FunctionalInterface
    private interface Asking {
        Outcome ask(QueryFrontend frontend, boolean usesIndex) throws InterruptedException;
    }

    @Property(tries = 25, shrinking = ShrinkingMode.OFF)
    @FullSuite
    void anIndexNeverChangesAnAnswer(@ForAll long seed) throws Exception {
        Random random = new Random(seed);
        RandomBlocks data = new RandomBlocks(random);
        IndexKit kit = new IndexKit();
        writeBlocks(kit, data, random);
        writeIndexes(kit, random);
        changeBlocks(kit, data, random);
        damageIndexes(kit, random);
        try (IndexKit.Server server = kit.server()) {
            for (int i = 0; i < QUESTIONS; i++) {
                compare(server.frontend, question(data, random));
            }
        }
        Statistics.coverage(cases -> cases.check("fewer jobs").percentage(p -> p > 15));
    }

    @Property(tries = 15, shrinking = ShrinkingMode.OFF)
    @FullSuite
    void metricsScanRowGroupsInPartsAndFindTheSame(@ForAll long seed) throws Exception {
        Random random = new Random(seed);
        RandomBlocks data = new RandomBlocks(random);
        IndexKit kit = new IndexKit();
        writeBlocks(kit, data, random);
        MemoryPool pool = new MemoryPool(1L << 30, 0, new SimpleMeterRegistry());
        try (IndexKit.Server ample = kit.server();
                IndexKit.Server tight = kit.server(new ScanScheduler(pool, 2, 1 << 13))) {
            for (int i = 0; i < 12; i++) {
                String query =
                        i % 4 == 0 ? "{ } | compare({ status = error }, 1000)" : data.metrics();
                Question question = metrics(query, random, data.window());
                Outcome whole = outcome(ample.frontend, question, false);
                Outcome parts = outcome(tight.frontend, question, false);
                assertThat(parts.found).as(question.text).isEqualTo(whole.found);
                Statistics.collect(
                        whole.work != null
                                && parts.work.work().rowGroups() > whole.work.work().rowGroups());
            }
        }
        Statistics.coverage(divided -> divided.check(true).percentage(p -> p > 20));
    }

    /** Only a row group of 50,000 spans has value lists. */
    @Property(tries = 1, shrinking = ShrinkingMode.OFF)
    @FullSuite
    void valueListsNeverChangeAnAnswer(@ForAll long seed) throws Exception {
        Random random = new Random(seed);
        IndexKit kit = new IndexKit();
        kit.write(CustomerSpans.of(random));
        kit.indexAll();
        long[] window = {RandomBlocks.START, RandomBlocks.START + RandomBlocks.DAY};
        try (IndexKit.Server server = kit.server()) {
            for (String condition : CustomerSpans.conditions(random)) {
                String filter = "{ " + condition + " }";
                Question search = search(filter, 100_000, window);
                assertThat(outcome(server.frontend, search, true).work.work().steps())
                        .as(filter)
                        .containsOnlyKeys("narrowed by a value list");
                compare(server.frontend, search);
                compare(server.frontend, metrics(filter + " | rate() by (name)", random, window));
                for (String other :
                        List.of(
                                "{ # && name = `" + LogRecordSpans.SPAN_NAME + "` }",
                                "{ # && event.exception.type = `Timeout` }",
                                "{ # || name = `rare` }",
                                "{ # } !> { name = `rare` }",
                                "{ } >> { # && duration > 5ns }")) {
                    compare(
                            server.frontend,
                            search(other.replace("#", condition), 100_000, window));
                }
            }
        }
    }

    /** The second block has few keys, so the day file covers only one of its members. */
    @Example
    void keysBeyondTheLimitOfAnIndexAreFoundByScanning() throws Exception {
        int keys = IndexPart.MAX_KEYS + 5000;
        long start = RandomBlocks.START;
        long[] window = {start, start + 3_600_000_000_000L};
        IndexKit kit = new IndexKit();
        for (int count : new int[] {keys, 100}) {
            TestSpans spans = new TestSpans();
            spans.service("web");
            for (int first = 0; first < count; first += 100) {
                spans.begin(count + first, 1, 0).name("GET").time(start + first + 1, 1000);
                for (int key = first; key < first + 100; key++) {
                    spans.attribute("k" + key, "v" + key + "x");
                }
                spans.end();
            }
            kit.index(kit.write(spans.columns()), MEMORY_BYTES);
        }
        for (boolean hasDayFile : new boolean[] {false, true}) {
            if (hasDayFile) {
                kit.writeDayFiles(MEMORY_BYTES);
            }
            kit.publish();
            try (IndexKit.Server server = kit.server()) {
                for (int key : new int[] {0, keys / 2, keys - 1}) {
                    for (String filter :
                            List.of(
                                    "{ span.k# = `v#x` }",
                                    "{ .k# =~ `v.*` }",
                                    "{ span.k# != nil }",
                                    "{ words(`v#x`) }")) {
                        String query = filter.replace("#", Integer.toString(key));
                        assertThat(list(server, query, window, 10))
                                .as(query)
                                .hasSize(key == 0 ? 2 : 1);
                        compare(
                                server.frontend,
                                metrics(query + " | rate()", new Random(key), window));
                    }
                    String grouped = "{ } | rate() by (span.k" + key + ")";
                    compare(server.frontend, metrics(grouped, new Random(key), window));
                }
                TagNamesTask names =
                        new TagNamesTask(
                                EnumSet.of(AttributeScope.SPAN),
                                SpanFilter.ALL,
                                0,
                                0,
                                window[0],
                                window[1],
                                true);
                var answer = server.frontend.tagNames(FrontendKit.query(), names, unwanted());
                assertThat(answer.found().names().get(AttributeScope.SPAN)).hasSize(keys);
            }
        }
    }

    /** The scans of a long list read all their matches; those of a short one may only rank them. */
    @Property(tries = 8, shrinking = ShrinkingMode.OFF)
    @FullSuite
    void aShortListIsTheBeginningOfALongOne(@ForAll long seed) throws Exception {
        Random random = new Random(seed);
        RandomBlocks data = new RandomBlocks(random);
        IndexKit kit = new IndexKit();
        for (int block = 0; block < 3; block++) {
            kit.write(
                    data.spans(false),
                    TestBlocks.withRowGroupBytes(
                            kit.spec(BlockVersion.VPARQUET5), block == 0 ? 100_000 : 2000));
        }
        kit.write(
                data.spans(true),
                TestBlocks.withRowGroupBytes(kit.spec(BlockVersion.VPARQUET5), 50_000));
        writeIndexes(kit, random);
        kit.resultCacheBytes = random.nextBoolean() ? 0 : 1 << 24;
        AtomicBoolean deferred = new AtomicBoolean();
        kit.wire =
                querier ->
                        (job, control) -> {
                            JobResult result = Wire.to(querier).run(job, control);
                            if (result.answer() instanceof Answer.Traces found
                                    && found.traces().stream()
                                            .anyMatch(trace -> trace.spanSets().isEmpty())) {
                                deferred.set(true);
                            }
                            return result;
                        };

        try (IndexKit.Server server = kit.server()) {
            for (int i = 0; i < 20; i++) {
                String query =
                        switch (i % 4) {
                            case 0 -> "{ } | select(span.x) with (details=true)";
                            case 1 -> "{ name = \"name0\" } > { } | by(kind)";
                            default -> data.search();
                        };
                long[] window = data.window();
                if (!IndexPredicates.canFail((Pipeline) TraceQl.parse(query).body())) {
                    int limit = 1 + random.nextInt(12);
                    deferred.set(false);
                    List<ByteString> all = list(server, query, window, 100_000);
                    assertThat(deferred).isFalse();
                    assertThat(list(server, query, window, limit))
                            .as("%s limit %d", query, limit)
                            .isEqualTo(all.subList(0, Math.min(limit, all.size())));
                    Statistics.collect(deferred.get());
                }
            }
        }
        Statistics.coverage(cases -> cases.check(true).percentage(p -> p > 10));
    }

    private static List<ByteString> list(
            IndexKit.Server server, String query, long[] window, int limit)
            throws InterruptedException {
        SearchTask task =
                new SearchTask(
                        new SearchTask.Question.TraceQlQuery(query),
                        new SearchTask.Limits(window[0], window[1], limit, 2, 1L << 30));
        return server.frontend.search(FrontendKit.query(), task, unwanted()).traces().stream()
                .map(trace -> trace.toProto(true).toByteString())
                .toList();
    }

    /** Only row groups far larger than these get stripes from an index, so jobs name them here. */
    @Property(tries = 10, shrinking = ShrinkingMode.OFF)
    void stripesTogetherHaveWhatTheirRowGroupHas(@ForAll long seed) throws Exception {
        Random random = new Random(seed);
        RandomBlocks data = new RandomBlocks(random);
        IndexKit kit = new IndexKit();
        BlockVersion version = seed % 2 == 0 ? BlockVersion.VPARQUET4 : BlockVersion.VPARQUET5;
        BlockMeta meta = kit.write(data.spans(random.nextInt(4) == 0), kit.spec(version));
        try (IndexKit.Server server = kit.server()) {
            for (int i = 0; i < 20; i++) {
                String query = data.search() + " with (details=true)";
                long[] window = data.window();
                int cut = random.nextInt(1, Stripes.COUNT);
                assertThat(
                                found(
                                        server,
                                        query,
                                        window,
                                        new JobScope.StoredBlock(meta, 0, 1, new Stripes(0, cut)),
                                        new JobScope.StoredBlock(
                                                meta, 0, 1, new Stripes(cut, Stripes.COUNT))))
                        .as(query)
                        .isEqualTo(
                                found(server, query, window, new JobScope.StoredBlock(meta, 0, 1)));
            }
        }
    }

    private static Object found(
            IndexKit.Server server, String query, long[] window, JobScope... scopes) {
        try {
            SearchTask task =
                    new SearchTask(
                            new SearchTask.Question.TraceQlQuery(query),
                            new SearchTask.Limits(window[0], window[1], 100_000, 3, 1L << 30));
            Set<ByteString> traces = new HashSet<>();
            for (JobScope scope : scopes) {
                JobResult result =
                        server.querier.run(new Job.Scan(TENANT, task, scope), new PatientControl());
                assertThat(result.work().unreadable()).isEmpty();
                task.answerOf(result)
                        .traces()
                        .forEach(trace -> traces.add(trace.toProto(true).toByteString()));
            }
            return traces;
        } catch (TraceQlException | TraceQlEvaluationException e) {
            return e.getClass();
        }
    }

    private static void compare(QueryFrontend frontend, Question question)
            throws InterruptedException {
        Outcome scanned = outcome(frontend, question, false);
        Outcome indexed = outcome(frontend, question, true);
        assertThat(indexed.found).as(question.text).isEqualTo(scanned.found);
        if (scanned.work == null) {
            Statistics.collect("error");
        } else {
            assertThat(indexed.work.caveats().partial()).as(question.text).isEmpty();
            Statistics.collect(indexed.work.jobs() < scanned.work.jobs() ? "fewer jobs" : "others");
        }
    }

    private static Outcome outcome(QueryFrontend frontend, Question question, boolean usesIndex)
            throws InterruptedException {
        try {
            return question.asking.ask(frontend, usesIndex);
        } catch (TraceQlException | TraceQlEvaluationException e) {
            return new Outcome(e.getClass(), null);
        }
    }

    private static void writeBlocks(IndexKit kit, RandomBlocks data, Random random)
            throws IOException {
        for (int blocks = 3 + random.nextInt(6); blocks > 0; blocks--) {
            boolean large = random.nextInt(6) == 0;
            SpanColumns spans = data.spans(large);
            for (int copies = random.nextInt(6) == 0 ? 2 : 1; copies > 0; copies--) {
                BlockSpec spec =
                        kit.spec(
                                random.nextInt(4) == 0
                                        ? BlockVersion.VPARQUET4
                                        : BlockVersion.VPARQUET5);
                boolean isCut = random.nextInt(3) == 0;
                kit.write(
                        spans,
                        isCut ? TestBlocks.withRowGroupBytes(spec, large ? 100_000 : 2000) : spec);
            }
        }
        if (random.nextBoolean()) {
            kit.merge(List.copyOf(kit.live.subList(0, 2)), null);
        }
    }

    /** With little memory, parts are left out. */
    private static void writeIndexes(IndexKit kit, Random random) throws IOException {
        for (BlockMeta meta : kit.live) {
            if (random.nextInt(8) > 0) {
                kit.index(meta, random.nextInt(4) > 0 ? MEMORY_BYTES : 1L << random.nextInt(8, 22));
            }
        }
        if (random.nextInt(3) > 0) {
            kit.writeDayFiles(random.nextInt(4) > 0 ? MEMORY_BYTES : 1L << random.nextInt(14, 20));
        }
        kit.publish();
    }

    /** Day files and the catalog still have the blocks as they were. */
    private static void changeBlocks(IndexKit kit, RandomBlocks data, Random random)
            throws IOException {
        switch (random.nextInt(5)) {
            case 0 -> kit.merge(List.copyOf(kit.live.subList(0, 2)), null);
            case 1 -> kit.merge(List.of(kit.live.getFirst()), IndexProperties::oddTraces);
            case 2 ->
                    kit.write(
                            data.spans(false),
                            BlockSpec.of(
                                    kit.live.getFirst().blockId(),
                                    TENANT.value(),
                                    BlockVersion.VPARQUET5));
            default -> {}
        }
    }

    /** What a redaction drops. */
    private static BitSet oddTraces(TraceTable table) {
        BitSet odd = new BitSet();
        for (int trace = 0; trace < table.traceCount(); trace++) {
            odd.set(trace, table.traceId(trace).low() % 2 == 1);
        }
        return odd;
    }

    private static void damageIndexes(IndexKit kit, Random random) throws IOException {
        for (IndexEntry entry : kit.indexes.survey(TENANT).entries()) {
            byte[] bytes = kit.objects.get(entry.key());
            int at = random.nextInt(bytes.length);
            switch (random.nextInt(16)) {
                case 0 -> kit.objects.delete(entry.key());
                case 1 -> kit.objects.put(entry.key(), Arrays.copyOf(bytes, at));
                case 2 -> {
                    bytes[at] ^= (byte) (1 << random.nextInt(8));
                    kit.objects.put(entry.key(), bytes);
                }
                default -> {}
            }
        }
    }

    private static Question question(RandomBlocks data, Random random) {
        long[] window = data.window();
        Question question =
                switch (random.nextInt(10)) {
                    case 0 -> trace(new TraceId(0, data.traceId()));
                    case 1 -> names(data, random, window);
                    case 2, 3 -> values(data, random, window);
                    case 4, 5 -> metrics(data.metrics(), random, window);
                    default -> search(data, random, window);
                };
        return new Question(question.text + " in " + Arrays.toString(window), question.asking);
    }

    private static Question search(RandomBlocks data, Random random, long[] window) {
        String query = data.search();
        // With or without indexes, a search that ends early depends on the order in which its jobs
        // end if it can fail.
        boolean mayFail = query.contains("!") || query.contains("/") || query.contains("= span");
        return search(query, mayFail ? 100_000 : 1 + random.nextInt(8), window);
    }

    private static Question search(String query, int limit, long[] window) {
        SearchTask.Limits limits = new SearchTask.Limits(window[0], window[1], limit, 3, 1L << 30);
        return new Question(
                query + " limit " + limit,
                (frontend, usesIndex) -> {
                    SearchTask task =
                            new SearchTask(
                                    new SearchTask.Question.TraceQlQuery(hinted(query, usesIndex)),
                                    limits);
                    SearchAnswer answer = frontend.search(FrontendKit.query(), task, unwanted());
                    return new Outcome(
                            answer.traces().stream()
                                    .map(trace -> trace.toProto(true).toByteString())
                                    .toList(),
                            answer.work());
                });
    }

    private static Question metrics(String query, Random random, long[] window) {
        long step = (random.nextBoolean() ? 7200 : 5000 + random.nextInt(9000)) * 1_000_000_000L;
        TimeAxis axis = TimeAxis.range(window[0], window[1], step);
        int exemplars = 100 * random.nextInt(2);
        MetricsRequest request = new MetricsRequest(axis, false, exemplars, 1L << 30);
        return new Question(
                query + " step " + step,
                (frontend, usesIndex) -> {
                    SeriesTask task = new SeriesTask(hinted(query, usesIndex), request);
                    MetricsAnswer answer =
                            frontend.metrics(FrontendKit.query(), task, 0, unwanted());
                    return new Outcome(
                            answer.series().stream()
                                    .map(series ->
                                            series.toTimeSeries(
                                                    answer.axis(), 0, answer.axis().intervals()))
                                    // Flat tables may choose other exemplars.
                                    .map(series -> series.toBuilder().clearExemplars().build())
                                    .toList(),
                            answer.work());
                });
    }

    private static String hinted(String query, boolean usesIndex) {
        return usesIndex ? query : query + " with (index=false)";
    }

    private static Question names(RandomBlocks data, Random random, long[] window) {
        SpanFilter filter = tagFilter(data, random);
        int limit = random.nextInt(3) == 0 ? 1 + random.nextInt(8) : 0;
        EnumSet<AttributeScope> scopes =
                random.nextBoolean()
                        ? EnumSet.allOf(AttributeScope.class)
                        : EnumSet.of(AttributeScope.values()[random.nextInt(5)]);
        return new Question(
                "names of " + scopes + filter.text() + " limit " + limit,
                (frontend, usesIndex) -> {
                    TagNamesTask task =
                            new TagNamesTask(
                                    scopes, filter, limit, 0, window[0], window[1], usesIndex);
                    var answer = frontend.tagNames(FrontendKit.query(), task, unwanted());
                    return new Outcome(Map.copyOf(answer.found().names()), answer.work());
                });
    }

    private static Question values(RandomBlocks data, Random random, long[] window) {
        SpanFilter filter = tagFilter(data, random);
        String field = data.field();
        int limit = random.nextInt(3) == 0 ? 1 + random.nextInt(20) : 0;
        return new Question(
                "values of " + field + filter.text() + " limit " + limit,
                (frontend, usesIndex) -> {
                    TagValuesTask task =
                            new TagValuesTask(
                                    TraceQl.parseAttribute(field),
                                    filter,
                                    limit,
                                    0,
                                    window[0],
                                    window[1],
                                    usesIndex);
                    var answer = frontend.tagValues(FrontendKit.query(), task, unwanted());
                    return new Outcome(answer.found().sorted(), answer.work());
                });
    }

    private static SpanFilter tagFilter(RandomBlocks data, Random random) {
        return random.nextInt(3) == 0 ? SpanFilter.of(data.filter(), 100) : SpanFilter.ALL;
    }

    private static Question trace(TraceId id) {
        TraceByIdQuery query =
                new TraceByIdQuery(
                        id, TraceByIdQuery.Where.EVERYWHERE, Long.MIN_VALUE, Long.MAX_VALUE, 0);
        return new Question(
                "trace " + id,
                (frontend, usesIndex) -> {
                    TraceAnswer answer =
                            frontend.findTrace(
                                    FrontendKit.query(),
                                    query.withIndex(usesIndex),
                                    SpanFilter.ALL);
                    return new Outcome(answer.trace().toByteString(), answer.work());
                });
    }
}
