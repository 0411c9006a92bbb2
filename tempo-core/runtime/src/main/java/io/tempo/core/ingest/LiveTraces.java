package io.tempo.core.ingest;

import io.tempo.core.columns.TraceIdTable;
import io.tempo.core.model.TenantId;
import io.tempo.core.otlp.SpanBatch;
import io.tempo.core.otlp.TruncationMarks;

import java.security.SecureRandom;
import java.time.Duration;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;

/**
 * Tracks the size and activity of a tenant's traces that are receiving spans, to enforce the
 * per-trace limits. It is deterministic: the same requests in the same order lead to the same
 * refused spans.
 *
 * <p>A trace is live from its first span until a sweep finds it idle or too old; a later span makes
 * it live again. All offered bytes count, including refused ones, until the trace gets no span
 * between two sweeps. Those of a large trace count until {@link #countAnew}.
 *
 * <p>Log records never cost a span: they make no trace live, and have a size limit of their own.
 *
 * <p>Cost per span: a look-up, unless the span before was of the same trace. Not thread-safe.
 */
public final class LiveTraces {

    private static final long RECORDS_SEED = new SecureRandom().nextLong() | 1;

    private static final int MIN_ENTRIES = 8;

    /** The log records of a trace may have this fraction (1/n) of the limit for its spans. */
    private static final int RECORDS_ONE_IN = 4;

    /**
     * While the limit of live traces is reached, they are checked for idleness at most this often.
     */
    private static final long CHECK_INTERVAL_MILLIS = 100;

    /** The admitted and refused spans of one request; valid until the next request. */
    public static final class Admission {
        /** Spans that are not admitted, ascending; the first {@link #refused} count. */
        public int[] refusedSpans = new int[0];

        public int refused;
        

        /** A span that was refused because its trace is too large. */
        public int tooLargeExample;

        private final BitSet tooLarge = new BitSet();

        /** For each trace that this request takes over the limit, the span that does it. */
        private int[] crossing = new int[0];

        private int crossings;

        /**
         * Returns the batch to store, except for the {@link #refusedSpans}. That is the request
         * itself, or a copy that ends with a marker span for each trace that it takes over the
         * limit.
         */
        public SpanBatch marked(SpanBatch batch) {
            return crossings == 0
                    ? batch
                    : TruncationMarks.withMarkerSpans(batch, crossing, crossings);
        }

        void cross(int span) {
            if (crossings == crossing.length) {
                crossing = Arrays.copyOf(crossing, Math.max(4, crossings * 2));
            }
            crossing[crossings++] = span;
        }

        void refuse(int span) {
            if (refused == refusedSpans.length) {
                refusedSpans = Arrays.copyOf(refusedSpans, Math.max(64, refused * 2));
            }
            refusedSpans[refused++] = span;
        }

        void clear() {
            refused = 0;
            crossings = 0;
            tooLarge.clear();
        }

        /** The refusal for the client, with an example. */
        public PushResult result(TenantId tenant, long maxBytes, SpanBatch batch) {
            if (refused == 0) {
                return PushResult.ALL_STORED;
            }
            String text =
                    batch.isOfLogRecords()
                            ? "the log records of trace %s of tenant %s have more than a quarter of %,d bytes (max_bytes_per_trace)"
                            : "trace %s of tenant %s has more than %,d bytes (max_bytes_per_trace)";
            String message = text.formatted(batch.traceId(tooLargeExample), tenant, maxBytes);
            return new PushResult(
                    List.of(new PushResult.Refusal("trace_too_large", refused, message, (BitSet) tooLarge.clone())));
        }
    }

    private int live;

    /** No trace stops being live before this, as far as {@link #untilRoom} has looked. */
    private long nextEndMillis;
    private final TraceIdTable ids = new TraceIdTable(MIN_ENTRIES);
    private long[] bytes = new long[MIN_ENTRIES];
    private long[] firstMillis = new long[MIN_ENTRIES];
    private long[] lastMillis = new long[MIN_ENTRIES];

    private boolean[] isLive = new boolean[MIN_ENTRIES];

    /** Entry of each span of the request being admitted. */
    private int[] entryOfSpan = new int[MIN_ENTRIES];

    /** Spans of the request being admitted, without the markers that may follow them. */
    private int admittedSpans;

    private final Admission admission = new Admission();

    /** Returns the number of live traces. */
    public int live() {
        return live;
    }

    /** Heap bytes of the arrays. */
    public long memoryBytes() {
        return ids.memoryBytes() + 25L * bytes.length
                + 4L * (entryOfSpan.length + admission.refusedSpans.length);
    }

    /** Whether nothing at all is remembered. */
    public boolean isEmpty() {
        return ids.size() == 0;
    }

    /**
     * How long a request has to wait for the limit of live traces; zero if it may be stored now. It
     * waits only if the limit is reached and it has a new trace. So the last request may exceed the
     * limit, and a large one is not starved by small ones.
     *
     * @param maxLive live traces; 0 for no limit
     * @param idleMillis as for {@link #sweep}
     * @param liveMillis as for {@link #sweep}
     */
    public Duration untilRoom(SpanBatch batch, long nowMillis, int maxLive, long idleMillis, long liveMillis) {
        if (maxLive > 0 && live >= maxLive && nowMillis >= nextEndMillis) {
            endIdleTraces(nowMillis, idleMillis, liveMillis);
        }
        return maxLive <= 0 || live < maxLive || areAllLive(batch) || batch.isOfLogRecords()
                ? Duration.ZERO
                : Duration.ofMillis(nextEndMillis - nowMillis);
    }

