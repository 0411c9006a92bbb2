package io.tempo.core.traceql.metrics;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;

import io.opentelemetry.proto.common.v1.AnyValue;
import io.opentelemetry.proto.trace.v1.ScopeSpans;
import io.opentelemetry.proto.trace.v1.TracesData;
import io.tempo.core.columns.SpanTable;
import io.tempo.core.testing.Traces;

import net.jqwik.api.ForAll;
import net.jqwik.api.Property;

import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;

/** The buckets of {@code histogram_over_time} for numbers of any size. */
class FloatBucketsProperties {

    private static final long START = 1_700_000_000_000_000_000L;
    private static final double[] EDGES = {
        0,
        -1.5,
        0.001,
        0.5,
        0.9,
        1,
        0x1p63,
        1e20,
        1e300,
        Double.MIN_VALUE,
        Double.MIN_NORMAL,
        Double.MAX_VALUE
    };

    @Property(tries = 50)
    void floatsHaveTheirOwnBucketsAndTheBaseEncodingCountsAll(@ForAll long seed) throws Exception {
        Random random = new Random(seed);
        TracesData.Builder sent = TracesData.newBuilder();
        ScopeSpans.Builder spans = sent.addResourceSpansBuilder().addScopeSpansBuilder();
        Map<Double, Double> own = new TreeMap<>();
        Map<Double, Double> ofIntegers = new TreeMap<>();
        for (int i = 1; i <= 40; i++) {
            AnyValue value = number(random);
            ByteString id = Traces.spanId(i);
            spans.addSpansBuilder()
                    .setTraceId(id.concat(id))
                    .setSpanId(id)
                    .setStartTimeUnixNano(START + i)
                    .setEndTimeUnixNano(START + 100)
                    .addAttributesBuilder()
                    .setKey("x")
                    .setValue(value);
            double bound =
                    bound(
                            value.hasIntValue()
                                    ? Math.max(1, value.getIntValue())
                                    : value.getDoubleValue());
            own.merge(bound, 1.0, Double::sum);
            ofIntegers.merge(Math.clamp(bound, 1, 0x1p63), 1.0, Double::sum);
        }
        TimeAxis axis = new TimeAxis(START, START + 1_000_000_000, 1_000_000_000, true);
        MetricsPlan plan =
                Metrics.plan(
                        "{ } | histogram_over_time(span.x)",
                        new MetricsRequest(axis, false, 10, Metrics.MANY_BYTES));
        PartialSeries counted =
                Metrics.evaluate(plan, new SpanTable(Traces.columns(sent.build().toByteArray())));

        assertThat(countsOf(plan.finish(PartialSeries.fromBytes(plan, counted.baseBytes()))))
                .isEqualTo(ofIntegers);
        PartialSeries merged = plan.empty();
        merged.add(PartialSeries.fromBytes(plan, counted.toBytes()));
        List<Series> received = plan.finish(merged);
        assertThat(countsOf(received)).isEqualTo(own);
        assertThat(received.stream().map(one -> one.exemplars().size()))
                .containsExactlyElementsOf(
                        plan.finish(counted).stream().map(one -> one.exemplars().size()).toList());
    }

    private static AnyValue number(Random random) {
        AnyValue.Builder value = AnyValue.newBuilder();
        return (switch (random.nextInt(3)) {
                    case 0 -> value.setIntValue(random.nextInt(-2, 9));
                    case 1 -> value.setDoubleValue(EDGES[random.nextInt(EDGES.length)]);
                    default ->
                            value.setDoubleValue(
                                    Math.scalb(random.nextDouble(), random.nextInt(-1070, 1020)));
                })
                .build();
    }

    /** The least power of two that is at least a value; 0 unless it is positive. */
    private static double bound(double value) {
        double bound = value > 0 ? Double.MIN_VALUE : 0;
        while (bound < value) {
            bound *= 2;
        }
        return bound;
    }

    private static Map<Double, Double> countsOf(List<Series> series) {
        Map<Double, Double> counts = new TreeMap<>();
        for (Series one : series) {
            counts.put(
                    one.labels().getFirst().getValue().getDoubleValue(),
                    Arrays.stream(one.values()).sum());
        }
        return counts;
    }
}
