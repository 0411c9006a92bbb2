package io.tempo.metricsgen.registry;

import io.tempo.metricsgen.series.SampleSink;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;

/**
 * Metrics that have the same label sets: {@link #series} gives the number of a label set, to which
 * the group's counters and histograms add. Numbers are valid until the next collection.
 *
 * <p>Updates beyond a limit go to one label set of the group, {@code metric_overflow="true"}.
 */
public final class SeriesGroup {

    /** The result of {@link #series} for labels that are not UTF-8. */
    public static final int INVALID = -1;

    private static final int NONE = -1;

    /**
     * The initial capacity, which is small since thousands of tenants may have only a few label
     * sets each.
     */
    private static final int MIN_CAPACITY = 2;

    private final SeriesRegistry registry;
    private final boolean labelsLimited;
    private final LabelSets sets = new LabelSets();
    private final List<MetricColumn> columns = new ArrayList<>();

    /** When each label set was last updated, in seconds of the registry's clock. */
    private int[] updated = new int[0];

    private int overflow = NONE;

    SeriesGroup(SeriesRegistry registry, boolean labelsLimited) {
        this.registry = registry;
        this.labelsLimited = labelsLimited;
    }

    /** Adds a counter to the group; before its first label set. */
    public CounterColumn counter(String name, String help) {
        return add(new CounterColumn(this, name, help, false));
    }

    /** Adds a counter that has a series only for label sets that were counted. */
    public CounterColumn optionalCounter(String name, String help) {
        return add(new CounterColumn(this, name, help, true));
    }

    /** Adds a histogram to the group; before its first label set. */
    public HistogramColumn histogram(String name, String help, HistogramSettings settings) {
        return add(new HistogramColumn(this, name, help, false, settings));
    }

    /** Adds a histogram that has series only for label sets with observations. */
    public HistogramColumn optionalHistogram(String name, String help, HistogramSettings settings) {
        return add(new HistogramColumn(this, name, help, true, settings));
    }

    /** Adds a gauge that is always 1 to the group; before its first label set. */
    public void info(String name, String help) {
        add(new InfoColumn(this, name, help));
    }

    private <T extends MetricColumn> T add(T column) {
        columns.add(column);
        return column;
    }

    /**
     * The number of a label set, which counts as updated.
     *
     * @param pairs numbers of texts in {@link SeriesRegistry#texts}: name, value, name, value, …,
     *     sorted by name, without empty values
     * @param length the used length of {@code pairs}
     * @return {@link #INVALID} if a new value is not UTF-8
     */
    public int series(int[] pairs, int length) {
        int set = sets.find(pairs, length);
        if (set < 0) {
            set = begin(pairs, length);
            if (set < 0) {
                return INVALID;
            }
        }
        updated[set] = registry.nowSeconds();
        return set;
    }

    private int begin(int[] pairs, int length) {
        int[] rest = registry.withoutReservedLabels(pairs, length);
        if (rest != null) {
            return series(rest, rest.length);
        }
        if (!registry.isText(pairs, length)) {
            return INVALID;
        }
        if (!registry.hasTexts(pairs, length)) {
            return overflow();
        }
        int[] limited = labelsLimited ? registry.limitLabels(pairs, length) : pairs;
        if (labelsLimited) {
            int known = sets.find(limited, length);
            if (known >= 0) {
                return known;
            }
        }
        int series = 0;
        int bytes = 64 + 4 * length;
        for (MetricColumn column : columns) {
            series += column.optional ? 0 : column.series();
            bytes += column.bytes();
        }
        if (!registry.admit(limited, length, series, bytes)) {
            return overflow();
        }
        int set = add(limited, length);
        if (labelsLimited) {
            registry.labelsAdded(limited, length);
        }
        return set;
    }

    private int add(int[] pairs, int length) {
        int set = sets.add(pairs, length);
        if (set == updated.length) {
            resize(Math.max(MIN_CAPACITY, set + set / 2));
        }
        return set;
    }

