package io.tempo.querier.frontend.queue;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tempo.core.testing.Ownerships;
import io.tempo.querier.Querier;
import io.tempo.querier.TestQueriers;
import io.tempo.querier.frontend.FrontendKit;
import io.tempo.querier.frontend.PartialResultListener;
import io.tempo.querier.frontend.SearchAnswer;
import io.tempo.querier.frontend.TestWorker;
import io.tempo.querier.job.Job;
import io.tempo.querier.job.JobControl;
import io.tempo.querier.job.JobResult;
import io.tempo.querier.job.SearchTask;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;

/** Which querier is given which jobs, and when. */
@Timeout(300)
final class JobQueueTest {

    private final AtomicBoolean gone = new AtomicBoolean();
    private FrontendKit kit;

    private final List<Keeping> queriers = new CopyOnWriteArrayList<>();
    private final ExecutorService clients = Executors.newVirtualThreadPerTaskExecutor();

    /** Queries end when their jobs have. */
    @AfterEach
    void letGo() {
        gone.set(true);
        queriers.forEach(Keeping::giveBack);
        clients.close();
    }

    /** A querier that keeps jobs until it is told what to do with them. */
    private final class Keeping implements JobQueue.Worker {
        final LinkedBlockingQueue<JobQueue.Assignment> jobs = new LinkedBlockingQueue<>();
        final AtomicBoolean dismissed = new AtomicBoolean();
        private final List<JobQueue.Assignment> all = new CopyOnWriteArrayList<>();

        Keeping() {
            queriers.add(this);
        }

        @Override
        public boolean give(JobQueue.Assignment job) {
            all.add(job);
            jobs.add(job);
            return true;
        }

        void giveBack() {
            // Those that come while the queries have not noticed that they are over, too.
            for (int i = 0; i < all.size(); i++) {
                JobQueue.Assignment job = all.get(i);
                job.onCancel(job::returned);
            }
        }

        @Override
        public void dismiss() {
            dismissed.set(true);
        }
    }

    private CompletableFuture<SearchAnswer> search() {
        SearchTask task = FrontendKit.search("{ }", 1000);
        return CompletableFuture.supplyAsync(
                () -> {
                    try {
                        return kit.frontend.search(
                                FrontendKit.query(gone, Duration.ZERO),
                                task,
                                PartialResultListener.unwanted());
                    } catch (InterruptedException e) {
                        throw new AssertionError(e);
                    }
                },
                clients);
    }

    private void doJob(JobQueue.Assignment job) {
        job.succeed(TestQueriers.of(kit.store).run(job.job(), job.control()));
    }

    @Test
    void jobsAreSharedOutEvenlyOverQueriersBySlots() throws Exception {
        kit = new FrontendKit();
        Keeping small = new Keeping();
        Keeping large = new Keeping();
        kit.queue.connect(2, 2, 0, small);
        kit.queue.connect(4, 4, 0, large);
        assertThat(kit.queue.slots()).isEqualTo(6);
        CompletableFuture<SearchAnswer> answer = search();
        List<JobQueue.Assignment> ofSmall = new ArrayList<>();
        List<JobQueue.Assignment> ofLarge = new ArrayList<>();
        for (int i = 0; i < 2; i++) {
            ofSmall.add(small.jobs.take());
        }
        for (int i = 0; i < 4; i++) {
            ofLarge.add(large.jobs.take());
        }
        assertThat(small.jobs).as("no more than there are slots").isEmpty();
        assertThat(large.jobs).isEmpty();
        doJob(ofLarge.removeFirst());
        large.jobs.take(); // given by whoever reports an outcome, or by the query's thread
        assertThat(small.jobs).isEmpty();
        assertThat(answer).isNotDone();
    }

    @Test
    void aQuerierHasNoMoreScansThanItTakes() throws Exception {
        kit = FrontendKit.overPartitions(() -> Ownerships.withoutOwners(3));
        kit.list(0);
        kit.list(1);
        kit.list(2);
        Keeping querier = new Keeping();
        kit.queue.connect(6, 1, 0, querier);
        CompletableFuture<SearchAnswer> answer = search();
        List<JobQueue.Assignment> given = new ArrayList<>();
        for (int i = 0; i < 4; i++) {
            given.add(querier.jobs.take());
        }
        assertThat(querier.jobs).as("with room for two that are no scans").isEmpty();
        List<JobQueue.Assignment> scans =
                given.stream().filter(job -> job.job().isScan()).toList();
        assertThat(scans).hasSize(1);
        doJob(scans.getFirst());
        assertThat(querier.jobs.take().job().isScan()).isTrue();
        assertThat(answer).isNotDone();
    }

