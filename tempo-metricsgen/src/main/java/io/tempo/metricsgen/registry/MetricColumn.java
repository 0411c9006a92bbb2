package io.tempo.metricsgen.registry;

import io.tempo.metricsgen.series.MetricType;
import io.tempo.metricsgen.series.SampleSink;

import java.util.Arrays;

/**
 * A metric of a {@link SeriesGroup}: one value for each of the group's label sets, in arrays. An
 * optional metric exists for a label set only once something was added to it.
 */
abstract sealed class MetricColumn permits CounterColumn, HistogramColumn, InfoColumn {

    final SeriesGroup group;
    final String name;
    final String help;
    final boolean optional;
    private final MetricType type;

    /** Text of {@link #name}. */
    final int nameText;

    /** After this many collections, every receiver has seen a counter's initial zero. */
    private static final int KNOWN = 2;

    /** How many collections each label set has been in, up to {@link #KNOWN}. */
    private byte[] collections = new byte[0];

    MetricColumn(SeriesGroup group, String name, MetricType type, String help, boolean optional) {
        this.group = group;
        this.name = name;
        this.type = type;
        this.help = help;
        this.optional = optional;
        this.nameText = group.registry().constant(name);
    }

    /** The number of Prometheus series per label set. */
    abstract int series();

    /** Heap bytes for a label set. */
    abstract int bytes();

    /** Whether the metric exists for a label set. */
    abstract boolean isPresent(int set);

    abstract void resizeValues(int capacity);

    abstract void moveValues(int from, int to);

    abstract void clearValues(int from, int to);

    /** Writes the initial zero of a counter. */
    abstract void writeZeros(SampleSink sink, SeriesLabels labels);

    /**
     * @param exemplarsAfter older ones are left out; unix milliseconds
     */
    abstract void writeValues(SampleSink sink, SeriesLabels labels, int set, long exemplarsAfter);

    abstract void writeStale(SampleSink sink, SeriesLabels labels);

    final void resize(int capacity) {
        collections = Arrays.copyOf(collections, capacity);
        resizeValues(capacity);
    }

    /** See {@link LabelSets#keep}. */
    final void keep(int[] kept, int keptCount, int oldCount, int capacity) {
        for (int i = 0; i < keptCount; i++) {
            if (kept[i] != i) {
                collections[i] = collections[kept[i]];
                moveValues(kept[i], i);
            }
        }
        Arrays.fill(collections, keptCount, oldCount, (byte) 0);
        clearValues(keptCount, oldCount);
        resize(capacity);
    }

    /** Whether any counter has not been collected yet. */
    final boolean hasNewCounters() {
        if (type == MetricType.GAUGE) {
            return false;
        }
        for (int set = 0; set < group.setCount(); set++) {
            if (collections[set] == 0 && isPresent(set)) {
                return true;
            }
        }
        return false;
    }

    /** Writes the initial zeros of new counters. */
    final void zerosOfNewCounters(SampleSink sink, SeriesLabels labels) {
        boolean begun = false;
        for (int set = 0; set < group.setCount() && type != MetricType.GAUGE; set++) {
            if (collections[set] == 0 && isPresent(set)) {
                begun = begun || begin(sink);
                labels.begin(group.sets(), set);
                writeZeros(sink, labels);
            }
        }
    }

    /**
     * Writes all values, and stale markers for series that have not been updated since the given
     * time.
     */
    final void collect(SampleSink sink, SeriesLabels labels, int staleBefore, long exemplarsAfter) {
        boolean begun = false;
        for (int set = 0; set < group.setCount(); set++) {
            boolean stale = group.isStale(set, staleBefore);
            if (isPresent(set) && (collections[set] > 0 || !stale)) {
                begun = begun || begin(sink);
                labels.begin(group.sets(), set);
                if (stale) {
                    writeStale(sink, labels);
                } else {
                    writeValues(sink, labels, set, exemplarsAfter);
                    count(set);
                }
            }
        }
    }

    private void count(int set) {
        if (collections[set] < KNOWN) {
            collections[set]++;
        }
    }

    /** Counts a collection without a sink. */
    final void skipCollection() {
        for (int set = 0; set < group.setCount(); set++) {
            if (isPresent(set)) {
                count(set);
            }
        }
    }

    /**
     * Writes the values of a label set without counting a collection.
     *
     * @param fromZero whether new counters are still zero
     */
    final void show(SampleSink sink, SeriesLabels labels, int set, boolean fromZero) {
        labels.begin(group.sets(), set);
        if (fromZero && type != MetricType.GAUGE && collections[set] < KNOWN) {
            writeZeros(sink, labels);
        } else {
            writeValues(sink, labels, set, Long.MIN_VALUE);
        }
    }

    /** Writes stale markers for all series that were collected. */
    final void end(SampleSink sink, SeriesLabels labels) {
        boolean begun = false;
        for (int set = 0; set < group.setCount(); set++) {
            if (collections[set] > 0) {
                begun = begun || begin(sink);
                labels.begin(group.sets(), set);
                writeStale(sink, labels);
            }
        }
    }

    final boolean begin(SampleSink sink) {
        sink.family(name, type, help);
        return true;
    }
}
