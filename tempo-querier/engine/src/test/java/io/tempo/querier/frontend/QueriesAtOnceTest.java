package io.tempo.querier.frontend;

import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tempo.core.memory.QueryMemory;
import io.tempo.core.model.TenantId;
import io.tempo.core.model.TraceId;
import io.tempo.core.testing.Eventually;
import io.tempo.core.testing.Seeds;
import io.tempo.querier.frontend.context.QueryTimeoutException;
import io.tempo.querier.frontend.queue.FrontendMetrics;
import io.tempo.querier.frontend.queue.JobQueue;
import io.tempo.querier.frontend.queue.LostJobException;
import io.tempo.querier.job.Answer;
import io.tempo.querier.job.ExcludedStoredBlocks;
import io.tempo.querier.job.Job;
import io.tempo.querier.job.JobControl;
import io.tempo.querier.job.JobResult;
import io.tempo.querier.job.JobScope;
import io.tempo.querier.job.JobWorkStats;
import io.tempo.querier.job.PlannedJob;
import io.tempo.querier.job.Task;
import io.tempo.querier.job.TraceLocation;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.CancellationException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;

/**
 * Many queries at once, on queriers that fail, lose jobs, vanish and are replaced. The outcome of
 * each job follows from the seed, so it is known how each query must end; only the interleaving
 * differs from run to run. {@code -Dqueries.seed=N} repeats a run's choices.
 */
@Timeout(300)
final class QueriesAtOnceTest {

    private static final long SEED = Long.getLong("queries.seed", Seeds.ofRun());
    private static final int QUERIES = 400;
    private static final int TENANTS = 5;
    private static final int QUERIERS = 6;
    private static final int ATTEMPTS = 3;

    private final JobQueue queue =
            new JobQueue(QUERIES, new FrontendMetrics(new SimpleMeterRegistry()));

    /** Room for a few of the large results; the others are computed again. */
    private final QueryMemory memory = FrontendKit.memory(400_000);

    private final ExecutorService clients = Executors.newVirtualThreadPerTaskExecutor();
    private final List<TestQuery> queries = new ArrayList<>();
    private final AtomicInteger queriersSoFar = new AtomicInteger();

    /** How a query must end, because of one of its jobs. */
    private enum Fate {
        ANSWERED,
        UNREADABLE,
        FAILED,
        LOST,
        CANCELLED,
        TIMED_OUT
    }

    private static Random random(long... of) {
        long seed = SEED;
        for (long part : of) {
            seed = seed * 0x5DEECE66DL + part + 0xB;
        }
        return new Random(seed);
    }

    /** A query, and the behaviour of queriers on its jobs. */
    private final class TestQuery {
        private final int number;
        private final Fate fate;
        private final int fatefulJob;
        private final boolean inOrder;
        private final TestMerger merger;
        private final QueryRun run;
        private final AtomicBoolean gone = new AtomicBoolean();
        private final AtomicInteger onView = new AtomicInteger();
        private final AtomicInteger[] troubles;
        private final List<Integer> merged = new ArrayList<>();

        TestQuery(int number) {
            Random random = random(number);
            this.number = number;
            this.fate = Fate.values()[random.nextInt(Fate.values().length)];
            this.inOrder = random.nextBoolean();
            int count = 1 + random.nextInt(random.nextInt(10) == 0 ? 200 : 20);
            this.fatefulJob = random.nextInt(count);
            this.troubles =
                    IntStream.range(0, count)
                            .mapToObj(i -> new AtomicInteger())
                            .toArray(AtomicInteger[]::new);
            this.merger = new TestMerger((_, result) -> merged.add(index(result)), inOrder);
            this.run =
                    new QueryRun(
                            merger.plan(
                                    IntStream.range(0, count)
                                            .mapToObj(i -> job(i, random.nextInt(3)))
                                            .toList(),
                                    1 + random.nextInt(8),
                                    ATTEMPTS),
                            queue,
                            FrontendKit.query(
                                    gone,
                                    fate == Fate.TIMED_OUT ? Duration.ofMillis(20) : Duration.ZERO),
                            memory.open("t"));
        }

