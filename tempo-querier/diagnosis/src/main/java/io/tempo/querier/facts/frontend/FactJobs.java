package io.tempo.querier.facts.frontend;

import com.google.common.collect.Sets;

import io.tempo.core.block.BlockMeta;
import io.tempo.core.facts.RouteSeries;
import io.tempo.core.index.file.Cacheable;
import io.tempo.querier.facts.CountRoutes;
import io.tempo.querier.facts.FactQuery;
import io.tempo.querier.facts.FactResult;
import io.tempo.querier.facts.JoinQuery;
import io.tempo.querier.facts.JoinResult;
import io.tempo.querier.facts.job.FactTask;
import io.tempo.querier.facts.job.JoinTask;
import io.tempo.querier.facts.job.SumsQuery;
import io.tempo.querier.frontend.QueryFrontend;
import io.tempo.querier.frontend.QuerySession;
import io.tempo.querier.frontend.ResultMerger;
import io.tempo.querier.frontend.split.JoinPlanner;
import io.tempo.querier.job.Job;
import io.tempo.querier.job.JobScope;
import io.tempo.querier.job.PlannedJob;
import io.tempo.querier.job.SourceSlice;
import io.tempo.querier.job.Task;
import io.tempo.querier.sources.TenantSources;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * Runs those jobs of a query that read facts or precomputed counts from indexes. Calls block, and
 * throw the same exceptions as those of {@link QueryFrontend}. Only the thread that runs the query
 * may use this class.
 */
public final class FactJobs {

    private final QuerySession session;

    /** Creates a runner for the sources that a session has opened. */
    public FactJobs(QuerySession session) {
        this.session = session;
    }

    /** All sources of the tenants: blocks, spans in memory, and partitions of the span log. */
    public List<SourceSlice> sources() throws InterruptedException {
        return session.slices();
    }

    /**
     * Runs a query on facts, with one job for each of some sources.
     *
     * @param scopes sources, or row groups of them
     * @param answers takes the answer of each job with its source, in the order of the sources
     */
    public void ask(
            FactQuery query, List<SourceSlice> scopes, BiConsumer<SourceSlice, FactResult> answers)
            throws InterruptedException {
        ask(_ -> query, scopes, answers);
    }

    /** Runs a query on facts that depends on the source, with one job for each source. */
    public void ask(
            Function<SourceSlice, FactQuery> queries,
            List<SourceSlice> scopes,
            BiConsumer<SourceSlice, FactResult> answers)
            throws InterruptedException {
        if (scopes.isEmpty()) {
            return;
        }
        Map<FactQuery, FactTask> tasks = new HashMap<>();
        List<PlannedJob> jobs = new ArrayList<>();
        for (SourceSlice one : scopes) {
            FactTask task =
                    tasks.computeIfAbsent(
                            queries.apply(one),
                            query -> new FactTask(query, session.openedNanos()));
            jobs.add(jobOn(one, task));
        }
        ResultMerger merger =
                (done, result) -> {
                    // A job on several partitions may have been split.
                    answers.accept(done.slice(), ((FactTask.Result) result.answer()).rows());
                };
        session.run(jobs.getFirst().job().task(), jobs, merger);
    }

    static PlannedJob jobOn(SourceSlice one, FactTask task) {
        String name =
                switch (one.source()) {
                    case JobScope.Partitions some -> some.name();
                    case JobScope.Live live -> live.part().blockId().toString();
                    case JobScope.LocalBlock local -> local.part().blockId().toString();
                    case JobScope.StoredBlock stored -> stored.meta().blockId().toString();
                };
        Job job = new Job.PluginScan(one.tenant(), task, one.source());
        return new PlannedJob(job, name, one.times().min(), one.times().max());
    }

    /**
     * Passes on the route series of stored blocks, added up in {@linkplain RouteSums batches}.
     *
     * @param query for all traces of all times
     * @param maxCells the size of a sum beyond which rare series are merged
     */
    public void sumRoutes(
            CountRoutes query, List<SourceSlice> blocks, int maxCells, Consumer<RouteSeries> sums)
            throws InterruptedException {
        new RouteSums(
                        session,
                        new FactTask(query, session.openedNanos()),
                        query.stepSeconds(),
                        maxCells,
                        sums)
                .read(blocks);
    }

    /**
     * A job that joins the split traces of some sources or their row groups, at least one. They
     * share no trace with other sources.
     */
    public record Join<R extends JoinResult>(
            JoinQuery<R> query, List<SourceSlice> scopes, Consumer<R> result) {}

    /** Runs joins, and passes on their results in their order. */
    // A job's result has the type of its query.
    @SuppressWarnings("unchecked")
    public <R extends JoinResult> void join(List<Join<R>> joins) throws InterruptedException {
        IdentityHashMap<Task<?>, Join<R>> byTask = new IdentityHashMap<>();
        List<PlannedJob> jobs = new ArrayList<>();
        for (Join<R> join : joins) {
            JoinTask task = new JoinTask(join.query, session.openedNanos());
            byTask.put(task, join);
            jobs.add(
                    JoinPlanner.jobOn(
                            (tenant, scope) -> new Job.PluginJoin(tenant, task, scope),
                            join.scopes,
                            SourceSlice.timesOf(join.scopes)));
        }
        if (!jobs.isEmpty()) {
            ResultMerger merger =
                    (done, result) ->
                            byTask.get(done.job().task())
                                    .result
                                    .accept((R) ((JoinTask.Result) result.answer()).result());
            session.run(jobs.getFirst().job().task(), jobs, merger);
        }
    }

    /**
     * Reads the sums that day files have of some sources, and returns the sources that were in none
     * of them.
     *
     * @param sums as for {@link DayFileSums#read}
     */
    public <T extends Cacheable> List<SourceSlice> readSums(
            SumsQuery<T> query, List<SourceSlice> wanted, BiConsumer<T, List<BlockMeta>> sums)
            throws InterruptedException {
        Set<BlockMeta> summed = Sets.newIdentityHashSet();
        for (TenantSources ofTenant : session.sources()) {
            List<BlockMeta> blocks =
                    wanted.stream()
                            .filter(source -> source.tenant().equals(ofTenant.tenant()))
                            .flatMap(source -> source.stored().stream())
                            .toList();
            if (!blocks.isEmpty()) {
                summed.addAll(
                        new DayFileSums(
                                        session.indexes(),
                                        session.indexJobs(),
                                        ofTenant.tenant(),
                                        ofTenant.blocks())
                                .read(query, blocks, sums));
            }
        }
        return wanted.stream()
                .filter(one -> one.stored().filter(summed::contains).isEmpty())
                .toList();
    }
}
