package io.tempo.core.memory;

/**
 * The number of processors that thread pools and concurrent tasks are sized for. A container
 * without a CPU limit sees all processors of its node. More tasks than the heap can hold would only
 * wait for each other's memory, and each thread takes memory outside the heap.
 */
public final class UsableProcessors {

    private static final long HEAP_BYTES_PER_PROCESSOR = 256 << 20;
    private static final int WITH_ANY_HEAP = 4;

    private UsableProcessors() {}

    /**
     * Returns the JVM's processors, but at most one per 256 MiB of maximum heap, or four if that is
     * more.
     */
    public static int count() {
        Runtime jvm = Runtime.getRuntime();
        return count(jvm.availableProcessors(), jvm.maxMemory());
    }

    static int count(int available, long heapBytes) {
        long affordable = Math.max(WITH_ANY_HEAP, heapBytes / HEAP_BYTES_PER_PROCESSOR);
        return (int) Math.min(available, affordable);
    }
}