        private PlannedJob job(int index, int kind) {
            JobScope.Whole scope =
                    switch (kind) {
                        case 0 -> FrontendKit.livePlace();
                        case 1 -> FrontendKit.storedPlace();
                        default ->
                                new JobScope.Partitions(List.of(index), ExcludedStoredBlocks.NONE);
                    };
            Task.FindTraces task = new Task.FindTraces(List.of(new TraceId(number + 1, index)));
            return PlannedJob.ofAnyTime(new Job.Lookup(new TenantId("t"), task, scope), "a place");
        }

        private static int index(JobResult result) {
            return (int)
                    ((Answer.Places) result.answer())
                            .places()
                            .getFirst()
                            .block()
                            .getLeastSignificantBits();
        }

        private JobResult result(int index, boolean readable) {
            TraceLocation place =
                    new TraceLocation(new TraceId(number + 1, index), new UUID(number, index));
            List<String> unreadable = readable ? List.of() : List.of("block " + index);
            List<TraceLocation> places = Collections.nCopies(index % 3 == 0 ? 200 : 1, place);
            return new JobResult(
                    new Answer.Places(places), JobWorkStats.NONE.withUnreadable(unreadable));
        }

        /** Whether another of a job's few attempts may fail. */
        private boolean mayFail(int index) {
            return troubles[index].getAndUpdate(n -> Math.min(n + 1, ATTEMPTS - 1)) < ATTEMPTS - 1;
        }

        /** Does a job, or not. */
        void perform(JobQueue.Assignment job, int index, Random random) {
            if (index == fatefulJob && fate != Fate.ANSWERED) {
                switch (fate) {
                    case UNREADABLE -> job.succeed(result(index, false));
                    case FAILED -> job.fail(new IllegalStateException("query " + number));
                    case LOST -> job.lost("query " + number);
                    default -> {
                        job.onCancel(job::returned);
                        gone.set(fate == Fate.CANCELLED);
                    }
                }
                return;
            }
            switch (random.nextInt(12)) {
                case 0 -> job.returned();
                case 1 -> leave(job, index);
                case 2 -> job.succeed(result(index, !mayFail(index)));
                default -> job.succeed(result(index, true));
            }
        }

        /** Its querier vanishes, which counts as an attempt, or has left in order. */
        void leave(JobQueue.Assignment job, int index) {
            if (mayFail(index)) {
                job.lost("its querier has vanished");
            } else {
                job.returned();
            }
        }

        /** Runs the query, and checks its outcome. */
        Void ask() throws InterruptedException {
            Throwable failure = null;
            try (JobQueue.Admission admission = queue.admit("tenant-" + number % TENANTS)) {
                run.await(admission, merger::merge, () -> {});
            } catch (RuntimeException e) {
                failure = e;
            }
            String which = "-Dqueries.seed=" + SEED + ": query " + number + ", " + fate;
            assertThat(onView).as(which + ": jobs left on its view").hasValue(0);
            assertThat(merged).as(which).doesNotHaveDuplicates();
            if (inOrder) {
                assertThat(merged).as(which).isSorted();
            }
            switch (fate) {
                case ANSWERED, UNREADABLE -> {
                    assertThat(failure).as(which).isNull();
                    assertThat(merged).as(which).hasSize(troubles.length);
                    boolean whole = fate == Fate.ANSWERED;
                    assertThat(run.progress().work().unreadable())
                            .as(which)
                            .isEqualTo(whole ? List.of() : List.of("block " + fatefulJob));
                    assertThat(run.progress().completedJobs())
                            .as(which)
                            .isEqualTo(troubles.length - (whole ? 0 : 1));
                }
                case FAILED ->
                        assertThat(failure)
                                .as(which)
                                .isExactlyInstanceOf(IllegalStateException.class)
                                .hasMessage("query " + number);
                case LOST ->
                        assertThat(failure)
                                .as(which)
                                .isInstanceOf(LostJobException.class)
                                .hasMessageEndingWith("query " + number);
                case CANCELLED ->
                        assertThat(failure).as(which).isInstanceOf(CancellationException.class);
                case TIMED_OUT ->
                        assertThat(failure).as(which).isInstanceOf(QueryTimeoutException.class);
            }
            return null;
        }
    }