    /** Ends idle traces to make room, without waiting for the next sweep. */
    private void endIdleTraces(long nowMillis, long idleMillis, long liveMillis) {
        long soonest = liveMillis;
        for (int e = 0; e < ids.size(); e++) {
            if (isLive[e]) {
                long left = millisLeft(e, nowMillis, idleMillis, liveMillis);
                if (left > 0) {
                    soonest = Math.min(soonest, left);
                } else {
                    isLive[e] = false;
                    live--;
                }
            }
        }
        nextEndMillis = nowMillis + Math.max(CHECK_INTERVAL_MILLIS, Math.min(soonest, idleMillis));
    }

    /** How long a live trace stays live if it gets no more spans. */
    private long millisLeft(int entry, long nowMillis, long idleMillis, long liveMillis) {
        return Math.min(idleMillis - (nowMillis - lastMillis[entry]), liveMillis - (nowMillis - firstMillis[entry]));
    }

    private boolean areAllLive(SpanBatch batch) {
        for (int s = 0; s < batch.spanCount(); s++) {
            int entry = ids.find(batch.traceIdHigh(s), batch.traceIdLow(s));
            if (entry < 0 || !isLive[entry]) {
                return false;
            }
        }
        return true;
    }

    /**
     * Counts the spans of a request, and says which belong to traces that are too large.
     *
     * @param maxTraceBytes 0 for no limit
     */
    public Admission admit(SpanBatch batch, long nowMillis, long maxTraceBytes) {
        boolean areRecords = batch.isOfLogRecords();
        long maxBytes = areRecords ? Math.ceilDiv(maxTraceBytes, RECORDS_ONE_IN) : maxTraceBytes;
        admission.clear();
        int n = batch.spanCount();
        admittedSpans = n;
        if (entryOfSpan.length < n) {
            entryOfSpan = new int[Math.max(n, entryOfSpan.length * 2)];
        }
        long high = 0;
        long low = 0;
        int entry = -1;
        boolean anyOver = false;
        for (int s = 0; s < n; s++) {
            long h = batch.traceIdHigh(s);
            long l = batch.traceIdLow(s);
            if (s == 0 || h != high || l != low) {
                high = h;
                low = l;
                entry = areRecords ? entryOfRecords(h, l) : findOrAdd(h, l, nowMillis);
            }
            entryOfSpan[s] = entry;
            bytes[entry] += batch.spanLength(s);
            lastMillis[entry] = nowMillis;
            if (maxBytes > 0 && bytes[entry] > maxBytes) {
                anyOver = true;
                if (!areRecords && bytes[entry] - batch.spanLength(s) <= maxBytes) {
                    admission.cross(s);
                }
            }
        }
        if (anyOver) {
            refuse(n, maxBytes);
        }
        return admission;
    }

    private void refuse(int n, long maxBytes) {
        for (int s = 0; s < n; s++) {
            if (bytes[entryOfSpan[s]] > maxBytes) {
                if (admission.refused == 0) {
                    admission.tooLargeExample = s;
                }
                admission.tooLarge.set(s);
                admission.refuse(s);
            }
        }
    }

    /** Reverts the last {@link #admit}, because nothing of its request was stored. */
    public void undo(SpanBatch batch) {
        for (int s = 0; s < admittedSpans; s++) {
            bytes[entryOfSpan[s]] -= batch.spanLength(s);
        }
    }

    /** Resets the byte counts, so that only later spans count towards the limit. */
    public void countAnew() {
        Arrays.fill(bytes, 0, ids.size(), 0);
    }

    /**
     * Ends the lives of traces, and forgets those that had ended before.
     *
     * @param idleMillis a trace without spans for so long is live no more
     * @param liveMillis nor is one that has been live for so long
     * @param largeBytes a trace that has had so many is not forgotten
     */
    public void sweep(long nowMillis, long idleMillis, long liveMillis, long largeBytes) {
        int kept = 0;
        live = 0;
        nextEndMillis = 0;
        for (int e = 0; e < ids.size(); e++) {
            boolean idle = nowMillis - lastMillis[e] >= idleMillis;
            if (idle && !isLive[e] && bytes[e] < largeBytes) {
                continue;
            }
            ids.move(e, kept);
            bytes[kept] = bytes[e];
            firstMillis[kept] = firstMillis[e];
            lastMillis[kept] = lastMillis[e];
            isLive[kept] = isLive[e] && millisLeft(e, nowMillis, idleMillis, liveMillis) > 0;
            live += isLive[kept] ? 1 : 0;
            kept++;
        }
        ids.truncate(kept);
        resize();
    }

    /** The records of a trace count under an id that clients cannot know. */
    private int entryOfRecords(long high, long low) {
        int entry = ids.find(high ^ RECORDS_SEED, low);
        if (entry < 0) {
            entry = add(high ^ RECORDS_SEED, low);
            isLive[entry] = false;
        }
        return entry;
    }

    private int findOrAdd(long high, long low, long nowMillis) {
        int entry = ids.find(high, low);
        boolean known = entry >= 0;
        if (known && isLive[entry]) {
            return entry;
        }
        if (!known) {
            entry = add(high, low);
        }
        isLive[entry] = true;
        firstMillis[entry] = nowMillis;
        live++;
        return entry;
    }

    private int add(long high, long low) {
        int entry = ids.add(high, low);
        resize();
        bytes[entry] = 0;
        return entry;
    }

    private void resize() {
        int n = ids.capacity();
        if (n == bytes.length) {
            return;
        }
        bytes = Arrays.copyOf(bytes, n);
        firstMillis = Arrays.copyOf(firstMillis, n);
        lastMillis = Arrays.copyOf(lastMillis, n);
        isLive = Arrays.copyOf(isLive, n);
    }
}
