package io.tempo.core.traceql.metrics;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import io.tempo.core.columns.SpanTable;
import io.tempo.core.testing.TestSpans;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.util.List;

/** Sampled answers are unbiased, and within the statistically expected error. */
class SamplingTest {

    private static final long SECOND = 1_000_000_000L;
    private static final int SEEDS = 200;

    /** In standard deviations; a right answer exceeds it once in 15 million times. */
    private static final double FARTHEST = 5.5;

    /** Traces of three spans; each third is called {@code a}, each 50th trace {@code rare}. */
    private static SpanTable table(int traces, int seed) {
        TestSpans spans = new TestSpans();
        int id = 0;
        for (int trace = 1; trace <= traces; trace++) {
            for (int s = 0; s < 3; s++) {
                spans.begin(trace, ++id, 0)
                        .name(trace % 50 == 0 ? "rare" : s == 0 ? "a" : "b")
                        .time(200 * SECOND + seed, 1 + id)
                        .attribute("size", (long) s)
                        .end();
            }
        }
        return new SpanTable(spans.columns());
    }

    private static double value(String query, SpanTable table) {
        TimeAxis axis = TimeAxis.instant(100 * SECOND, 300 * SECOND);
        MetricsPlan plan = Metrics.plan(query, new MetricsRequest(axis, true, 0, 1 << 26));
        List<Series> series = Metrics.answer(plan, List.of(table));
        return series.isEmpty() ? 0 : series.getFirst().values()[0];
    }

    /**
     * @param spread by how much the contributions of sampled spans or traces differ; if they are
     *     all the same, the total is exact
     */
    @ParameterizedTest
    @CsvSource(
            delimiter = '#',
            value = {
                "{ } | count_over_time() # span_sample # 0",
                "{ name = \"rare\" } | count_over_time() # span_sample # 0",
                "{ } | sum_over_time(span.size) # span_sample # 2",
                "{ } | count_over_time() # trace_sample # 0",
                "{ } | count() > 2 | count_over_time() # sample # 0",
                "{ name = \"a\" } || { name = \"rare\" } | count_over_time() # sample # 2",
            })
    void theMeanOfManySamplesIsRight(String query, String hint, double spread) {
        double rate = 0.1;
        double sum = 0;
        double exact = value(query, table(100, 0));
        for (int seed = 0; seed < SEEDS; seed++) {
            SpanTable table = table(100, seed);
            double sampled = value(query + " with (" + hint + "=" + rate + ")", table);
            if (spread == 0) {
                assertThat(sampled).as("%s, seed %d", query, seed).isEqualTo(exact);
            }
            sum += sampled;
        }
        // At most 30 rows of ten, each off by at most ten times the spread.
        double deviation = 10 * spread * Math.sqrt(30) / Math.sqrt(SEEDS);
        assertThat(sum / SEEDS).isCloseTo(exact, within(FARTHEST * deviation + 1e-9));
    }

    @Test
    void ofEachRowEveryItemIsKeptEquallyOften() {
        int items = 23;
        int rowLength = 10;
        int seeds = 20_000;
        double[] weight = new double[items];
        for (int seed = 0; seed < seeds; seed++) {
            StratifiedRowSampler sampler = new StratifiedRowSampler(rowLength, seed * 1_000_003L);
            double total = 0;
            for (int item = 0; item < items; item++) {
                if (sampler.add(item) || item == items - 1) {
                    int kept = sampler.kept();
                    long length = sampler.endRow();
                    weight[kept] += length;
                    total += length;
                }
            }
            assertThat(total).isEqualTo(items);
        }
        for (int item = 0; item < items; item++) {
            int length = item < 20 ? 10 : 3;
            double deviation = Math.sqrt((length - 1.0) / seeds);
            assertThat(weight[item] / seeds)
                    .as("item %d", item)
                    .isCloseTo(1, within(FARTHEST * deviation));
        }
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "{ } | count_over_time()",
                "{ name = \"a\" } | sum_over_time(span.size)",
                "{ } | count() > 2 | rate()",
                "{ } | avg_over_time(duration)",
            })
    void littleDataIsNotSampledAdaptively(String query) {
        SpanTable table = table(5_000, 0);
        assertThat(value(query + " with (sample=true)", table)).isEqualTo(value(query, table));
    }

    @Test
    void theMoreMatchesTheMoreIsLeftOut() {
        Sampling adaptive = new Sampling(false, 0);
        assertThat(adaptive.rowLength(0, 1)).isOne();
        assertThat(adaptive.rowLength(199_999, 1)).isOne();
        assertThat(adaptive.rowLength(500_000, 1)).isEqualTo(5);
        assertThat(adaptive.rowLength(500_000, 250)).isEqualTo(2);
        assertThat(adaptive.rowLength(Integer.MAX_VALUE, 1)).isEqualTo(10);
        assertThat(new Sampling(false, 7).rowLength(5, 1)).isEqualTo(7);
    }

    @Test
    void muchDataIsSampledAdaptivelyButNotForExtremes() {
        SpanTable table = table(70_000, 0);
        String sum = "{ } | sum_over_time(span.size)";
        double exact = value(sum, table);
        double sampled = value(sum + " with (sample=true)", table);
        assertThat(sampled).isNotEqualTo(exact).isCloseTo(exact, within(exact * 0.02));
        String longest = "{ } | max_over_time(duration)";
        assertThat(value(longest + " with (sample=true)", table)).isEqualTo(value(longest, table));
    }
}
