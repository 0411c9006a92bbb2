package io.tempo.metricsgen.remotewrite;

import static org.assertj.core.api.Assertions.assertThat;

import io.tempo.core.model.TraceId;
import io.tempo.metricsgen.remotewrite.SentSeries.SentHistogram;
import io.tempo.metricsgen.series.LabelMaker;
import io.tempo.metricsgen.series.MetricType;
import io.tempo.metricsgen.series.NativeHistogram;
import io.tempo.metricsgen.series.SeriesExemplar;

import net.jqwik.api.ForAll;
import net.jqwik.api.Property;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;

class WriteRequestTest {

    /** Requests of both versions are read back unchanged, also when they are reused. */
    @Property(tries = 40)
    void seriesAreReadBack(@ForAll long seed) {
        Random random = new Random(seed);
        for (RequestFormat format : RequestFormat.values()) {
            LabelMaker labels = new LabelMaker();
            WriteRequest request = WriteRequest.create(format, "traceID");
            for (int round = 0; round < 3; round++) {
                List<SentSeries> expected = new ArrayList<>();
                MetricType type = MetricType.values()[random.nextInt(3)];
                request.family(type, "help " + round);
                String metadata = format == RequestFormat.V2 ? type + " help " + round : "";
                for (int i = random.nextInt(30); i > 0; i--) {
                    add(request, labels, random, metadata, expected);
                }
                assertThat(request.seriesCount()).isEqualTo(expected.size());
                List<SentSeries> sent =
                        SentSeries.of(format == RequestFormat.V2, request.compressed());
                assertThat(sent).hasSameSizeAs(expected);
                for (int i = 0; i < sent.size(); i++) {
                    assertThat(sent.get(i)).isEqualTo(expected.get(i));
                }
                request.clear();
            }
        }
    }

    private static void add(
            WriteRequest request,
            LabelMaker maker,
            Random random,
            String metadata,
            List<SentSeries> expected) {
        Map<String, String> labels = new TreeMap<>(Map.of("__name__", "m"));
        for (int i = random.nextInt(6); i > 0; i--) {
            labels.put("l" + random.nextInt(10), "é".repeat(1 + random.nextInt(90)));
        }
        long time = random.nextLong() >>> random.nextInt(64);
        SeriesExemplar exemplar =
                new SeriesExemplar(
                        new TraceId(random.nextInt(2), random.nextLong()),
                        random.nextDouble(),
                        random.nextLong());
        String exemplarText =
                "{traceID=%s} %s %d"
                        .formatted(
                                exemplar.traceId().toTrimmedHex(),
                                exemplar.value(),
                                exemplar.timeMillis());
        if (random.nextBoolean()) {
            long bits = random.nextInt(3) == 0 ? WriteRequest.STALE : random.nextLong();
            boolean with = random.nextBoolean();
            request.sample(maker.of(labels), bits, time, with ? exemplar : null);
            List<String> exemplars = with ? List.of(exemplarText) : List.of();
            expected.add(new SentSeries(labels, time, bits, null, exemplars, metadata));
        } else {
            NativeHistogram histogram = histogram(random);
            request.histogram(maker.of(labels), histogram, time, List.of(exemplar, exemplar));
            expected.add(
                    new SentSeries(
                            labels,
                            time,
                            0,
                            sent(histogram),
                            List.of(exemplarText, exemplarText),
                            metadata));
        }
    }

    private static NativeHistogram histogram(Random random) {
        int[] indexes = random.ints(random.nextInt(20), -500, 500).sorted().distinct().toArray();
        long[] counts = random.longs(indexes.length, 1, 1L << 40).toArray();
        return new NativeHistogram(
                random.nextInt(13) - 4,
                random.nextDouble(),
                random.nextInt(100),
                random.nextLong() >>> 1,
                random.nextDouble(),
                indexes,
                counts);
    }

    private static SentHistogram sent(NativeHistogram h) {
        Map<Integer, Long> buckets = new TreeMap<>();
        for (int i = 0; i < h.indexes().length; i++) {
            buckets.put(h.indexes()[i], h.counts()[i]);
        }
        return new SentHistogram(
                h.schema(), h.zeroThreshold(), h.zeroCount(), h.count(), h.sum(), buckets);
    }

    @ParameterizedTest
    @EnumSource
    void anEmptyHistogramIsWritten(RequestFormat format) {
        WriteRequest request = WriteRequest.create(format, "traceID");
        NativeHistogram empty = new NativeHistogram(3, 0x1p-128, 0, 0, 0, new int[0], new long[0]);
        request.histogram(new LabelMaker().of("h"), empty, 5, List.of());

        assertThat(SentSeries.of(format == RequestFormat.V2, request.compressed()))
                .singleElement()
                .satisfies(series -> assertThat(series.histogram()).isEqualTo(sent(empty)));
    }
}
