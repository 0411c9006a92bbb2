package io.tempo.querier.diagnosis;

import static io.tempo.querier.diagnosis.LongRangeKit.ALL;
import static io.tempo.querier.diagnosis.LongRangeKit.BUSY;
import static io.tempo.querier.diagnosis.LongRangeKit.END;
import static io.tempo.querier.diagnosis.LongRangeKit.GOLD;
import static io.tempo.querier.diagnosis.LongRangeKit.OUTAGE;
import static io.tempo.querier.diagnosis.LongRangeKit.OUTAGE_REQUESTS;
import static io.tempo.querier.diagnosis.LongRangeKit.SLOWDOWN;
import static io.tempo.querier.diagnosis.LongRangeKit.START;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;
import static org.assertj.core.api.Assertions.withinPercentage;

import io.tempo.core.block.BlockMeta;
import io.tempo.core.counts.CountKey;
import io.tempo.core.index.IndexEntry;
import io.tempo.core.testing.FullSuite;
import io.tempo.core.traceql.metrics.TimeAxis;
import io.tempo.querier.diagnosis.SpanSource.Question;
import io.tempo.querier.diagnosis.changes.ChangeAnalyzer;
import io.tempo.querier.diagnosis.changes.ChangeReport;
import io.tempo.querier.diagnosis.errors.ErrorReport;
import io.tempo.querier.diagnosis.errors.ErrorReportBuilder;
import io.tempo.querier.diagnosis.incident.IncidentFinder;
import io.tempo.querier.diagnosis.incident.IncidentKind;
import io.tempo.querier.diagnosis.incident.IncidentReport;
import io.tempo.querier.diagnosis.map.ServiceMap;
import io.tempo.querier.diagnosis.map.ServiceMapBuilder;
import io.tempo.querier.diagnosis.requests.RequestCounter;
import io.tempo.querier.diagnosis.requests.RequestReport;
import io.tempo.querier.diagnosis.requests.SamplingReport;
import io.tempo.querier.diagnosis.traces.FilteredTraces;
import io.tempo.querier.facts.FactQuery;
import io.tempo.querier.facts.ListOrphans;
import io.tempo.querier.facts.ReadFragments;
import io.tempo.querier.facts.job.FactTask;
import io.tempo.querier.facts.plan.ReadBudget;
import io.tempo.querier.frontend.IndexKit;
import io.tempo.querier.frontend.MetricsAnswer;
import io.tempo.querier.job.Job;

import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.time.LocalDate;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;

/** The pages of the UI over two weeks with more blocks than they may ask. */
@FullSuite
class LongRangeTest {
    private static final long STEP = 7_200;
    private static final int OUTAGE_STEP = (int) ((OUTAGE - ALL.startSeconds()) / STEP);

    private static LongRangeKit kit;

    @BeforeAll
    static void store() throws IOException {
        kit = new LongRangeKit(112, 5_600);
    }

    private static Question<RequestReport> requests(DiagnosisFilter filter) {
        return session -> RequestCounter.count(session, filter, STEP);
    }

    private static Question<ErrorReport> errors(DiagnosisFilter filter) {
        return session -> ErrorReportBuilder.report(session, filter, STEP);
    }

    private static Question<IncidentReport> incidents(DiagnosisFilter filter) {
        return session ->
                IncidentFinder.find(session, filter, EnumSet.allOf(IncidentFinder.Detail.class));
    }

    private static Question<ChangeReport> changes(DiagnosisFilter filter) {
        DiagnosisFilter current = filter.during(START + 7 * 86_400, filter.endSeconds());
        return session ->
                ChangeAnalyzer.between(session, current, current.before(current.seconds()))
                        .report(true, true);
    }

    private static Question<ServiceMap> map(DiagnosisFilter filter) {
        return session -> {
            ServiceMapBuilder map = new ServiceMapBuilder(session, filter);
            map.addCalls(session.now());
            map.addLinks();
            return map.build();
        };
    }

    private static ErrorReport.Group group(ErrorReport report, String message) {
        return report.groups().stream()
                .filter(one -> one.message().equals(message))
                .findFirst()
                .orElseThrow();
    }

