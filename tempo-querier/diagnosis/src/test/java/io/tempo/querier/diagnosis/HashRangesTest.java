package io.tempo.querier.diagnosis;

import static io.tempo.querier.frontend.IndexKit.TENANT;
import static io.tempo.querier.frontend.PartialResultListener.unwanted;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.withinPercentage;

import com.google.common.base.Splitter;
import com.google.common.collect.Range;
import com.google.common.primitives.Ints;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tempo.core.block.BlockMeta;
import io.tempo.core.columns.SpanColumns;
import io.tempo.core.columns.SpanCopier;
import io.tempo.core.ingest.kafka.TracePartitioner;
import io.tempo.core.memory.MemoryPool;
import io.tempo.core.model.HashRange;
import io.tempo.core.model.TenantId;
import io.tempo.core.model.TraceId;
import io.tempo.core.recent.RecentPart;
import io.tempo.core.recent.RecentPartitions;
import io.tempo.core.search.TracePosition;
import io.tempo.core.testing.FullSuite;
import io.tempo.core.testing.Ownerships;
import io.tempo.core.testing.TestSpans;
import io.tempo.core.traceql.metrics.MetricsRequest;
import io.tempo.core.traceql.metrics.TimeAxis;
import io.tempo.querier.PartitionJobRunner;
import io.tempo.querier.ScanScheduler;
import io.tempo.querier.TestQueriers;
import io.tempo.querier.diagnosis.changes.ChangeAnalyzer;
import io.tempo.querier.diagnosis.errors.ErrorImpact;
import io.tempo.querier.diagnosis.errors.ErrorReport;
import io.tempo.querier.diagnosis.errors.ErrorReportBuilder;
import io.tempo.querier.diagnosis.map.ServiceMapBuilder;
import io.tempo.querier.diagnosis.requests.RequestCounter;
import io.tempo.querier.diagnosis.traces.AttributeSampler;
import io.tempo.querier.diagnosis.traces.DiagnosisSession;
import io.tempo.querier.diagnosis.traces.FilteredTraces;
import io.tempo.querier.facts.CountSplitTraces;
import io.tempo.querier.facts.JoinCodec;
import io.tempo.querier.facts.ListMatchingTraces;
import io.tempo.querier.facts.ListOrphans;
import io.tempo.querier.facts.ReadFragments;
import io.tempo.querier.facts.job.FactTask;
import io.tempo.querier.facts.job.JoinTask;
import io.tempo.querier.facts.plan.ReadBudget;
import io.tempo.querier.facts.plan.TestBudgets;
import io.tempo.querier.frontend.FixedView;
import io.tempo.querier.frontend.FrontendKit;
import io.tempo.querier.frontend.IndexKit;
import io.tempo.querier.frontend.MetricsAnswer;
import io.tempo.querier.frontend.SearchAnswer;
import io.tempo.querier.frontend.Subqueries;
import io.tempo.querier.frontend.TraceByIdQuery;
import io.tempo.querier.job.Job;
import io.tempo.querier.job.JobControl;
import io.tempo.querier.job.JobResult;
import io.tempo.querier.job.JobRunner;
import io.tempo.querier.job.JobScope;
import io.tempo.querier.job.PatientControl;
import io.tempo.querier.job.SearchTask;
import io.tempo.querier.job.SeriesTask;
import io.tempo.querier.job.Task;
import io.tempo.querier.remote.MemoryPart;
import io.tempo.querier.remote.Wire;
import io.tempo.querier.sources.RecentSource;

import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.IntUnaryOperator;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.LongStream;

/** Results do not depend on how traces are divided among Kafka partitions and their blocks. */
@FullSuite
final class HashRangesTest {

    private static final long SECOND = 1_000_000_000;
    private static final long START = 480_000 * 3600L;
    private static final int SECONDS = 3400;
    private static final int TRACES = 800;
    private static final TracePartitioner PARTITIONER = new TracePartitioner(TENANT);
    private static final List<String> SEARCHES =
            List.of(
                    "{ status = error }",
                    "{ name = `order` } >> { span.n > 35 }",
                    "{ } | count() = 4 with (order=`duration`)");
    private static final List<String> METRICS =
            List.of(
                    "{ name = `order` } >> { name = `charge` } | count_over_time() by (status)",
                    "{ span:callTarget != `` } | count_over_time() by (span:parentService,"
                            + " span:service)");

