package io.tempo.metricsgen.remotewrite;

import io.tempo.metricsgen.series.Labels;
import io.tempo.metricsgen.series.MetricType;
import io.tempo.metricsgen.series.NativeHistogram;
import io.tempo.metricsgen.series.SampleSink;
import io.tempo.metricsgen.series.SeriesExemplar;

import java.util.List;

/** Writes series to several sinks. */
record FanOutSink(List<? extends SampleSink> sinks) implements SampleSink {

    @Override
    public void begin(long timeMillis) {
        sinks.forEach(sink -> sink.begin(timeMillis));
    }

    @Override
    public void family(String name, MetricType type, String help) {
        sinks.forEach(sink -> sink.family(name, type, help));
    }

    @Override
    public void sample(Labels labels, double value, SeriesExemplar exemplar) {
        sinks.forEach(sink -> sink.sample(labels, value, exemplar));
    }

    @Override
    public void histogram(
            Labels labels, NativeHistogram histogram, List<SeriesExemplar> exemplars) {
        sinks.forEach(sink -> sink.histogram(labels, histogram, exemplars));
    }

    @Override
    public void stale(Labels labels) {
        sinks.forEach(sink -> sink.stale(labels));
    }

    @Override
    public void end() {
        sinks.forEach(SampleSink::end);
    }
}
