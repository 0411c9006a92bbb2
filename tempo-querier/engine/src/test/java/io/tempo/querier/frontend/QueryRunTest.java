package io.tempo.querier.frontend;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tempo.core.memory.QueryMemory;
import io.tempo.core.model.TenantId;
import io.tempo.core.testing.Eventually;
import io.tempo.querier.frontend.context.QueryContext;
import io.tempo.querier.frontend.queue.FrontendMetrics;
import io.tempo.querier.frontend.queue.JobQueue;
import io.tempo.querier.job.Answer;
import io.tempo.querier.job.ExcludedStoredBlocks;
import io.tempo.querier.job.Job;
import io.tempo.querier.job.JobResult;
import io.tempo.querier.job.JobScope;
import io.tempo.querier.job.JobTooLargeException;
import io.tempo.querier.job.JobWorkStats;
import io.tempo.querier.job.PlannedJob;
import io.tempo.querier.job.Task;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Predicate;
import java.util.stream.IntStream;

/** The jobs of one query: when they are given out, done again and merged. */
@Timeout(300)
final class QueryRunTest {

    private static final JobResult DONE =
            new JobResult(new Answer.Places(List.of()), JobWorkStats.NONE);

    private static final JobResult UNREADABLE =
            new JobResult(
                    new Answer.Places(List.of()),
                    JobWorkStats.NONE.withUnreadable(List.of("a block")));

    private final SimpleMeterRegistry registry = new SimpleMeterRegistry();
    private final JobQueue queue = new JobQueue(10, new FrontendMetrics(registry));
    private final LinkedBlockingQueue<JobQueue.Assignment> given = new LinkedBlockingQueue<>();

    private final QueryMemory memory = FrontendKit.memory(3 << 20);

    /** By the thread of the query. */
    private final List<Job> merged = new CopyOnWriteArrayList<>();

    private void merge(PlannedJob job, JobResult result) {
        merged.add(job.job());
    }

    private static PlannedJob job(JobScope.Whole scope) {
        return PlannedJob.ofAnyTime(
                new Job.Lookup(new TenantId("t"), new Task.FindTraces(List.of()), scope),
                "a place");
    }

    private static List<PlannedJob> jobs(int count) {
        return IntStream.range(0, count)
                .mapToObj(i -> job(new JobScope.Partitions(List.of(i), ExcludedStoredBlocks.NONE)))
                .toList();
    }

    private CompletableFuture<Void> run(QueryRun.Plan plan) {
        return run(plan, FrontendKit.query());
    }

    private CompletableFuture<Void> run(QueryRun.Plan plan, QueryContext query) {
        QueryRun run = new QueryRun(plan, queue, query, memory.open("t"));
        return CompletableFuture.runAsync(() -> {
            try (JobQueue.Admission admission = queue.admit("t")) {
                run.await(admission, plan.merger()::merge, () -> {});
            } catch (InterruptedException e) {
                throw new AssertionError(e);
            }
        });
    }

    @Test
    void aJobIsDoneAgainHoweverManyResultsWaitForIt() throws Exception {
        int count = 200;
        queue.connect(100, 100, 0, new TestWorker(given::add));
        CompletableFuture<Void> query =
                run(new TestMerger(this::merge, true).plan(jobs(count), count, 2));
        JobQueue.Assignment first = given.take();
        for (int i = 0; i < 64; i++) {
            given.take().succeed(DONE);
        }
        first.lost("its querier has gone");
        List<JobQueue.Assignment> others = new ArrayList<>();
        JobQueue.Assignment again = given.take();
        while (!again.job().equals(first.job())) {
            others.add(again);
            again = given.take();
        }
        again.succeed(DONE);
        others.forEach(other -> other.succeed(DONE));
        while (!query.isDone()) {
            JobQueue.Assignment next = given.poll(10, TimeUnit.MILLISECONDS);
            if (next != null) {
                next.succeed(DONE);
            }
        }
        query.join();
        assertThat(merged).hasSize(count);
    }

    @Test
    void aGaugeShowsTheJobsThatWaitForAQuerier() throws Exception {
        Gauge waiting = registry.get("tempo_query_frontend_waiting_jobs").gauge();
        queue.connect(2, 2, 0, new TestWorker(given::add));
        CompletableFuture<Void> query = run(new TestMerger(this::merge, true).plan(jobs(10), 7, 1));
        Eventually.value(
                "two run, and five more may",
                waiting::value,
                jobs -> jobs == 5 && given.size() == 2);
        for (int i = 0; i < 10; i++) {
            given.take().succeed(DONE);
        }
        query.join();
        assertThat(waiting.value()).isZero();
        assertThat(registry.get("tempo_query_frontend_job_seconds_total").counter().count())
                .as("outlasts the query")
                .isPositive();
    }

    /** A result of 0.75 MiB: one may wait in the memory for results, two may not. */
    private static JobResult large() {
        return new JobResult(
                new Answer.Places(Collections.nCopies(6 << 10, null)), JobWorkStats.NONE);
    }

