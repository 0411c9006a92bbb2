package io.tempo.core.traceql.metrics;

import java.util.function.LongConsumer;

/** Counts the heap bytes that the series of one partial result take. For one thread. */
final class SeriesMemory {

    private final long maxBytes;
    private final int intervals;
    private final int units;
    private final LongConsumer growth;
    private long bytes;

    /**
     * Starts with nothing taken.
     *
     * @param units how many functions of the query share the memory
     * @param growth is told the new sum by {@link #reserve}
     * @throws SeriesLimitException if not even one series fits: a count without spans has one, too
     */
    SeriesMemory(MetricsRequest request, int units, LongConsumer growth) {
        this.growth = growth;
        this.units = units;
        this.maxBytes = request.maxBytes();
        this.intervals = request.axis().intervals();
        if (!hasRoom((long) intervals * Double.BYTES)) {
            throw new SeriesLimitException(1, intervals, maxBytes);
        }
    }

    long bytes() {
        return bytes;
    }

    /**
     * What one function may take before it gives up detail. The other half is for labels and for
     * the answer.
     */
    long share() {
        return maxBytes / 2 / units;
    }

    /** Bytes that are not taken. */
    long room() {
        return maxBytes - bytes;
    }

    /** Whether so many more bytes may be taken. */
    boolean hasRoom(long more) {
        return more <= maxBytes - bytes;
    }

    /**
     * Takes memory, before it is allocated.
     *
     * @param series how many series there will be then, for the message
     * @throws SeriesLimitException if there is not so much
     */
    void reserve(long more, long series) {
        if (!hasRoom(more)) {
            throw new SeriesLimitException(series, intervals, maxBytes);
        }
        bytes += more;
        growth.accept(bytes);
    }

    /** Gives memory back. */
    void release(long less) {
        bytes -= less;
    }
}