    @Test
    void scansThatWaitForABucketLeaveTheSlotsToOtherJobs() throws Exception {
        kit = new FrontendKit();
        Keeping querier = new Keeping();
        kit.queue.connect(2, 1, 4, querier);
        search();
        for (int i = 0; i < 5; i++) {
            assertThat(querier.jobs.take().job().isScan()).isTrue();
        }
        clients.submit(() -> kit.traceText("05a75880396414a07157386fe8887b38"));
        JobQueue.Assignment lookUp = querier.jobs.take();
        assertThat(lookUp.job().isScan()).isFalse();
        doJob(lookUp);
    }

    @Test
    void aQuerierWithLessToDoIsNext() throws Exception {
        kit = new FrontendKit();
        Keeping busy = new Keeping();
        kit.queue.connect(6, 6, 0, busy);
        CompletableFuture<SearchAnswer> first = search();
        for (int i = 0; i < 6; i++) {
            busy.jobs.take();
        }
        Keeping idle = new Keeping();
        kit.queue.connect(3, 3, 0, idle);
        // Connecting alone gives it what waits.
        for (int i = 0; i < 3; i++) {
            idle.jobs.take();
        }
        assertThat(first).isNotDone();
    }

    @Test
    void aJobThatComesBackIsDoneByAnotherQuerierHoweverOften() throws Exception {
        kit = new FrontendKit();
        AtomicInteger returned = new AtomicInteger();
        Keeping leaving = new Keeping();
        JobQueue.Connection connection = kit.queue.connect(1, 1, 0, leaving);
        CompletableFuture<SearchAnswer> answer = search();
        while (returned.getAndIncrement() < 10) {
            leaving.jobs.take().returned();
        }
        JobQueue.Assignment last = leaving.jobs.take();
        connection.close();
        assertThat(kit.queue.slots()).isZero();
        LocalWorkers staying = new LocalWorkers(kit.queue, TestQueriers.of(kit.store), 2, 2, 0);
        last.returned();
        assertThat(answer.get().traces()).hasSize(FrontendKit.TRACES);
        assertThat(leaving.jobs).as("it has left").isEmpty();
        staying.close();
    }

    @Test
    void aJobThatIsLostAgainAndAgainFailsItsQuery() throws Exception {
        kit = new FrontendKit();
        Keeping dying = new Keeping();
        kit.queue.connect(1, 1, 0, dying);
        CompletableFuture<SearchAnswer> answer = search();
        while (!answer.isDone()) {
            JobQueue.Assignment job = dying.jobs.poll();
            if (job != null) {
                job.lost("it died");
            }
        }
        assertThatThrownBy(answer::join)
                .isInstanceOf(CompletionException.class)
                .cause()
                .isInstanceOf(LostJobException.class)
                .hasMessageContaining("it died");
    }

    @Test
    void aJobThatIsLostOnceAfterAnIncompleteResultRunsAgain() throws Exception {
        kit = new FrontendKit();
        Keeping querier = new Keeping();
        JobQueue.Connection connection = kit.queue.connect(1, 1, 0, querier);
        CompletableFuture<SearchAnswer> answer = search();
        JobQueue.Assignment first = querier.jobs.take();
        first.succeed(JobResult.empty(first.job(), first.control(), "its live-store is behind"));
        JobQueue.Assignment second = querier.jobs.take();
        connection.close();

        second.lost("it went silent");

        LocalWorkers staying = new LocalWorkers(kit.queue, TestQueriers.of(kit.store), 2, 2, 0);
        assertThat(answer.get().traces()).hasSize(FrontendKit.TRACES);
        staying.close();
    }

    @Test
    void aQuerierIsToldAtOnceThatNobodyWaits() throws Exception {
        kit = new FrontendKit();
        Keeping querier = new Keeping();
        kit.queue.connect(2, 2, 0, querier);
        CompletableFuture<SearchAnswer> answer = search();
        JobQueue.Assignment one = querier.jobs.take();
        JobQueue.Assignment two = querier.jobs.take();
        AtomicInteger told = new AtomicInteger();
        one.onCancel(
                () -> {
                    told.incrementAndGet();
                    one.returned();
                });
        gone.set(true);
        two.returned();
        while (!answer.isDone()) {
            JobQueue.Assignment more = querier.jobs.poll();
            if (more != null) {
                more.returned();
            }
        }
        assertThat(told).hasValue(1);
        assertThatThrownBy(answer::join).hasRootCauseInstanceOf(CancellationException.class);
        AtomicBoolean late = new AtomicBoolean();
        two.onCancel(() -> late.set(true));
        assertThat(late).as("whoever asks late hears it at once").isTrue();
    }

