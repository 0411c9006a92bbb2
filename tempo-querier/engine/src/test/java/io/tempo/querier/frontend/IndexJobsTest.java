package io.tempo.querier.frontend;

import static io.tempo.querier.frontend.GroupedQueriesTest.GROUP;
import static io.tempo.querier.frontend.GroupedQueriesTest.ROOMY;
import static io.tempo.querier.frontend.GroupedQueriesTest.assertResultsOfScans;
import static io.tempo.querier.frontend.GroupedQueriesTest.charts;
import static io.tempo.querier.frontend.GroupedQueriesTest.lookups;

import static org.assertj.core.api.Assertions.assertThat;

import io.tempo.core.facts.FactsPart;
import io.tempo.core.index.IndexStore;
import io.tempo.core.parquet.ColumnCache;
import io.tempo.core.search.AnswerTooLargeException;
import io.tempo.core.storage.blocks.BlockStore;
import io.tempo.querier.Querier;
import io.tempo.querier.TestQueriers;
import io.tempo.querier.frontend.queue.JobQueue;
import io.tempo.querier.job.IndexTask;
import io.tempo.querier.job.JobRunner;
import io.tempo.querier.remote.Wire;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Predicate;

/** A query-frontend whose queriers each have their own caches, and get their jobs as messages. */
@Timeout(300)
final class IndexJobsTest {

    private static IndexKit kit;

    private final IndexKit.Server server = kit.server();
    private final List<BucketReads> queriers = new ArrayList<>();

    @BeforeAll
    static void store() throws IOException {
        kit = GroupedQueriesTest.history(6 * GROUP, ROOMY);
    }

    IndexJobsTest() {
        server.workers.close();
    }

    @AfterEach
    void stop() {
        server.close();
    }

    /** Connects a querier. A job that {@code intercepts} accepts has got its outcome there. */
    private void connect(Predicate<JobQueue.Assignment> intercepts) {
        BucketReads reads = new BucketReads();
        queriers.add(reads);
        BlockStore own =
                new BlockStore(reads.over(kit.objects), 1 << 26, 1 << 24, new ColumnCache(1 << 26));
        JobRunner runner =
                Wire.to(
                        new Querier(
                                own,
                                null,
                                TestQueriers.scheduler(),
                                new IndexStore(own, 32 << 20, List.of(new FactsPart())),
                                true));
        server.queue.connect(
                20,
                2,
                128,
                new JobQueue.Worker() {
                    @Override
                    public boolean give(JobQueue.Assignment job) {
                        Thread.ofPlatform()
                                .daemon()
                                .start(() -> {
                                    if (!intercepts.test(job)) {
                                        job.succeed(runner.run(job.job(), job.control()));
                                    }
                                });
                        return true;
                    }

                    @Override
                    public void dismiss() {}
                });
    }

    private List<String> dayFilesRead(BucketReads reads) {
        return reads.take().stream().filter(key -> key.endsWith(".idx")).distinct().toList();
    }

    @Test
    void eachDayFileIsReadByOneQuerierAndNotByTheFrontend() throws Exception {
        for (int i = 0; i < 3; i++) {
            connect(_ -> false);
        }
        List<Object> lookups = lookups(server, true);
        List<Object> charts = charts(server, true);
        assertThat(server.reads.take()).isNotEmpty().allMatch(key -> key.endsWith("/catalog"));
        assertThat(queriers.stream().flatMap(one -> dayFilesRead(one).stream()))
                .filteredOn(key -> key.startsWith(IndexStore.FOLDER))
                .hasSize(6)
                .doesNotHaveDuplicates();
        assertResultsOfScans(kit, lookups, charts);
    }

    @Test
    void aLostJobRunsOnAnotherQuerierAndCountsOnce() throws Exception {
        AtomicBoolean hasLost = new AtomicBoolean();
        for (int i = 0; i < 2; i++) {
            connect(job -> {
                boolean loses = job.job().task() instanceof IndexTask && !hasLost.getAndSet(true);
                if (loses) {
                    job.lost("its connection broke");
                }
                return loses;
            });
        }
        List<Object> charts = charts(server, true);
        assertThat(hasLost).isTrue();
        assertThat(queriers.stream().flatMap(one -> one.take().stream()))
                .noneMatch(key -> key.endsWith(BlockStore.DATA));
        assertResultsOfScans(kit, lookups(server, true), charts);
    }

    @Test
    void theFrontendRunsAJobWhoseResultDoesNotFitInAMessage() throws Exception {
        connect(_ -> false);
        connect(job -> {
            boolean isIndexJob = job.job().task() instanceof IndexTask;
            if (isIndexJob) {
                job.fail(new AnswerTooLargeException("more than fit in a message"));
            }
            return isIndexJob;
        });
        assertResultsOfScans(kit, lookups(server, true), charts(server, true));
    }
}
