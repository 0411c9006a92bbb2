package io.tempo.app.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tempo.core.block.merge.BlockMerger;
import io.tempo.core.config.Target;
import io.tempo.core.server.MemoryBudget;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

import java.util.EnumMap;
import java.util.List;
import java.util.Map;

class HeapBudgetsTest {

    private static final long HEAP = 640L << 20;
    private static final List<MemoryShare> GUARANTEED =
            List.of(
                    MemoryShare.REQUEST_BODIES,
                    MemoryShare.ANSWERS,
                    MemoryShare.SERIES,
                    MemoryShare.GENERATOR_INPUT);

    private final Map<MemoryShare, Long> cacheLimits = new EnumMap<>(MemoryShare.class);

    private HeapBudgets withCaches(Target target, boolean multitenant) {
        HeapBudgets heap = new HeapBudgets(target, multitenant, HEAP, new SimpleMeterRegistry());
        for (MemoryShare share : MemoryShare.values()) {
            if (share.name().endsWith("_CACHE")) {
                heap.addCache(share, bytes -> cacheLimits.put(share, bytes));
            }
        }
        return heap;
    }

    /** Fills what may always be filled, and returns its bytes. */
    private static long fill(HeapBudgets heap) {
        long bytes = heap.bytes(MemoryShare.LIVE_COLUMNS);
        heap.countLiveColumns(() -> heap.bytes(MemoryShare.LIVE_COLUMNS));
        for (MemoryShare share : GUARANTEED) {
            MemoryBudget budget = heap.budget(share);
            assertThat(budget.tryAcquire(budget.limit())).isTrue();
            assertThat(heap.budget(share).tryAcquire(1)).as("made once").isFalse();
            bytes += budget.limit();
        }
        return bytes;
    }

    @ParameterizedTest
    @CsvSource({
        "ALL, false, 78",
        "ALL, true, 89",
        "DISTRIBUTOR, true, 25",
        "LIVE_STORE, true, 75",
        "QUERY_FRONTEND, true, 73",
        "QUERIER, true, 73",
        "METRICS_GENERATOR, true, 50",
        "BLOCK_BUILDER, true, 9",
        "BACKEND_SCHEDULER, true, 9",
        "BACKEND_WORKER, true, 39"
    })
    void whatCanBeFullAtTheSameTimeFitsTheHeap(Target target, boolean multitenant, int percent) {
        HeapBudgets heap = withCaches(target, multitenant);
        long bytes = fill(heap);
        if (target == Target.ALL || target == Target.BACKEND_WORKER) {
            bytes += heap.reserveForJob(BlockMerger.DEFAULT_MEMORY_BYTES);
        }
        try (var _ = heap.tables().take(heap.tables().free(), () -> false)) {
            heap.rebalance();
            bytes += heap.tables().used();
            bytes += cacheLimits.values().stream().mapToLong(Long::longValue).sum();
        }
        assertThat(100 * bytes / HEAP).isEqualTo(percent).isLessThan(90);
    }

    @ParameterizedTest
    @EnumSource(names = {"ALL", "BACKEND_WORKER"})
    void anIdleProcessHasRoomForAnIndexJob(Target target) {
        HeapBudgets heap = withCaches(target, true);
        long wanted = 2 * heap.bytes(MemoryShare.INDEXING);
        assertThat(heap.reserveForJob(wanted)).isEqualTo(wanted);
    }

    @Test
    void aMergeGetsLessWhileTheHeapIsShortAndCachesGiveWayToIt() {
        HeapBudgets heap = withCaches(Target.ALL, false);
        long wanted = BlockMerger.DEFAULT_MEMORY_BYTES;
        heap.countLiveColumns(() -> heap.bytes(MemoryShare.LIVE_COLUMNS) / 2);

        assertThat(heap.reserveForJob(wanted)).isEqualTo(wanted);
        heap.rebalance();
        assertThat(cacheLimits.get(MemoryShare.COLUMN_CACHE)).isLessThan(HEAP / 8);

        fill(heap);
        assertThat(heap.reserveForJob(wanted)).isBetween(HEAP / 40, wanted / 3);
        assertThat(heap.reserveForJob(0)).isZero();
    }

    @Test
    void aJobIsInterruptedWhenOthersNeedItsMemoryAndGetsLessForAWhile() {
        HeapBudgets heap = withCaches(Target.ALL, false);
        long wanted = BlockMerger.DEFAULT_MEMORY_BYTES;
        assertThat(heap.reserveForJob(wanted)).isEqualTo(wanted);
        heap.rebalance();
        assertThat(Thread.interrupted()).isFalse();

        fill(heap);
        heap.rebalance();
        assertThat(Thread.interrupted()).isTrue();
        heap.rebalance();
        assertThat(Thread.interrupted()).as("once").isFalse();

        assertThat(heap.reserveForJob(wanted)).isEqualTo(HEAP / 40);
        heap.rebalance();
        assertThat(Thread.interrupted()).as("a job keeps its minimum").isFalse();

        heap.countLiveColumns(() -> 0);
        GUARANTEED.forEach(share -> heap.budget(share).release(heap.bytes(share)));
        assertThat(heap.reserveForJob(wanted)).isBetween(wanted / 2, wanted * 2 / 3);
        for (int i = 0; i < 10_000; i++) {
            heap.rebalance();
        }
        assertThat(heap.reserveForJob(wanted)).isEqualTo(wanted);
    }

    @Test
    void aJobAlsoGivesWayToScansThatBeganWhileMemoryWasFree() {
        HeapBudgets heap = withCaches(Target.ALL, false);
        heap.reserveForJob(BlockMerger.DEFAULT_MEMORY_BYTES);
        try (var _ = heap.tables().take(heap.tables().free(), () -> false)) {
            heap.rebalance();
            assertThat(Thread.interrupted()).isFalse();

            heap.countLiveColumns(() -> HEAP / 8);
            heap.rebalance();
            assertThat(Thread.interrupted()).isTrue();
        }
    }

    @Test
    void cachesGiveWayAndGrowAgain() {
        HeapBudgets heap = withCaches(Target.ALL, false);
        heap.countLiveColumns(() -> heap.bytes(MemoryShare.LIVE_COLUMNS));
        heap.rebalance();
        assertThat(cacheLimits).containsEntry(MemoryShare.COLUMN_CACHE, HEAP / 8);

        fill(heap);
        heap.rebalance();
        assertThat(cacheLimits.get(MemoryShare.COLUMN_CACHE)).isLessThan(HEAP / 16);

        GUARANTEED.forEach(share -> heap.budget(share).release(heap.bytes(share)));
        heap.rebalance();
        assertThat(cacheLimits).containsEntry(MemoryShare.COLUMN_CACHE, HEAP / 8);
    }
}
