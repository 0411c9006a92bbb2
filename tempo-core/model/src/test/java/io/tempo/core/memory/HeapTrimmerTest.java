package io.tempo.core.memory;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

import java.util.ArrayList;
import java.util.List;

final class HeapTrimmerTest {

    private static final long MIB = 1 << 20;

    private final TestHeap heap = new TestHeap();
    private final HeapTrimmer trimmer = new HeapTrimmer(heap);
    private long nowMillis;

    private static final class TestHeap implements HeapTrimmer.HeapSize {
        final List<String> calls = new ArrayList<>();
        long allocated;
        long committed = 200 * MIB;
        long used = 30 * MIB;

        @Override
        public long allocatedBytes() {
            return allocated;
        }

        @Override
        public long committedBytes() {
            return committed;
        }

        @Override
        public long usedBytes() {
            return used;
        }

        @Override
        public void collect() {
            calls.add("collect");
            committed = 2 * used;
        }

        @Override
        public void shrink() {
            calls.add("shrink");
            committed = used;
        }
    }

    private void pass(int seconds, long bytesPerSecond) {
        for (int i = 0; i < seconds; i++) {
            heap.allocated += bytesPerSecond;
            nowMillis += 1000;
            trimmer.check(nowMillis);
        }
    }

    @Test
    void busyProcessIsNotCollectedEvenBetweenBursts() {
        for (int burst = 0; burst < 10; burst++) {
            pass(10, 100 * MIB);
            pass(20, 0);
        }
        assertThat(heap.calls).isEmpty();
    }

    @Test
    void idleProcessShrinksOnceAfterEachLoad() {
        pass(3600, 1000);
        assertThat(heap.calls).containsExactly("shrink");
        heap.committed = 500 * MIB;
        pass(60, 100 * MIB);
        pass(3600, 1000);
        assertThat(heap.calls).containsExactly("shrink", "shrink");
    }

    @Test
    void lightLoadIsCollectedOnlyWhenTheHeapHasGrown() {
        pass(600, 2 * MIB);
        assertThat(heap.calls).containsExactly("collect");
        heap.committed += 30 * MIB;
        pass(600, 2 * MIB);
        assertThat(heap.calls).containsExactly("collect", "collect");
    }

    @Test
    void heapThatKeepsGrowingIsCollectedOnceAMinute() {
        for (int i = 0; i < 30; i++) {
            heap.committed += 50 * MIB;
            pass(10, 2 * MIB);
        }
        assertThat(heap.calls).hasSize(5);
    }

    @Test
    void largeHeapIsLeftToItsCollector() {
        heap.committed = 4000 * MIB;
        heap.used = 2000 * MIB;
        pass(600, 0);
        assertThat(heap.calls).isEmpty();
    }
}
