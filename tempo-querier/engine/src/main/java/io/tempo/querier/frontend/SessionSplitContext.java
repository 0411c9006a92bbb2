package io.tempo.querier.frontend;

import io.tempo.core.model.TenantId;
import io.tempo.core.model.TraceIds;
import io.tempo.querier.frontend.index.BlockSelector;
import io.tempo.querier.frontend.split.SplitContext;
import io.tempo.querier.job.Job;
import io.tempo.querier.job.JobResult;
import io.tempo.querier.job.PlannedJob;
import io.tempo.querier.job.SourceSlice;
import io.tempo.querier.job.Task;
import io.tempo.querier.sources.TenantSources;

import java.util.ArrayList;
import java.util.List;
import java.util.function.BiConsumer;

/** Implements {@link SplitContext} with the sources, jobs and memory of a {@link QuerySession}. */
record SessionSplitContext(QuerySession session, List<TenantSources> searched)
        implements SplitContext {

    /** Creates a context that covers all sources of the session. */
    SessionSplitContext(QuerySession session) {
        this(session, session.sources());
    }

    @Override
    public List<SourceSlice> listSources(int leastSources) throws InterruptedException {
        List<SourceSlice> fragmentSources = new ArrayList<>();
        Task.ListRecent times = Task.ListRecent.TIMES;
        List<PlannedJob> jobs = new ArrayList<>();
        for (TenantSources sources : searched) {
            TenantId tenant = sources.tenant();
            sources.blocks().forEach(block -> fragmentSources.add(SourceSlice.of(tenant, block)));
            sources.recent().forEach(part -> fragmentSources.add(SourceSlice.of(tenant, part)));
            sources.partitions()
                    .forEach(some -> jobs.add(PlannedJob.of(new Job.Recent(tenant, times, some))));
        }
        if (fragmentSources.size() + jobs.size() >= leastSources) {
            session.runInOrder(
                    jobs,
                    (asked, result) ->
                            times.answerOf(result)
                                    .times()
                                    .map(known ->
                                            new SourceSlice(
                                                    asked.job().tenant(),
                                                    asked.slice().source(),
                                                    known,
                                                    TraceIds.NONE))
                                    .ifPresent(fragmentSources::add));
        }
        return fragmentSources;
    }

    @Override
    public BlockSelector selector() {
        return session.selector();
    }

    @Override
    public void runInOrder(List<PlannedJob> jobs, BiConsumer<PlannedJob, JobResult> results)
            throws InterruptedException {
        session.runInOrder(jobs, results::accept);
    }

    @Override
    public long maxPlanBytes() {
        return session.maxPlanBytes();
    }

    @Override
    public void holdPlan(long bytes) {
        session.holdPlan(bytes);
    }

    @Override
    public void lacks(String what) {
        session.lacks(what);
    }
}
