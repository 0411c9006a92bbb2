package io.tempo.querier.frontend;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tempo.core.memory.MemoryRefusedException;
import io.tempo.core.model.TenantId;
import io.tempo.core.model.TraceId;
import io.tempo.core.search.AnswerTooLargeException;
import io.tempo.core.search.TraceMatch;
import io.tempo.core.storage.blocks.BlockStore;
import io.tempo.core.storage.blocks.CompactedBlock;
import io.tempo.core.tasks.OutcomeCounter;
import io.tempo.core.testing.Eventually;
import io.tempo.core.traceql.engine.TraceQlEvaluationException;
import io.tempo.core.traceql.metrics.Series;
import io.tempo.querier.Querier;
import io.tempo.querier.TestQueriers;
import io.tempo.querier.frontend.context.Caller;
import io.tempo.querier.frontend.context.ExplainListener;
import io.tempo.querier.frontend.context.QueryContext;
import io.tempo.querier.frontend.context.QueryTimeoutException;
import io.tempo.querier.frontend.queue.JobQueue;
import io.tempo.querier.frontend.queue.LocalWorkers;
import io.tempo.querier.frontend.queue.LostJobException;
import io.tempo.querier.frontend.queue.QueueFullException;
import io.tempo.querier.job.Job;
import io.tempo.querier.job.JobControl;
import io.tempo.querier.job.JobResult;
import io.tempo.querier.job.JobRunner;
import io.tempo.querier.job.JobWorkStats;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;

@Timeout(300)
final class QueryFrontendTest {

    private static void with(FrontendKit kit, JobRunner runner, int width, Body body)
            throws Exception {
        LocalWorkers workers = new LocalWorkers(kit.queue, runner, width, width, 0);
        try {
            body.run();
        } finally {
            kit.queue.close();
            workers.close();
        }
        assertThat(kit.answers.used()).as("memory is given back").isZero();
    }

    private interface Body {
        void run() throws Exception;
    }

    private static SearchAnswer search(FrontendKit kit, QueryContext query, String text, int limit)
            throws InterruptedException {
        return kit.frontend.search(
                query, FrontendKit.search(text, limit), PartialResultListener.unwanted());
    }

    @Test
    void oneQuerierAndManyFindTheSame() throws Exception {
        List<String> answers = new ArrayList<>();
        for (int width : new int[] {1, 2, 7}) {
            FrontendKit kit = new FrontendKit();
            with(
                    kit,
                    TestQueriers.of(kit.store),
                    width,
                    () -> {
                        answers.add(kit.searchText("{ status = error }", 15));
                        answers.add(kit.seriesText("{ } | sum_over_time(span.ratio) by (kind)"));
                    });
        }
        assertThat(answers.get(0)).isEqualTo(answers.get(2)).isEqualTo(answers.get(4));
        assertThat(answers.get(1))
                .isEqualTo(answers.get(3))
                .isEqualTo(answers.get(5))
                .contains("kind");
    }

    @Test
    void everySpanIsCountedOnce() throws Exception {
        FrontendKit kit = new FrontendKit();
        with(
                kit,
                TestQueriers.of(kit.store),
                2,
                () -> {
                    MetricsAnswer answer =
                            kit.frontend.metrics(
                                    FrontendKit.query(),
                                    FrontendKit.series("{ } | count_over_time()"),
                                    0,
                                    PartialResultListener.unwanted());
                    double sum = 0;
                    for (double value : answer.series().getFirst().values()) {
                        sum += value;
                    }
                    assertThat(sum).isEqualTo(FrontendKit.SPANS);
                    assertThat(answer.work().completedJobs()).isEqualTo(answer.work().jobs());
                    assertThat(answer.work().work().spans()).isEqualTo(FrontendKit.SPANS);
                });
    }

    @Test
    void olderBlocksAreLeftOutOnceEnoughIsFound() throws Exception {
        FrontendKit kit = new FrontendKit();
        AtomicInteger done = new AtomicInteger();
        Querier querier = TestQueriers.of(kit.store);
        // A job begins when what was found before is known.
        Semaphore go = new Semaphore(1);
        with(
                kit,
                (job, control) -> {
                    go.acquireUninterruptibly();
                    done.incrementAndGet();
                    return querier.run(job, control);
                },
                1,
                () -> {
                    SearchAnswer answer =
                            kit.frontend.search(
                                    FrontendKit.query(),
                                    FrontendKit.search("{ }", 3),
                                    soFar -> go.release());
                    assertThat(answer.traces())
                            .extracting(TraceMatch::startNanos)
                            .isSortedAccordingTo((a, b) -> Long.compare(b, a))
                            .hasSize(3);
                    assertThat(answer.work().jobs()).isGreaterThanOrEqualTo(FrontendKit.BLOCKS);
                    assertThat(answer.work().completedJobs()).isEqualTo(answer.work().jobs());
                });
        assertThat(done.get()).isLessThan(FrontendKit.BLOCKS);
    }