    private static SpanColumns spans;
    private static Map<String, Object> expected;

    private final Queue<Job> jobs = new ConcurrentLinkedQueue<>();

    @BeforeAll
    static void askOnePartition() throws Exception {
        spans = traces(TRACES);
        HashRangesTest test = new HashRangesTest();
        expected = test.answers(test.store(spans, 4, _ -> 1, 0));
        assertThat(test.jobs).noneMatch(job -> job.task() instanceof JoinTask);
        assertThat(expected.values()).allMatch(answer -> answer.toString().length() > 80);
    }

    /** Orders that call a payment service, and send a mail minutes later. Some lack their root. */
    private static SpanColumns traces(int count) {
        Random random = new Random(1);
        TestSpans out = new TestSpans();
        for (int i = 0; i < count; i++) {
            long trace = random.nextLong();
            long start = START * SECOND + random.nextLong((SECONDS - 700) * SECOND);
            boolean isLate = start > (START + 1800) * SECOND;
            int status = random.nextInt(isLate ? 6 : 40) == 0 ? 2 : 0;
            long wait = random.nextLong(600 * SECOND);
            out.resource(Map.of("service.name", "web"));
            if (random.nextInt(30) > 0) {
                out.begin(trace, 1, 0)
                        .name("order")
                        .kind(2)
                        .status(random.nextInt(3) == 0 ? 0 : status, "")
                        .time(start, wait + 3 * SECOND)
                        .attribute("tier", isLate && status == 2 ? "free" : "paid")
                        .end();
            }
            out.begin(trace, 2, 1)
                    .name("POST")
                    .kind(3)
                    .status(status, "")
                    .time(start + 1000, wait + SECOND)
                    .end();
            out.resource(Map.of("service.name", "payments"));
            out.begin(trace, 3, 2)
                    .name("charge")
                    .kind(2)
                    .status(status, status == 0 ? "" : "card declined")
                    .time(start + 2000, (isLate ? 80 : 20) * 1_000_000L)
                    .attribute("n", (long) random.nextInt(40))
                    .end();
            if (random.nextBoolean()) {
                out.resource(Map.of("service.name", "mail"));
                out.begin(trace, 4, 3)
                        .name("send")
                        .kind(5)
                        .time(start + wait + 90 * SECOND, 5_000_000)
                        .end();
            }
        }
        return out.columns();
    }

    /**
     * Cuts spans into sections by their end, and each of these into partitions.
     *
     * @param partitions by section; a tenant's shard divides the hashes in the same way
     * @param recent how many of the last sections only live-stores have
     */
    private IndexKit store(SpanColumns all, int sections, IntUnaryOperator partitions, int recent)
            throws IOException {
        Map<Integer, List<Integer>> pieces = new TreeMap<>();
        for (int span = 0; span < all.spanCount; span++) {
            long end = all.spanStartNanos[span] + all.spanDurationNanos[span] - START * SECOND;
            int section = (int) (end * sections / (SECONDS * SECOND));
            TraceId id = all.traceId(all.spanTrace[span]);
            int partition =
                    PARTITIONER.partition(id.high(), id.low(), partitions.applyAsInt(section));
            pieces.computeIfAbsent(100 * section + partition, _ -> new ArrayList<>()).add(span);
        }
        IndexKit kit = new IndexKit();
        Map<Integer, List<RecentPart>> live = new TreeMap<>();
        for (var piece : pieces.entrySet()) {
            SpanColumns own =
                    SpanCopier.select(all, Ints.toArray(piece.getValue()), piece.getValue().size());
            int section = piece.getKey() / 100;
            if (section < sections - recent) {
                kit.write(own);
            } else {
                live.computeIfAbsent(piece.getKey() % 100, _ -> new ArrayList<>())
                        .addFirst(
                                section < sections - 1
                                        ? kit.writeRecent(own)
                                        : new MemoryPart(new UUID(2, piece.getKey()), own));
            }
        }
        kit.recent =
                new RecentSource.Partitions(
                        () -> Ownerships.withoutOwners(partitions.applyAsInt(sections - 1)));
        kit.liveStores = Wire.to(new LiveStores(live, TestQueriers.scheduler()));
        kit.wire =
                querier ->
                        (job, _) -> {
                            jobs.add(job);
                            return Wire.to(querier).run(job, new PatientControl());
                        };
        return kit;
    }

