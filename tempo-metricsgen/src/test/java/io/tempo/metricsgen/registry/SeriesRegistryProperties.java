package io.tempo.metricsgen.registry;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import io.tempo.core.memory.MemoryAccount;
import io.tempo.metricsgen.series.KeptSeries;
import io.tempo.metricsgen.series.NativeHistogram;

import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.DoubleRange;
import net.jqwik.api.constraints.IntRange;
import net.jqwik.api.constraints.Size;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;

class SeriesRegistryProperties {

    private static final long STALE_MILLIS = 20_000;

    private record Expected(double value, long updated) {}

    /** Each series has the sum of its updates, in any order of starts, ends and restarts. */
    @Property(tries = 100)
    void seriesHaveWhatWasAddedSinceTheyBegan(@ForAll long seed) {
        Random random = new Random(seed);
        MemoryAccount memory = new MemoryAccount(Long.MAX_VALUE / 2);
        SeriesRegistry registry =
                new SeriesRegistry(
                        new RegistrySettings(Map.of(), STALE_MILLIS, 1024, 0, false), memory, 1000);
        SeriesGroup group = registry.group(true);
        CounterColumn calls = group.counter("calls", "");
        KeptSeries kept = new KeptSeries();
        Map<String, Expected> expected = new HashMap<>();
        int name = registry.constant("name");
        int services = 1 + random.nextInt(200);
        for (int step = 0; step < 300; step++) {
            if (random.nextInt(20) > 0) {
                String value = "x".repeat(random.nextInt(3)) + random.nextInt(services);
                byte[] text = value.getBytes(StandardCharsets.UTF_8);
                int number = registry.value(text, 0, text.length);
                calls.add(group.series(new int[] {name, number}, 2), 1);
                expected.merge(
                        "calls{name=\"" + value + "\"}",
                        new Expected(1, registry.nowMillis()),
                        (a, b) -> new Expected(a.value + 1, b.updated));
                continue;
            }
            registry.now(registry.nowMillis() + 1000L * random.nextInt(15));
            long now = registry.nowMillis();
            registry.collect(kept);
            registry.tidyTexts(texts -> {});
            // A series that was updated since the last collection has not ended, however long ago
            // that was.
            Map<String, Double> values = new TreeMap<>(kept.last().values());
            expected.entrySet()
                    .removeIf(e ->
                            e.getValue().updated < now - STALE_MILLIS
                                    && !values.containsKey(e.getKey()));
            Map<String, Double> wanted = new TreeMap<>();
            expected.forEach((series, e) -> wanted.put(series, e.value));
            assertThat(values).isEqualTo(wanted);
            assertThat(registry.counts().activeSeries()).isEqualTo(wanted.size());
        }
    }

    @Property(tries = 200)
    void nativeBucketsHoldWhatTheirBoundsSay(
            @ForAll @Size(min = 1, max = 60) List<@DoubleRange(min = 0, max = 1e6) Double> values,
            @ForAll @DoubleRange(min = 1.01, max = 20) double factor,
            @ForAll @IntRange(min = 4, max = 100) int most) {
        HistogramSettings.NativeBuckets settings =
                new HistogramSettings.NativeBuckets(factor, most, Duration.ofHours(1));
        NativeHistogramCounts counts = new NativeHistogramCounts(settings, 0);
        values.forEach(value -> counts.observe(value, 1, 1));

        NativeHistogram histogram = counts.snapshot();

        assertThat(histogram.count()).isEqualTo(values.size());
        assertThat(histogram.sum())
                .isCloseTo(values.stream().mapToDouble(v -> v).sum(), within(1e-3));
        assertThat(histogram.indexes().length).isLessThanOrEqualTo(most);
        double base = Math.pow(2, Math.pow(2, -histogram.schema()));
        for (int i = 0; i < histogram.indexes().length; i++) {
            double upper = Math.pow(base, histogram.indexes()[i]);
            double lower = upper / base;
            // A value at a bound may be on either side of what Math.pow makes of it.
            long surely = values.stream().filter(v -> v > lower * 1.000001 && v < upper).count();
            long maybe =
                    values.stream()
                            .filter(v -> v > lower * 0.999999 && v < upper * 1.000001)
                            .count();
            assertThat(histogram.counts()[i]).isBetween(surely, maybe);
        }
    }

    @Property(tries = 200)
    void aBoundBelongsToTheBucketBelow(
            @ForAll @IntRange(min = -40, max = 40) int power,
            @ForAll @IntRange(min = -4, max = 8) int schema) {
        double value = Math.scalb(1.0, power);
        int buckets = schema >= 0 ? 1 << schema : 1;
        int width = schema >= 0 ? 1 : 1 << -schema;

        assertThat(NativeHistogramCounts.index(value, schema))
                .isEqualTo(Math.ceilDiv(power, width) * buckets);
        assertThat(NativeHistogramCounts.index(Math.nextUp(value), schema))
                .isEqualTo(Math.floorDiv(power, width) * buckets + 1);
    }

    @Property(tries = 50)
    void factorsGiveTheSchemaThatPrometheusGives(
            @ForAll @DoubleRange(min = 1.01, max = 70000) double factor) {
        int schema = NativeHistogramCounts.schema(factor);

        assertThat(schema).isBetween(-4, 8);
        if (schema < 8) {
            assertThat(Math.pow(2, Math.pow(2, -schema))).isLessThanOrEqualTo(factor * 1.0000001);
        }
        if (schema > -4 && schema < 8) {
            assertThat(Math.pow(2, Math.pow(2, -(schema - 1)))).isGreaterThan(factor * 0.9999999);
        }
    }

    /** See {@link NativeHistogramCounts}: a series with too many buckets may be reset. */
    @Property(tries = 20)
    void tooManyBucketsBeginAnewWhenThatIsLongAgo(@ForAll @IntRange(min = 1, max = 50) int most) {
        HistogramSettings.NativeBuckets settings =
                new HistogramSettings.NativeBuckets(1.1, most, Duration.ofMinutes(1));
        HistogramSettings histogram =
                new HistogramSettings(List.of(), false, Optional.of(settings));
        NativeHistogramCounts counts =
                new NativeHistogramCounts(histogram.nativeBuckets().orElseThrow(), 0);
        for (int i = 0; i <= most; i++) {
            counts.observe(Math.scalb(1.0, i), 1, 60_000);
        }
        assertThat(counts.snapshot().count()).isOne();
        assertThat(counts.snapshot().schema()).isEqualTo(3);
    }
}
