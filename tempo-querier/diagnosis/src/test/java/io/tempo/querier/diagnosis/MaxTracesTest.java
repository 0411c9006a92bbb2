package io.tempo.querier.diagnosis;

import static io.tempo.querier.diagnosis.SpanSource.Call.client;
import static io.tempo.querier.diagnosis.SpanSource.Call.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;
import static org.assertj.core.api.Assertions.withinPercentage;

import io.opentelemetry.proto.trace.v1.Span;
import io.opentelemetry.proto.trace.v1.Span.SpanKind;
import io.tempo.core.counts.CountKey.Kind;
import io.tempo.querier.diagnosis.SpanSource.Call;
import io.tempo.querier.diagnosis.SpanSource.Question;
import io.tempo.querier.diagnosis.changes.ChangeReport;
import io.tempo.querier.diagnosis.errors.ErrorReport;
import io.tempo.querier.diagnosis.errors.ErrorReportBuilder;
import io.tempo.querier.diagnosis.map.ServiceMap;
import io.tempo.querier.diagnosis.map.ServiceMap.Edge;
import io.tempo.querier.diagnosis.map.ServiceMap.Node;
import io.tempo.querier.diagnosis.map.ServiceMapBuilder;
import io.tempo.querier.diagnosis.requests.RequestCounter;
import io.tempo.querier.diagnosis.requests.RequestReport;
import io.tempo.querier.diagnosis.traces.AttributeSampler;
import io.tempo.querier.diagnosis.traces.FilteredTraces;
import io.tempo.querier.facts.CountSpans;
import io.tempo.querier.facts.job.FactTask;
import io.tempo.querier.facts.plan.ReadBudget;
import io.tempo.querier.facts.scan.ReadWindow;
import io.tempo.querier.job.Job;
import io.tempo.querier.job.JobScope;

import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.NullSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.time.Instant;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * A request that limits its traces estimates only what succeeded. Many traces lie in two blocks.
 */
class MaxTracesTest {
    private static final long MAX_TRACES = 1_500;
    private static final long START = 1_000;
    private static final DiagnosisFilter ALL = DiagnosisFilter.of("", START, START + 119);
    private static final SpanSource SHOP = new SpanSource();

    @BeforeAll
    static void store() {
        Random random = new Random(1);
        Call message =
                new Call(
                        "web",
                        "send",
                        SpanKind.SPAN_KIND_PRODUCER,
                        1,
                        "",
                        List.of(
                                new Call(
                                        "mailer",
                                        "far",
                                        SpanKind.SPAN_KIND_CONSUMER,
                                        1,
                                        "",
                                        List.of(),
                                        _ -> {})),
                        _ -> {});
        SHOP.withRandomIds(random);
        for (long minute : new long[] {START, START + 60}) {
            SHOP.add(minute, 2_000, order("gold", ""))
                    .add(minute, 100, order("gold", "sold out"))
                    .add(minute, 1_000, order("free", ""))
                    .add(minute, 50, order("trial", ""))
                    .add(minute, 2, order("trial", "expired"))
                    .add(minute, 20, handled());
        }
        SHOP.add(START + 60, 12, order("gold", "books differ"))
                .add(START, 1, server("web", 1, call("archive", server("archive", 1))))
                .add(START, 1, server("web", 1, call("audit", server("audit", 1).named("far"))))
                .add(START, 2, server("web", 1, message))
                .add(START, 1, server("web", 1, call("bank.example")))
                .inBlocks(one -> {
                    Span span = one.getScopeSpans(0).getSpans(0);
                    return span.getName().equals("far")
                            ? 2
                            : span.getName().equals("check") ? random.nextInt(2) : 0;
                });
    }

    private static Call call(String address, Call... answer) {
        return client("web", 1, answer).with("server.address", address);
    }