    private static Map<String, Question<?>> pages() throws InterruptedException {
        String outage = group(kit.estimate(errors(ALL)), "connection refused").id();
        Map<String, Question<?>> pages = new LinkedHashMap<>();
        for (DiagnosisFilter filter : List.of(ALL, GOLD)) {
            String query = filter.query();
            pages.put("requests " + query, requests(filter));
            pages.put("errors " + query, errors(filter));
            pages.put(
                    "impact " + query,
                    session ->
                            ErrorReportBuilder.impact(session, filter, STEP, outage).orElseThrow());
            pages.put("changes " + query, changes(filter));
            pages.put("map " + query, map(filter));
            pages.put("incidents " + query, incidents(filter));
            pages.put("sampling " + query, session -> SamplingReport.of(session, filter));
        }
        return pages;
    }

    @Test
    void jobsAndReadsDoNotGrowWithTheNumberOfBlocks() throws Exception {
        LongRangeKit more = new LongRangeKit(448, 22_400);
        for (var page : pages().entrySet()) {
            int[] withFewer = jobsAndReads(kit, page.getValue());
            int[] withMore = jobsAndReads(more, page.getValue());

            assertThat(withMore[0])
                    .as("jobs of " + page.getKey())
                    .isLessThanOrEqualTo(Math.min(500, withFewer[0] * 3 / 2 + 10));
            assertThat(withMore[1])
                    .as("reads of " + page.getKey())
                    .isLessThanOrEqualTo(withFewer[1] * 3 / 2 + 20);
        }
    }

    private static int[] jobsAndReads(LongRangeKit blocks, Question<?> page)
            throws InterruptedException {
        try (IndexKit.Server server = blocks.index.server()) {
            blocks.ask(server, BUSY, page);
            return new int[] {blocks.jobs.get(), server.reads.take().size()};
        }
    }

    @Test
    void requestsAreMarkedAndShowTheOutage() throws Exception {
        for (DiagnosisFilter filter : List.of(ALL, GOLD)) {
            RequestReport exact = kit.count(requests(filter));
            RequestReport estimate = kit.estimate(requests(filter));
            int tolerance = filter.isEverything() ? 0 : 20;

            assertThat(exact.estimated()).isEmpty();
            assertThat(estimate.estimated()).contains("requests", "failedRequests", "cells");
            assertThat(estimate.warnings()).singleElement().asString().contains("of 112 blocks");
            assertThat(estimate.requests())
                    .isCloseTo(exact.requests(), withinPercentage(tolerance));
            assertThat(estimate.failedRequests())
                    .isCloseTo(exact.failedRequests(), withinPercentage(2 * tolerance));
            assertThat(failedIn(estimate, OUTAGE_STEP))
                    .isCloseTo(failedIn(exact, OUTAGE_STEP), withinPercentage(10));
            assertThat(estimate.cells().stream().map(RequestReport.Cell::step).distinct())
                    .hasSize(168);
        }
    }

    private static long failedIn(RequestReport report, int step) {
        return report.cells().stream()
                .filter(cell -> cell.step() == step)
                .mapToLong(RequestReport.Cell::failed)
                .sum();
    }

    @Test
    void withoutAFilterEveryErrorHasItsCountAndTimes() throws Exception {
        ErrorReport exact = kit.count(errors(ALL));
        ErrorReport estimate = kit.estimate(errors(ALL));

        assertThat(exact.estimated()).isFalse();
        assertThat(estimate.estimated()).isTrue();
        assertThat(estimate.failedRequests())
                .isCloseTo(exact.failedRequests(), withinPercentage(3));
        assertThat(estimate.groups())
                .extracting(ErrorReport.Group::message)
                .containsExactlyInAnyOrder("sold out", "connection refused", "books differ");
        for (ErrorReport.Group group : exact.groups()) {
            ErrorReport.Group estimated = group(estimate, group.message());
            assertThat(estimated.estimated()).isTrue();
            assertThat(estimated.failed()).isCloseTo(group.failed(), withinPercentage(3));
            assertThat(estimated.trend()).isEqualTo(group.trend());
            assertThat(estimated.firstUnixMs()).isCloseTo(group.firstUnixMs(), within(60_000L));
            assertThat(estimated.counts().get(OUTAGE_STEP))
                    .isCloseTo(group.counts().get(OUTAGE_STEP), within(1L));
        }
    }

