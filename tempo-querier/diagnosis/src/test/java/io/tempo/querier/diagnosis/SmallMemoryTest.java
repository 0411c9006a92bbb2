package io.tempo.querier.diagnosis;

import static io.tempo.querier.diagnosis.SpanSource.Call.client;
import static io.tempo.querier.diagnosis.SpanSource.Call.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.opentelemetry.proto.trace.v1.ResourceSpans;
import io.tempo.core.counts.CountKey.Kind;
import io.tempo.core.testing.FullSuite;
import io.tempo.querier.diagnosis.SpanSource.Call;
import io.tempo.querier.diagnosis.changes.ChangeAnalyzer;
import io.tempo.querier.diagnosis.changes.ChangeReport;
import io.tempo.querier.diagnosis.errors.ErrorReport;
import io.tempo.querier.diagnosis.errors.ErrorReportBuilder;
import io.tempo.querier.diagnosis.map.ServiceMap;
import io.tempo.querier.diagnosis.requests.RequestCounter;
import io.tempo.querier.diagnosis.requests.RequestReport;
import io.tempo.querier.diagnosis.traces.FilteredTraces;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Pages fold the long tail if their counts exceed the memory of a query. */
class SmallMemoryTest {
    private static final DiagnosisFilter ALL = DiagnosisFilter.of("", 1000, 1200);
    private static final int RARE = 1_500;

    private static String word(int number) {
        return "x"
                + (char) ('g' + number / 400)
                + (char) ('g' + number / 20 % 20)
                + (char) ('g' + number % 20);
    }

    /** The frequent error comes last, when the budget is already used up. */
    private static SpanSource rareErrorsAndAnOutage() {
        SpanSource source = new SpanSource().withAnswerBytes(4 << 20);
        for (int job = 0; job < RARE; job++) {
            source.add(1000, 1, server("jobs", 1).named(word(job)).failing("broken"));
        }
        return source.add(1100, 200, server("fraud", 1).failing("no model"))
                .inBlocks(SmallMemoryTest::periodOf);
    }

    @Test
    void rareErrorsAreFoldedAndTheOthersStayExact() throws Exception {
        SpanSource source = rareErrorsAndAnOutage();

        ErrorReport errors = source.ask(session -> ErrorReportBuilder.report(session, ALL, 10));
        RequestReport requests = source.ask(session -> RequestCounter.count(session, ALL, 10));

        assertThat(errors.failedRequests()).isEqualTo(RARE + 200);
        assertThat(errors.estimated()).isFalse();
        assertThat(errors.warnings()).anyMatch(text -> text.contains("counted together"));
        ErrorReport.Group first = errors.groups().getFirst();
        assertThat(List.of(first.service(), first.failed(), first.estimated()))
                .isEqualTo(List.of("fraud", 200L, false));
        assertThat(requests.failedRequests()).isEqualTo(RARE + 200);
        assertThat(requests.estimated()).isEmpty();
        assertThat(requests.warnings()).isEmpty();
    }

    @Test
    void everyErrorIsInOneGroupWhoseCountIsExactOrMarked() throws Exception {
        List<ErrorReport.Group> groups =
                rareErrorsAndAnOutage()
                        .ask(session ->
                                ErrorReportBuilder.of(
                                                FilteredTraces.of(session, ALL, 10, Kind.ERROR))
                                        .groupsOf(_ -> true));

        assertThat(groups.stream().mapToLong(ErrorReport.Group::requests).sum())
                .isEqualTo(RARE + 200);
        assertThat(groups)
                .filteredOn(ErrorReport.Group::estimated)
                .extracting(ErrorReport.Group::operation)
                .containsExactly("(other operations)");
    }

    @Test
    void rareHostsAreOneNodeOfTheMap() throws Exception {
        SpanSource source = new SpanSource().withAnswerBytes(1 << 20);
        for (int host = 0; host < 4 * RARE; host += 100) {
            Call[] calls = new Call[100];
            for (int i = 0; i < calls.length; i++) {
                calls[i] =
                        client("crawler", 1).with("server.address", word(host + i) + ".org").ok();
            }
            source.add(1000, 1, server("crawler", 1, calls));
        }
        source.add(
                1100,
                1,
                server(
                        "crawler",
                        1,
                        client("crawler", 1).with("server.address", "down.org").failing("reset")));

        ServiceMap map = source.map(ALL);

        assertThat(map.edges().stream().mapToLong(ServiceMap.Edge::calls).sum())
                .isEqualTo(4 * RARE + 1);
        assertThat(map.edges().getFirst().to()).isEqualTo("external:down.org");
        ServiceMap.Edge others = map.edges().get(1);
        assertThat(others.to()).isEqualTo("external:(others)");
        assertThat(others.estimated()).isTrue();
        assertThat(map.warnings()).anyMatch(text -> text.contains("counted together"));
    }

