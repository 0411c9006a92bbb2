package io.tempo.querier.frontend;

import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tempo.core.model.TenantId;
import io.tempo.querier.frontend.queue.FrontendMetrics;
import io.tempo.querier.frontend.queue.JobQueue;
import io.tempo.querier.job.Answer;
import io.tempo.querier.job.Job;
import io.tempo.querier.job.JobResult;
import io.tempo.querier.job.JobScope;
import io.tempo.querier.job.JobWorkStats;
import io.tempo.querier.job.PlannedJob;
import io.tempo.querier.job.SearchTask;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.FutureTask;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.stream.IntStream;

/** Which querier gets a job, when jobs end in a random order. */
@Timeout(300)
final class AffinityTest {

    private static final JobResult DONE =
            new JobResult(new Answer.Places(List.of()), JobWorkStats.NONE);
    private static final List<PlannedJob> JOBS =
            IntStream.range(0, 600).mapToObj(AffinityTest::job).toList();

    private record Given(String querier, JobQueue.Assignment assignment) {}

    private record Named(String name, BlockingQueue<Given> given) implements JobQueue.Worker {

        @Override
        public boolean give(JobQueue.Assignment job) {
            return given.add(new Given(name, job));
        }

        @Override
        public void dismiss() {}
    }

    private static final SearchTask TASK = FrontendKit.search("{ }", 1);

    private static PlannedJob job(int number) {
        JobScope scope = FrontendKit.rowGroup(number / 6, number % 6);
        return PlannedJob.of(new Job.Scan(new TenantId("t"), TASK, scope));
    }

    /** Runs the jobs in a new frontend; the querier named {@code stuck} ends its jobs last. */
    private static Map<Job, String> run(List<String> queriers, int slots, long seed)
            throws Exception {
        JobQueue queue = new JobQueue(10, new FrontendMetrics(new SimpleMeterRegistry()));
        BlockingQueue<Given> given = new LinkedBlockingQueue<>();
        queriers.forEach(name -> queue.connect(slots, slots, 0, new Named(name, given)));
        QueryRun.Plan plan = new TestMerger((_, _) -> {}, true).plan(JOBS, 30, 1);
        QueryRun run =
                new QueryRun(
                        plan, queue, FrontendKit.query(), FrontendKit.memory(3 << 20).open("t"));
        FutureTask<Void> query =
                new FutureTask<>(() -> {
                    run.await(queue.admit("t"), (_, _) -> {}, () -> {});
                    return null;
                });
        Thread.ofVirtual().start(query);
        Random random = new Random(seed);
        Map<Job, String> placed = new HashMap<>();
        List<Given> running = new ArrayList<>();
        List<Given> stuck = new ArrayList<>();
        for (int i = 0; i < Math.min(30, slots * queriers.size()); i++) {
            running.add(given.take());
        }
        while (placed.size() < JOBS.size()) {
            given.drainTo(running);
            Given one =
                    running.isEmpty()
                            ? given.take()
                            : running.remove(random.nextInt(running.size()));
            placed.put(one.assignment.job(), one.querier);
            if (one.querier.equals("stuck")) {
                stuck.add(one);
            } else {
                one.assignment.succeed(DONE);
            }
        }
        stuck.forEach(one -> one.assignment.succeed(DONE));
        query.get();
        return placed;
    }

    private static long moved(Map<Job, String> before, Map<Job, String> after) {
        return before.keySet().stream()
                .filter(job -> !before.get(job).equals(after.get(job)))
                .count();
    }

    /** With two slots the queriers are always full, so the job has to be chosen for the querier. */
    @ParameterizedTest
    @ValueSource(ints = {2, 100})
    void anotherFrontendGivesMostJobsToTheSameQueriers(int slots) throws Exception {
        Map<Job, String> first = run(List.of("a", "b", "c"), slots, 1);
        assertThat(moved(first, run(List.of("c", "a", "b"), slots, 2)))
                .isLessThan(JOBS.size() / 10);
        assertThat(first.values()).filteredOn("a"::equals).hasSizeBetween(150, 250);
    }

    @Test
    void aNewQuerierTakesOnlyItsShare() throws Exception {
        assertThat(
                        moved(
                                run(List.of("a", "b", "c"), 100, 1),
                                run(List.of("a", "b", "c", "d"), 100, 2)))
                .isBetween(100L, 220L);
    }

    @Test
    void aStuckQuerierHoldsUpFewJobs() throws Exception {
        assertThat(run(List.of("a", "stuck", "c"), 100, 1).values())
                .filteredOn("stuck"::equals)
                .hasSizeLessThan(25);
    }
}
