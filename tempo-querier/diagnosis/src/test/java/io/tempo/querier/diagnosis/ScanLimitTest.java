package io.tempo.querier.diagnosis;

import static io.tempo.querier.diagnosis.LongRangeKit.END;
import static io.tempo.querier.diagnosis.LongRangeKit.SLOWDOWN;
import static io.tempo.querier.diagnosis.LongRangeKit.START;
import static io.tempo.querier.frontend.PartialResultListener.unwanted;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.withinPercentage;

import io.tempo.core.model.TraceId;
import io.tempo.core.search.TraceMatch;
import io.tempo.core.traceql.metrics.TimeAxis;
import io.tempo.querier.frontend.FrontendKit;
import io.tempo.querier.frontend.IndexKit;
import io.tempo.querier.frontend.MetricsAnswer;
import io.tempo.querier.frontend.SearchAnswer;
import io.tempo.querier.frontend.SearchPage;
import io.tempo.querier.job.SearchTask;

import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;

/** Searches and comparisons over two weeks with the hint {@code scan_traces}. */
class ScanLimitTest {

    private static final long SECOND = 1_000_000_000;
    private static final String LIMIT = "scan_traces=300";

    /** Every block has both values, so no index excludes it. */
    private static final String NEVER = "{ name = `check` && span.plan = `gold` }";

    private static LongRangeKit kit;

    @BeforeAll
    static void store() throws IOException {
        kit = new LongRangeKit(56, 2_000, 4_000);
    }

    private static SearchAnswer search(
            IndexKit.Server server, String query, int limit, SearchPage page)
            throws InterruptedException {
        SearchTask task =
                new SearchTask(
                        new SearchTask.Question.TraceQlQuery(query),
                        new SearchTask.Limits(START * SECOND, END * SECOND, limit, 3, 1 << 30));
        return server.frontend.search(FrontendKit.query(), task, page, unwanted());
    }

    private static List<TraceId> ids(SearchAnswer answer) {
        return answer.traces().stream().map(TraceMatch::traceId).toList();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                NEVER,
                "{ status = error && span.plan = `gold` }",
                "{ span.plan = `gold` } >> { name = `check` && status = error }"
            })
    void thePagesOfTheNewestTracesAreBoundedAndTogetherComplete(String query) throws Exception {
        try (IndexKit.Server server = kit.index.server()) {
            SearchAnswer whole = search(server, query, 1_000, SearchPage.FIRST);
            List<TraceId> paged = new ArrayList<>();
            int cut = 0;
            for (var page = Optional.of(SearchPage.FIRST); page.isPresent(); ) {
                SearchAnswer answer =
                        search(server, query + " with (" + LIMIT + ")", 20, page.get());
                paged.addAll(ids(answer));
                page = answer.next();
                if (answer.traces().size() < 20 && page.isPresent()) {
                    cut++;
                    assertThat(answer.work().caveats().missing())
                            .singleElement()
                            .asString()
                            .contains("were not searched");
                    assertThat(answer.work().jobs()).isLessThan(whole.work().jobs() * 2 / 3);
                } else {
                    assertThat(answer.work().caveats().missing()).isEmpty();
                }
            }
            assertThat(cut).isGreaterThan(1);
            assertThat(paged).isEqualTo(ids(whole));
        }
    }

    @Test
    void theLongestTracesAreFoundInAMarkedSample() throws Exception {
        try (IndexKit.Server server = kit.index.server()) {
            String query = "{ } with (order=`duration`%s)";
            SearchAnswer whole = search(server, query.formatted(""), 20, SearchPage.FIRST);
            SearchAnswer sample =
                    search(server, query.formatted(", " + LIMIT), 20, SearchPage.FIRST);
            assertThat(ids(sample)).hasSize(20).isEqualTo(ids(whole));
            assertThat(sample.work().caveats().missing())
                    .singleElement()
                    .asString()
                    .contains("longest traces");
            assertThat(sample.work().caveats().isPartial())
                    .as("counts for TempoAnswersPartial")
                    .isFalse();
            assertThat(sample.work().jobs()).isLessThan(whole.work().jobs() / 2);
        }
    }

    @Test
    void aSearchWithinItsLimitIsNotMarked() throws Exception {
        try (IndexKit.Server server = kit.index.server()) {
            String query =
                    "{ statusMessage = `books differ` } with (order=`duration`, " + LIMIT + ")";
            SearchAnswer answer = search(server, query, 20, SearchPage.FIRST);
            assertThat(answer.traces()).hasSize(1);
            assertThat(answer.work().caveats().missing()).isEmpty();
            assertThat(answer.next()).isEmpty();
        }
    }

    @Test
    void aComparisonIsScaledAndReadsTheTimeOfItsSelection() throws Exception {
        TimeAxis axis = LongRangeKit.ALL.during(START, END).axis(7 * 86_400);
        String query =
                "{ name = `check` } | compare({ }, 10, %d, %d)"
                        .formatted(SLOWDOWN * SECOND, (SLOWDOWN + 300) * SECOND);
        MetricsAnswer whole = kit.count(session -> session.metrics(query, axis));
        MetricsAnswer sample =
                kit.count(session -> session.metrics(query + " with (scan_traces=900)", axis));
        assertThat(sample.caveats().estimated()).anyMatch(text -> text.contains("estimated from"));
        assertThat(sample.work().jobs()).isLessThan(whole.work().jobs() * 2 / 3);
        assertThat(spans(sample, "selection"))
                .isEqualTo(spans(whole, "selection"))
                .isGreaterThan(100);
        assertThat(spans(sample, "baseline"))
                .isCloseTo(spans(whole, "baseline"), withinPercentage(25));
    }

    @Test
    void sampledMetricsSayThatFragmentsWereNotJoined() throws Exception {
        TimeAxis axis = LongRangeKit.ALL.during(START, END).axis(7 * 86_400);
        String query = "{ } | rate() by (trace.plan) with (" + LIMIT + ")";

        MetricsAnswer sample = kit.count(session -> session.metrics(query, axis));

        assertThat(sample.caveats().estimated())
                .anyMatch(text -> text.contains("without joining split traces"));
    }

    private static double spans(MetricsAnswer answer, String side) {
        return answer.series().stream()
                .filter(series -> series.labels().toString().contains(side))
                .filter(series -> series.labels().toString().contains("check"))
                .flatMapToDouble(series -> Arrays.stream(series.values()))
                .sum();
    }
}