    private void resize(int capacity) {
        updated = Arrays.copyOf(updated, capacity);
        columns.forEach(column -> column.resize(capacity));
    }

    private int overflow() {
        if (overflow == NONE) {
            int[] labels = registry.overflowLabels();
            overflow = add(labels, labels.length);
            registry.added(baseSeries());
        }
        return overflow;
    }

    private int baseSeries() {
        int series = 0;
        for (MetricColumn column : columns) {
            series += column.optional ? 0 : column.series();
        }
        return series;
    }

    /**
     * Starts an optional metric for a label set.
     *
     * @return the label set to add to: the overflow set if there are too many series
     */
    int begin(MetricColumn column, int set) {
        if (set == overflow || registry.admitMore(column.series())) {
            if (set == overflow) {
                registry.added(column.series());
            }
            return set;
        }
        int other = overflow();
        updated[other] = registry.nowSeconds();
        if (!column.isPresent(other)) {
            registry.added(column.series());
        }
        return other;
    }

    SeriesRegistry registry() {
        return registry;
    }

    LabelSets sets() {
        return sets;
    }

    boolean areLabelsLimited() {
        return labelsLimited;
    }

    int setCount() {
        return sets.count();
    }

    boolean isStale(int set, int staleBefore) {
        return updated[set] < staleBefore;
    }

    /** The current number of Prometheus series. */
    int seriesCount() {
        int series = baseSeries() * sets.count();
        for (MetricColumn column : columns) {
            for (int set = 0; column.optional && set < sets.count(); set++) {
                series += column.isPresent(set) ? column.series() : 0;
            }
        }
        return series;
    }

    /** Adds how many series each metric has. */
    void countByMetric(Map<String, Long> series) {
        for (MetricColumn column : columns) {
            long present = sets.count();
            for (int set = 0; column.optional && set < sets.count(); set++) {
                present -= column.isPresent(set) ? 0 : 1;
            }
            series.merge(column.name, present * column.series(), Long::sum);
        }
    }

    /** Heap bytes accounted for the label sets. */
    long bytes() {
        long bytes = 0;
        for (MetricColumn column : columns) {
            bytes += column.bytes();
        }
        return (bytes + 64) * sets.count() + 4L * sets.start(sets.count());
    }

    boolean hasNewCounters() {
        return columns.stream().anyMatch(MetricColumn::hasNewCounters);
    }

    void zerosOfNewCounters(SampleSink sink, SeriesLabels labels) {
        columns.forEach(column -> column.zerosOfNewCounters(sink, labels));
    }

    void collect(SampleSink sink, SeriesLabels labels, int staleBefore, long exemplarsAfter) {
        columns.forEach(column -> column.collect(sink, labels, staleBefore, exemplarsAfter));
    }

    void skipCollection() {
        columns.forEach(MetricColumn::skipCollection);
    }

    List<MetricColumn> columns() {
        return columns;
    }

    void end(SampleSink sink, SeriesLabels labels) {
        columns.forEach(column -> column.end(sink, labels));
    }

    /** Removes label sets that have not been updated since the given time. */
    boolean removeStale(int staleBefore) {
        int count = sets.count();
        int[] kept = new int[count];
        int keptCount = 0;
        for (int set = 0; set < count; set++) {
            if (!isStale(set, staleBefore)) {
                if (set == overflow) {
                    overflow = keptCount;
                }
                kept[keptCount++] = set;
            } else if (set == overflow) {
                overflow = NONE;
            }
        }
        if (keptCount == count) {
            return false;
        }
        for (int i = 0; i < keptCount; i++) {
            updated[i] = updated[kept[i]];
        }
        int capacity = Math.max(MIN_CAPACITY, keptCount + keptCount / 4);
        for (MetricColumn column : columns) {
            column.keep(kept, keptCount, count, capacity);
        }
        updated = Arrays.copyOf(updated, capacity);
        sets.keep(kept, keptCount);
        return true;
    }
}