    @Test
    void aResultWithoutMemoryToWaitInIsComputedAgainWhenItIsNext() throws Exception {
        queue.connect(3, 3, 0, new TestWorker(given::add));
        List<PlannedJob> jobs = jobs(3);
        CompletableFuture<Void> query = run(new TestMerger(this::merge, true).plan(jobs, 3, 1));
        List<JobQueue.Assignment> begun = List.of(given.take(), given.take(), given.take());

        begun.get(1).succeed(large());
        begun.get(2).succeed(large());
        assertThat(memory.used()).isEqualTo(large().answer().memoryBytes());
        assertThat(given).isEmpty();

        begun.get(0).succeed(large());
        JobQueue.Assignment again = given.take();
        assertThat(again.job()).isEqualTo(begun.get(2).job());
        Eventually.until("the others are merged", () -> merged.size() == 2);
        again.succeed(large());
        query.join();
        assertThat(memory.used()).isZero();
        assertThat(merged).isEqualTo(jobs.stream().map(PlannedJob::job).toList());
    }

    @Test
    void jobsWaitUntilThereIsRoomForResultsLikeTheLargest() throws Exception {
        queue.connect(2, 2, 0, new TestWorker(given::add));
        CompletableFuture<Void> query = run(new TestMerger(this::merge, true).plan(jobs(3), 3, 1));
        JobQueue.Assignment first = given.take();
        given.take().succeed(large());
        assertThat(given).as("though a slot is free").isEmpty();

        first.succeed(large());
        given.take().succeed(large());
        query.join();
        assertThat(merged).hasSize(3);
    }

    @Test
    void aQueryThatFailsGivesBackTheMemoryOfItsWaitingResults() throws Exception {
        queue.connect(2, 2, 0, new TestWorker(given::add));
        CompletableFuture<Void> query = run(new TestMerger(this::merge, true).plan(jobs(2), 2, 1));
        JobQueue.Assignment first = given.take();
        given.take().succeed(large());
        assertThat(memory.used()).isPositive();

        first.fail(new IllegalStateException("broken"));
        assertThatThrownBy(query::join).hasRootCauseMessage("broken");
        assertThat(memory.used()).isZero();
    }

    @Test
    void thePartsOfASplitJobAreMergedInItsPlace() throws Exception {
        queue.connect(100, 100, 0, new TestWorker(given::add));
        List<PlannedJob> single = jobs(5);
        PlannedJob shared =
                job(new JobScope.Partitions(List.of(1, 2, 3), ExcludedStoredBlocks.NONE));
        List<PlannedJob> jobs = List.of(single.getFirst(), shared, single.getLast());
        CompletableFuture<Void> query = run(new TestMerger(this::merge, true).plan(jobs, 9, 1));
        List<JobQueue.Assignment> planned = List.of(given.take(), given.take(), given.take());
        planned.get(0).succeed(DONE);
        planned.get(1).fail(new JobTooLargeException("too much data"));
        planned.get(2).succeed(DONE);
        List<JobQueue.Assignment> parts = List.of(given.take(), given.take(), given.take());
        parts.reversed().forEach(part -> part.succeed(DONE));
        query.join();
        assertThat(merged).isEqualTo(single.stream().map(PlannedJob::job).toList());
    }

    @Test
    void aPartThatIsSplitAgainKeepsItsPlace() throws Exception {
        CompletableFuture<Void> query = runShared(0, 1, 2, 3, 4, 5, 6);
        given.take().fail(new JobTooLargeException("too much data", 3));
        List<JobQueue.Assignment> parts = List.of(given.take(), given.take(), given.take());
        parts.get(2).succeed(DONE);
        parts.get(1).lost("its querier has gone");
        List.of(given.take(), given.take()).reversed().forEach(part -> part.succeed(DONE));
        parts.get(0).succeed(DONE);
        query.join();
        assertThat(mergedPartitions())
                .containsExactly(List.of(0, 1), List.of(2), List.of(3), List.of(4, 5, 6));
    }

    @Test
    void aSplitGivesSmallerJobsWhateverSizeIsAskedFor() throws Exception {
        CompletableFuture<Void> query = runShared(0, 1);
        given.take().fail(new JobTooLargeException("too much data", Integer.MAX_VALUE));
        succeed(2);
        query.join();
        assertThat(mergedPartitions()).containsExactly(List.of(0), List.of(1));
    }

    private CompletableFuture<Void> runShared(Integer... partitions) {
        queue.connect(100, 100, 0, new TestWorker(given::add));
        PlannedJob shared =
                job(new JobScope.Partitions(List.of(partitions), ExcludedStoredBlocks.NONE));
        return run(new TestMerger(this::merge, true).plan(List.of(shared), 9, 2));
    }

    private List<List<Integer>> mergedPartitions() {
        return merged.stream().map(job -> ((JobScope.Partitions) job.scope()).numbers()).toList();
    }

    private CompletableFuture<Void> runWithHeadStart(long nanos, Predicate<PlannedJob> needed) {
        queue.connect(100, 100, 0, new TestWorker(given::add));
        return run(
                new TestMerger(
                                needed,
                                this::merge,
                                false,
                                new JobRampUp(2, Duration.ofNanos(nanos), job -> true, () -> 1))
                        .plan(jobs(50), 50, 1));
    }