    @Test
    void theErrorsOfAFilterHaveTheOutage() throws Exception {
        ErrorReport.Group exact = group(kit.count(errors(GOLD)), "connection refused");
        ErrorReport.Group estimate = group(kit.estimate(errors(GOLD)), "connection refused");

        assertThat(estimate.estimated()).isTrue();
        assertThat(estimate.counts()).isEqualTo(exact.counts());
        assertThat(estimate.trend()).isEqualTo("new");
        assertThat(group(kit.estimate(errors(GOLD)), "sold out").trend()).isEmpty();
    }

    private static void assertSampledChartHasTheOutage(LongRangeKit blocks) throws Exception {
        TimeAxis days = ALL.during(START, END).axis(86_400);
        String query = "{ span.plan = `gold` } | count_over_time() by (status)";
        MetricsAnswer exact = blocks.count(session -> session.metrics(query, days));
        MetricsAnswer sampled =
                blocks.count(session -> session.metrics(query + " with (scan_traces=1500)", days));

        assertThat(sampled.caveats().estimated())
                .singleElement()
                .asString()
                .contains("estimated from");
        int day = days.interval(OUTAGE * 1_000_000_000);
        assertThat(errorsIn(sampled, day)).isCloseTo(errorsIn(exact, day), withinPercentage(25));
    }

    private static double errorsIn(MetricsAnswer chart, int interval) {
        return chart.series().stream()
                .filter(series -> series.labels().toString().contains("error"))
                .mapToDouble(series -> series.values()[interval])
                .sum();
    }

    @Test
    void smallerDayFilesStandInForOneWithAnExpiredBlock() throws Exception {
        LongRangeKit own = new LongRangeKit(56, 2_000);
        DiagnosisFilter day = ALL.during(START + 8 * 3_600, START + 23 * 3_600);
        own.index.live.removeFirst();
        own.index.indexes.writeDayFile(
                IndexKit.TENANT,
                LocalDate.ofEpochDay(START / 86_400),
                own.index.live.subList(0, 2),
                1 << 24,
                () -> false);
        own.index.publish();

        own.estimate(session -> session.routes(day, 600));

        assertThat(own.jobs)
                .as("only for the block that neither file answers for")
                .hasValueLessThanOrEqualTo(1);
    }

    @Test
    void ofFewBlocksAllErrorsAreCounted() throws Exception {
        DiagnosisFilter week = ALL.during(START + 3 * 86_400, START + 10 * 86_400);

        assertThat(kit.estimate(requests(week)).estimated()).contains("requests");
        assertThat(kit.estimate(errors(week)).groups())
                .extracting(ErrorReport.Group::failed)
                .isEqualTo(
                        kit.count(errors(week)).groups().stream()
                                .map(ErrorReport.Group::failed)
                                .toList());
    }

    @Test
    void theOutageAndTheSlowdownAreIncidents() throws Exception {
        for (DiagnosisFilter filter : List.of(ALL, GOLD)) {
            IncidentReport report = kit.estimate(incidents(filter));
            long requests = OUTAGE_REQUESTS / (filter.isEverything() ? 1 : 2);

            assertThat(report.incidents())
                    .extracting(IncidentReport.Incident::kind)
                    .containsExactly(IncidentKind.ERRORS, IncidentKind.SLOWER);
            assertThat(report.incidents().getFirst().time().startUnixMs())
                    .isCloseTo(1000 * OUTAGE, within(60_000L));
            assertThat(report.incidents().getLast().time().startUnixMs())
                    .isCloseTo(1000 * SLOWDOWN, within(60_000L));
            for (IncidentReport.Incident incident : report.incidents()) {
                assertThat(incident.impact().estimated()).isTrue();
                assertThat(incident.impact().requests()).isCloseTo(requests, withinPercentage(20));
            }
            assertThat(report.changes().findings().getFirst().message())
                    .isEqualTo("connection refused");
        }
        assertThat(
                        kit.estimate(
                                        incidents(
                                                ALL.withQuery(
                                                        "{ span.plan != `gold` && duration < 1s &&"
                                                            + " status != error && kind = server &&"
                                                            + " name = `POST /order` }")))
                                .incidents())
                .isEmpty();
    }