    @Test
    void queriersAreDismissedWhenTheQueueCloses() throws Exception {
        kit = new FrontendKit();
        Keeping early = new Keeping();
        kit.queue.connect(1, 1, 0, early);
        kit.queue.close();
        assertThat(early.dismissed).isTrue();
        Keeping late = new Keeping();
        kit.queue.connect(1, 1, 0, late);
        assertThat(late.dismissed).isTrue();
    }

    @Test
    void aQuerierThatTakesNoMoreIsGivenNoMore() throws Exception {
        kit = new FrontendKit();
        AtomicInteger asked = new AtomicInteger();
        kit.queue.connect(
                1,
                1,
                0,
                new JobQueue.Worker() {
                    @Override
                    public boolean give(JobQueue.Assignment job) {
                        asked.incrementAndGet();
                        return false;
                    }

                    @Override
                    public void dismiss() {}
                });
        CompletableFuture<SearchAnswer> answer = search();
        LocalWorkers staying = new LocalWorkers(kit.queue, TestQueriers.of(kit.store), 2, 2, 0);
        assertThat(answer.get().traces()).hasSize(FrontendKit.TRACES);
        assertThat(asked).hasValue(1);
        staying.close();
    }

    /** A job whose result cannot be taken in. */
    private static final class Stubborn implements JobQueue.Assignment {
        @Override
        public Job job() {
            throw new UnsupportedOperationException();
        }

        @Override
        public JobControl control() {
            throw new UnsupportedOperationException();
        }

        @Override
        public void onCancel(Runnable listener) {}

        @Override
        public void succeed(JobResult result) {
            throw new IllegalStateException("the result cannot be merged");
        }

        @Override
        public void fail(Throwable cause) {}

        @Override
        public void lost(String reason) {}

        @Override
        public void returned() {}
    }

    @Test
    void anOutcomeThatCannotBeTakenInMakesRoomOnce() throws InterruptedException {
        JobQueue queue = new JobQueue(10, new FrontendMetrics(new SimpleMeterRegistry()));
        Keeping querier = new Keeping();
        queue.connect(1, 1, 0, querier);
        queue.admit("t").add(room -> new JobQueue.Offer(new Stubborn(), false, new HashSet<>()));
        for (int i = 0; i < 3; i++) {
            JobQueue.Assignment job = querier.jobs.take();
            assertThat(querier.jobs).isEmpty();
            assertThatThrownBy(() -> job.succeed(null)).hasMessageContaining("merged");
            job.fail(new IllegalStateException("could not be merged"));
            assertThat(querier.jobs).hasSize(1);
        }
    }

    @Test
    void aJobThatComesUpWhileSomebodyLooksForOneIsFound() {
        JobQueue queue = new JobQueue(10, new FrontendMetrics(new SimpleMeterRegistry()));
        AtomicBoolean ready = new AtomicBoolean();
        JobQueue.Admission tenant = queue.admit("t");
        tenant.add(
                room ->
                        ready.getAndSet(false)
                                ? new JobQueue.Offer(new Stubborn(), false, new HashSet<>())
                                : null);
        AtomicBoolean asked = new AtomicBoolean();
        tenant.add(
                room -> {
                    if (!asked.getAndSet(true)) {
                        ready.set(true); // the other one has just been asked in vain
                        queue.wakeUp();
                    }
                    return null;
                });
        Keeping querier = new Keeping();
        queue.connect(1, 1, 0, querier);
        assertThat(querier.jobs).hasSize(1);
    }

    @Test
    void smallBlocksShareAsManyJobsAsCanScanAtATime() throws Exception {
        FrontendKit small = new FrontendKit("{}");
        Querier querier = TestQueriers.of(small.store);
        try (JobQueue queue = small.queue) {
            queue.connect(
                    20,
                    2,
                    0,
                    new TestWorker(job -> job.succeed(querier.run(job.job(), job.control()))));
            assertThat(small.metricsJobs()).isEqualTo(2);
            assertThat(small.tablesSearched("{ }")).as("the newest of each job").isBetween(1, 2);
        }
    }
}
