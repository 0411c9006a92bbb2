package io.tempo.core.ingest;

import io.tempo.core.model.TenantId;
import io.tempo.core.otlp.SpanBatch;
import io.tempo.core.otlp.TruncationMarks;

import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;

/**
 * The traces of a tenant that get new spans, with how many bytes of each came and when; what the
 * limits per trace are held against. Whoever takes the same requests in the same order leaves out
 * the same spans.
 *
 * <p>A trace is live from its first span until a sweep finds it idle or old; a later span makes it
 * live anew. All bytes that were offered count, also the refused ones, until it has had no span
 * from one sweep to the next; those of a large trace until {@link #countAnew}.
 *
 * <p>Cost per span: a look-up, unless the span before was of the same trace. Not thread-safe.
 */
public final class LiveTraces {

    /** Keeps clients from choosing trace ids that collide. */
    private static final long SEED = new SecureRandom().nextLong();

    private static final int MIN_ENTRIES = 8;

    /** What is admitted of a request; valid until the next. */
    public static final class Admission {
        /** Spans that are not admitted, ascending; the first {@link #refused} count. */
        public int[] refusedSpans = new int[0];

        public int refused;
        public int traceTooLarge;
        public int liveTracesExceeded;

        /** A span that was refused because its trace is too large. */
        public int tooLargeExample;

        /** The refused spans, by reason. */
        private final BitSet tooLarge = new BitSet();

        private final BitSet exceeded = new BitSet();

        /** For each trace that this request takes over the limit, the span that does it. */
        private int[] crossing = new int[0];

        private int crossings;

        /**
         * What to store instead of the request, without {@link #refusedSpans}: the request itself,
         * or if it takes traces over the limit, a copy that ends with a marker span for each.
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
            traceTooLarge = 0;
            liveTracesExceeded = 0;
            crossings = 0;
            tooLarge.clear();
            exceeded.clear();
        }

        /** The same for people, with an example of each reason. */
        public PushResult result(TenantId tenant, long maxBytes, int maxLive, SpanBatch batch) {
            if (refused == 0) {
                return PushResult.ALL_STORED;
            }
            List<PushResult.Refusal> refusals = new ArrayList<>(2);
            if (traceTooLarge > 0) {
                refusals.add(
                        new PushResult.Refusal(
                                "trace_too_large",
                                traceTooLarge,
                                "trace %s of tenant %s has more than %,d bytes (max_bytes_per_trace)"
                                        .formatted(
                                                batch.traceId(tooLargeExample), tenant, maxBytes),
                                (BitSet) tooLarge.clone()));
            }
            if (liveTracesExceeded > 0) {
                refusals.add(
                        new PushResult.Refusal(
                                "live_traces_exceeded",
                                liveTracesExceeded,
                                "tenant %s already has %,d live traces (max_traces_per_user)"
                                        .formatted(tenant, maxLive),
                                (BitSet) exceeded.clone()));
            }
            return new PushResult(refusals);
        }
    }

    private int count;
    private int live;
    private long[] idHigh = new long[MIN_ENTRIES];
    private long[] idLow = new long[MIN_ENTRIES];
    private long[] bytes = new long[MIN_ENTRIES];
    private long[] firstMillis = new long[MIN_ENTRIES];
    private long[] lastMillis = new long[MIN_ENTRIES];

    private boolean[] isLive = new boolean[MIN_ENTRIES];
    private int[] table = new int[MIN_ENTRIES * 4];

    /** Entry of each span of the request being admitted; -1 for none. */
    private int[] entryOfSpan = new int[MIN_ENTRIES];

    /** Spans of the request being admitted, without the markers that may follow them. */
    private int admittedSpans;

    private final Admission admission = new Admission();

    /** Traces that are live. */
    public int live() {
        return live;
    }

    /** Heap bytes of the arrays. */
    public long memoryBytes() {
        return 41L * idHigh.length
                + 4L * (table.length + entryOfSpan.length + admission.refusedSpans.length);
    }

    /** Whether nothing at all is remembered. */
    public boolean isEmpty() {
        return count == 0;
    }