    private record LiveStores(Map<Integer, List<RecentPart>> parts, ScanScheduler scans)
            implements RecentPartitions, JobRunner {
        @Override
        public Opened open(TenantId tenant, int partition, Predicate<UUID> stored) {
            return new Opened(
                    new FixedView(Set.of(), parts.getOrDefault(partition, List.of()), () -> {}),
                    Duration.ZERO);
        }

        @Override
        public int partitionCount() {
            return parts.size();
        }

        @Override
        public JobResult run(Job job, JobControl control) {
            try {
                return new PartitionJobRunner(
                                this, 1, false, FrontendKit.CLOCK, scans, new SimpleMeterRegistry())
                        .run(job, control)
                        .result();
            } catch (NotOwnedException e) {
                throw new AssertionError(e);
            }
        }
    }

    private Map<String, Object> answers(IndexKit kit) throws Exception {
        Map<String, Object> answers = new LinkedHashMap<>();
        try (IndexKit.Server server = kit.server()) {
            for (String query : SEARCHES) {
                answers.put(query, search(server, query, 50));
            }
            for (String query : METRICS) {
                answers.put(query, series(server, query));
            }
            for (int trace = 0; trace < TRACES; trace += 300) {
                answers.put("trace " + trace, spansOf(server, spans.traceId(trace)));
            }
            for (String filter :
                    List.of("", "{ span.n < 30 }", "{ name = `order` } >> { span.n < 30 }")) {
                server.frontend.withSubqueries(
                        FrontendKit.query(), queries -> diagnose(queries, filter, answers));
            }
        }
        return answers;
    }

    private static Object diagnose(Subqueries queries, String filter, Map<String, Object> answers)
            throws InterruptedException {
        ReadBudget limits = TestBudgets.of(1_000_000, 10_000, 2_000, 100);
        DiagnosisSession session =
                new DiagnosisSession(queries, Instant.ofEpochSecond(START + 7200), limits, false);
        DiagnosisFilter all = DiagnosisFilter.of(filter, START, START + SECONDS);
        answers.put("requests " + filter, RequestCounter.count(session, all, 100));
        ErrorReport errors = ErrorReportBuilder.report(session, all, 100);
        answers.put("errors " + filter, errors);
        // Only its sample of the other traces depends on the blocks.
        ErrorImpact impact =
                ErrorReportBuilder.impact(session, all, 100, errors.groups().getFirst().id())
                        .orElseThrow();
        answers.put("impact " + filter, List.of(impact.group(), impact.sample(), impact.fields()));
        ServiceMapBuilder map = new ServiceMapBuilder(session, all);
        map.addCalls(session.now());
        answers.put("map " + filter, map.build());
        answers.put(
                "changes " + filter,
                SpanSource.changes(
                        session,
                        all.during(START + 1800, START + 2700),
                        all.during(START, START + 1799),
                        false));
        DiagnosisFilter current = all.during(START + 1800, START + 2700);
        DiagnosisFilter baseline = all.during(START + 600, START + 1799);
        assertThat(
                        ChangeAnalyzer.within(
                                        FilteredTraces.of(session, all, SECONDS), current, baseline)
                                .quickReport())
                .as("parts of one join")
                .isEqualTo(ChangeAnalyzer.between(session, current, baseline).quickReport());
        assertThat(session.unreadable()).isEmpty();
        return answers;
    }

    private static Object search(IndexKit.Server server, String query, int limit)
            throws InterruptedException {
        SearchTask task =
                new SearchTask(
                        new SearchTask.Question.TraceQlQuery(query),
                        new SearchTask.Limits(
                                START * SECOND, (START + SECONDS) * SECOND, limit, 0, 1L << 30));
        SearchAnswer answer = server.frontend.search(FrontendKit.query(), task, unwanted());
        assertThat(answer.work().caveats().missing()).isEmpty();
        return answer.traces().stream()
                .map(trace -> List.of(TracePosition.of(trace), trace.services()))
                .toList();
    }