    @Test
    void aJobThatFindsDataUnreadableIsDoneAgainThenReported() throws Exception {
        FrontendKit kit = new FrontendKit();
        Querier querier = TestQueriers.of(kit.store);
        with(
                kit,
                (job, control) -> {
                    JobResult result = querier.run(job, control);
                    return job.scope().toString().contains("00000004")
                            ? new JobResult(
                                    result.answer(),
                                    result.work().withUnreadable(List.of("block 4 is away")))
                            : result;
                },
                2,
                () -> {
                    SearchAnswer answer = search(kit, FrontendKit.query(), "{ }", 1000);
                    assertThat(answer.work().caveats().missing()).containsExactly("block 4 is away");
                    assertThat(answer.work().completedJobs()).isLessThan(answer.work().jobs());
                    assertThat(OutcomeCounter.ofQueries(kit.meters).counts())
                            .isEqualTo(new OutcomeCounter.Counts(0, 1, "block 4 is away"));
                });
    }

    /** Asks something of a kit. */
    private interface Asked {
        String of(FrontendKit kit) throws InterruptedException;
    }

    static Stream<Arguments> questions() {
        Asked search = kit -> kit.searchText("{ status = error }", 1000);
        Asked series = kit -> kit.seriesText("{ } | count_over_time() by (kind)");
        Asked tags = FrontendKit::tagsText;
        Asked trace = kit -> kit.traceText("05a75880396414a07157386fe8887b38");
        return Stream.of(
                Arguments.of("search", search),
                Arguments.of("series", series),
                Arguments.of("tags", tags),
                Arguments.of("trace", trace));
    }

    @ParameterizedTest(name = "{0}")
    @MethodSource("questions")
    void blocksThatAreMergedAndDeletedMeanwhileAreReadInTheirNewPlace(String name, Asked asked)
            throws Exception {
        FrontendKit kit = new FrontendKit();
        kit.poll();
        Querier querier = TestQueriers.of(kit.store);
        AtomicBoolean merge = new AtomicBoolean();
        with(
                kit,
                (job, control) -> {
                    if (merge.getAndSet(false)) {
                        kit.mergeAndDelete(2, 3, 4);
                        kit.mergeAndDelete(5, 6, 7, 8);
                    }
                    return querier.run(job, control);
                },
                1,
                () -> {
                    String before = asked.of(kit);
                    merge.set(true);
                    assertThat(asked.of(kit)).isEqualTo(before).hasSizeGreaterThan(100);
                    assertThat(merge).isFalse();
                    assertThat(kit.unreadable("{ }")).isEmpty();
                    assertThat(kit.blocks.blocks(TenantId.SINGLE_TENANT).live()).hasSize(5);
                });
    }

    @Test
    void aBlockThatLacksAnObjectIsReportedAndNotTakenForADeletedOne() throws Exception {
        FrontendKit kit = new FrontendKit();
        kit.poll();
        kit.objects.delete("single-tenant/" + FrontendKit.id(4) + "/data.parquet");
        with(
                kit,
                TestQueriers.of(kit.store),
                2,
                () -> {
                    for (int i = 0; i < 2; i++) {
                        SearchAnswer answer = search(kit, FrontendKit.query(), "{ }", 1000);
                        assertThat(answer.work().caveats().missing())
                                .singleElement()
                                .asString()
                                .contains(FrontendKit.id(4).toString());
                    }
                });
    }

