package io.tempo.core.traceql.metrics;

import io.opentelemetry.proto.common.v1.KeyValue;
import io.tempo.core.tempopb.InstantSeries;
import io.tempo.core.tempopb.Sample;
import io.tempo.core.tempopb.TimeSeries;

import java.util.List;
import java.util.Optional;

/**
 * One series of an answer. Not to be changed.
 *
 * @param labels its identity, in the order that they are shown
 * @param values one for each interval; NaN where there is none
 * @param exemplars ordered by time
 * @param distribution of a quantile, the values of all intervals; empty for other functions, and
 *     after arithmetic or a further stage
 */
public record Series(
        List<KeyValue> labels,
        double[] values,
        List<Exemplar> exemplars,
        Optional<Distribution> distribution) {

    /** Heap bytes that a value takes as a sample of a message and then as JSON, about. */
    public static final long SAMPLE_BYTES = 64;

    /** The quantile of the whole {@link #distribution}, if there is one. */
    public Optional<Double> overall() {
        return distribution.map(all -> all.quantile(labels.getLast().getValue().getDoubleValue()));
    }

    /** How many intervals have a value. */
    public int sampleCount() {
        int count = 0;
        for (double value : values) {
            count += Double.isNaN(value) ? 0 : 1;
        }
        return count;
    }

    /**
     * The part of the series that some intervals hold, as message of a range query. An exemplar
     * without a value of its own shows its interval's.
     *
     * @param from first interval
     * @param to behind the last interval
     */
    public TimeSeries toTimeSeries(TimeAxis axis, int from, int to) {
        TimeSeries.Builder series = TimeSeries.newBuilder().addAllLabels(labels);
        for (int i = from; i < to; i++) {
            if (!Double.isNaN(values[i])) {
                series.addSamples(
                        Sample.newBuilder()
                                .setTimestampMs(axis.timestampMs(i))
                                .setValue(values[i])
                                .build());
            }
        }
        for (Exemplar exemplar : exemplars) {
            int interval = axis.interval(exemplar.startNanos());
            if (interval >= from && interval < to && !Double.isNaN(values[interval])) {
                double own = exemplar.value();
                series.addExemplars(
                        io.tempo.core.tempopb.Exemplar.newBuilder()
                                .addAllLabels(exemplar.labels())
                                .setValue(Double.isNaN(own) ? values[interval] : own)
                                .setTimestampMs(exemplar.startNanos() / 1_000_000));
            }
        }
        return series.build();
    }

    /** The series as message of an instant query; its value is that of the only interval. */
    public InstantSeries toInstantSeries() {
        return InstantSeries.newBuilder().addAllLabels(labels).setValue(values[0]).build();
    }
}