    private static Object series(IndexKit.Server server, String query) throws InterruptedException {
        TimeAxis axis = TimeAxis.range(START * SECOND, (START + SECONDS) * SECOND, 300 * SECOND);
        SeriesTask task = new SeriesTask(query, new MetricsRequest(axis, false, 0, 1L << 30));
        MetricsAnswer answer = server.frontend.metrics(FrontendKit.query(), task, 0, unwanted());
        assertThat(answer.work().caveats().missing()).isEmpty();
        return answer.series().stream()
                .map(series -> series.toTimeSeries(axis, 0, axis.intervals()))
                .toList();
    }

    private static Object spansOf(IndexKit.Server server, TraceId id) throws InterruptedException {
        TraceByIdQuery query =
                new TraceByIdQuery(id, TraceByIdQuery.Where.EVERYWHERE, 0, Long.MAX_VALUE, 0);
        return server
                .frontend
                .withSubqueries(FrontendKit.query(), queries -> queries.trace(query))
                .getResourceSpansList()
                .stream()
                .flatMap(resource -> resource.getScopeSpansList().stream())
                .flatMap(scope -> scope.getSpansList().stream())
                .map(Object::toString)
                .sorted()
                .toList();
    }

    private void assertAnswers(IndexKit kit) throws Exception {
        for (var answer : answers(kit).entrySet()) {
            List<String> actual = fields(answer.getValue());
            List<String> wanted = fields(expected.get(answer.getKey()));
            for (int i = 0; i < Math.min(actual.size(), wanted.size()); i++) {
                assertThat(actual.get(i))
                        .as("%s, after %s", answer.getKey(), actual.subList(Math.max(0, i - 5), i))
                        .isEqualTo(wanted.get(i));
            }
            assertThat(actual).as(answer.getKey()).hasSameSizeAs(wanted);
        }
    }

    private static List<String> fields(Object answer) {
        return Splitter.on(", ").splitToList(answer.toString());
    }

    @Test
    void withTwoPartitionsQueriersJoinEachRange() throws Exception {
        assertQueriersJoin(2);
    }

    @Test
    void withSixteenPartitionsQueriersJoinEachRange() throws Exception {
        assertQueriersJoin(16);
    }

    private void assertQueriersJoin(int partitions) throws Exception {
        IndexKit kit = store(spans, 4, _ -> partitions, 2);
        assertAnswers(kit);

        jobs.clear();
        try (IndexKit.Server server = kit.server()) {
            server.frontend.withSubqueries(
                    FrontendKit.query(),
                    queries -> diagnose(queries, "{ span.n < 30 }", new TreeMap<>()));
            assertThat(jobs).anyMatch(job -> job.task() instanceof JoinTask);
            assertThat(jobs)
                    .as("jobs that return all fragments to the query-frontend")
                    .noneMatch(job ->
                            job.task() instanceof FactTask rows
                                    && (rows.query() instanceof ListOrphans
                                            || rows.query() instanceof ReadFragments));
        }
    }

    @Test
    void aLookupAsksOnlyTheBlocksOfItsPartition() throws Exception {
        try (IndexKit.Server server = store(spans, 4, _ -> 16, 0).server()) {
            assertThat(spansOf(server, spans.traceId(0))).isEqualTo(expected.get("trace 0"));
        }
        assertThat(
                        jobs.stream()
                                .mapToInt(job ->
                                        job.scope() instanceof JobScope.Places some
                                                ? some.blocks().size()
                                                : 0)
                                .sum())
                .isBetween(1, 4);
    }

    @Test
    void afterThePartitionsOrTheShardSizeHaveChanged() throws Exception {
        assertAnswers(store(spans, 4, section -> section < 1 ? 4 : section < 3 ? 16 : 8, 1));
        assertThat(jobs).anyMatch(job -> job.task() instanceof JoinTask);
        assertAnswers(store(spans, 4, section -> section < 2 ? 3 : 5, 1));
    }