    /**
     * Counts the spans of a request, and says which are over a limit.
     *
     * @param maxBytes of a trace; 0 for no limit
     * @param maxLive live traces; 0 for no limit
     */
    public Admission admit(SpanBatch batch, long nowMillis, long maxBytes, int maxLive) {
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
                entry = findOrAdd(h, l, nowMillis, maxLive);
            }
            entryOfSpan[s] = entry;
            if (entry < 0) {
                anyOver = true;
            } else {
                bytes[entry] += batch.spanLength(s);
                lastMillis[entry] = nowMillis;
                if (maxBytes > 0 && bytes[entry] > maxBytes) {
                    anyOver = true;
                    if (bytes[entry] - batch.spanLength(s) <= maxBytes) {
                        admission.cross(s);
                    }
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
            int entry = entryOfSpan[s];
            if (entry < 0) {
                admission.liveTracesExceeded++;
                admission.exceeded.set(s);
                admission.refuse(s);
            } else if (maxBytes > 0 && bytes[entry] > maxBytes) {
                if (admission.traceTooLarge++ == 0) {
                    admission.tooLargeExample = s;
                }
                admission.tooLarge.set(s);
                admission.refuse(s);
            }
        }
    }

    /** Takes back what {@link #admit} counted last, because nothing of the request was stored. */
    public void undo(SpanBatch batch) {
        for (int s = 0; s < admittedSpans; s++) {
            if (entryOfSpan[s] >= 0) {
                bytes[entryOfSpan[s]] -= batch.spanLength(s);
            }
        }
    }

    /** From now on only the bytes of what comes next count. */
    public void countAnew() {
        Arrays.fill(bytes, 0, count, 0);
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
        for (int e = 0; e < count; e++) {
            boolean idle = nowMillis - lastMillis[e] >= idleMillis;
            if (idle && !isLive[e] && bytes[e] < largeBytes) {
                continue;
            }
            idHigh[kept] = idHigh[e];
            idLow[kept] = idLow[e];
            bytes[kept] = bytes[e];
            firstMillis[kept] = firstMillis[e];
            lastMillis[kept] = lastMillis[e];
            isLive[kept] = isLive[e] && !idle && nowMillis - firstMillis[e] < liveMillis;
            live += isLive[kept] ? 1 : 0;
            kept++;
        }
        count = kept;
        int wanted = Integer.highestOneBit(Math.max(MIN_ENTRIES, count)) * 4;
        if (table.length > wanted * 4) {
            resize(Math.max(MIN_ENTRIES, count * 2));
            table = new int[wanted];
        } else {
            Arrays.fill(table, 0);
        }
        for (int e = 0; e < count; e++) {
            table[freeSlot(idHigh[e], idLow[e])] = e + 1;
        }
    }

    private int find(long high, long low) {
        int mask = table.length - 1;
        for (int slot = hash(high, low) & mask; ; slot = slot + 1 & mask) {
            int entry = table[slot] - 1;
            if (entry < 0 || idLow[entry] == low && idHigh[entry] == high) {
                return entry;
            }
        }
    }

    private int findOrAdd(long high, long low, long nowMillis, int maxLive) {
        int entry = find(high, low);
        boolean known = entry >= 0;
        if (known && isLive[entry]) {
            return entry;
        }
        if (maxLive > 0 && live >= maxLive) {
            return -1;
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
        if (count == idHigh.length) {
            resize(count * 2);
        }
        if ((count + 1) * 2 > table.length) {
            table = new int[table.length * 2];
            for (int e = 0; e < count; e++) {
                table[freeSlot(idHigh[e], idLow[e])] = e + 1;
            }
        }
        int entry = count++;
        idHigh[entry] = high;
        idLow[entry] = low;
        bytes[entry] = 0;
        table[freeSlot(high, low)] = entry + 1;
        return entry;
    }

    private void resize(int n) {
        idHigh = Arrays.copyOf(idHigh, n);
        idLow = Arrays.copyOf(idLow, n);
        bytes = Arrays.copyOf(bytes, n);
        firstMillis = Arrays.copyOf(firstMillis, n);
        lastMillis = Arrays.copyOf(lastMillis, n);
        isLive = Arrays.copyOf(isLive, n);
    }

    private int freeSlot(long high, long low) {
        int mask = table.length - 1;
        int slot = hash(high, low) & mask;
        while (table[slot] != 0) {
            slot = slot + 1 & mask;
        }
        return slot;
    }

    private static int hash(long high, long low) {
        long h = (high ^ SEED) * 0x9E3779B97F4A7C15L;
        h = (h ^ h >>> 32 ^ low) * 0x9E3779B97F4A7C15L;
        return (int) (h >>> 32);
    }
}
