package io.tempo.core.memory;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;

@Timeout(300)
final class MemoryPoolTest {

    private final SimpleMeterRegistry metrics = new SimpleMeterRegistry();
    private final MemoryPool pool = new MemoryPool(3200, 1600, metrics);
    private final QueryMemory queries = pool.queries();
    private final MemoryAccount ingest = pool.account("ingest", 2000);

    /** A job of a new query, which must get its memory without waiting. */
    private MemoryReservation job(MemoryCategory category, long bytes) {
        MemoryReservation job = queries.open("t").reserve(category);
        job.awaitSet(category, bytes, () -> {}, () -> true);
        return job;
    }

    /** Returns once the scan is waiting. If it fails, it releases its memory as a job does. */
    private static CompletableFuture<Void> waitFor(MemoryReservation job, long bytes)
            throws InterruptedException {
        CountDownLatch waits = new CountDownLatch(1);
        CompletableFuture<Void> granted =
                CompletableFuture.runAsync(
                        () ->
                                job.awaitSet(
                                        MemoryCategory.SCAN, bytes, waits::countDown, () -> false),
                        Thread::startVirtualThread);
        waits.await();
        return granted.whenComplete((_, failure) -> {
            if (failure != null) {
                job.close();
            }
        });
    }

    @Test
    void cachesGiveWayToAccountsAndJobsAndGrowAgain() {
        AtomicLong cache = new AtomicLong();
        pool.addCache(1600, cache::set);
        assertThat(ingest.tryAcquire(2000)).isTrue();
        pool.rebalance();
        assertThat(cache.get()).isBetween(1100L, 1200L);

        try (MemoryReservation _ = job(MemoryCategory.SCAN, 1200)) {
            assertThat(cache).as("before the job allocates").hasValue(400);
        }
        ingest.release(2000);
        pool.rebalance();
        assertThat(cache).hasValue(1600);
    }

    @Test
    void whileIngestIsBehindOnlyOneScanRunsAndLookupsGoOn() throws Exception {
        AtomicBoolean behind = new AtomicBoolean(true);
        pool.yieldToIngest(behind::get);
        job(MemoryCategory.SCAN, 10);

        CompletableFuture<Void> second =
                waitFor(queries.open("t").reserve(MemoryCategory.SCAN), 10);
        job(MemoryCategory.LOOKUP, 10);
        assertThat(second).isNotDone();

        behind.set(false);
        pool.rebalance();
        second.get();
    }

    @Test
    void inAFullHeapWaitingJobsGiveUpEvenSmallReservations() throws Exception {
        MemoryReservation first = job(MemoryCategory.SCAN, 10);
        MemoryReservation second = job(MemoryCategory.SCAN, 10);
        pool.setHeapFull(true);
        CompletableFuture<Void> ofFirst = waitFor(first, 20);
        CompletableFuture<Void> ofSecond = waitFor(second, 20);

        queries.relieve();

        ofFirst.get();
        assertThatThrownBy(ofSecond::get).hasRootCauseMessage("another job needs the memory");
        assertThat(second.isRevoked()).isTrue();
    }

    @Test
    void queriesNeverTakeFromTheLimitOfIngest() {
        job(MemoryCategory.SCAN, 3200);

        assertThat(ingest.tryAcquire(2000)).isTrue();
        assertThat(ingest.tryAcquire(1)).isFalse();
        assertThat(
                        metrics.get("tempo_memory_refusals")
                                .tag("use", "ingest")
                                .functionCounter()
                                .count())
                .isOne();
        assertThat(metrics.get("tempo_memory_reserved_bytes").tag("use", "jobs").gauge().value())
                .isEqualTo(3200);
    }