    @Test
    void aQuerierThatLosesAJobIsNotTheEndOfIt() throws Exception {
        FrontendKit kit = new FrontendKit();
        Querier querier = TestQueriers.of(kit.store);
        AtomicInteger losses = new AtomicInteger();
        ExecutorService threads = Executors.newFixedThreadPool(2);
        kit.queue.connect(
                2,
                2,
                0,
                new TestWorker(
                        job ->
                                threads.execute(
                                        () -> {
                                            if (losses.getAndIncrement() < 4) {
                                                job.lost("the querier has gone");
                                            } else {
                                                job.succeed(querier.run(job.job(), job.control()));
                                            }
                                        })));
        // The first four jobs are lost once each, or one of them twice: then the query fails.
        try {
            assertThat(search(kit, FrontendKit.query(), "{ }", 1000).traces())
                    .hasSize(FrontendKit.TRACES);
        } catch (LostJobException e) {
            assertThat(e).hasMessageContaining("the querier has gone");
        }
        threads.close();
    }

    @Test
    void whatFailsOnDataFailsTheQueryAtOnce() throws Exception {
        FrontendKit kit = new FrontendKit();
        with(
                kit,
                (job, control) -> {
                    throw new TraceQlEvaluationException("cannot be evaluated");
                },
                2,
                () ->
                        assertThatThrownBy(() -> search(kit, FrontendKit.query(), "{ }", 10))
                                .isInstanceOf(TraceQlEvaluationException.class)
                                .hasMessage("cannot be evaluated"));
    }

    @Test
    void queriersHearThatTheClientHasGone() throws Exception {
        FrontendKit kit = new FrontendKit();
        AtomicBoolean gone = new AtomicBoolean();
        CountDownLatch working = new CountDownLatch(1);
        AtomicInteger given = new AtomicInteger();
        with(
                kit,
                (job, control) -> {
                    given.incrementAndGet();
                    working.countDown();
                    Eventually.until("the job is cancelled", control::isCancelled);
                    throw new CancellationException();
                },
                1,
                () -> {
                    CompletableFuture<SearchAnswer> answer =
                            CompletableFuture.supplyAsync(
                                    () -> {
                                        try {
                                            return search(
                                                    kit,
                                                    FrontendKit.query(gone, Duration.ZERO),
                                                    "{ }",
                                                    10);
                                        } catch (InterruptedException e) {
                                            throw new AssertionError(e);
                                        }
                                    });
                    working.await();
                    gone.set(true);
                    assertThatThrownBy(answer::get)
                            .isInstanceOf(ExecutionException.class)
                            .hasRootCauseInstanceOf(CancellationException.class);
                });
        assertThat(given.get()).as("no further job was given out").isEqualTo(1);
    }

    @Test
    void aQueryThatIsOverDoesNotWaitForReadsOfStoredBlocks() throws Exception {
        FrontendKit kit = new FrontendKit();
        AtomicBoolean gone = new AtomicBoolean();
        CountDownLatch reading = new CountDownLatch(1);
        CountDownLatch bucket = new CountDownLatch(1);
        Querier querier = TestQueriers.of(kit.store);
        with(
                kit,
                (job, control) -> {
                    reading.countDown();
                    try {
                        bucket.await(); // whatever control says
                    } catch (InterruptedException e) {
                        throw new IllegalStateException(e);
                    }
                    return querier.run(job, control);
                },
                1,
                () -> {
                    CompletableFuture<SearchAnswer> answer =
                            CompletableFuture.supplyAsync(
                                    () -> {
                                        try {
                                            return search(
                                                    kit,
                                                    FrontendKit.query(gone, Duration.ZERO),
                                                    "{ }",
                                                    10);
                                        } catch (InterruptedException e) {
                                            throw new AssertionError(e);
                                        }
                                    });
                    reading.await();
                    gone.set(true);
                    try {
                        assertThatThrownBy(answer::get)
                                .hasRootCauseInstanceOf(CancellationException.class);
                        assertThat(kit.answers.used()).isZero();
                    } finally {
                        bucket.countDown();
                    }
                    assertThat(search(kit, FrontendKit.query(), "{ }", 10).traces()).hasSize(10);
                });
    }

    @Test
    void aQueryHasItsTime() throws Exception {
        FrontendKit kit = new FrontendKit(); // and no querier
        assertThatThrownBy(
                        () ->
                                search(
                                        kit,
                                        FrontendKit.query(
                                                new AtomicBoolean(), Duration.ofMillis(1)),
                                        "{ }",
                                        10))
                .isInstanceOf(QueryTimeoutException.class);
        assertThat(OutcomeCounter.ofQueries(kit.meters).counts().failed()).isOne();
    }

