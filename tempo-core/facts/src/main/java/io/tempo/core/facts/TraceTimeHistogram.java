package io.tempo.core.facts;

import com.google.common.collect.Range;
import com.google.common.collect.RangeSet;

import io.tempo.core.counts.CountHistogram;
import io.tempo.core.counts.CountKey;
import io.tempo.core.counts.CountSpec;
import io.tempo.core.counts.CountTable;
import io.tempo.core.index.file.PageInput;
import io.tempo.core.index.file.PageOutput;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * How the traces of a block are distributed over time: a histogram of a few periods, within each of
 * which they count as spread evenly. The times in a block's meta are only bounds, which one late
 * span or one wrong clock moves by days or decades. Times are unix seconds, and ranges include both
 * ends. Immutable.
 */
public final class TraceTimeHistogram {
    private static final int MAX_PERIODS = 12;

    /** The first second, last second and weight of each period; ascending and disjoint. */
    private final long[] periods;

    private final double totalWeight;

    private record Period(long first, long last, long weight) {
        double seconds() {
            return last - first + 1.0;
        }

        Period join(Period later) {
            return new Period(first, later.last, weight + later.weight);
        }

        /** Twice the weight that joining would move to another period, or into the gap. */
        double costOfJoining(Period later) {
            Period both = join(later);
            double density = both.weight / both.seconds();
            return Math.abs(weight - density * seconds())
                    + Math.abs(later.weight - density * later.seconds())
                    + density * (later.first - last - 1.0);
        }
    }

    private TraceTimeHistogram(List<Period> few) {
        periods = new long[3 * few.size()];
        for (int i = 0; i < few.size(); i++) {
            periods[3 * i] = few.get(i).first;
            periods[3 * i + 1] = few.get(i).last;
            periods[3 * i + 2] = few.get(i).weight;
        }
        totalWeight = few.stream().mapToDouble(Period::weight).sum();
    }

    /** Returns the times of traces that are spread evenly over a range. */
    public static TraceTimeHistogram between(long firstSecond, long lastSecond) {
        return new TraceTimeHistogram(List.of(new Period(firstSecond, lastSecond, 1)));
    }

    /** Returns the times of traces that are spread evenly over closed ranges; empty if none. */
    public static Optional<TraceTimeHistogram> within(RangeSet<Long> seconds) {
        List<Period> all = new ArrayList<>();
        for (Range<Long> range : seconds.asRanges()) {
            long first = range.lowerEndpoint();
            all.add(new Period(first, range.upperEndpoint(), range.upperEndpoint() - first + 1));
        }
        return of(all);
    }

    /**
     * Returns the times of the traces in the {@link FactSums} of a block; empty if it has none.
     *
     * @param sums in steps of a second or a minute, which give the same result
     */
    public static Optional<TraceTimeHistogram> of(CountTable sums) {
        CountSpec spec = sums.spec();
        SortedMap<Long, Long> byMinute = new TreeMap<>();
        long first = Long.MAX_VALUE;
        long last = 0;
        for (CountHistogram tally : sums.of(CountKey.Kind.TRACE).values()) {
            tally.cells()
                    .forEach((step, _, traces) -> {
                        long second = spec.startSecond() + step * spec.stepSeconds();
                        byMinute.merge(second / 60 * 60, traces, Long::sum);
                    });
            first = Math.min(first, tally.firstSecond());
            last = Math.max(last, tally.lastSecond());
        }
        List<Period> all = new ArrayList<>();
        for (Map.Entry<Long, Long> minute : byMinute.entrySet()) {
            long from = Math.clamp(first, minute.getKey(), minute.getKey() + 59);
            all.add(
                    new Period(
                            from, Math.clamp(last, from, minute.getKey() + 59), minute.getValue()));
        }
        return of(all);
    }

    private static Optional<TraceTimeHistogram> of(List<Period> all) {
        List<Period> few = all.stream().filter(period -> period.weight > 0).toList();
        while (few.size() > MAX_PERIODS) {
            few = joinCheapest(few, Math.max(1, (few.size() - MAX_PERIODS) / 4));
        }
        return few.isEmpty() ? Optional.empty() : Optional.of(new TraceTimeHistogram(few));
    }

    /** Joins up to so many pairs of neighbours, at least one. */
    private static List<Period> joinCheapest(List<Period> all, int pairs) {
        double[] costs = new double[all.size() - 1];
        Arrays.setAll(costs, i -> all.get(i).costOfJoining(all.get(i + 1)));
        double[] sorted = costs.clone();
        Arrays.sort(sorted);
        List<Period> joined = new ArrayList<>();
        int next = 0;
        while (next < all.size()) {
            boolean joins =
                    next < costs.length
                            && costs[next] <= sorted[pairs - 1]
                            && next - joined.size() < pairs;
            joined.add(joins ? all.get(next).join(all.get(next + 1)) : all.get(next));
            next += joins ? 2 : 1;
        }
        return joined;
    }

    /** Returns the share of the traces in a range, from 0 to 1. */
    public double shareIn(long fromSecond, long toSecond) {
        double weight = 0;
        for (int i = 0; i < periods.length; i += 3) {
            long from = Math.max(fromSecond, periods[i]);
            long to = Math.min(toSecond, periods[i + 1]);
            if (from <= to) {
                weight += periods[i + 2] * (to - from + 1.0) / (periods[i + 1] - periods[i] + 1.0);
            }
        }
        return weight / totalWeight;
    }

    /** Returns the second by which a share of the traces, from 0 to 1, has begun. */
    public long quantile(double share) {
        double left = share * totalWeight;
        int i = 0;
        for (; i + 3 < periods.length && left > periods[i + 2]; i += 3) {
            left -= (double) periods[i + 2];
        }
        double within = Math.min(1, left / periods[i + 2]);
        return periods[i] + Math.round(within * (periods[i + 1] - periods[i]));
    }

    long memoryBytes() {
        return 40 + 8L * periods.length;
    }

    void write(PageOutput out) {
        out.writeVarint(periods.length / 3);
        long previous = 0;
        for (int i = 0; i < periods.length; i += 3) {
            out.writeVarint(periods[i] - previous);
            out.writeVarint(periods[i + 1] - periods[i]);
            out.writeVarint(periods[i + 2]);
            previous = periods[i + 1] + 1;
        }
    }

    static TraceTimeHistogram read(PageInput in) throws IOException {
        List<Period> few = new ArrayList<>();
        long previous = 0;
        for (int left = in.readVarint(MAX_PERIODS); left > 0; left--) {
            long first = previous + in.readVarint();
            Period period = new Period(first, first + in.readVarint(), in.readVarint());
            if (first < previous
                    || period.last < first
                    || period.last == Long.MAX_VALUE
                    || period.weight <= 0) {
                throw new IOException("expected ascending periods with traces, got " + period);
            }
            few.add(period);
            previous = period.last + 1;
        }
        if (few.isEmpty()) {
            throw new IOException("expected the times of a block to have a period, got none");
        }
        return new TraceTimeHistogram(few);
    }
}
