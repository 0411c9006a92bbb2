package io.tempo.core.memory;

/** Reports the actual heap usage, as the garbage collector sees it. */
public interface HeapMonitor {

    /** The heap of this JVM. */
    static HeapMonitor ofThisJvm() {
        return new JvmHeapMonitor();
    }

    /** Room for long-lived objects: the old generation, or the heap if it has no fixed one. */
    long oldCapacityBytes();

    /** How much of that was in use after its last collection, or now if that is less. */
    long oldLiveBytes();

    /**
     * How much of that is in use now, with garbage, if the collector frees it beside the
     * application. Otherwise 0, since such a collector waits until it is full.
     */
    long oldUncollectedBytes();

    /** The time for which collections have paused the application so far. */
    long pausedMillis();

    /** Runs a full collection. */
    void collect();
}