    @Test
    void anErrorIsNotNewBecauseItsEarlierOccurrencesWereFolded() throws Exception {
        SpanSource source = new SpanSource().withAnswerBytes(2 << 20);
        Call steady = server("jobs", 1).named("steady").failing("broken");
        source.add(1000, 1, steady);
        for (int job = 0; job < RARE; job++) {
            source.add(1000, 2, server("jobs", 1).named(word(job)).failing("broken"));
        }
        source.add(1100, 40, steady).inBlocks(SmallMemoryTest::periodOf);

        ErrorReport.Group first =
                source.ask(session -> ErrorReportBuilder.report(session, ALL, 10))
                        .groups()
                        .getFirst();

        assertThat(List.of(first.operation(), first.estimated(), first.trend()))
                .isEqualTo(List.of("steady", true, ""));
    }

    private static long periodOf(ResourceSpans spans) {
        return spans.getScopeSpans(0).getSpans(0).getStartTimeUnixNano() / 100_000_000_000L;
    }

    /** Every service calls every other, at an address of its own, and some answers are late. */
    @FullSuite
    @ParameterizedTest
    @ValueSource(ints = {20, 50})
    void theMapOfAMeshHasAllCallsAndMarksTheEdgesThatLackSome(int services) throws Exception {
        SpanSource source = new SpanSource().withAnswerBytes(1 << 20);
        Map<List<String>, Long> calls = new HashMap<>();
        for (int from = 0; from < services; from++) {
            List<Call> children = new ArrayList<>();
            for (int to = 0; to < services; to++) {
                for (int port = 0; port < 100 / services && to != from; port++) {
                    Call callee = server(word(to), 1).named(port == 0 ? "late" : "serve");
                    children.add(
                            client(word(from), 1, callee)
                                    .with("server.address", word(to) + "." + word(port))
                                    .ok());
                    calls.merge(
                            List.of("service:" + word(from), "service:" + word(to)), 1L, Long::sum);
                }
            }
            source.add(1000, 1, server(word(from), 1, children.toArray(Call[]::new)));
        }
        source.inBlocks(one -> one.getScopeSpans(0).getSpans(0).getName().equals("late") ? 1 : 0);

        ServiceMap map = source.map(ALL);

        assertThat(map.edges().stream().mapToLong(ServiceMap.Edge::calls).sum())
                .isEqualTo(calls.values().stream().mapToLong(Long::longValue).sum());
        assertThat(map.edges())
                .allMatch(edge ->
                        edge.estimated()
                                || edge.calls() == calls.get(List.of(edge.from(), edge.to())));
        assertThat(map.nodes())
                .filteredOn(node -> !node.name().equals("(others)"))
                .hasSize(services)
                .allMatch(node -> node.requests() == 1 + 100 / services * (services - 1));
        if (services == 20) {
            assertThat(map.edges())
                    .hasSameSizeAs(calls.keySet())
                    .noneMatch(ServiceMap.Edge::estimated);
        } else {
            assertThat(map.warnings()).anyMatch(text -> text.contains("counted together"));
        }
    }

    @Test
    void aComparisonDrawsAsManyTracesAsFit() throws Exception {
        Call[] steps = new Call[20];
        Arrays.setAll(steps, step -> server(word(step), 1));
        SpanSource source =
                new SpanSource()
                        .withAnswerBytes(2 << 20)
                        .add(1000, 400, server("web", 1, steps))
                        .add(1100, 400, server("web", 50, steps))
                        .inBlocks(SmallMemoryTest::periodOf);
        DiagnosisFilter now = DiagnosisFilter.of("", 1100, 1199);

        ChangeReport changes =
                source.ask(session ->
                        ChangeAnalyzer.between(session, now, now.before(100)).quickReport());

        assertThat(changes.findings().getFirst().service()).isEqualTo("web");
        assertThat(changes.current().sample().total()).isEqualTo(400);
        assertThat(changes.current().sample().sampled()).isTrue();
    }
}