    /** Searches a sample of the traces of a range. */
    private List<WeightedTrace> sample(
            IndexKit.Server server, long start, long end, ListMatchingTraces.Test test, int limit)
            throws InterruptedException {
        jobs.clear();
        DiagnosisFilter range = DiagnosisFilter.of("", START + start, START + end);
        ReadBudget budget = TestBudgets.of(100_000, 10_000, 2_000, 100);
        return server.frontend.withSubqueries(
                FrontendKit.query(),
                queries -> {
                    DiagnosisSession session =
                            new DiagnosisSession(
                                    queries, Instant.ofEpochSecond(START + 7200), budget, false);
                    LongStream charge =
                            LongStream.of(ListMatchingTraces.hashOf("payments", "charge"));
                    return AttributeSampler.ofSpans(
                                    FilteredTraces.of(session, range, range.seconds()))
                            .stable()
                            .pick(test, charge, limit)
                            .search(range.spans("{ name = `charge` }"), 1);
                });
    }

    private List<Job> searches() {
        return jobs.stream().filter(job -> job.task() instanceof SearchTask).toList();
    }

    private static long charges(SpanColumns all, long start, long end, int leastStatus) {
        return IntStream.range(0, all.spanCount)
                .filter(span -> all.spanId[span] == 3 && all.spanStatusCode[span] >= leastStatus)
                .mapToLong(span -> all.spanStartNanos[span] / SECOND - START)
                .filter(second -> second >= start && second <= end)
                .count();
    }

    @Test
    void attributesAreReadFromOnePartitionAndNotAgainForAMovedRange() throws Exception {
        IndexKit kit = store(manySpans(), 2, _ -> 6, 0);
        kit.resultCacheBytes = 1 << 24;
        try (IndexKit.Server server = kit.server()) {
            List<WeightedTrace> sample =
                    sample(server, 1000, 2400, ListMatchingTraces.Test.OPERATION, 150);
            assertThat(sample).hasSizeBetween(140, 170);
            assertThat(sample.stream().mapToDouble(WeightedTrace::weight).sum())
                    .isGreaterThan(charges(manySpans(), 1000, 2400, 0) * 0.8);
            assertThat(searches())
                    .singleElement()
                    .satisfies(
                            job -> assertThat(((JobScope.Shares) job.scope()).shares()).hasSize(2));
            assertThat(jobs)
                    .as("no job has a Bloom filter")
                    .noneMatch(job ->
                            job.task() instanceof FactTask task
                                    && task.message().getSerializedSize() > 2_000)
                    .noneMatch(job -> job.task() instanceof JoinTask);

            List<WeightedTrace> moved =
                    sample(server, 1001, 2401, ListMatchingTraces.Test.OPERATION, 150);
            assertThat(searches()).isEmpty();
            assertThat(moved).hasSizeBetween(140, 170);
        }
    }

    /** Returns the bytes of the queries in the jobs of a comparison, for each stored trace. */
    private long queryBytesPerTrace(String filter, long tracesPerJoin) throws Exception {
        ReadBudget budget = TestBudgets.of(1_000_000, 10_000, 0, tracesPerJoin);
        DiagnosisFilter all = DiagnosisFilter.of(filter, START, START + SECONDS);
        try (IndexKit.Server server = store(spans, 4, _ -> 6, 0).server()) {
            jobs.clear();
            server.frontend.withSubqueries(
                    FrontendKit.query(),
                    queries ->
                            ChangeAnalyzer.between(
                                            new DiagnosisSession(
                                                    queries, Instant.EPOCH, budget, false),
                                            all.during(START + 1800, START + SECONDS),
                                            all.during(START, START + 1799))
                                    .report(true, false));
        }
        long bytes = 0;
        for (Job job : jobs) {
            if (job.task() instanceof FactTask task) {
                bytes += task.message().getSerializedSize();
            } else if (job.task() instanceof JoinTask task) {
                bytes += JoinCodec.encode(task.query()).getSerializedSize();
            }
        }
        return bytes / TRACES;
    }

    /** Most of these traces are split, as with a backlog. Undivided filters take 350 bytes. */
    @Test
    @FullSuite
    void jobsGetOnlyTheSplitTracesOfTheirPartitionIfTheFrontendJoins() throws Exception {
        assertThat(queryBytesPerTrace("", 100_000)).isLessThan(90);
        assertThat(jobs).noneMatch(job -> job.task() instanceof JoinTask);
    }

