package io.tempo.metricsgen.registry;

import io.tempo.metricsgen.series.MetricType;
import io.tempo.metricsgen.series.SampleSink;

/** A gauge that is 1 for each label set of a group: the labels carry the information. */
public final class InfoColumn extends MetricColumn {

    InfoColumn(SeriesGroup group, String name, String help) {
        super(group, name, MetricType.GAUGE, help, false);
    }

    @Override
    int series() {
        return 1;
    }

    @Override
    int bytes() {
        return 1;
    }

    @Override
    boolean isPresent(int set) {
        return true;
    }

    @Override
    void resizeValues(int capacity) {}

    @Override
    void moveValues(int from, int to) {}

    @Override
    void clearValues(int from, int to) {}

    @Override
    void writeZeros(SampleSink sink, SeriesLabels labels) {}

    @Override
    void writeValues(SampleSink sink, SeriesLabels labels, int set, long exemplarsAfter) {
        sink.sample(labels.of(nameText), 1, null);
    }

    @Override
    void writeStale(SampleSink sink, SeriesLabels labels) {
        sink.stale(labels.of(nameText));
    }
}
