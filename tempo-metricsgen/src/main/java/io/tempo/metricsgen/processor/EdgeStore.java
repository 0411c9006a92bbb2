package io.tempo.metricsgen.processor;

import io.tempo.core.model.SeededHash;
import io.tempo.metricsgen.registry.SeriesRegistry;

import java.util.Arrays;

/**
 * Unmatched halves of edges, in arrays, oldest first. The key is the trace id and the id of the
 * client span, which is the server span's parent id.
 *
 * <p>Its arrays grow with the number of entries, up to a limit and as far as the memory budget
 * allows. They have one spare place, so that an entry is added before it is decided which to evict.
 */
final class EdgeStore {

    private static final int NONE = -1;
    private static final int INITIAL = 8;

    /** Heap bytes of an entry in all arrays, without its dimensions. */
    private static final int ENTRY_BYTES = 102;

    /** The kind of an entry. */
    enum Half {
        CLIENT,
        SERVER,
        /** A client whose edge is known; another server may still come. */
        MATCHED_CLIENT,
        /** A filter has dropped this half, so the other half is dropped too. */
        FILTERED
    }

    private final SeriesRegistry registry;
    private final int entryBytes;
    private final int dimensionCount;
    private final int maxItems;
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

    /** Fingerprints of evicted keys by their hash; 0 is free. Null until there is an eviction. */
    private char[] evicted;

    long[] traceIdHigh = new long[INITIAL];
    long[] traceIdLow = new long[INITIAL];
    private long[] spanId = new long[INITIAL];
    Half[] half = new Half[INITIAL];

    /** When an entry expires; unix milliseconds. */
    long[] expiresMillis = new long[INITIAL];

    /** Text of the service's name. */
    int[] service = new int[INITIAL];

    /**
     * For each entry, the symbol of the name that a peer attribute gives the other side; 0 if there
     * is none.
     */
    int[] peer = new int[INITIAL];

    boolean[] failed = new boolean[INITIAL];

    /** Whether it is a producer or a consumer. */
    boolean[] messaging = new boolean[INITIAL];

    double[] seconds = new double[INITIAL];
    double[] multiplier = new double[INITIAL];

    /** End of a client's span, or start of a server's; unix nanoseconds. */
    long[] handoverNanos = new long[INITIAL];

    /** For each entry, the symbols of its dimensions' values; 0 if there is none. */
    int[][] dimensions = new int[INITIAL][];

    /**
     * @param registry accounts for the memory
     * @param maxItems the limit on entries; 0 for as many as fit into half of the free memory
     * @param dimensionCount values that an entry has in {@link #dimensions}
     */
    EdgeStore(SeriesRegistry registry, int maxItems, int dimensionCount) {
        this.registry = registry;
        this.entryBytes = ENTRY_BYTES + (dimensionCount == 0 ? 0 : 16 + 4 * dimensionCount);
        this.dimensionCount = dimensionCount;
        this.maxItems = maxItems;
        long limit = maxItems > 0 ? maxItems : registry.memoryLimit() / 2 / entryBytes;
        this.most = Math.clamp(limit, 1, 1 << 28);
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

    /** Whether an entry has to be removed before the next is added; grows if it can. */
    boolean isOverfull() {
        if (size == next.length && size <= most) {
            grow();
        }
        return size > most || size == next.length;
    }

    /** Removes an entry early, and remembers its key for {@link #takeEvicted}. */
    void evict(int entry) {
        if (evicted == null) {
            evicted = new char[2 * heads.length];
        }
        evicted[evictedSlot(entry)] = fingerprint(entry);
        remove(entry);
    }

    /**
     * Whether an earlier entry with the same key was evicted, which is then forgotten. A later
     * eviction may have overwritten it, and one key in 65,536 is taken for another.
     */
    boolean takeEvicted(int entry) {
        if (evicted == null || evicted[evictedSlot(entry)] != fingerprint(entry)) {
            return false;
        }
        evicted[evictedSlot(entry)] = 0;
        return true;
    }

    void forgetEvicted() {
        evicted = null;
    }

    private int evictedSlot(int entry) {
        return hash(traceIdLow[entry], spanId[entry]) & evicted.length - 1;
    }

    private char fingerprint(int entry) {
        return (char) Math.max(1, hash(~spanId[entry], traceIdLow[entry]) >>> 16);
    }

    /** Returns this store, or a smaller replacement if most of its memory is unused. */
    EdgeStore shrunk() {
        if (size >= next.length / 8 || next.length <= 8 * INITIAL || evicted != null) {
            return this;
        }
        EdgeStore small = new EdgeStore(registry, maxItems, dimensionCount);
        int capacity = Math.max(INITIAL, 2 * size);
        small.resize(capacity);
        registry.release((long) (next.length - capacity) * entryBytes);
        for (int e = oldest; e != NONE; e = newer[e]) {
            int copy = small.add(traceIdHigh[e], traceIdLow[e], spanId[e]);
            small.half[copy] = half[e];
            small.expiresMillis[copy] = expiresMillis[e];
            small.service[copy] = service[e];
            small.peer[copy] = peer[e];
            small.failed[copy] = failed[e];
            small.messaging[copy] = messaging[e];
            small.seconds[copy] = seconds[e];
            small.multiplier[copy] = multiplier[e];
            small.handoverNanos[copy] = handoverNanos[e];
            small.dimensions[copy] = dimensions[e];
        }
        return small;
    }

    /** Releases the memory; the store is not used afterwards. */
    void close() {
        registry.release((long) (next.length - INITIAL) * entryBytes);
    }

    /** Adds an entry, whose other fields are to be set. Ask {@link #isOverfull} afterwards. */
    int add(long traceHigh, long traceLow, long span) {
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

    /** Doubles the arrays, or adds what the memory allows unless that is not worth the copy. */
    private void grow() {
        int wanted = Math.min(size, most + 1 - size);
        long affordable = registry.reservable(maxItems == 0) / entryBytes;
        int more = (int) Math.min(wanted, affordable);
        if ((more == wanted || more > size / 16) && registry.tryReserve((long) more * entryBytes)) {
            resize(size + more);
        }
    }

    private void resize(int n) {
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
        heads = new int[Integer.highestOneBit(n) * 2];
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
