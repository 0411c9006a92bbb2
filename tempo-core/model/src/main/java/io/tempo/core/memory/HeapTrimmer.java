package io.tempo.core.memory;

/**
 * Returns unused heap to the operating system while a process has little to do. Collectors keep
 * much free space and garbage, which saves CPU time at high rates but would be a third of a small
 * server's memory. Not thread-safe.
 */
public final class HeapTrimmer {

    private static final long WINDOW_MILLIS = 10_000;

    /**
     * The allocation rate of a busy process, which ingest reaches at about 1,000 spans per second.
     */
    private static final long BUSY_BYTES_PER_SECOND = 12 << 20;

    /**
     * The allocation rate of an active process: more than periodic tasks, probes and scrapes cause.
     */
    private static final long ACTIVE_BYTES_PER_SECOND = 512 << 10;

    /**
     * How long a process must be quiet, so that a pause between two bursts does not shrink the
     * heap.
     */
    private static final long PAUSE_MILLIS = 30_000;

    /**
     * The least time between two collections. Under a light load, G1 may grow the heap again right
     * after each.
     */
    private static final long COLLECTION_SPACING_MILLIS = 60_000;

    /**
     * The heap growth that justifies a full collection, in an idle and in a lightly loaded process.
     */
    private static final long IDLE_GROWTH_BYTES = 8 << 20;

    private static final long ACTIVE_GROWTH_BYTES = 24 << 20;

    /**
     * The most used heap that is collected explicitly. More would take too long, and G1's periodic
     * marking shrinks it.
     */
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

        /** Returns the heap of this JVM. */
        static HeapSize ofThisJvm() {
            return new JvmHeapMonitor();
        }

        /** Returns the total bytes that have been allocated so far. */
        long allocatedBytes();

        /** Returns the memory that the heap has taken from the operating system. */
        long committedBytes();

        /** Returns how much of the committed heap is in use, including garbage. */
        long usedBytes();

        /** Runs a full collection, which leaves as much free space as usual. */
        void collect();

        /** Runs a full collection that leaves hardly any free space. */
        void shrink();
    }

    /** Creates a trimmer for a process that is still starting. */
    public HeapTrimmer(HeapSize heap) {
        this.heap = heap;
        this.allocatedBeforeWindow = heap.allocatedBytes();
    }

    /**
     * Checks the heap, and trims it if that is due. Call it at least every few seconds.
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