    @Test
    void noOtherJobsBeginIfTheFirstHaveFoundEnough() throws Exception {
        CompletableFuture<Void> query =
                runWithHeadStart(TimeUnit.HOURS.toNanos(1), job -> merged.isEmpty());
        given.take().succeed(DONE);
        given.take().succeed(DONE);
        query.join();
        assertThat(given).isEmpty();
        assertThat(merged).hasSize(2);
    }

    @Test
    void othersBeginWhenTheFirstHaveNotFoundEnough() throws Exception {
        CompletableFuture<Void> query = runWithHeadStart(TimeUnit.HOURS.toNanos(1), job -> true);
        given.take().succeed(DONE);
        given.take().succeed(DONE);
        succeed(48);
        query.join();
        assertThat(merged).hasSize(50);
    }

    @Test
    void othersDoNotWaitForFirstJobsThatTakeLong() throws Exception {
        CompletableFuture<Void> query = runWithHeadStart(1, job -> true);
        succeed(50);
        query.join();
        assertThat(merged).hasSize(50);
    }

    /** Ends so many jobs, once all of them have begun. */
    private void succeed(int count) throws InterruptedException {
        List<JobQueue.Assignment> begun = new ArrayList<>();
        while (begun.size() < count) {
            begun.add(given.take());
        }
        begun.forEach(job -> job.succeed(DONE));
    }

    /** A querier that does one job at a time, and keeps it. */
    private final class One implements JobQueue.Worker {
        final LinkedBlockingQueue<JobQueue.Assignment> jobs = new LinkedBlockingQueue<>();
        final JobQueue.Connection connection = queue.connect(1, 1, 0, this);

        @Override
        public boolean give(JobQueue.Assignment job) {
            return jobs.add(job);
        }

        @Override
        public void dismiss() {}
    }

    @Test
    void aJobThatFailedWithOneQuerierIsDoneByAnother() throws Exception {
        One sick = new One();
        One healthy = new One();
        CompletableFuture<Void> query =
                run(new TestMerger((_, _) -> {}, false).plan(jobs(3), 3, 3));
        JobQueue.Assignment unlucky = sick.jobs.take();
        JobQueue.Assignment other = healthy.jobs.take();
        unlucky.succeed(UNREADABLE);
        JobQueue.Assignment third = sick.jobs.take();
        assertThat(third.job()).as("what nobody has tried").isNotEqualTo(unlucky.job());
        third.succeed(DONE);
        assertThat(sick.jobs).as("though it has nothing to do").isEmpty();
        other.succeed(DONE);
        JobQueue.Assignment again = healthy.jobs.take();
        assertThat(again.job()).isEqualTo(unlucky.job());
        again.lost("the healthy one has died");
        // Now both have had it, so that any may.
        Eventually.until("one has the job", () -> !sick.jobs.isEmpty() || !healthy.jobs.isEmpty());
        (sick.jobs.isEmpty() ? healthy : sick).jobs.take().succeed(DONE);
        query.join();
    }

    @Test
    void aJobThatFailedWithTheOnlyQuerierLeftIsDoneByIt() throws Exception {
        One staying = new One();
        One leaving = new One();
        CompletableFuture<Void> query =
                run(new TestMerger((_, _) -> {}, false).plan(jobs(2), 2, 2));
        JobQueue.Assignment unlucky = staying.jobs.take();
        JobQueue.Assignment last = leaving.jobs.take();
        unlucky.lost("no reason");
        assertThat(staying.jobs).isEmpty();
        leaving.connection.close();
        staying.jobs.take().succeed(DONE); // given as soon as there is no other
        last.succeed(DONE);
        query.join();
    }

    @Test
    void aQueryThatIsOverWaitsForJobsOnItsViewOnly() throws Exception {
        AtomicBoolean gone = new AtomicBoolean();
        AtomicBoolean viewIsFree = new AtomicBoolean();
        CountDownLatch cancelled = new CountDownLatch(2);
        queue.connect(2, 2, 0, new TestWorker(given::add));
        List<PlannedJob> jobs =
                List.of(job(FrontendKit.livePlace()), job(FrontendKit.storedPlace()));
        CompletableFuture<Boolean> freeAtTheEnd =
                run(
                                new TestMerger((_, _) -> {}, false).plan(jobs, 2, 2),
                                FrontendKit.query(gone, Duration.ZERO))
                        .handle((nothing, failure) -> viewIsFree.get());
        JobQueue.Assignment onView = given.take();
        JobQueue.Assignment stored = given.take();
        onView.onCancel(cancelled::countDown);
        stored.onCancel(cancelled::countDown);
        gone.set(true);
        cancelled.await();
        viewIsFree.set(true);
        onView.returned();
        assertThat(freeAtTheEnd.get()).isTrue();
        stored.succeed(DONE);
        assertThat(stored.control().isCancelled()).isTrue();
        assertThat(stored.control().floorNanos()).isZero();
    }
}
