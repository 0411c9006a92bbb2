package io.tempo.querier.frontend;

import com.google.common.collect.Sets;

import io.tempo.core.memory.MemoryCategory;
import io.tempo.core.memory.MemoryReservation;
import io.tempo.core.memory.QueryAccount;
import io.tempo.core.search.AnswerTooLargeException;
import io.tempo.querier.frontend.index.IndexJobs;
import io.tempo.querier.frontend.queue.QuerierHashSelector;
import io.tempo.querier.index.IndexJobRun;
import io.tempo.querier.job.Job;
import io.tempo.querier.job.JobResult;
import io.tempo.querier.job.PlannedJob;

import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiConsumer;
import java.util.function.LongToIntFunction;

/**
 * Dispatches the index jobs of a query to queriers. The query's own thread runs the jobs that no
 * querier can run: jobs on local blocks, jobs whose result does not fit in a message, and all jobs
 * while no querier is connected.
 */
final class SessionIndexJobs implements IndexJobs, AutoCloseable {

    /** Each job reads many files in parallel, and may hold series as large as the response. */
    private static final int JOBS_PER_QUERIER = 4;

    private final QuerySession session;
    private final QuerySession.Services services;
    private final QueryAccount account;
    private final MemoryReservation selection;
    private long selectionBytes;

    SessionIndexJobs(QuerySession session, QuerySession.Services services, QueryAccount account) {
        this.session = session;
        this.services = services;
        this.account = account;
        this.selection = account.reserve(MemoryCategory.RESULT);
    }

    @Override
    public LongToIntFunction preferredQueriers() {
        return queriers()::preferredFor;
    }

    private QuerierHashSelector queriers() {
        return services.queue().querierKeys();
    }

    @Override
    public void run(List<PlannedJob> jobs, BiConsumer<PlannedJob, JobResult> results)
            throws InterruptedException {
        Set<PlannedJob> merged = Sets.newIdentityHashSet();
        List<PlannedJob> queued =
                jobs.stream().filter(job -> job.job().scope().isStored()).toList();
        int queriers = queriers().count();
        if (queriers > 0 && !queued.isEmpty()) {
            runInQueriers(queued, JOBS_PER_QUERIER * queriers, results, merged);
        }
        for (PlannedJob job : jobs) {
            if (!merged.contains(job)) {
                long maxHeadBytes = services.memory().maxAnswerBytes() / 2;
                Runnable check = session.query()::check;
                check.run();
                results.accept(
                        job,
                        IndexJobRun.run(
                                (Job.Index) job.job(),
                                services.indexes(),
                                account,
                                maxHeadBytes,
                                check));
            }
        }
    }

    private void runInQueriers(
            List<PlannedJob> jobs,
            int concurrency,
            BiConsumer<PlannedJob, JobResult> results,
            Set<PlannedJob> merged)
            throws InterruptedException {
        AtomicBoolean isMerging = new AtomicBoolean();
        try {
            session.runUncounted(
                    jobs,
                    concurrency,
                    (job, result) -> {
                        isMerging.set(true);
                        results.accept(job, result);
                        merged.add(job);
                        isMerging.set(false);
                    });
        } catch (AnswerTooLargeException e) {
            if (isMerging.get()) {
                throw e;
            }
            session.ranAgain("the result of an index job did not fit in a message");
        }
    }

    @Override
    public void holdSelection(long bytes) {
        if (bytes > selectionBytes) {
            selectionBytes = bytes;
            selection.force(bytes);
        }
    }

    @Override
    public void close() {
        selection.close();
    }
}
