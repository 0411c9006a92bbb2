package io.tempo.metricsgen;

import io.tempo.core.model.TraceId;
import io.tempo.metricsgen.series.LabelMaker;
import io.tempo.metricsgen.series.Labels;
import io.tempo.metricsgen.series.MetricType;
import io.tempo.metricsgen.series.NativeHistogram;
import io.tempo.metricsgen.series.SampleSink;
import io.tempo.metricsgen.series.SeriesExemplar;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/**
 * A counter, a gauge, a histogram with classic and one with native buckets, as a registry writes
 * them. Histograms have observed 1 (half of the times) and 3.
 */
final class ExampleSeries {

    static final TraceId TRACE = TraceId.fromHex("0af7651916cd43dd8448eb211c80319c");

    /** Has all that must be escaped. */
    static final String SPAN = "GET \"/é\\\n";

    private final LabelMaker labels = new LabelMaker();
    private final List<Labels> all = new ArrayList<>();
    private final String service;

    /**
     * @param service a label of all series
     */
    ExampleSeries(String service) {
        this.service = service;
    }

    private Labels series(String name, String... pairs) {
        List<String> more = new ArrayList<>(List.of("service", service, "span_name", SPAN));
        more.addAll(List.of(pairs));
        Labels made = labels.of(name, more.toArray(String[]::new));
        all.add(made);
        return made;
    }

    /** Writes one collection in which each event has occurred this many times; an even number. */
    void write(SampleSink sink, long timeMillis, int times) {
        all.clear();
        SeriesExemplar exemplar = times == 0 ? null : new SeriesExemplar(TRACE, 2.5, timeMillis);
        sink.begin(timeMillis);
        sink.family("calls_total", MetricType.COUNTER, "Calls so far.");
        sink.sample(series("calls_total"), times, null);
        sink.family("target_info", MetricType.GAUGE, "What is \"known\".");
        sink.sample(series("target_info"), 1, null);
        sink.family("latency", MetricType.HISTOGRAM, "Seconds.");
        sink.sample(series("latency_sum"), 2.0 * times, null);
        sink.sample(series("latency_count"), times, null);
        sink.sample(series("latency_bucket", "le", "2"), times / 2.0, null);
        sink.sample(series("latency_bucket", "le", "4"), times, exemplar);
        sink.sample(series("latency_bucket", "le", "+Inf"), times, null);
        sink.family("duration", MetricType.HISTOGRAM, "Seconds.");
        sink.histogram(
                series("duration"),
                new NativeHistogram(
                        0,
                        0x1p-128,
                        0,
                        times,
                        2.0 * times,
                        times == 0 ? new int[0] : new int[] {0, 2},
                        times == 0 ? new long[0] : new long[] {times / 2, times / 2}),
                exemplar == null ? List.of() : List.of(exemplar));
        sink.end();
    }

    /** All of them, now. */
    Consumer<SampleSink> show(int times) {
        return sink -> write(sink, System.currentTimeMillis(), times);
    }

    /** Ends all series. */
    void end(SampleSink sink, long timeMillis) {
        sink.begin(timeMillis);
        all.forEach(sink::stale);
        sink.end();
    }
}