    @Test
    void lookupsAndShortQueriesPassScansThatWait() throws Exception {
        MemoryReservation first = job(MemoryCategory.SCAN, 1200);
        job(MemoryCategory.SCAN, 1200);
        QueryAccount slow = queries.open("t");
        slow.computed(TimeUnit.SECONDS.toNanos(5));
        CompletableFuture<Void> ofSlow = waitFor(slow.reserve(MemoryCategory.SCAN), 1000);
        MemoryReservation quick = queries.open("t").reserve(MemoryCategory.SCAN);
        CompletableFuture<Void> ofQuick = waitFor(quick, 1000);

        job(MemoryCategory.LOOKUP, 500).close();
        first.close();
        ofQuick.get();
        assertThat(slow.peakBytes()).isZero();

        quick.close();
        ofSlow.get();
    }

    @Test
    void aWaitingJobGivesItsMemoryToTheLeader() throws Exception {
        MemoryReservation other = job(MemoryCategory.SCAN, 1000);
        MemoryReservation leader = job(MemoryCategory.SCAN, 2000);
        CompletableFuture<Void> ofOther = waitFor(other, 3000);

        leader.awaitSet(MemoryCategory.SCAN, 3000, () -> {}, () -> false);

        assertThatThrownBy(ofOther::get).hasRootCauseMessage("another job needs the memory");
        assertThat(other.isRevoked()).isTrue();
        assertThat(queries.used()).isEqualTo(3000);
    }

    @Test
    void aRefusalSaysWhetherARetryCanHelp() {
        assertThat(ingest.tryAcquire(2000)).isTrue();

        for (long bytes : List.of(3000L, 4000L)) {
            assertThatThrownBy(() -> job(MemoryCategory.SCAN, bytes))
                    .hasMessageContaining("-Xmx")
                    .isInstanceOfSatisfying(
                            MemoryRefusedException.class,
                            e -> assertThat(e.isRetryable()).isEqualTo(bytes == 3000));
        }
        job(MemoryCategory.SCAN, 1200);
    }

    @Test
    void theLargestQueryIsEndedAndNotTheOneThatAsks() throws Exception {
        assertThat(ingest.tryAcquire(1200)).isTrue();
        QueryAccount large = queries.open("t");
        MemoryReservation answer = large.reserve(MemoryCategory.ANSWER);
        answer.force(1800);
        CompletableFuture<Void> small =
                waitFor(queries.open("t").reserve(MemoryCategory.SCAN), 1700);
        assertThatThrownBy(large::check).hasMessageContaining("largest query");
        pool.rebalance();
        answer.close();
        large.close();
        pool.rebalance();

        small.get();
    }

    @Test
    void theAnswersOfOnePageWaitForEachOtherWhileIngestIsFull() throws Exception {
        assertThat(ingest.tryAcquire(2000)).isTrue();
        QueryAccount first = queries.open("t");
        MemoryReservation oldest = first.reserve(MemoryCategory.ANSWER);
        MemoryReservation second = queries.open("t").reserve(MemoryCategory.ANSWER);
        MemoryReservation third = queries.open("t").reserve(MemoryCategory.ANSWER);
        assertThat(second.awaitAnswer(600, () -> {})).isTrue();
        assertThat(oldest.awaitAnswer(800, () -> {})).as("the oldest never waits").isTrue();

        CountDownLatch waits = new CountDownLatch(1);
        CompletableFuture<Boolean> granted =
                CompletableFuture.supplyAsync(() -> third.awaitAnswer(500, waits::countDown));
        waits.await();
        assertThat(granted).isNotDone();
        oldest.close();
        first.close();
        assertThat(granted.get()).isTrue();
    }

    @Test
    void greedyTenantsLeaveRoomForTheAnswersOfOthers() {
        assertThat(answerAll("a")).isEqualTo(1200);
        assertThat(answerAll("b")).isEqualTo(300);
        assertThat(answerAll("c")).isEqualTo(75);
    }

    private long answerAll(String tenant) {
        long bytes = 0;
        while (queries.open(tenant).reserve(MemoryCategory.ANSWER).trySet(1)) {
            bytes++;
        }
        return bytes;
    }
}