    @Test
    void changesAndMapAreMarkedAsEstimatesAndClose() throws Exception {
        for (DiagnosisFilter filter : List.of(ALL, GOLD)) {
            ChangeReport.Side exact = kit.count(changes(filter)).current();
            ChangeReport changes = kit.estimate(changes(filter));
            assertThat(changes.warnings()).anyMatch(text -> text.contains("too many traces"));
            assertThat(changes.current().sample().sampled()).isTrue();
            assertThat(changes.current().storedTraces())
                    .isCloseTo(exact.storedTraces(), withinPercentage(25));
            assertThat(changes.findings().getFirst().text()).matches("stock check: .* failed");

            ServiceMap.Edge counted = kit.count(map(filter)).edges().getFirst();
            assertThat(kit.estimate(map(filter)).edges())
                    .singleElement()
                    .satisfies(edge -> {
                        assertThat(edge.estimated()).isTrue();
                        assertThat(edge.calls()).isCloseTo(counted.calls(), withinPercentage(20));
                        assertThat(edge.failed()).isCloseTo(counted.failed(), withinPercentage(40));
                    });
        }
    }

    @Test
    void requestsShareAJoinWhicheverListedItsOrphans() throws Exception {
        DiagnosisFilter hours =
                LongRangeKit.ALL.during(LongRangeKit.OUTAGE, LongRangeKit.OUTAGE + 30_000);
        LongRangeKit own = new LongRangeKit(60, 300);
        own.index.resultCacheBytes = 0;
        Queue<FactQuery> asked = new ConcurrentLinkedQueue<>();
        own.index.onJob(job -> {
            if (job instanceof Job.PluginScan facts) {
                asked.add(((FactTask) facts.task()).query());
            }
        });
        try (IndexKit.Server server = own.index.server()) {
            own.ask(
                    server,
                    ReadBudget.DEFAULT,
                    session -> {
                        FilteredTraces traces =
                                FilteredTraces.of(session, hours, 60, CountKey.Kind.REQUEST);
                        return List.of(traces.isExact(), traces.countTable());
                    });
            assertThat(asked).hasAtLeastOneElementOfType(ListOrphans.class);
            asked.clear();

            own.ask(
                    server,
                    ReadBudget.DEFAULT,
                    session -> RequestCounter.count(session, hours, 60));

            assertThat(asked)
                    .isNotEmpty()
                    .doesNotHaveAnyElementsOfTypes(ListOrphans.class, ReadFragments.class);
        }
    }

    @Test
    void aShortRangeOfABusyTenantIsExact() throws Exception {
        DiagnosisFilter hours = GOLD.during(OUTAGE - 7_200, OUTAGE + 3_600);

        assertThat(kit.estimate(requests(hours))).isEqualTo(kit.count(requests(hours)));
        assertThat(kit.estimate(errors(hours)).estimated()).isFalse();
    }

    @Test
    void ofLargeBlocksOnlySomeRowGroupsAreRead() throws Exception {
        LongRangeKit large = new LongRangeKit(56, 22_400, 20_000);
        assertThat(large.index.live).allMatch(block -> block.totalRecords() >= 3);

        RequestReport exact = large.count(requests(GOLD));
        assertThat(large.jobs).hasValueGreaterThan(500);
        assertThat(large.estimate(requests(GOLD)).requests())
                .isCloseTo(exact.requests(), withinPercentage(10));
        assertThat(large.jobs).hasValueLessThan(150);
        assertThat(group(large.estimate(errors(ALL)), "books differ").failed()).isEqualTo(1);
        assertThat(group(large.estimate(errors(GOLD)), "connection refused").failed())
                .isCloseTo(OUTAGE_REQUESTS / 2, withinPercentage(60));
        assertSampledChartHasTheOutage(large);

        for (String function :
                List.of(
                        "count_over_time()",
                        "sum_over_time(duration)",
                        "quantile_over_time(duration, .5)")) {
            TimeAxis days = ALL.during(START, START + 4 * 86_400).axis(86_400);
            String query = "{ span.plan != `` } | " + function + " with (scan_traces=%d)";
            MetricsAnswer whole =
                    large.count(session -> session.metrics(query.formatted(20_000), days));
            int jobs = large.jobs.get();
            MetricsAnswer sampled =
                    large.count(session -> session.metrics(query.formatted(1_500), days));

            assertThat(whole.caveats().messages()).isEmpty();
            assertThat(sampled.caveats().estimated())
                    .singleElement()
                    .asString()
                    .contains("estimated from");
            assertThat(large.jobs).hasValueLessThanOrEqualTo(jobs / 2);
            for (int day = 0; day < 4; day++) {
                assertThat(sampled.series().getFirst().values()[day])
                        .isCloseTo(whole.series().getFirst().values()[day], withinPercentage(20));
            }
        }
    }