    /**
     * Only the span of "stock" has the plan, so a filter may match in another block than the root.
     */
    private static Call order(String plan, String error) {
        String passedOn = error.isEmpty() ? "" : "500";
        Call stock = server("stock", 1).named("check").failing(error).with("plan", plan);
        return server("web", 1, call("stock", stock).failing(passedOn)).failing(passedOn);
    }

    /** Only the fragment without errors shows that this request has succeeded. */
    private static Call handled() {
        Call cache = server("cache", 1).named("far").failing("miss");
        return server("web", 1, call("cache", cache).ok()).ok().with("plan", "gold");
    }

    private static <T> T limited(SpanSource source, long now, Question<T> question)
            throws Exception {
        return source.ask(
                Instant.ofEpochSecond(now),
                session -> {
                    session.limitTo(MAX_TRACES);
                    return question.of(session);
                });
    }

    private static <T> T limited(Question<T> question) throws Exception {
        return limited(SHOP, SpanSource.PRESENT, question);
    }

    /** The split traces with errors fit into the memory, but not all split traces. */
    private static <T> T withLittleMemory(SpanSource source, Question<T> question)
            throws Exception {
        return source.askWithin(
                4 << 20,
                session -> {
                    session.limitTo(MAX_TRACES);
                    return question.of(session);
                });
    }

    private static DiagnosisFilter plan(String plan) {
        return plan == null ? ALL : ALL.withQuery("{ span.plan = `" + plan + "` }");
    }

    private static ServiceMap map(SpanSource source, long now, DiagnosisFilter filter)
            throws Exception {
        return limited(
                source,
                now,
                session -> {
                    ServiceMapBuilder map = new ServiceMapBuilder(session, filter);
                    map.addCalls(session.now());
                    assertThat(map.hasExactFailures()).isEqualTo(filter.isEverything());
                    assertThat(session.sampledShare() < 1).isEqualTo(filter.isEverything());
                    return map.build();
                });
    }