    /** A querier that vanishes after some jobs; another one comes in its place. */
    private final class TestQuerier implements JobQueue.Worker {
        private final Random random = random(-1, queriersSoFar.getAndIncrement());
        private final AtomicInteger jobsLeft = new AtomicInteger(20 + random.nextInt(200));
        private volatile JobQueue.Connection connection;

        void connect() {
            connection = queue.connect(1 + random.nextInt(4), Integer.MAX_VALUE, 0, this);
        }

        @Override
        public boolean give(JobQueue.Assignment job) {
            int left = jobsLeft.getAndDecrement();
            if (left < 0) {
                return false;
            }
            TraceId id = ((Task.FindTraces) job.job().task()).ids().getFirst();
            TestQuery query = queries.get((int) id.high() - 1);
            Runnable work = () -> perform(job, query, (int) id.low(), left);
            if (job.job().scope().isOfView()) {
                query.onView.incrementAndGet();
            }
            if (left % 4 == 0) { // some run in the dispatching thread
                work.run();
            } else {
                Thread.startVirtualThread(work);
            }
            return true;
        }

        private void perform(JobQueue.Assignment job, TestQuery query, int index, int left) {
            JobQueue.Assignment counted =
                    job.job().scope().isOfView() ? new OnView(job, query.onView) : job;
            if (left > 0) {
                if (left % 16 == 0 && connection != null) {
                    connection.resize(1 + left % 5);
                }
                query.perform(counted, index, random(query.number, index, left));
                return;
            }
            if (connection != null) {
                connection.close();
            }
            new TestQuerier().connect();
            if (index == query.fatefulJob) {
                counted.returned();
            } else {
                query.leave(counted, index);
            }
        }

        @Override
        public void dismiss() {}
    }

    /** A job on a view, which must not be read after the job's outcome is reported. */
    private record OnView(JobQueue.Assignment attempt, AtomicInteger underWay)
            implements JobQueue.Assignment {

        @Override
        public Job job() {
            return attempt.job();
        }

        @Override
        public JobControl control() {
            return attempt.control();
        }

        @Override
        public void onCancel(Runnable listener) {
            attempt.onCancel(listener);
        }

        @Override
        public void succeed(JobResult result) {
            underWay.decrementAndGet();
            attempt.succeed(result);
        }

        @Override
        public void fail(Throwable cause) {
            underWay.decrementAndGet();
            attempt.fail(cause);
        }

        @Override
        public void lost(String reason) {
            underWay.decrementAndGet();
            attempt.lost(reason);
        }

        @Override
        public void returned() {
            underWay.decrementAndGet();
            attempt.returned();
        }
    }

    @Test
    void concurrentQueriesEndWithTheirExpectedOutcomes() throws Exception {
        for (int i = 0; i < QUERIES; i++) {
            queries.add(new TestQuery(i));
        }
        for (int i = 0; i < QUERIERS; i++) {
            new TestQuerier().connect();
        }
        List<Future<Void>> ends = new ArrayList<>();
        for (TestQuery query : queries) {
            ends.add(clients.submit(query::ask));
        }
        for (Future<Void> end : ends) {
            end.get();
        }
        clients.close();
        // A job may still be on its way to a querier when its query ends.
        Eventually.until("an idle queue, -Dqueries.seed=" + SEED, queue::isIdle);
        assertThat(memory.used()).isZero();
    }
}
