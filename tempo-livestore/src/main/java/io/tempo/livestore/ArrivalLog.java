package io.tempo.livestore;

import io.tempo.core.model.TraceId;
import io.tempo.core.otlp.SpanBatch;

import java.util.Arrays;
import java.util.HashSet;
import java.util.Set;
import java.util.function.Predicate;

/**
 * Records which of a tenant's traces received spans in the last minute, but only while views are
 * being opened. Moments are milliseconds that never decrease from one call to the next. Not
 * thread-safe.
 */
final class ArrivalLog {

    private static final long KEPT_MILLIS = 60_000;
    private static final int MIN_ENTRIES = 4;

    private final int most;
    private long[] high = new long[MIN_ENTRIES];
    private long[] low = new long[MIN_ENTRIES];
    private long[] moments = new long[MIN_ENTRIES];
    private int first;
    private int size;

    /** The log is complete from this moment on. */
    private long completeFrom = Long.MAX_VALUE;

    private long watchedUntil = Long.MIN_VALUE;

    ArrivalLog() {
        this(1 << 18);
    }

    /**
     * @param most how many entries are kept; a power of two, at least 64
     */
    ArrivalLog(int most) {
        this.most = most;
    }

    /** Records arrivals for the next minute. It is called when a view is opened. */
    void watch(long moment) {
        if (moment > watchedUntil) {
            size = 0;
            completeFrom = moment;
        }
        watchedUntil = moment + KEPT_MILLIS;
    }

    /** Frees the entries if no view has been opened for a minute. */
    void trim(long moment) {
        if (moment > watchedUntil && moments.length > MIN_ENTRIES) {
            high = new long[MIN_ENTRIES];
            low = new long[MIN_ENTRIES];
            moments = new long[MIN_ENTRIES];
            first = 0;
            size = 0;
            completeFrom = Long.MAX_VALUE;
        }
    }

    /** Heap bytes of the entries. */
    long memoryBytes() {
        return 24L * moments.length;
    }

    /** Notes the traces of a request. */
    void add(SpanBatch batch, long moment) {
        if (moment > watchedUntil) {
            return;
        }
        while (size > 0 && moments[first] < moment - KEPT_MILLIS) {
            dropFirst();
        }
        for (int s = 0; s < batch.spanCount(); s++) {
            long h = batch.traceIdHigh(s);
            long l = batch.traceIdLow(s);
            if (s == 0 || h != batch.traceIdHigh(s - 1) || l != batch.traceIdLow(s - 1)) {
                add(h, l, moment);
            }
        }
    }

    private void add(long idHigh, long idLow, long moment) {
        if (size == moments.length) {
            if (size == most) {
                dropFirst();
            } else {
                grow();
            }
        }
        int at = first + size++ & moments.length - 1;
        high[at] = idHigh;
        low[at] = idLow;
        moments[at] = moment;
    }

    private void dropFirst() {
        completeFrom = Math.max(completeFrom, moments[first] + 1);
        first = first + 1 & moments.length - 1;
        size--;
    }

    private void grow() {
        high = unrolled(high);
        low = unrolled(low);
        moments = unrolled(moments);
        first = 0;
    }

    private long[] unrolled(long[] ring) {
        long[] larger = Arrays.copyOf(Arrays.copyOfRange(ring, first, ring.length), size * 2);
        System.arraycopy(ring, 0, larger, ring.length - first, first);
        return larger;
    }

    /** Matches the traces that got spans at a moment or later; all if the log is incomplete. */
    Predicate<TraceId> since(long moment) {
        if (moment < completeFrom) {
            return id -> true;
        }
        Set<TraceId> ids = new HashSet<>();
        for (int i = size - 1; i >= 0; i--) {
            int at = first + i & moments.length - 1;
            if (moments[at] < moment) {
                break;
            }
            ids.add(new TraceId(high[at], low[at]));
        }
        return ids::contains;
    }
}
