package io.tempo.metricsgen.registry;

import static org.assertj.core.api.Assertions.assertThat;

import io.tempo.core.memory.MemoryAccount;
import io.tempo.core.model.TraceId;
import io.tempo.metricsgen.series.KeptSeries;
import io.tempo.metricsgen.series.SeriesExemplar;

import org.junit.jupiter.api.Test;

import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Optional;

class SeriesRegistryTest {

    private static final long START = 1_700_000_000_000L;
    private static final HistogramSettings CLASSIC =
            new HistogramSettings(List.of(0.1, 1.0, 10.0), true, Optional.empty());

    private final MemoryAccount memory = new MemoryAccount(1 << 20);
    private final SeriesRegistry registry =
            new SeriesRegistry(
                    new RegistrySettings(Map.of("zone", "a"), 60_000, 1024, 16, false),
                    memory,
                    START);
    private final KeptSeries kept = new KeptSeries();

    private int series(SeriesGroup group, String... pairs) {
        int[] numbers = new int[pairs.length];
        for (int i = 0; i < pairs.length; i++) {
            byte[] text = pairs[i].getBytes(StandardCharsets.UTF_8);
            numbers[i] =
                    i % 2 == 0 ? registry.constant(pairs[i]) : registry.value(text, 0, text.length);
        }
        return group.series(numbers, numbers.length);
    }

    private void collectAfter(long millis) {
        registry.now(registry.nowMillis() + millis);
        registry.collect(kept);
    }

    @Test
    void aCounterBeginsWithZeroWhereItWasNotYet() {
        SeriesGroup group = registry.group(true);
        CounterColumn calls = group.counter("calls_total", "Calls");
        calls.add(series(group, "service", "shop"), 3);

        collectAfter(15_000);

        assertThat(kept.moments).hasSize(2);
        assertThat(kept.moments.getFirst().timeMillis()).isEqualTo(START + 1);
        assertThat(kept.moments.getFirst().values())
                .isEqualTo(Map.of("calls_total{service=\"shop\",zone=\"a\"}", 0.0));
        assertThat(kept.last().timeMillis()).isEqualTo(START + 15_000);
        assertThat(kept.last().values())
                .isEqualTo(Map.of("calls_total{service=\"shop\",zone=\"a\"}", 3.0));
        assertThat(kept.families).containsEntry("calls_total", "COUNTER: Calls");

        calls.add(series(group, "service", "shop"), 1);
        collectAfter(15_000);

        assertThat(kept.moments).hasSize(3);
        assertThat(kept.last().values()).containsValue(4.0);
    }

    @Test
    void aSeriesThatIsNotUpdatedEndsAndMayBeginAgain() {
        SeriesGroup group = registry.group(true);
        CounterColumn calls = group.counter("calls_total", "Calls");
        calls.add(series(group, "service", "old"), 3);
        collectAfter(1000);
        collectAfter(30_000);
        calls.add(series(group, "service", "new"), 5);
        collectAfter(30_000);

        assertThat(kept.last().ended()).containsExactly("calls_total{service=\"old\",zone=\"a\"}");
        assertThat(kept.last().values())
                .isEqualTo(Map.of("calls_total{service=\"new\",zone=\"a\"}", 5.0));
        assertThat(registry.counts().activeSeries()).isOne();
        assertThat(registry.counts().seriesRemoved()).isOne();

        calls.add(series(group, "service", "old"), 2);
        collectAfter(1000);

        assertThat(kept.moments.get(kept.moments.size() - 2).values())
                .isEqualTo(Map.of("calls_total{service=\"old\",zone=\"a\"}", 0.0));
        assertThat(kept.values("calls_total"))
                .isEqualTo(
                        Map.of(
                                "{service=\"new\",zone=\"a\"}", 5.0,
                                "{service=\"old\",zone=\"a\"}", 2.0));
    }

