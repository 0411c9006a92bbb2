package io.tempo.metricsgen.processor;

import io.tempo.core.model.SeededHash;
import io.tempo.metricsgen.registry.Registry;

import java.util.Arrays;

/**
 * Unmatched halves of edges, in arrays, oldest first. The key is the trace id and the id of the
 * client span, which is the server span's parent id.
 *
 * <p>Its arrays grow with the number of entries, up to a limit and as far as the memory budget
 * allows.
 */
final class EdgeStore {

    private static final int NONE = -1;
    private static final int INITIAL = 8;

    /** Heap bytes of an entry in all arrays, without its dimensions. */
    private static final int ENTRY_BYTES = 94;

    /** The kind of an entry. */
    enum Half {
        CLIENT,
        SERVER,
        /** A client whose edge is known; another server may still come. */
        MATCHED_CLIENT,
        /** A filter has left this half out; the other is left out, too. */
        FILTERED
    }

    private final Registry registry;
    private final int entryBytes;
    private final int most;
    private int size;

    /** First entry of a hash; entries of the same hash are chained by {@link #next}. */
    private int[] heads = new int[2 * INITIAL];

    private int[] next = new int[INITIAL];
    private int[] older = new int[INITIAL];
    private int[] newer = new int[INITIAL];
    private int oldest = NONE;
    private int newest = NONE;
    private int free = NONE;
    private int used;

    long[] traceIdHigh = new long[INITIAL];
    long[] traceIdLow = new long[INITIAL];
    private long[] spanId = new long[INITIAL];
    Half[] half = new Half[INITIAL];

    /** When an entry expires; unix milliseconds. */
    long[] expiresMillis = new long[INITIAL];

    /** Text of the service's name. */
    int[] service = new int[INITIAL];

    /** Text of the name that a peer attribute gives the other side; 0 if there is none. */
    int[] peer = new int[INITIAL];

    boolean[] failed = new boolean[INITIAL];

    /** Whether it is a producer or a consumer. */
    boolean[] messaging = new boolean[INITIAL];

    double[] seconds = new double[INITIAL];
    double[] multiplier = new double[INITIAL];

    /** End of a client's span, or start of a server's; unix nanoseconds. */
    long[] handoverNanos = new long[INITIAL];

    /** Texts of the dimensions' values; 0 if there is none. */
    int[][] dimensions = new int[INITIAL][];

    /**
     * @param registry accounts for the memory
     * @param most the limit on entries
     * @param dimensionCount values that an entry has in {@link #dimensions}
     */
    EdgeStore(Registry registry, int most, int dimensionCount) {
        this.registry = registry;
        this.entryBytes = ENTRY_BYTES + (dimensionCount == 0 ? 0 : 16 + 4 * dimensionCount);
        this.most = most;
        Arrays.fill(heads, NONE);
    }

    int size() {
        return size;
    }

    int most() {
        return most;
    }

    /** The oldest entry; -1 if there is none. */
    int oldest() {
        return oldest;
    }

    /** The entry after one by age; -1 if there is none. */
    int newerThan(int entry) {
        return newer[entry];
    }

    /** The entry of a trace and a span; -1 if there is none. */
    int find(long traceHigh, long traceLow, long span) {
        for (int e = heads[hash(traceLow, span) & heads.length - 1]; e != NONE; e = next[e]) {
            if (spanId[e] == span && traceIdLow[e] == traceLow && traceIdHigh[e] == traceHigh) {
                return e;
            }
        }
        return NONE;
    }

    /** Whether another entry fits, within the limit and the memory budget; grows if needed. */
    boolean makeRoom() {
        if (size < most && size == next.length && registry.tryReserve((long) size * entryBytes)) {
            grow();
        }
        return size < Math.min(most, next.length);
    }

    /** Releases the memory; the store is not used afterwards. */
    void close() {
        registry.release((long) (next.length - INITIAL) * entryBytes);
    }

    /** Adds an entry, whose other fields are to be set; -1 if there are too many. */
    int add(long traceHigh, long traceLow, long span) {
        if (!makeRoom()) {
            return NONE;
        }
        int e;
        if (free == NONE) {
            e = used++;
        } else {
            e = free;
            free = next[e];
        }
        traceIdHigh[e] = traceHigh;
        traceIdLow[e] = traceLow;
        spanId[e] = span;
        int head = hash(traceLow, span) & heads.length - 1;
        next[e] = heads[head];
        heads[head] = e;
        older[e] = newest;
        newer[e] = NONE;
        if (newest == NONE) {
            oldest = e;
        } else {
            newer[newest] = e;
        }
        newest = e;
        size++;
        return e;
    }

    void remove(int entry) {
        int head = hash(traceIdLow[entry], spanId[entry]) & heads.length - 1;
        if (heads[head] == entry) {
            heads[head] = next[entry];
        } else {
            int before = heads[head];
            while (next[before] != entry) {
                before = next[before];
            }
            next[before] = next[entry];
        }
        if (older[entry] == NONE) {
            oldest = newer[entry];
        } else {
            newer[older[entry]] = newer[entry];
        }
        if (newer[entry] == NONE) {
            newest = older[entry];
        } else {
            older[newer[entry]] = older[entry];
        }
        next[entry] = free;
        free = entry;
        size--;
    }

    private void grow() {
        int n = next.length * 2;
        next = Arrays.copyOf(next, n);
        older = Arrays.copyOf(older, n);
        newer = Arrays.copyOf(newer, n);
        traceIdHigh = Arrays.copyOf(traceIdHigh, n);
        traceIdLow = Arrays.copyOf(traceIdLow, n);
        spanId = Arrays.copyOf(spanId, n);
        half = Arrays.copyOf(half, n);
        expiresMillis = Arrays.copyOf(expiresMillis, n);
        service = Arrays.copyOf(service, n);
        peer = Arrays.copyOf(peer, n);
        failed = Arrays.copyOf(failed, n);
        messaging = Arrays.copyOf(messaging, n);
        seconds = Arrays.copyOf(seconds, n);
        multiplier = Arrays.copyOf(multiplier, n);
        handoverNanos = Arrays.copyOf(handoverNanos, n);
        dimensions = Arrays.copyOf(dimensions, n);
        heads = new int[n * 2];
        Arrays.fill(heads, NONE);
        for (int e = oldest; e != NONE; e = newer[e]) {
            int head = hash(traceIdLow[e], spanId[e]) & heads.length - 1;
            next[e] = heads[head];
            heads[head] = e;
        }
    }

    private static int hash(long traceLow, long span) {
        return SeededHash.of(traceLow, span);
    }
}
