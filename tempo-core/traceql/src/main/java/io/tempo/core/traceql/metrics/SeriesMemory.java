package io.tempo.core.traceql.metrics;

import java.util.function.LongConsumer;

/** Counts the heap bytes that the series of one partial result take. Not thread-safe. */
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
     * Returns the memory that one function may use before it reduces its precision. The other half
     * is for labels and for the response.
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
     * Reserves memory before it is allocated.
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

    /**
     * Reserves memory to grow an array, and returns its new length: {@code roomy} if that fits.
     * Near the limit it still exceeds {@code needed}, or each further series would copy the array.
     *
     * @throws SeriesLimitException as {@link #reserve}
     */
    int reserveArray(int length, long needed, long roomy, int bytesEach, long series) {
        long most = Math.min(Integer.MAX_VALUE - 8, length + room() / bytesEach);
        if (needed > most) {
            throw new SeriesLimitException(series, intervals, maxBytes);
        }
        // The keys of the further series need room as well.
        long spare = Math.min(needed / 16, (most - needed) / 2);
        long grown = roomy <= most ? Math.max(needed, roomy) : needed + spare;
        reserve((grown - length) * bytesEach, series);
        return (int) grown;
    }

    /** Releases reserved memory. */
    void release(long less) {
        bytes -= less;
    }
}