    @Test
    void aTenantHasSoManyQueriesAtATime() throws Exception {
        FrontendKit kit = new FrontendKit("query_frontend:", "  max_outstanding_per_tenant: 2");
        try (var first = kit.queue.admit("a");
                var second = kit.queue.admit("a");
                var other = kit.queue.admit("b")) {
            assertThatThrownBy(() -> kit.queue.admit("a"))
                    .isInstanceOf(QueueFullException.class)
                    .hasMessage("job queue full");
            assertThat(List.of(first, second, other)).doesNotContainNull();
        }
        kit.queue.admit("a").close();
    }

    @Test
    void tenantsTakeTurnsHoweverManyJobsOneHas() throws Exception {
        FrontendKit kit = new FrontendKit();
        Endless busy = new Endless();
        Endless alsoBusy = new Endless();
        Endless modest = new Endless();
        try (var a = kit.queue.admit("a");
                var b = kit.queue.admit("b")) {
            a.add(busy);
            a.add(alsoBusy);
            b.add(modest);
            kit.queue.connect(40, 40, 0, new TestWorker(job -> {}));
            assertThat(modest.given).isEqualTo(20);
            assertThat(busy.given).as("the first of two that have taken no time").isEqualTo(18);
            assertThat(alsoBusy.given).as("each eighth turn").isEqualTo(2);
        }
    }

    /** A query with jobs without end. */
    private static final class Endless implements JobQueue.Source {
        private int given;

        @Override
        public JobQueue.Offer next(JobQueue.Room room) {
            given++;
            return new JobQueue.Offer(new Nothing(), false, new HashSet<>());
        }
    }

    /** A job that nobody does. */
    private static final class Nothing implements JobQueue.Assignment {
        @Override
        public Job job() {
            return null;
        }

        @Override
        public JobControl control() {
            return null;
        }

        @Override
        public void succeed(JobResult result) {}

        @Override
        public void fail(Throwable cause) {}

        @Override
        public void onCancel(Runnable listener) {}

        @Override
        public void lost(String reason) {}

        @Override
        public void returned() {}
    }

    @Test
    void anAnswerThatIsTooLargeIsRefusedAndTheMemoryGivenBack() throws Exception {
        FrontendKit kit = new FrontendKit(100_000);
        with(
                kit,
                TestQueriers.of(kit.store),
                2,
                () -> {
                    assertThatThrownBy(() -> search(kit, FrontendKit.query(), "{ }", 1000))
                            .isInstanceOf(AnswerTooLargeException.class)
                            .hasMessageContaining("ask for fewer traces");
                    assertThat(search(kit, FrontendKit.query(), "{ }", 5).traces()).hasSize(5);
                    assertThat(OutcomeCounter.ofQueries(kit.meters).counts())
                            .as("a user's mistake is not counted")
                            .isEqualTo(new OutcomeCounter.Counts(1, 0, ""));
                });
    }

    @Test
    void whenUnfetchedAnswersTakeTheMemoryTheClientIsAskedToComeBack() throws Exception {
        FrontendKit kit = new FrontendKit(1_000_000);
        long unfetched = 1L << 40;
        kit.answers.release(-unfetched);
        with(
                kit,
                TestQueriers.of(kit.store),
                2,
                () -> {
                    assertThatThrownBy(() -> search(kit, FrontendKit.query(), "{ }", 1000))
                            .isInstanceOf(MemoryRefusedException.class)
                            .hasMessageContaining("try again later");
                    kit.answers.release(unfetched);
                });
    }

    @Test
    void samplesCountAsWhatTheyTakeOnTheirWayToTheClient() throws Exception {
        FrontendKit kit = new FrontendKit();
        CompletableFuture<Void> answered = new CompletableFuture<>();
        QueryContext query =
                new QueryContext(
                        new Caller(List.of(TenantId.SINGLE_TENANT), () -> false, answered),
                        QueryContext.Operation.METRICS,
                        "a test",
                        Duration.ZERO,
                        ExplainListener.NONE);
        with(
                kit,
                TestQueriers.of(kit.store),
                2,
                () -> {
                    MetricsAnswer answer =
                            kit.frontend.metrics(
                                    query,
                                    FrontendKit.series("{ } | rate() by (name)"),
                                    0,
                                    PartialResultListener.unwanted());
                    long samples = answer.series().stream().mapToLong(Series::sampleCount).sum();
                    assertThat(samples).isPositive();
                    assertThat(kit.answers.used()).isGreaterThan(samples * 64);
                    answered.complete(null);
                });
    }