    @Test
    @FullSuite
    void joinsGetOnlyTheSplitTracesThatPassTheFilter() throws Exception {
        queryBytesPerTrace("{ span.n = 7 }", 300);

        assertThat(jobs.stream().map(Job::task))
                .filteredOn(task -> task instanceof JoinTask)
                .extracting(task -> (Object) ((JoinTask) task).query())
                .filteredOn(query -> query instanceof CountSplitTraces)
                .extracting(query -> ((CountSplitTraces) query).ofSources())
                .isNotEmpty()
                .allMatch(read -> 5 * read.split().memoryBytes() < read.parents().memoryBytes());
    }

    /** Recent data has all partitions in one source, and must not outweigh the blocks. */
    @Test
    void sampleOfFewPartitionsIsUniformOverBlocksAndRecentData() throws Exception {
        try (IndexKit.Server server = store(manySpans(), 2, _ -> 6, 1).server()) {
            List<WeightedTrace> sample =
                    sample(server, 700, 2699, ListMatchingTraces.Test.OPERATION, 200);
            for (long start : List.of(700L, 1700L)) {
                double estimate =
                        sample.stream()
                                .filter(one ->
                                        Range.closedOpen(start, start + 1000)
                                                .contains(secondOfCharge(one)))
                                .mapToDouble(WeightedTrace::weight)
                                .sum();
                assertThat(estimate)
                        .isCloseTo(
                                (double) charges(manySpans(), start, start + 999, 0),
                                withinPercentage(30));
            }
        }
    }

    /** Failures become frequent in the rounded range, just after the exact one. */
    @Test
    void rareTracesAreSampledFromAllPartitionsAndOnlyFromTheExactRange() throws Exception {
        try (IndexKit.Server server = store(manySpans(), 1, _ -> 6, 0).server()) {
            assertThat(sample(server, 1200, 1799, ListMatchingTraces.Test.FAILED_OPERATION, 150))
                    .allMatch(one ->
                            one.weight() == 1 && one.trace().startNanos() < (START + 1800) * SECOND)
                    .hasSizeGreaterThanOrEqualTo((int) charges(manySpans(), 1200, 1799, 2));
        }
    }

    private static long secondOfCharge(WeightedTrace one) {
        return one.trace().spanSets().getFirst().spans().getFirst().startNanos() / SECOND - START;
    }

    private static SpanColumns manySpans() {
        return traces(3_000);
    }

    @Test
    void amongBlocksWithoutARange() throws Exception {
        IndexKit kit = store(spans, 4, _ -> 8, 0);
        kit.merge(List.of(kit.live.get(8), kit.live.get(10), kit.live.get(13)), null);
        for (int block = 0; block < kit.live.size(); block += 5) {
            kit.live.set(block, kit.live.get(block).withHashRange(HashRange.ALL));
        }
        assertAnswers(kit);
    }

    /** There is memory for 16,384 fragments, and the hour has about twice as many. */
    @Test
    void theFrontendHoldsTheSplitTracesOfOneRangeAtATime() throws Exception {
        SpanColumns many = traces(11_000);
        IndexKit kit = store(many, 40, _ -> 16, 2);
        BlockMeta wide = kit.live.get(100);
        kit.live.set(100, wide.withHashRange(HashRange.ALL));
        MemoryPool small = new MemoryPool(3 << 20, 1 << 20, new SimpleMeterRegistry());
        try (IndexKit.Server whole = store(many, 1, _ -> 1, 0).server();
                IndexKit.Server cut = kit.new Server(small.queries(), TestQueriers.scheduler())) {
            assertThat(series(cut, METRICS.getFirst()))
                    .isEqualTo(series(whole, METRICS.getFirst()));
            assertThat(jobs.stream().map(Job::task))
                    .filteredOn(task -> task instanceof Task.FindSplit find && !find.isLookup())
                    .extracting(task -> ((Task.FindSplit) task).range().bits())
                    .hasSizeGreaterThanOrEqualTo(4)
                    .containsOnly(2);
            assertThat(search(cut, SEARCHES.getLast(), 20))
                    .isEqualTo(search(whole, SEARCHES.getLast(), 20));
        }
    }
}
