package io.tempo.core.search;

import io.tempo.core.columns.TraceTable;
import io.tempo.core.columns.TraceTable.NumberField;
import io.tempo.core.model.TraceId;
import io.tempo.core.traceql.Hints;
import io.tempo.core.traceql.Static;
import io.tempo.core.traceql.TraceQlException;

import java.util.Arrays;
import java.util.Comparator;

/**
 * The sort order of a search, which also decides which traces it keeps. Each order sorts mainly by
 * a rank in nanoseconds, compared as unsigned. Ties are ordered by the latest start, then by the
 * smaller trace ID.
 */
public enum TraceOrder {
    /** The latest start first. */
    NEWEST("newest") {
        @Override
        long rankNanos(TraceId id, long startNanos, long durationNanos) {
            return startNanos;
        }

        @Override
        long[] ranks(TraceTable table) {
            return table.numbers(NumberField.TRACE_START);
        }
    },
    /** The longest duration first: {@code with (order="duration")}. */
    LONGEST("duration") {
        @Override
        long rankNanos(TraceId id, long startNanos, long durationNanos) {
            return durationNanos;
        }

        @Override
        long[] ranks(TraceTable table) {
            return table.numbers(NumberField.TRACE_DURATION);
        }
    },
    /**
     * Orders by a hash of the trace ID, so that the first traces are a uniform sample that is the
     * same in every process: {@code with (order="random")}.
     */
    RANDOM("random") {
        @Override
        long rankNanos(TraceId id, long startNanos, long durationNanos) {
            return randomRank(id);
        }

        @Override
        long[] ranks(TraceTable table) {
            long[] ranks = new long[table.traceCount()];
            Arrays.setAll(ranks, trace -> randomRank(table.traceId(trace)));
            return ranks;
        }
    };

    /** The hint that chooses. */
    private static final String HINT = "order";

    private final String word;

    // The comparator has no state.
    @SuppressWarnings("ImmutableEnumChecker")
    private final Comparator<TraceMatch> comparator =
            (a, b) ->
                    compare(
                            a.startNanos(),
                            a.durationNanos(),
                            a.traceId(),
                            b.startNanos(),
                            b.durationNanos(),
                            b.traceId());

    TraceOrder(String word) {
        this.word = word;
    }

    /**
     * Returns the order that a query's hints ask for; {@link #NEWEST} by default.
     *
     * @throws TraceQlException if they ask for an order that there is not
     */
    public static TraceOrder of(Hints hints) {
        for (Hints.Hint hint : hints.list()) {
            if (hint.name().equals(HINT)) {
                return of(hint);
            }
        }
        return NEWEST;
    }

    private static TraceOrder of(Hints.Hint hint) {
        for (TraceOrder order : values()) {
            if (hint.value() instanceof Static.StringValue text
                    && text.value().equals(order.word)) {
                return order;
            }
        }
        throw new TraceQlException(
                TraceQlException.Kind.VALIDATION,
                hint.at(),
                "the hint order is \"newest\", \"duration\" or \"random\", got "
                        + hint.value().text());
    }

    /** How high a trace ranks. */
    abstract long rankNanos(TraceId id, long startNanos, long durationNanos);

    /** The rank of each trace of a table. */
    abstract long[] ranks(TraceTable table);

    /** The share of all trace ids that come no later than this one in {@link #RANDOM} order. */
    public static double shareUpTo(TraceId id) {
        return (Long.MAX_VALUE - randomRank(id) + 1) / (double) Long.MAX_VALUE;
    }

    /**
     * Uniform from 1 to {@link Long#MAX_VALUE}, also for ids that count up or begin with a time.
     */
    private static long randomRank(TraceId id) {
        return hashOf(id) >>> 1 | 1;
    }

    /** A hash of a trace id that is the same in every process. Indexes store it. */
    public static long hashOf(TraceId id) {
        return mix(mix(id.high()) + id.low());
    }

    /** The output function of SplitMix64 (Steele, Lea and Flood, OOPSLA 2014). */
    public static long mix(long value) {
        long z = (value ^ value >>> 30) * 0xbf58476d1ce4e5b9L;
        z = (z ^ z >>> 27) * 0x94d049bb133111ebL;
        return z ^ z >>> 31;
    }

    /** Returns a comparator that sorts matches in display order. */
    public Comparator<TraceMatch> comparator() {
        return comparator;
    }

    /** Whether one position comes strictly after another. */
    public boolean isAfter(TracePosition a, TracePosition b) {
        return compare(
                        a.startNanos(),
                        a.durationNanos(),
                        a.traceId(),
                        b.startNanos(),
                        b.durationNanos(),
                        b.traceId())
                > 0;
    }

    /** The rank of a position, unsigned; higher ones come first. */
    public long rank(TracePosition position) {
        return rankNanos(position.traceId(), position.startNanos(), position.durationNanos());
    }

    /** Compares two traces like {@link #comparator}. */
    int compare(
            long startA, long durationA, TraceId idA, long startB, long durationB, TraceId idB) {
        int c =
                Long.compareUnsigned(
                        rankNanos(idB, startB, durationB), rankNanos(idA, startA, durationA));
        if (c == 0) {
            c = Long.compareUnsigned(startB, startA);
        }
        return c != 0 ? c : idA.compareTo(idB);
    }
}
