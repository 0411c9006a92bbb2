package io.tempo.core.memory;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;

import org.junit.jupiter.api.Test;

import java.util.concurrent.CancellationException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;

final class HeapCircuitBreakerTest {

    private final SimpleMeterRegistry metrics = new SimpleMeterRegistry();
    private final MemoryPool pool = new MemoryPool(800, 100, metrics);
    private final TestHeap heap = new TestHeap();
    private final AtomicBoolean stalled = new AtomicBoolean();
    private final HeapCircuitBreaker breaker =
            new HeapCircuitBreaker(pool, heap, () -> stalled.set(true), metrics);
    private long nowMillis;

    private static final class TestHeap implements HeapMonitor {
        long reachable;
        long measured;
        long uncollected;
        long paused;

        @Override
        public long oldCapacityBytes() {
            return 1000;
        }

        @Override
        public long oldLiveBytes() {
            return measured;
        }

        @Override
        public long oldUncollectedBytes() {
            return uncollected;
        }

        @Override
        public long pausedMillis() {
            return paused;
        }

        @Override
        public void collect() {
            measured = reachable;
        }
    }

    private void pass(int seconds, long pausedMillisEach) {
        for (int i = 0; i < seconds; i++) {
            heap.paused += pausedMillisEach;
            nowMillis += 1000;
            breaker.check(nowMillis);
        }
    }

    @Test
    void aFullHeapEmptiesTheCachesThenStopsScansThenEndsTheLargestQuery() {
        AtomicLong cache = new AtomicLong();
        pool.addCache(160, cache::set);
        QueryAccount small = pool.queries().open("t");
        QueryAccount large = pool.queries().open("t");
        large.reserve(MemoryCategory.SCAN).force(250);
        Runnable scan =
                () ->
                        small.reserve(MemoryCategory.SCAN)
                                .awaitSet(MemoryCategory.SCAN, 1, () -> {}, () -> true);
        heap.reachable = 970;
        heap.collect();

        pass(1, 0);
        assertThat(cache).hasValue(0);
        assertThatThrownBy(scan::run).as("it would wait").isInstanceOf(CancellationException.class);
        assertThat(large.isEnded()).isFalse();

        pass(1, 0);
        assertThat(large.isEnded()).isTrue();

        heap.reachable = 300;
        pass(2, 0);
        assertThat(small.isEnded()).isFalse();
        assertThat(cache).hasValue(160);
        scan.run();
    }

    @Test
    void aQueryThatHoldsLittleGoesOnOneJobAtATime() {
        QueryAccount query = pool.queries().open("t");
        Runnable scan =
                () ->
                        query.reserve(MemoryCategory.SCAN)
                                .awaitSet(MemoryCategory.SCAN, 10, () -> {}, () -> true);
        heap.reachable = 970;
        heap.collect();
        pass(3, 0);

        scan.run();
        assertThatThrownBy(scan::run).as("it would wait").isInstanceOf(CancellationException.class);
        assertThat(query.isEnded()).isFalse();
    }

    @Test
    void whileGarbageFillsTheHeapScansRunOneAtATimeAndTheCachesStay() {
        AtomicLong cache = new AtomicLong();
        pool.addCache(160, cache::set);
        QueryAccount query = pool.queries().open("t");
        Runnable scan =
                () ->
                        query.reserve(MemoryCategory.SCAN)
                                .awaitSet(MemoryCategory.SCAN, 10, () -> {}, () -> true);
        heap.uncollected = 880;
        pass(1, 0);

        scan.run();
        assertThatThrownBy(scan::run).as("it would wait").isInstanceOf(CancellationException.class);
        assertThat(cache).hasValue(160);

        heap.uncollected = 400;
        pass(1, 0);
        scan.run();
    }

    @Test
    void aConcurrentCollectorGetsTimeToMarkBeforeAFullCollection() {
        heap.reachable = 400;
        heap.uncollected = 950;
        for (int round = 0; round < 3; round++) {
            heap.measured = 950;
            pass(4, 0);
            assertThat(heap.measured).as("nothing was collected").isEqualTo(950);
            heap.measured = 600;
            pass(1, 0);
        }

        heap.measured = 950;
        pass(6, 0);
        assertThat(heap.measured).isEqualTo(400);
    }

    @Test
    void onlyAWholeMinuteOfCollectionsIsAStall() {
        pass(300, 800);
        pass(50, 980);
        pass(10, 0);
        pass(50, 980);
        assertThat(stalled).isFalse();

        pass(20, 980);
        assertThat(stalled).isTrue();
    }
}
