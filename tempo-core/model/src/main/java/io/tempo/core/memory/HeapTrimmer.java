package io.tempo.core.memory;

/**
 * Returns unused heap to the operating system while a process has little to do. Collectors keep
 * much free space and garbage, which saves CPU time at high rates but would be a third of a small
 * server's memory. For one thread.
 */
public final class HeapTrimmer {

    private static final long WINDOW_MILLIS = 10_000;

    /** What ingest allocates for about 1,000 spans a second. */
    private static final long BUSY_BYTES_PER_SECOND = 12 << 20;

    /** More than periodic tasks, probes and scrapes allocate. */
    private static final long ACTIVE_BYTES_PER_SECOND = 512 << 10;

    /** A pause between two bursts of work is no reason to shrink the heap. */
    private static final long PAUSE_MILLIS = 30_000;

    /** Under a light load, G1 may grow the heap again right after each collection. */
    private static final long COLLECTION_SPACING_MILLIS = 60_000;

    /** Less growth is not worth a full collection, in an idle and in a lightly loaded process. */
    private static final long IDLE_GROWTH_BYTES = 8 << 20;

    private static final long ACTIVE_GROWTH_BYTES = 24 << 20;

    /** A fuller heap takes too long to collect. G1 shrinks it by its periodic marking. */
    private static final long MAX_USED_BYTES = 640 << 20;

    private final HeapSize heap;
    private long windowStartMillis;
    private long allocatedBeforeWindow;
    private long busyMillis;
    private long activeMillis;
    private long collectedMillis;
    private long committedAfterShrinking;
    private long committedAfterCollection;

    /** The heap as the operating system sees it. */
    public interface HeapSize {

        /** That of this JVM. */
        static HeapSize ofThisJvm() {
            return new JvmHeapMonitor();
        }

        /** All that has been allocated so far. */
        long allocatedBytes();

        /** What the heap has taken from the operating system. */
        long committedBytes();

        /** How much of that is in use, with garbage. */
        long usedBytes();

        /** Runs a full collection, which leaves as much free space as usual. */
        void collect();

        /** Runs a full collection that leaves hardly any free space. */
        void shrink();
    }

    /** A trimmer for a process that is still busy with its start. */
    public HeapTrimmer(HeapSize heap) {
        this.heap = heap;
        this.allocatedBeforeWindow = heap.allocatedBytes();
    }

    /**
     * Looks at the heap. To be called every few seconds, or more often.
     *
     * @param nowMillis monotonic time since the trimmer was created
     */
    public void check(long nowMillis) {
        long window = nowMillis - windowStartMillis;
        if (window < WINDOW_MILLIS) {
            return;
        }
        long allocated = heap.allocatedBytes();
        long bytesPerSecond = (allocated - allocatedBeforeWindow) * 1000 / window;
        windowStartMillis = nowMillis;
        allocatedBeforeWindow = allocated;
        busyMillis = bytesPerSecond > BUSY_BYTES_PER_SECOND ? nowMillis : busyMillis;
        activeMillis = bytesPerSecond > ACTIVE_BYTES_PER_SECOND ? nowMillis : activeMillis;
        if (nowMillis - busyMillis < PAUSE_MILLIS || heap.usedBytes() > MAX_USED_BYTES) {
            return;
        }
        long committed = heap.committedBytes();
        // The collector may have shrunk the heap by itself, as after caches were emptied.
        committedAfterShrinking = Math.min(committedAfterShrinking, committed);
        committedAfterCollection = Math.min(committedAfterCollection, committed);
        if (nowMillis - activeMillis >= PAUSE_MILLIS
                && committed > committedAfterShrinking + IDLE_GROWTH_BYTES) {
            heap.shrink();
            committedAfterShrinking = heap.committedBytes();
            committedAfterCollection = committedAfterShrinking;
        } else if (nowMillis - collectedMillis >= COLLECTION_SPACING_MILLIS
                && committed > committedAfterCollection + ACTIVE_GROWTH_BYTES) {
            // Without free space, G1 would mark the heap again and again.
            heap.collect();
            collectedMillis = nowMillis;
            committedAfterCollection = heap.committedBytes();
        }
    }
}
