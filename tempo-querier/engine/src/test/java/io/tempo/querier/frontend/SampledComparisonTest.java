package io.tempo.querier.frontend;

import static io.tempo.querier.frontend.PartialResultListener.unwanted;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.withinPercentage;

import io.tempo.core.testing.TestSpans;
import io.tempo.core.traceql.metrics.MetricsRequest;
import io.tempo.core.traceql.metrics.TimeAxis;
import io.tempo.querier.job.SeriesTask;

import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.util.Map;
import java.util.Random;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/** {@code compare()} on a block that is large enough for estimates. Its ids begin with the time. */
final class SampledComparisonTest {

    private static final long START = 1_767_225_600_000_000_000L;
    private static final int TRACES = 110_000;
    private static final IndexKit KIT = new IndexKit();

    @BeforeAll
    static void write() throws IOException {
        Random random = new Random(1);
        TestSpans spans = new TestSpans();
        for (int trace = 1; trace <= TRACES; trace++) {
            boolean fails = trace % 5_000 == 0;
            String robot = trace <= TRACES / 2 ? "robot-early" : "robot-late";
            spans.begin(trace, 1, 0)
                    .time(START + trace * 500_000L, 1)
                    .status(fails ? 2 : 0, "")
                    .attribute("city", "c" + trace % 3)
                    .attribute("plan", trace % 200 == 0 ? "gold" : "free")
                    .attribute(
                            "user",
                            fails ? "unlucky" : trace % 2 == 0 ? robot : "u" + random.nextLong())
                    .end();
        }
        KIT.write(spans.columns());
        KIT.indexAll();
    }

    @Test
    void fewValuesAreCountedAndTheOthersAreEstimatedForAllTimes() throws Exception {
        MetricsAnswer quick = compare("{ status = error }, 3)");
        MetricsAnswer exact = compare("{ status = error }, 3) with (sample=false)");
        assertThat(quick.caveats().messages()).singleElement().asString().contains("sample=false");
        assertThat(exact.caveats().messages()).isEmpty();
        Predicate<String> counted =
                labels -> !labels.contains("span.user") || labels.contains("_total");
        assertThat(counts(quick, counted)).hasSizeGreaterThan(20).isEqualTo(counts(exact, counted));
        assertThat(counts(quick, labels -> labels.contains("unlucky")).values())
                .containsExactly(22L);
        assertThat(counts(quick, labels -> labels.contains("robot")).values())
                .hasSize(2)
                .allSatisfy(count -> assertThat(count).isCloseTo(TRACES / 4, withinPercentage(20)));
    }

    @Test
    void aValueThatTheSampleHasSeenOnceIsNoTopValue() throws Exception {
        MetricsAnswer quick = compare("{ status = error }, 10)");

        assertThat(
                        counts(
                                quick,
                                labels ->
                                        labels.contains("span.user")
                                                && labels.contains("baseline")
                                                && !labels.contains("_total")))
                .hasSize(2)
                .allSatisfy((labels, _) -> assertThat(labels).contains("robot"));
    }

    @Test
    void aSideWithFewTracesInTheSampleIsReadWhole() throws Exception {
        Map<String, String> sides = Map.of("selection", "=", "baseline", "!=");
        for (var side : sides.entrySet()) {
            String filter = "{ span.plan " + side.getValue() + " `gold` }, 3)";
            Predicate<String> users =
                    labels -> labels.contains(side.getKey()) && labels.contains("span.user");
            assertThat(counts(compare(filter), users))
                    .hasSize(4)
                    .isEqualTo(counts(compare(filter + " with (sample=false)"), users));
        }
    }

    private static MetricsAnswer compare(String arguments) throws InterruptedException {
        try (IndexKit.Server server = KIT.server()) {
            return metrics(server, "{ } | compare(" + arguments);
        }
    }

    private static MetricsAnswer metrics(IndexKit.Server server, String query)
            throws InterruptedException {
        TimeAxis minute = TimeAxis.instant(START, START + 60_000_000_000L);
        return server.frontend.metrics(
                FrontendKit.query(),
                new SeriesTask(query, new MetricsRequest(minute, true, 0, 1L << 30)),
                0,
                unwanted());
    }

    private static Map<String, Long> counts(MetricsAnswer answer, Predicate<String> labels) {
        return answer.series().stream()
                .filter(series -> labels.test(series.labels().toString()))
                .collect(
                        Collectors.toMap(
                                series -> series.labels().toString(),
                                series -> Math.round(series.values()[0])));
    }
}