    @Test
    void aHistogramHasBucketsSumCountAndTheLastTraceOfEach() {
        SeriesGroup group = registry.group(true);
        HistogramColumn latency = group.histogram("latency", "Latency", CLASSIC);
        int shop = series(group, "service", "shop");
        latency.observe(shop, 0.1, 1, 0, 1, START + 1);
        latency.observe(shop, 0.05, 1, 0, 2, START + 2);
        latency.observe(shop, 5, 2, 0, 3, START + 3);
        latency.observe(shop, 50, 1, 0, 4, START + 4);

        collectAfter(15_000);

        String labels = "service=\"shop\",zone=\"a\"";
        assertThat(kept.last().values())
                .isEqualTo(
                        Map.of(
                                "latency_bucket{le=\"0.1\"," + labels + "}", 2.0,
                                "latency_bucket{le=\"1\"," + labels + "}", 2.0,
                                "latency_bucket{le=\"10\"," + labels + "}", 4.0,
                                "latency_bucket{le=\"+Inf\"," + labels + "}", 5.0,
                                "latency_count{" + labels + "}", 5.0,
                                "latency_sum{" + labels + "}", 60.15));
        assertThat(kept.last().exemplars())
                .isEqualTo(
                        Map.of(
                                "latency_bucket{le=\"0.1\"," + labels + "}",
                                List.of(new SeriesExemplar(new TraceId(0, 2), 0.05, START + 2)),
                                "latency_bucket{le=\"10\"," + labels + "}",
                                List.of(new SeriesExemplar(new TraceId(0, 3), 5, START + 3)),
                                "latency_bucket{le=\"+Inf\"," + labels + "}",
                                List.of(new SeriesExemplar(new TraceId(0, 4), 50, START + 4))));

        collectAfter(15_000);

        assertThat(kept.last().exemplars()).isEmpty();
    }

    @Test
    void whatIsTooMuchGoesToOneSeries() {
        registry.limits(new RegistryLimits(3, 0, 0));
        SeriesGroup group = registry.group(true);
        CounterColumn calls = group.counter("calls_total", "Calls");
        CounterColumn failures = group.optionalCounter("failures_total", "Failures");
        for (int i = 0; i < 10; i++) {
            calls.add(series(group, "service", "s" + i), 1);
        }
        calls.add(series(group, "service", "s0"), 1);
        failures.add(series(group, "service", "s1"), 1);

        collectAfter(15_000);

        assertThat(kept.last().values())
                .isEqualTo(
                        Map.of(
                                "calls_total{service=\"s0\",zone=\"a\"}", 2.0,
                                "calls_total{service=\"s1\",zone=\"a\"}", 1.0,
                                "calls_total{service=\"s2\",zone=\"a\"}", 1.0,
                                "calls_total{metric_overflow=\"true\",zone=\"a\"}", 7.0,
                                "failures_total{metric_overflow=\"true\",zone=\"a\"}", 1.0));
        RegistryCounts counts = registry.counts();
        assertThat(counts.seriesLimited()).isEqualTo(8);
        assertThat(counts.entitiesWanted()).isBetween(7L, 11L);
    }

    @Test
    void labelSetsCanBeLimitedInstead() {
        registry.limits(new RegistryLimits(0, 2, 0));
        SeriesGroup group = registry.group(true);
        CounterColumn calls = group.counter("calls_total", "Calls");
        for (int i = 0; i < 5; i++) {
            calls.add(series(group, "service", "s" + i), 1);
        }
        collectAfter(15_000);

        assertThat(kept.values("calls_total"))
                .hasSize(3)
                .containsEntry("{metric_overflow=\"true\",zone=\"a\"}", 3.0);
        assertThat(registry.counts().entitiesLimited()).isEqualTo(3);
    }

    @Test
    void excessLabelValuesGoToTheOverflowSeries() {
        registry.limits(new RegistryLimits(0, 0, 2));
        SeriesGroup group = registry.group(true);
        CounterColumn calls = group.counter("calls_total", "Calls");
        for (int i = 0; i < 5; i++) {
            calls.add(series(group, "name", "GET /" + i, "service", "shop"), 1);
        }
        collectAfter(15_000);

        assertThat(kept.values("calls_total"))
                .hasSize(3)
                .containsEntry(
                        "{name=\"__cardinality_overflow__\",service=\"shop\",zone=\"a\"}", 3.0);
        assertThat(registry.labelCounts().get("name").limited()).isEqualTo(3);
        assertThat(registry.labelCounts().get("name").wanted()).isBetween(3L, 5L);
        assertThat(registry.labelCounts().get("service"))
                .isEqualTo(new SeriesRegistry.LabelCounts(0, 1));
    }

