package io.tempo.metricsgen.registry;

import io.tempo.metricsgen.series.MetricType;
import io.tempo.metricsgen.series.SampleSink;

import java.util.Arrays;

/** A counter for each label set of a group. */
public final class CounterColumn extends MetricColumn {

    private double[] values = new double[0];

    CounterColumn(SeriesGroup group, String name, String help, boolean optional) {
        super(group, name, MetricType.COUNTER, help, optional);
    }

    /**
     * Increments the counter.
     *
     * @param set a result of {@link SeriesGroup#series}
     * @param amount more than 0
     */
    public void add(int set, double amount) {
        if (optional && values[set] == 0) {
            values[group.begin(this, set)] += amount;
        } else {
            values[set] += amount;
        }
    }

    @Override
    int series() {
        return 1;
    }

    @Override
    int bytes() {
        return 9;
    }

    @Override
    boolean isPresent(int set) {
        return values[set] != 0;
    }

    @Override
    void resizeValues(int capacity) {
        values = Arrays.copyOf(values, capacity);
    }

    @Override
    void moveValues(int from, int to) {
        values[to] = values[from];
    }

    @Override
    void clearValues(int from, int to) {
        Arrays.fill(values, from, to, 0);
    }

    @Override
    void writeZeros(SampleSink sink, SeriesLabels labels) {
        sink.sample(labels.of(nameText), 0, null);
    }

    @Override
    void writeValues(SampleSink sink, SeriesLabels labels, int set, long exemplarsAfter) {
        sink.sample(labels.of(nameText), values[set], null);
    }

    @Override
    void writeStale(SampleSink sink, SeriesLabels labels) {
        sink.stale(labels.of(nameText));
    }
}
