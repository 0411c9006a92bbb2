package io.tempo.cost;

import com.sun.management.ThreadMXBean;

import io.tempo.cost.Cost.Count;

import java.lang.management.ManagementFactory;
import java.util.EnumMap;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.function.LongSupplier;

/**
 * Counts the work of all threads of this JVM, and charges it to stages. Any thread may count. Only
 * the task that the simulation is running may use the other methods.
 */
final class Meter {

    private static final ThreadMXBean THREADS = (ThreadMXBean) ManagementFactory.getThreadMXBean();
    private static final AtomicLongArray COUNTED = new AtomicLongArray(Count.values().length);
    private static final Map<Stage, Cost> STAGES = new EnumMap<>(Stage.class);

    private static Cost charged = Cost.NONE;

    private static LongSupplier excluded = () -> 0;

    private Meter() {}

    /** Leaves out a part of the allocation, given as its bytes so far. */
    static void exclude(LongSupplier allocatedBytes) {
        excluded = allocatedBytes;
    }

    static void count(Count count, long amount) {
        COUNTED.addAndGet(count.ordinal(), amount);
    }

    /** Starts a section. Sections may be nested; the inner one's work is charged only once. */
    static Cost begin() {
        return uncharged();
    }

    /** Ends the section for which {@link #begin} has returned {@code began}. */
    static void charge(Stage stage, Cost began) {
        Cost cost = uncharged().minus(began);
        charged = charged.plus(cost);
        STAGES.merge(stage, cost, Cost::plus);
    }

    /** Returns what a stage was charged since the last call. */
    static Cost take(Stage stage) {
        Cost cost = STAGES.remove(stage);
        return cost == null ? Cost.NONE : cost;
    }

    static Cost takeAll() {
        Cost all = STAGES.values().stream().reduce(Cost.NONE, Cost::plus);
        STAGES.clear();
        return all;
    }

    /** The bytes that the calling thread has allocated. */
    static long ownAllocation() {
        return THREADS.getCurrentThreadAllocatedBytes();
    }

    private static Cost uncharged() {
        long allocated = THREADS.getTotalThreadAllocatedBytes() - excluded.getAsLong();
        return Cost.of(count ->
                (count == Count.ALLOCATED_BYTES ? allocated : 0)
                        + COUNTED.get(count.ordinal())
                        - charged.get(count));
    }
}