    @Test
    void missingAndDamagedDayFilesChangeNoResult() throws Exception {
        LongRangeKit own = new LongRangeKit(56, 2_000);
        List<Question<?>> pages =
                List.of(requests(ALL), errors(ALL), requests(GOLD), incidents(ALL));
        List<IndexEntry> dayFiles = own.index.indexes.survey(IndexKit.TENANT).dayFiles();
        List<Object> expected = answers(own, pages);
        int jobs = own.jobs.get();

        for (IndexEntry file : dayFiles.subList(0, 7)) {
            own.index.objects.delete(file.key());
        }
        for (IndexEntry file : dayFiles.subList(7, dayFiles.size())) {
            byte[] bytes = own.index.objects.get(file.key());
            // All but the head, which lists the pages.
            Arrays.fill(bytes, 0, bytes.length - 1_000, (byte) 1);
            own.index.objects.put(file.key(), bytes);
        }

        assertThat(answers(own, pages)).isEqualTo(expected);
        assertThat(own.jobs.get()).isGreaterThan(jobs + 50);
    }

    private static List<Object> answers(LongRangeKit blocks, List<Question<?>> pages)
            throws InterruptedException {
        Object[] answers = new Object[pages.size()];
        for (int i = 0; i < answers.length; i++) {
            answers[i] = blocks.estimate(pages.get(i));
        }
        return List.of(answers);
    }

    @Test
    void aRemovedBlockCountsNoMoreAlthoughItsDayFileHasIt() throws Exception {
        LongRangeKit own = new LongRangeKit(56, 2_000);
        BlockMeta withOutage = own.index.live.get((int) ((OUTAGE - START) * 56 / (END - START)));
        own.index.live.remove(withOutage);

        assertThat(own.estimate(requests(ALL)).failedRequests())
                .isEqualTo(own.count(requests(ALL)).failedRequests());
        assertThat(own.estimate(errors(ALL)).groups())
                .noneMatch(group -> group.message().equals("connection refused"));
        assertThat(own.estimate(incidents(ALL)).incidents())
                .noneMatch(one -> one.kind() == IncidentKind.ERRORS);
    }

    @Test
    void aLaterSearchForIncidentsAsksNoBlockAgain() throws Exception {
        LongRangeKit own = new LongRangeKit(56, 2_000);
        DiagnosisFilter day = ALL.during(END - 26 * 3_600, END - 60);
        try (IndexKit.Server server = own.index.server()) {
            own.ask(server, BUSY, session -> session.routes(day, 10));
            assertThat(own.jobs).as("with day files").hasValue(0);
            assertThat(server.reads.take())
                    .as("the catalog and two day files")
                    .hasSizeBetween(3, 5);
        }

        for (IndexEntry file : own.index.indexes.survey(IndexKit.TENANT).dayFiles()) {
            own.index.indexes.delete(file);
        }
        own.index.publish();
        try (IndexKit.Server server = own.index.server()) {
            ReadBudget limits = ReadBudget.DEFAULT;
            own.ask(server, limits, session -> session.routes(day, 10));
            assertThat(own.jobs).as("without day files").hasValue(5);
            own.ask(
                    server,
                    limits,
                    session -> session.routes(day.during(END - 28 * 3_600, END), 600));

            for (long end = END - 600; end < END; end += 60) {
                DiagnosisFilter round = ALL.during(end - 900, end);
                own.ask(server, limits, session -> IncidentFinder.find(session, round, Set.of()));
                assertThat(own.jobs).as("a range that has moved on").hasValue(0);
            }

            Question<IncidentReport> ended = incidents(ALL.during(OUTAGE - 600, OUTAGE + 900));
            IncidentReport first = own.ask(server, limits, ended);
            assertThat(first.incidents()).hasSize(1);
            assertThat(own.ask(server, limits, ended)).isEqualTo(first);
        }
    }
}