    @Test
    void withoutMemoryForMoreSeriesThereIsOneForTheRest() {
        SeriesGroup group = registry.group(true);
        HistogramColumn latency = group.histogram("latency", "Latency", CLASSIC);
        for (int i = 0; i < 20_000; i++) {
            latency.observe(series(group, "service", "s" + i), 1, 1, 0, i, START + i);
        }

        assertThat(registry.counts().memoryLimited()).isPositive();
        assertThat(memory.used()).isBetween(memory.limit() / 2, memory.limit());

        collectAfter(1000);
        collectAfter(60_000);
        registry.tidyTexts(texts -> {});

        assertThat(registry.counts().activeSeries()).isZero();
        assertThat(memory.used()).isLessThan(memory.limit() / 4);
        registry.close();
        assertThat(memory.used()).isZero();
    }

    @Test
    void longValuesAreCutBetweenCharactersAndOthersThanTextAreNone() {
        SeriesGroup group = registry.group(true);
        group.info("info", "Info");
        series(group, "name", "0123456789abcdeé and more");
        int name = registry.constant("name");
        int broken = registry.value(new byte[] {'a', (byte) 0xC3}, 0, 2);

        assertThat(group.series(new int[] {name, broken}, 2)).isEqualTo(SeriesGroup.INVALID);
        collectAfter(15_000);

        assertThat(kept.last().values())
                .isEqualTo(Map.of("info{name=\"0123456789abcde\",zone=\"a\"}", 1.0));
    }

    @Test
    void aGroupThatEndsHandsOverItsLastValues() {
        SeriesGroup group = registry.group(true);
        CounterColumn calls = group.counter("calls_total", "Calls");
        calls.add(series(group, "service", "shop"), 3);
        collectAfter(15_000);
        calls.add(series(group, "service", "shop"), 1);
        registry.end(group);
        SeriesGroup next = registry.group(true);
        next.counter("calls_total", "Calls").add(series(next, "service", "shop"), 7);
        int before = kept.moments.size();

        collectAfter(15_000);

        String shop = "calls_total{service=\"shop\",zone=\"a\"}";
        List<KeptSeries.Moment> moments = kept.moments.subList(before, kept.moments.size());
        assertThat(moments.get(0).values()).isEqualTo(Map.of(shop, 4.0));
        assertThat(moments.get(1).ended()).containsExactly(shop);
        assertThat(moments.get(2).values()).isEqualTo(Map.of(shop, 0.0));
        assertThat(moments.get(3).values()).isEqualTo(Map.of(shop, 7.0));
        assertThat(registry.counts().activeSeries()).isOne();
    }

    @Test
    void whoAsksAgainAndAgainSeesCountersBeginWithZero() {
        SeriesGroup group = registry.group(true);
        CounterColumn calls = group.counter("calls_total", "Calls");
        group.info("info", "Info");
        calls.add(series(group, "service", "shop"), 3);
        String shop = "{service=\"shop\",zone=\"a\"}";
        Map<String, Double> zero = Map.of("calls_total" + shop, 0.0, "info" + shop, 1.0);
        Map<String, Double> value = Map.of("calls_total" + shop, 3.0, "info" + shop, 1.0);

        assertThat(shown(true)).isEqualTo(zero);
        assertThat(shown(false)).isEqualTo(value);
        registry.skipCollection();
        assertThat(shown(true)).isEqualTo(zero);
        registry.skipCollection();
        assertThat(shown(true)).isEqualTo(value);
    }

    private Map<String, Double> shown(boolean fromZero) {
        KeptSeries shown = new KeptSeries();
        try (SeriesRegistry.Scan scan = registry.scan(shown, fromZero)) {
            while (scan.advance()) {}
        }
        return shown.last().values();
    }
}
