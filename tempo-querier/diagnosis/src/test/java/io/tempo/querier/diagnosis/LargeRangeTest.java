package io.tempo.querier.diagnosis;

import static io.tempo.querier.diagnosis.SpanSource.Call.client;
import static io.tempo.querier.diagnosis.SpanSource.Call.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;
import static org.assertj.core.api.Assertions.withinPercentage;

import io.tempo.core.counts.CountKey.Kind;
import io.tempo.querier.diagnosis.SpanSource.Call;
import io.tempo.querier.diagnosis.errors.ErrorReport;
import io.tempo.querier.diagnosis.errors.ErrorReportBuilder;
import io.tempo.querier.diagnosis.requests.RequestCounter;
import io.tempo.querier.diagnosis.requests.RequestReport;
import io.tempo.querier.diagnosis.traces.FilteredTraces;
import io.tempo.querier.facts.plan.TestBudgets;

import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

import java.util.Random;

/**
 * A range with more traces than the diagnosis reads: each figure is true, or is marked and near.
 */
class LargeRangeTest {

    private static final long NOW = 1100;
    private static final DiagnosisFilter ALL = DiagnosisFilter.of("", NOW - 1, NOW + 99);
    private static final DiagnosisFilter GOLD = ALL.withQuery("{ span.plan = `gold` }");
    private static final SpanSource SOURCE = new SpanSource();

    @BeforeAll
    static void store() {
        Random random = new Random(1);
        SOURCE.withRandomIds(random)
                .add(NOW, 6_000, order("gold", ""))
                .add(NOW, 2_000, order("gold", "sold out"))
                .add(NOW, 4_000, order("free", ""))
                .add(NOW, 1, order("free", "books differ"))
                .inBlocks(one ->
                        one.getScopeSpans(0).getSpans(0).getName().equals("check")
                                ? random.nextInt(2)
                                : 0);
    }

    private static Call order(String plan, String error) {
        String passedOn = error.isEmpty() ? "" : "500";
        Call stock = server("stock", 1).named("check").failing(error);
        return server("web", 1, client("web", 1, stock).failing(passedOn))
                .failing(passedOn)
                .with("plan", plan);
    }

    private static SpanSource sampled() {
        return SOURCE.within(TestBudgets.of(15_000, 10_000, 2_000));
    }

    @Test
    void withoutAFilterAnErrorThatHappenedOnceIsStillListed() throws Exception {
        ErrorReport errors = sampled().ask(traces -> ErrorReportBuilder.report(traces, ALL, 10));

        assertThat(errors.groups())
                .extracting(ErrorReport.Group::message, ErrorReport.Group::failed)
                .containsExactly(tuple("sold out", 2000L), tuple("books differ", 1L));
    }

    @Test
    void errorCountsDoNotDependOnWhetherTheSampleIsCountedFirst() throws Exception {
        SpanSource source = new SpanSource().withRandomIds(new Random(1));
        for (int i = 0; i < 6_000; i++) {
            String name =
                    ""
                            + (char) ('g' + i % 20)
                            + (char) ('g' + i / 20 % 20)
                            + (char) ('g' + i / 400);
            source.add(NOW, 1, server("web", 1).named(name).failing("no " + name));
        }
        source.within(TestBudgets.of(5_900, 10_000, 2_000)).withAnswerBytes(6 << 20);

        assertThat(errorBytes(source, true)).isEqualTo(errorBytes(source, false));
    }

    /** Returns the size of error counts that did not fit, which shows how many were kept apart. */
    private static long errorBytes(SpanSource source, boolean countsSampleFirst) throws Exception {
        return source.ask(session -> {
            FilteredTraces traces = FilteredTraces.of(session, ALL, 10, Kind.TRACE, Kind.ERROR);
            if (countsSampleFirst) {
                assertThat(traces.countTable().tallies()).isNotEmpty();
            }
            assertThat(traces.isExact()).isFalse();
            assertThat(traces.errors().isCut()).isTrue();
            return traces.errors().memoryBytes();
        });
    }

    @Test
    void filteredCountsAreMarkedAsEstimatesAndClose() throws Exception {
        RequestReport requests = sampled().ask(traces -> RequestCounter.count(traces, GOLD, 10));

        assertThat(requests.estimated()).contains("requests", "failedRequests");
        assertThat(requests.requests()).isCloseTo(8000, withinPercentage(10));
        assertThat(requests.failedRequests()).isCloseTo(2000, withinPercentage(20));
        assertThat(requests.warnings()).anyMatch(text -> text.contains("too many traces"));
        assertThat(sampled().map(GOLD).edges())
                .singleElement()
                .satisfies(edge -> {
                    assertThat(edge.estimated()).isTrue();
                    assertThat(edge.calls()).isCloseTo(8000, withinPercentage(10));
                });
    }

    @Test
    void aZeroThatMayBeWrongIsMarked() throws Exception {
        DiagnosisFilter free = ALL.withQuery("{ span.plan = `free` }");

        assertThat(sampled().ask(traces -> RequestCounter.count(traces, free, 10)).estimated())
                .contains("failedRequests");
        assertThat(sampled().ask(traces -> ErrorReportBuilder.report(traces, free, 10)).estimated())
                .isTrue();
    }

    @Test
    void aFilterThatRelatesSpansIsTestedOnSomeSplitTraces() throws Exception {
        DiagnosisFilter related = ALL.withQuery("{ span.plan = `gold` } >> { name = `check` }");

        RequestReport requests =
                SOURCE.within(TestBudgets.of(Long.MAX_VALUE, 500, 2_000))
                        .ask(traces -> RequestCounter.count(traces, related, 10));

        assertThat(requests.estimated()).contains("requests");
        assertThat(requests.requests()).isCloseTo(8000, withinPercentage(10));
    }
}
