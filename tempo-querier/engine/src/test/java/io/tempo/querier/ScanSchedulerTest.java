package io.tempo.querier;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tempo.core.columns.SpanTable;
import io.tempo.core.memory.MemoryCategory;
import io.tempo.core.memory.MemoryPool;
import io.tempo.core.memory.QueryAccount;
import io.tempo.core.testing.Eventually;
import io.tempo.core.testing.Seeds;
import io.tempo.core.testing.TestSpans;
import io.tempo.core.traceql.TraceQl;
import io.tempo.querier.frontend.FrontendKit;
import io.tempo.querier.job.Answer;
import io.tempo.querier.job.JobControl;
import io.tempo.querier.job.JobResult;
import io.tempo.querier.job.JobWorkStats;
import io.tempo.querier.job.SearchTask;
import io.tempo.querier.job.SeriesTask;
import io.tempo.querier.job.SpanFilter;
import io.tempo.querier.job.TagValuesTask;
import io.tempo.querier.job.Task;
import io.tempo.querier.job.TraceSubset;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CancellationException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.Phaser;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Stream;

@Timeout(300)
final class ScanSchedulerTest {

    private static final long MIB = 1 << 20;
    private static final JobResult DONE =
            new JobResult(new Answer.Places(List.of()), JobWorkStats.NONE);

    private final MemoryPool pool = new MemoryPool(80 * MIB, 0, new SimpleMeterRegistry());
    private final ScanScheduler scheduler = new ScanScheduler(pool, 1);
    private final ExecutorService threads = Executors.newCachedThreadPool();

    private record Control(Optional<QueryAccount> account, AtomicBoolean gone)
            implements JobControl {
        @Override
        public boolean isCancelled() {
            return gone.get();
        }

        @Override
        public long floorNanos() {
            return 0;
        }
    }

    @AfterEach
    void allMemoryIsReleased() {
        threads.close();
        assertThat(pool.queries().used()).isZero();
    }

    private Control query() {
        return new Control(Optional.of(pool.queries().open("t")), new AtomicBoolean());
    }

    private Future<JobResult> start(Control query, Consumer<JobResources> work) {
        return threads.submit(() ->
                scheduler.run(
                        null,
                        query,
                        job -> {
                            work.accept(job);
                            return DONE;
                        }));
    }

    @Test
    void scansThatWaitForTheBucketNeedNoProcessor() throws Exception {
        Phaser allWait = new Phaser(10);
        List<Future<JobResult>> scans = new ArrayList<>();
        for (int i = 0; i < 10; i++) {
            scans.add(
                    start(
                            query(),
                            job -> {
                                job.begin(MemoryCategory.FETCH, 0);
                                job.beforeRead(100);
                                allWait.arriveAndAwaitAdvance();
                                job.afterRead();
                            }));
        }
        for (Future<JobResult> scan : scans) {
            assertThat(scan.get()).isEqualTo(DONE);
        }
    }

    @Test
    void aLongScanLetsAShortQueryPassAndStopsWhenItsClientHasGone() throws Exception {
        Control slow = query();
        CountDownLatch computes = new CountDownLatch(1);
        Future<JobResult> endless =
                start(
                        slow,
                        job -> {
                            job.begin(MemoryCategory.SCAN, 0);
                            computes.countDown();
                            while (true) {
                                job.beforeDecode(0);
                            }
                        });
        computes.await();

        assertThat(start(query(), job -> job.begin(MemoryCategory.SCAN, 0)).get()).isEqualTo(DONE);

        slow.gone.set(true);
        assertThatThrownBy(endless::get).hasCauseInstanceOf(CancellationException.class);
    }

    @Test
    void aShortQueryTakesMemoryFromSlowJobsWhichEndAllTheSame() throws Exception {
        Control slow = query();
        AtomicBoolean mayEnd = new AtomicBoolean();
        AtomicInteger attempts = new AtomicInteger();
        Consumer<JobResources> endless =
                job -> {
                    attempts.incrementAndGet();
                    job.begin(MemoryCategory.SCAN, 14 * MIB);
                    while (!mayEnd.get()) {
                        job.beforeDecode(0);
                    }
                };
        List<Future<JobResult>> jobs =
                Stream.generate(() -> start(slow, endless)).limit(6).toList();
        try {
            // Two fit the share of scans, and the third is the leader.
            Eventually.until("they have the memory", () -> pool.queries().used() > 3 * 14 * MIB);

            Future<JobResult> brief =
                    start(query(), job -> job.begin(MemoryCategory.SCAN, 10 * MIB));

            Eventually.until("the short query has ended", brief::isDone);
            assertThat(brief.get()).isEqualTo(DONE);
        } finally {
            mayEnd.set(true);
        }
        for (Future<JobResult> job : jobs) {
            assertThat(job.get().answer()).isEqualTo(DONE.answer());
        }
        assertThat(attempts).hasValueGreaterThan(jobs.size());
    }