    @Test
    void partialAnswersGrowTowardsThePast() throws Exception {
        FrontendKit kit = new FrontendKit();
        Querier querier = TestQueriers.of(kit.store);
        Semaphore go = new Semaphore(0);
        List<Integer> complete = new ArrayList<>();
        with(
                kit,
                (job, control) -> {
                    go.acquireUninterruptibly();
                    return querier.run(job, control);
                },
                1,
                () -> {
                    go.release();
                    MetricsAnswer last =
                            kit.frontend.metrics(
                                    FrontendKit.query(),
                                    FrontendKit.series("{ } | count_over_time()"),
                                    0,
                                    soFar -> {
                                        complete.add(soFar.get().fromInterval());
                                        go.release();
                                    });
                    assertThat(complete).isSortedAccordingTo((a, b) -> b - a);
                    assertThat(complete.getFirst()).isBetween(1, last.axis().intervals() - 1);
                    assertThat(complete.getLast()).isZero();
                });
    }

    @Test
    void nothingIsAskedOfTenantsWithoutData() throws Exception {
        FrontendKit kit = new FrontendKit(); // and no querier
        SearchAnswer answer =
                search(
                        kit,
                        FrontendKit.query("nobody", new AtomicBoolean(), Duration.ZERO),
                        "{ }",
                        10);
        assertThat(answer.traces()).isEmpty();
        assertThat(answer.work().work()).isEqualTo(JobWorkStats.NONE);
        assertThat(kit.blocks.blocks(new TenantId("nobody")).live()).isEmpty();
    }

    @Test
    void queriesAreCounted() throws IOException, InterruptedException {
        FrontendKit kit = new FrontendKit();
        search(kit, FrontendKit.query("nobody", new AtomicBoolean(), Duration.ZERO), "{ }", 10);
        assertThat(
                        kit.meters
                                .get("tempo_query_frontend_queries_total")
                                .tags("tenant", "nobody", "op", "search", "result", "completed")
                                .counter()
                                .count())
                .isEqualTo(1);
    }

    /** A redaction waits four polls for this, and the clock may stand before the block's mark. */
    @ParameterizedTest
    @CsvSource({"0, true", "60, false"})
    void aLookupReadsABlockWithoutASuccessorForAtMostTwoPolls(int minutesAhead, boolean isRead) throws Exception {
        FrontendKit emptied = new FrontendKit();
        TenantId tenant = TenantId.SINGLE_TENANT;
        for (int block = 0; block < FrontendKit.BLOCKS; block++) {
            CompactedBlock marked =
                    new CompactedBlock(
                            emptied.store.meta(tenant, FrontendKit.id(block)),
                            FrontendKit.CLOCK.instant().plusSeconds(60L * minutesAhead));
            emptied.store.markCompacted(tenant, FrontendKit.id(block));
            emptied.blocks.update(tenant, List.of(), List.of(), List.of(marked), List.of());
        }
        TraceId id = FrontendKit.section(0).traceId(0);

        try (var _ = new LocalWorkers(emptied.queue, TestQueriers.of(emptied.store), 2, 2, 0);
                JobQueue _ = emptied.queue) {
            emptied.poll();
            emptied.poll();
            assertThat(emptied.trace(id, 0).trace().getResourceSpansCount() > 0).isEqualTo(isRead);
            emptied.poll();
            assertThat(emptied.trace(id, 0).trace().getResourceSpansCount()).isZero();
        }
    }

    /** Its successor may have been written without a redacted trace. */
    @Test
    void aLookupDoesNotReadABlockWhoseSuccessorIsLost() throws Exception {
        FrontendKit stranded = new FrontendKit();
        TenantId tenant = TenantId.SINGLE_TENANT;
        for (int block = 0; block < FrontendKit.BLOCKS; block++) {
            stranded.objects.put(
                    BlockStore.key(tenant, FrontendKit.id(block), BlockStore.SUCCESSOR),
                    new UUID(9, 9).toString().getBytes(StandardCharsets.US_ASCII));
            stranded.store.markCompacted(tenant, FrontendKit.id(block));
        }
        stranded.poll();

        try (var _ = new LocalWorkers(stranded.queue, TestQueriers.of(stranded.store), 2, 2, 0);
                JobQueue _ = stranded.queue) {
            TraceId id = FrontendKit.section(0).traceId(0);
            assertThat(stranded.trace(id, 0).trace().getResourceSpansCount()).isZero();
            assertThat(stranded.unreadable("{ }")).isNotEmpty();
        }
    }
}