    @ParameterizedTest
    @CsvSource({", 6401, 216, 256", "gold, 4252, 212, 252"})
    void failedRequestsAreExactAndTheOthersAreMarked(
            String plan, long requests, long failed, long withErrors) throws Exception {
        RequestReport report =
                withLittleMemory(SHOP, session -> RequestCounter.count(session, plan(plan), 10));

        assertThat(report.failedRequests()).isEqualTo(failed);
        assertThat(report.requestsWithErrors()).isEqualTo(withErrors);
        assertThat(report.cells().stream().mapToLong(RequestReport.Cell::failed).sum())
                .isEqualTo(failed);
        assertThat(report.requests()).isCloseTo(requests, withinPercentage(15));
        assertThat(report.estimated()).containsExactly("requests", "cells");
        assertThat(report.warnings()).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({", 4", "gold, 3", "trial, 1", "free, 0"})
    void errorsAreThoseWithoutALimitAndNeedNoSample(String plan, int groups) throws Exception {
        ErrorReport report =
                limited(session -> {
                    ErrorReport errors = ErrorReportBuilder.report(session, plan(plan), 10);
                    assertThat(session.sampledShare()).isOne();
                    return errors;
                });

        assertThat(report.groups()).hasSize(groups).noneMatch(ErrorReport.Group::estimated);
        assertThat(report)
                .isEqualTo(SHOP.ask(session -> ErrorReportBuilder.report(session, plan(plan), 10)));
    }

    @Test
    void aFailedRequestMatchesInABlockWithoutErrors() throws Exception {
        Call stock = server("stock", 1).named("check").with("plan", "gold");
        SpanSource source =
                new SpanSource()
                        .withRandomIds(new Random(1))
                        .add(START, 6_000, stock)
                        .add(START, 6_000, server("web", 1, call("stock", stock)))
                        .add(START, 7, server("web", 1, call("stock", stock)).failing("declined"))
                        .inBlocks(one ->
                                one.getScopeSpans(0).getSpans(0).getName().equals("check") ? 1 : 0);

        RequestReport report =
                withLittleMemory(
                        source, session -> RequestCounter.count(session, plan("gold"), 10));

        assertThat(report.estimated()).contains("requests");
        assertThat(report.failedRequests()).isEqualTo(7);
    }

    @Test
    void eachErrorHasItsTrueCountAndOutcome() throws Exception {
        assertThat(limited(session -> ErrorReportBuilder.report(session, ALL, 10)).groups())
                .extracting(
                        ErrorReport.Group::message,
                        ErrorReport.Group::failed,
                        ErrorReport.Group::handled)
                .containsExactlyInAnyOrder(
                        tuple("sold out", 200L, 0L),
                        tuple("books differ", 12L, 0L),
                        tuple("expired", 4L, 0L),
                        tuple("miss", 0L, 40L));
    }

    @Test
    void errorsThatExceedTheMemoryOfTheirOwnPlanAreReadWithAllTraces() throws Exception {
        SpanSource outage =
                new SpanSource()
                        .withRandomIds(new Random(1))
                        .add(START, 8_000, server("web", 1).failing("down"))
                        .inBlocks(_ -> 0);

        outage.askWithin(
                32 << 20,
                session -> {
                    session.limitTo(MAX_TRACES);
                    FilteredTraces traces = FilteredTraces.of(session, ALL, 10, Kind.ERROR);
                    assertThat(traces.marked().mayLackRareEvents()).isFalse();
                    assertThat(traces.errors().traces()).isEqualTo(8_000);
                    return null;
                });
    }

    @Test
    void aFilterIsCountedExactlyIfItsJoinFitsIntoMemory() throws Exception {
        RequestReport report = limited(session -> RequestCounter.count(session, plan("gold"), 10));

        assertThat(report.requests()).isEqualTo(4_252);
        assertThat(report.estimated()).isEmpty();
    }

    @Test
    void theShareFollowsFromTheMatchesOfTheFilter() throws Exception {
        assertThat(shareOf(ALL)).isEqualTo(1.0 / 16);
        assertThat(shareOf(plan("gold"))).isBetween(1.0 / 8, 1.0 / 4);
        assertThat(shareOf(plan("trial"))).isOne();
        RequestReport narrow = limited(session -> RequestCounter.count(session, plan("trial"), 10));
        assertThat(narrow.requests()).isEqualTo(104);
        assertThat(narrow.estimated()).isEmpty();
    }

    @Test
    void tracesWhoseIdsCountUpAreNotSampled() throws Exception {
        SpanSource source = new SpanSource().add(START, 12_000, server("web", 1)).inBlocks(_ -> 0);

        RequestReport report =
                limited(
                        source,
                        SpanSource.PRESENT,
                        session -> RequestCounter.count(session, ALL, 10));

        assertThat(report).isEqualTo(source.ask(session -> RequestCounter.count(session, ALL, 10)));
    }

    @Test
    void aSwitchToIdsThatCountUpEndsTheSampling() throws Exception {
        SpanSource source =
                new SpanSource()
                        .withRandomIds(new Random(1))
                        .add(START, 8_000, server("web", 1))
                        .withRandomIds(null)
                        .add(START + 60, 4_000, server("web", 1))
                        .inBlocks(one ->
                                one.getScopeSpans(0).getSpans(0).getStartTimeUnixNano()
                                        / ((START + 60) * 1_000_000_000L));

        RequestReport report =
                limited(
                        source,
                        SpanSource.PRESENT,
                        session -> RequestCounter.count(session, ALL, 10));

        assertThat(report.estimated()).isEmpty();
        assertThat(report.requests()).isEqualTo(12_000);
    }

    private static double shareOf(DiagnosisFilter filter) throws Exception {
        return withLittleMemory(
                SHOP,
                session -> FilteredTraces.of(session, filter, 10).readPlan().window().share());
    }

    @Test
    void theMapHasEveryRareEdgeAndExactFailures() throws Exception {
        ServiceMap map = map(SHOP, SpanSource.PRESENT, ALL);

        assertThat(map.edges())
                .extracting(Edge::to, Edge::failed)
                .containsExactlyInAnyOrder(
                        tuple("service:stock", 216L),
                        tuple("service:cache", 40L),
                        tuple("service:archive", 0L),
                        tuple("service:audit", 0L),
                        tuple("service:mailer", 0L),
                        tuple("external:bank.example", 0L));
        assertThat(map.edges().getFirst().calls()).isEqualTo(6_316);
        assertThat(map.edges().stream().skip(2).map(Edge::calls)).containsExactly(2L, 1L, 1L, 1L);
        assertThat(map.edges()).allMatch(edge -> edge.estimated() && edge.unanswered() == 0);
        assertThat(map.nodes())
                .filteredOn(node -> node.name().equals("web"))
                .extracting(Node::failed)
                .containsExactly(216L);
        assertThat(map.warnings()).isEmpty();
    }

    @Test
    void theMapCountsCallsFromIndexesWithTheirWeights() throws Exception {
        SpanSource source = new SpanSource().withRandomIds(new Random(1));
        Call archive = call("archive", server("archive", 1).sampled()).sampled();
        source.add(START, 6_000, server("web", 1, call("bank.example").sampled()).sampled())
                .add(START, 1, server("web", 1, archive).sampled())
                .inBlocks(_ -> 0);

        ServiceMap map =
                limited(
                        source,
                        SpanSource.PRESENT,
                        session -> {
                            ServiceMapBuilder builder = new ServiceMapBuilder(session, ALL);
                            builder.addCalls(session.now());
                            return builder.build();
                        });

        assertThat(map.edges())
                .extracting(Edge::to, Edge::calls)
                .containsExactly(
                        tuple("external:bank.example", 48_000L), tuple("service:archive", 8L));
    }

    @Test
    void aRareServiceThatNobodyCallsKeepsItsSuccessfulRequests() throws Exception {
        SpanSource source = new SpanSource().withRandomIds(new Random(1));
        source.add(START, 12_000, server("web", 1))
                .add(START + 1, 3, server("backup", 1))
                .add(START + 1, 1, server("backup", 1).failing("disk full"))
                .add(START + 1, 2, server("report", 1, client("report", 1, server("web", 1))))
                .inBlocks(_ -> 0);

        assertThat(map(source, SpanSource.PRESENT, ALL).nodes())
                .filteredOn(node -> !node.name().equals("web"))
                .extracting(Node::name, Node::requests, Node::failed, Node::estimated)
                .containsExactly(tuple("backup", 4L, 1L, true), tuple("report", 2L, 0L, true));
    }

    @ParameterizedTest
    @CsvSource({"-10, 200", "0, 119", "7, 73", "61, 200"})
    void theMapOfUnsplitTracesHasTheExactCountsAndLatencies(long from, long to) throws Exception {
        SpanSource source = new SpanSource().withRandomIds(new Random(1));
        for (long minute : new long[] {START, START + 60}) {
            source.add(minute, 2_000, order("gold", ""))
                    .add(minute, 120, order("gold", "sold out"))
                    .add(minute, 7, client("cron", 90, server("archive", 80)));
        }
        DiagnosisFilter range = ALL.during(START + from, START + to);

        // First without an index, then with one.
        assertCountsAsWithoutLimit(source, range);
        assertCountsAsWithoutLimit(source.inBlocks(_ -> 0), range);
    }

    @Test
    void theMapOfAnOutageThatExceedsTheMemoryHasExactFailures() throws Exception {
        SpanSource outage =
                new SpanSource()
                        .withRandomIds(new Random(1))
                        .add(START, 4_000, order("gold", "down"))
                        .inBlocks(_ -> 0);

        ServiceMap map =
                withLittleMemory(
                        outage,
                        session -> {
                            ServiceMapBuilder builder = new ServiceMapBuilder(session, ALL);
                            builder.addCalls(session.now());
                            assertThat(builder.hasExactFailures()).isTrue();
                            return builder.build();
                        });

        assertThat(map.edges()).extracting(Edge::failed).containsExactly(4_000L);
    }

    @Test
    void theMapCountsNoRequestsOfSidecars() throws Exception {
        Call sidecar = server("linkerd-proxy", 2, client("linkerd-proxy", 2, server("stock", 1)));
        SpanSource source =
                new SpanSource()
                        .withRandomIds(new Random(1))
                        .add(START, 3_000, server("web", 1))
                        .add(START, 2, server("web", 3, call("stock", sidecar)));

        assertCountsAsWithoutLimit(source.inBlocks(_ -> 0), ALL);
    }

    @Test
    void splitCallsWithoutAnAddressLeaveNoUnknownServer() throws Exception {
        SpanSource source =
                new SpanSource()
                        .withRandomIds(new Random(1))
                        .add(
                                START,
                                3_000,
                                server("web", 1, client("web", 1, server("stock", 1).named("far"))))
                        .inBlocks(one ->
                                one.getScopeSpans(0).getSpans(0).getName().equals("far") ? 1 : 0);

        assertCountsAsWithoutLimit(source, ALL);

        // The sample misses the only split call of this caller.
        source.add(START, 500, server("app", 1, client("app", 1, server("stock", 1))))
                .add(START, 1, server("app", 1, client("app", 1, server("stock", 1).named("far"))))
                .inBlocks(one -> one.getScopeSpans(0).getSpans(0).getName().equals("far") ? 1 : 0);
        assertThat(map(source, SpanSource.PRESENT, ALL).edges())
                .extracting(Edge::to)
                .containsOnly("service:stock");
    }

    /** Stores the spans named "far" in a block of their own. */
    private static SpanSource splitAtFarSpans(SpanSource source) {
        return source.inBlocks(
                one -> one.getScopeSpans(0).getSpans(0).getName().equals("far") ? 1 : 0);
    }

    /** Has so many split calls of "stock" that the map joins only a sample of them. */
    private static SpanSource withFrequentSplitCalls() {
        return new SpanSource()
                .withRandomIds(new Random(1))
                .add(START, 4_000, server("web", 1, call("stock", far("stock"))));
    }

    private static Call far(String service) {
        return server(service, 1).named("far");
    }

    private static Call slowCall(String caller, String address, Call... answer) {
        return server(caller, 1, client(caller, 50, answer).with("server.address", address));
    }

    @Test
    void splitCallsThroughAGatewayThatTheSampleLacksAreNotLeftOut() throws Exception {
        SpanSource source =
                withFrequentSplitCalls()
                        .add(START, 90, slowCall("app", "gateway", server("stock", 1)))
                        .add(START, 10, slowCall("app", "gateway", server("cart", 1)))
                        .add(START, 1, slowCall("app", "gateway", far("stock")));

        assertCountsAsWithoutLimit(splitAtFarSpans(source), ALL);
    }

    @Test
    void splitCallsThatTheSampleLacksHaveTheLatencyOfTheirCallee() throws Exception {
        SpanSource source =
                withFrequentSplitCalls()
                        .add(START, 10, slowCall("app", "stock", server("stock", 1)))
                        .add(START, 3, slowCall("app", "stock", far("stock")));

        assertCountsAsWithoutLimit(splitAtFarSpans(source), ALL);
    }

    @Test
    void splitCallsToManyAddressesOfOneServiceAreAllAssignedToIt() throws Exception {
        SpanSource source = new SpanSource().withRandomIds(new Random(1));
        for (int pod = 0; pod < 300; pod++) {
            source.add(START, 10, slowCall("web", "stock-" + word(pod), far("stock")));
        }
        source.add(START, 2, slowCall("web", "bank.example"));

        assertCountsAsWithoutLimit(splitAtFarSpans(source), ALL);
    }

    @Test
    void failuresStayExactBesideManyAddressesIfTheSplitTracesExceedTheMemory() throws Exception {
        SpanSource source = new SpanSource().withRandomIds(new Random(1));
        for (int pod = 0; pod < 300; pod++) {
            source.add(START, 10, slowCall("web", "stock-" + word(pod), far("stock")));
        }
        source.add(START, 6_000, slowCall("web", "cart", far("cart")))
                .add(START, 1, slowCall("web", "cart", far("cart").failing("full")));

        withLittleMemory(
                splitAtFarSpans(source),
                session -> {
                    ServiceMapBuilder map = new ServiceMapBuilder(session, ALL);
                    map.addCalls(session.now());
                    assertThat(map.hasExactFailures()).isTrue();
                    assertThat(map.build().edges())
                            .filteredOn(edge -> edge.failed() > 0)
                            .extracting(Edge::to, Edge::failed)
                            .containsExactly(tuple("service:cart", 1L));
                    return null;
                });
    }

    /** Numbers in addresses would be masked. */
    private static String word(int number) {
        return "" + (char) ('g' + number / 20) + (char) ('g' + number % 20);
    }

    @Test
    void aRareExternalServerBesideFrequentSplitCallsNeedsNoExactCount() throws Exception {
        SpanSource source =
                splitAtFarSpans(
                        withFrequentSplitCalls().add(START, 2, slowCall("web", "bank.example")));
        Set<ReadWindow> counted = ConcurrentHashMap.newKeySet();
        source.onJob(job -> {
            if (job instanceof Job.PluginScan facts
                    && ((FactTask) facts.task()).query() instanceof CountSpans count
                    && count.shortcut() == CountSpans.Shortcut.NONE) {
                counted.add(count.window());
            }
        });

        assertThat(map(source, SpanSource.PRESENT, ALL).edges())
                .extracting(Edge::to, Edge::calls)
                .containsExactly(
                        tuple("service:stock", 4_000L), tuple("external:bank.example", 2L));
        assertThat(counted).isNotEmpty().allMatch(window -> window.share() < 1);
    }

    @Test
    void callsWithAnAddressAreNotRoundedAlthoughSomeAreSplit() throws Exception {
        SpanSource source =
                withFrequentSplitCalls()
                        .add(START, 4_321, server("web", 1, call("stock", server("stock", 1))));

        assertCountsAsWithoutLimit(splitAtFarSpans(source), ALL);
    }

    private static void assertCountsAsWithoutLimit(SpanSource source, DiagnosisFilter range)
            throws Exception {
        assertThat(map(source, SpanSource.PRESENT, range))
                .usingRecursiveComparison()
                .ignoringFields("nodes.estimated", "edges.estimated")
                .isEqualTo(source.map(range));
    }

    @Test
    void theMapOfAFilterIsNotSampled() throws Exception {
        assertThat(map(SHOP, SpanSource.PRESENT, plan("gold")).edges())
                .extracting(Edge::calls, Edge::failed, Edge::estimated)
                .containsExactly(tuple(4_212L, 212L, false), tuple(40L, 40L, false));
    }

    @Test
    void theMapShowsStoppedCallsButNotRareOnesThatOnlyPause() throws Exception {
        SpanSource source = new SpanSource().withRandomIds(new Random(1));
        source.add(START, 6_000, server("web", 1, call("db.example")));
        for (int rare = 0; rare < 40; rare++) {
            source.add(START, 2, server("web", 1, call("rare" + rare, server("rare" + rare, 1))));
        }
        source.add(START + 60, 6_000, server("web", 1).failing("cannot connect")).inBlocks(_ -> 0);

        ServiceMap map = map(source, SpanSource.PRESENT, ALL);

        assertThat(map.edges())
                .hasSize(41)
                .filteredOn(Edge::stopped)
                .extracting(Edge::to)
                .containsExactly("external:db.example");
    }

    @Test
    void aLargeBlockWithoutARollupIsScannedByRowGroup() throws Exception {
        SpanSource source =
                new SpanSource()
                        .withRandomIds(new Random(1))
                        .add(START, 6_000, order("gold", ""))
                        .add(START, 30, order("gold", "sold out"))
                        .inRowGroups();
        Set<JobScope.Source> scanned = ConcurrentHashMap.newKeySet();
        source.onJob(job -> {
            if (job instanceof Job.PluginScan facts
                    && ((FactTask) facts.task()).query() instanceof CountSpans count
                    && count.shortcut() == CountSpans.Shortcut.NONE) {
                scanned.add(facts.scope());
            }
        });

        map(source, SpanSource.PRESENT, ALL);

        assertThat(scanned).hasSizeGreaterThan(1);
        assertCountsAsWithoutLimit(source, ALL);
        assertCountsAsWithoutLimit(source.inBlocks(_ -> 0), ALL);
    }

    @Test
    void theMapWaitsForTheSpansOfANewCalleeButKeepsARareExternalServer() throws Exception {
        SpanSource source = new SpanSource().withRandomIds(new Random(1));
        source.add(START, 6_000, server("web", 1))
                .add(START, 1, server("web", 1, call("bank.example")));
        for (int i = 0; i < 60; i++) {
            source.add(START + 110, 1, server("web", 1, call("late"), call("bank.example")));
        }

        ServiceMap map = map(source.inBlocks(_ -> 0), START + 120, ALL);

        assertThat(map.edges())
                .extracting(Edge::to, Edge::calls)
                .containsExactly(tuple("external:bank.example", 61L));
    }

    @ParameterizedTest
    @CsvSource({"serve, 2", "rare, 4"})
    void attributesAreSampledFromFewRowGroups(String operation, int rowGroups) throws Exception {
        SpanSource source =
                new SpanSource()
                        .withRandomIds(new Random(1))
                        .within(new ReadBudget(20_000_000, 0, 0, 100, 0, 0, 100_000))
                        .add(START, 1_600, server("web", 1))
                        .add(START, 32, server("web", 1).named("rare"))
                        .inBlocks(one ->
                                one.getScopeSpans(0).getSpans(0).getStartTimeUnixNano()
                                        / 3_750_000_000L);
        Question<Long> touched =
                session ->
                        AttributeSampler.ofSpans(FilteredTraces.of(session, ALL, 10))
                                .withAny(List.of(new Operation("web", operation)), 1_000)
                                .traces()
                                .stream()
                                .map(trace -> trace.sources())
                                .distinct()
                                .count();

        assertThat(source.ask(touched)).isGreaterThan(rowGroups);
        assertThat(limited(source, SpanSource.PRESENT, touched)).isEqualTo(rowGroups);
    }

    @ParameterizedTest
    @NullSource
    @ValueSource(strings = "gold")
    void changesFindARareNewErrorAndNothingElse(String plan) throws Exception {
        DiagnosisFilter current = plan(plan).during(START + 60, START + 119);
        DiagnosisFilter baseline = plan(plan).during(START, START + 59);
        Question<ChangeReport> changes =
                session -> SpanSource.changes(session, current, baseline, true);
        SpanSource source = new SpanSource().withRandomIds(new Random(1));
        Call ledger = server("ledger", 1).with("plan", "gold");
        for (long minute : new long[] {START, START + 60}) {
            source.add(minute, 4_000, server("web", 1, call("ledger", ledger)))
                    .add(minute, 40, order("gold", "sold out"));
        }
        source.add(
                        START + 60,
                        25,
                        server(
                                        "web",
                                        1,
                                        call("ledger", ledger.failing("books differ"))
                                                .failing("500"))
                                .failing("500"))
                .inBlocks(_ -> 0);

        ChangeReport report = limited(source, SpanSource.PRESENT, changes);

        assertThat(report.findings())
                .extracting(ChangeReport.Finding::kind, ChangeReport.Finding::message)
                .containsExactly(tuple("errors", "books differ"));
    }
}
