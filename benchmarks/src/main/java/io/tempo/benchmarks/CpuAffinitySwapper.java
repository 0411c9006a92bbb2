package io.tempo.benchmarks;

import static java.lang.foreign.ValueLayout.ADDRESS;
import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import com.google.common.util.concurrent.Uninterruptibles;

import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemorySegment;
import java.lang.invoke.MethodHandle;
import java.time.Duration;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;

/**
 * Gives each of two groups of processes half of the processors, and swaps the halves several times
 * a second. The processors of a virtual machine can differ in speed by a tenth for many seconds,
 * and Linux leaves a busy thread where it is. Linux only.
 */
final class CpuAffinitySwapper implements AutoCloseable {

    private static final Duration INTERVAL = Duration.ofMillis(100);

    /** The size of glibc's {@code cpu_set_t}. */
    private static final int MASK_WORDS = 16;

    private static final MethodHandle GET_AFFINITY = function("sched_getaffinity");
    private static final MethodHandle SET_AFFINITY = function("sched_setaffinity");

    private final List<List<ProcessHandle>> groups;
    private final BitSet all = allowedProcessors();
    private final Thread swapper;

    CpuAffinitySwapper(List<ProcessHandle> one, List<ProcessHandle> other) {
        groups = List.of(one, other);
        swapper = Thread.ofPlatform().daemon().start(this::swapUntilClosed);
    }

    private void swapUntilClosed() {
        // With one processor, both halves are that one.
        int[] ids = all.stream().toArray();
        List<BitSet> halves = List.of(new BitSet(), new BitSet());
        Arrays.stream(ids, 0, Math.ceilDiv(ids.length, 2)).forEach(halves.getFirst()::set);
        Arrays.stream(ids, ids.length / 2, ids.length).forEach(halves.getLast()::set);
        try {
            for (int turn = 0; ; turn++) {
                restrict(groups.getFirst(), halves.get(turn % 2));
                restrict(groups.getLast(), halves.get((turn + 1) % 2));
                Thread.sleep(INTERVAL);
            }
        } catch (InterruptedException closed) {
            groups.forEach(group -> restrict(group, all));
        }
    }

    private static BitSet allowedProcessors() {
        try (Arena arena = Arena.ofConfined()) {
            MemorySegment mask = arena.allocate(JAVA_LONG, MASK_WORDS);
            if (call(GET_AFFINITY, 0, mask) != 0) {
                throw new IllegalStateException("cannot read which processors may be used");
            }
            return BitSet.valueOf(mask.toArray(JAVA_LONG));
        }
    }

    private static void restrict(List<ProcessHandle> processes, BitSet processors) {
        try (Arena arena = Arena.ofConfined()) {
            MemorySegment mask =
                    arena.allocateFrom(
                            JAVA_LONG, Arrays.copyOf(processors.toLongArray(), MASK_WORDS));
            for (ProcessHandle process : processes) {
                for (String thread : ProcessCost.threadIds(process)) {
                    // This fails only for a thread that has ended meanwhile.
                    call(SET_AFFINITY, Integer.parseInt(thread), mask);
                }
            }
        }
    }

    @SuppressWarnings("restricted")
    private static MethodHandle function(String name) {
        Linker linker = Linker.nativeLinker();
        return linker.downcallHandle(
                linker.defaultLookup().findOrThrow(name),
                FunctionDescriptor.of(JAVA_INT, JAVA_INT, JAVA_LONG, ADDRESS));
    }

    private static int call(MethodHandle function, int thread, MemorySegment mask) {
        try {
            return (int) function.invokeExact(thread, mask.byteSize(), mask);
        } catch (Throwable e) {
            throw new AssertionError("a native function throws nothing", e);
        }
    }

    /** Lets all processes use all processors again. */
    @Override
    public void close() {
        swapper.interrupt();
        Uninterruptibles.joinUninterruptibly(swapper);
    }
}