    /** Such a job gets its few bytes back at once, and is then the least urgent one again. */
    @Test
    void slowJobsThatWaitForMemoryDoNotShieldThoseThatHoldIt() throws Exception {
        Control slow = query();
        slow.account().orElseThrow().markSlow();
        AtomicBoolean mayEnd = new AtomicBoolean();
        Consumer<JobResources> endless =
                job -> {
                    job.begin(MemoryCategory.FETCH, 0);
                    job.beforeRead(0);
                    job.begin(MemoryCategory.SCAN, 14 * MIB);
                    while (!mayEnd.get()) {
                        job.beforeRead(0);
                        LockSupport.parkNanos(1_000_000);
                    }
                };
        List<Future<JobResult>> jobs = new ArrayList<>();
        try {
            while (jobs.size() < 3) {
                jobs.add(start(slow, endless));
            }
            Eventually.until("they have the memory", () -> pool.queries().used() > 3 * 14 * MIB);
            while (jobs.size() < 15) {
                Control later = query();
                later.account().orElseThrow().markSlow();
                later.account().orElseThrow().computed(QueryAccount.SHORT_NANOS);
                jobs.add(start(later, endless));
            }
            Eventually.until("the others wait", () -> pool.queries().used() > 45 * MIB);

            Future<JobResult> brief =
                    start(query(), job -> job.begin(MemoryCategory.SCAN, 10 * MIB));

            Eventually.until("the short query has ended", brief::isDone);
        } finally {
            mayEnd.set(true);
        }
    }

    @Test
    void jobsThatFitOnlyAloneAllFinishWithinThePool() throws Exception {
        Random random = new Random(Seeds.ofRun());
        Control query = query();
        List<Future<JobResult>> jobs = new ArrayList<>();
        for (int i = 0; i < 60; i++) {
            int megabytes = random.nextInt(1, 80);
            jobs.add(
                    start(
                            query,
                            job -> {
                                job.begin(MemoryCategory.SCAN, 0);
                                for (int read = 0; read < megabytes; read++) {
                                    job.beforeRead(MIB);
                                    job.afterRead();
                                }
                            }));
        }
        for (Future<JobResult> job : jobs) {
            assertThat(job.get().answer()).isEqualTo(DONE.answer());
        }
        assertThat(query.account.orElseThrow().peakBytes()).isBetween(40 * MIB, 80 * MIB);
    }

    /** The second table of each job fits only if the other job gives up what it has collected. */
    @Test
    void twoJobsDoNotTakeTheMemoryFromEachOtherForever() throws Exception {
        ScanScheduler twoProcessors = new ScanScheduler(pool, 2);
        Set<Thread> running = ConcurrentHashMap.newKeySet();
        Phaser bothRun = new Phaser(2);
        AtomicInteger attempts = new AtomicInteger();
        Function<JobResources, JobResult> twoTables =
                job -> {
                    assertThat(attempts.incrementAndGet()).as("attempts").isLessThan(20);
                    for (int table = 0; table < 2; table++) {
                        job.begin(MemoryCategory.SCAN, 45 * MIB);
                        job.hold(20 * MIB);
                        Eventually.until("the other job waits", () -> othersWait(running));
                        job.end();
                    }
                    return DONE;
                };
        Callable<JobResult> scan =
                () -> {
                    running.add(Thread.currentThread());
                    bothRun.arriveAndAwaitAdvance();
                    try {
                        return twoProcessors.run(null, query(), twoTables);
                    } finally {
                        running.remove(Thread.currentThread());
                    }
                };

        for (Future<JobResult> job : threads.invokeAll(List.of(scan, scan))) {
            assertThat(job.get().answer()).isEqualTo(DONE.answer());
        }
    }

    private static boolean othersWait(Set<Thread> threads) {
        return threads.stream()
                .filter(thread -> !thread.equals(Thread.currentThread()))
                .allMatch(thread -> thread.getState() == Thread.State.TIMED_WAITING);
    }

    @Test
    void resultsOfEveryJobKindCountTowardsMemory() {
        SeriesTask series = FrontendKit.series("{ } | count_over_time() by (trace:id)");
        TestSpans spans = new TestSpans();
        for (int trace = 1; trace <= 10_000; trace++) {
            spans.begin(trace, 1, 0).name("span " + trace).time(series.startNanos() + 1, 1).end();
        }
        SpanTable table = new SpanTable(spans.columns());
        TagValuesTask names =
                new TagValuesTask(
                        TraceQl.parseAttribute("name"),
                        SpanFilter.ALL,
                        0,
                        0,
                        series.startNanos(),
                        series.endNanos(),
                        true);

        for (Task.OfTables<?> task :
                List.of(
                        series,
                        new SearchTask(
                                new SearchTask.Question.TraceQlQuery("{ }"),
                                new SearchTask.Limits(
                                        series.startNanos(),
                                        series.endNanos(),
                                        10_000,
                                        1,
                                        1 << 30)),
                        names)) {
            Control query = query();
            JobResult result =
                    scheduler.run(
                            null,
                            query,
                            job ->
                                    ScanJobRun.of(
                                            task,
                                            TraceSubset.ALL,
                                            job,
                                            scheduler,
                                            run -> run.scan(_ -> table)));

            assertThat(result.answer().memoryBytes())
                    .isBetween(MIB, query.account.orElseThrow().peakBytes());
        }
    }
}
