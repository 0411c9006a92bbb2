package io.tempo.querier.frontend;

import io.tempo.core.model.TraceId;
import io.tempo.core.search.TopTraces;
import io.tempo.core.search.TraceOrder;
import io.tempo.core.search.TracePosition;
import io.tempo.core.traceql.engine.LiteralSearch;
import io.tempo.querier.frontend.split.NonMatchingFragments;
import io.tempo.querier.job.Answer;
import io.tempo.querier.job.JobResult;
import io.tempo.querier.job.JobScope;
import io.tempo.querier.job.PlannedJob;
import io.tempo.querier.job.SearchTask;
import io.tempo.querier.sources.TenantSources;

import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * Merges the results of a search's jobs, and keeps the traces that come first in the requested
 * order.
 */
final class SearchMerger implements ResultMerger {

    /** The number of jobs on stored data with which a search for the newest traces begins. */
    private static final int NEWEST_JOBS = 2;

    private final SearchTask task;
    private final TopTraces top;
    private final DeferredMatches deferred;
    private final SearchWatermark seen;
    private final NonMatchingFragments failing = new NonMatchingFragments();
    private final Set<TraceId> ofLiveStores = new HashSet<>();

    SearchMerger(SearchTask task, TopTraces top, List<TenantSources> sources) {
        this.task = task;
        this.top = top;
        this.deferred = new DeferredMatches(task, top);
        this.seen = new SearchWatermark(sources);
    }

    @Override
    public void merge(PlannedJob job, JobResult result) {
        Answer.Traces found = task.answerOf(result);
        deferred.add(job, found.traces()).forEach(top::add);
        seen.add(job.job().scope(), found);
        failing.add(job.job(), found.failing());
        if (job.job().scope() instanceof JobScope.Partitions) {
            found.traces().forEach(trace -> ofLiveStores.add(trace.traceId()));
        }
    }

    @Override
    public long memoryBytes() {
        return top.memoryBytes();
    }

    @Override
    public boolean inOrder() {
        return false;
    }

    @Override
    public boolean needs(PlannedJob job) {
        return deferred.mayGainFrom(job.endNanos());
    }

    @Override
    public long floorNanos() {
        return deferred.floorNanos();
    }

    /** Starts with few jobs, since those on the newest data often find enough traces. */
    @Override
    public JobRampUp rampUp(List<PlannedJob> jobs) {

        int ofAnyTime =
                (int) jobs.stream().takeWhile(job -> job.endNanos() == Long.MAX_VALUE).count();
        // Skip the blocks that earlier pages have covered: they find nothing, and say nothing about
        // the others.
        long until =
                task.after()
                        .filter(_ -> task.order() == TraceOrder.NEWEST)
                        .map(TracePosition::startNanos)
                        .orElse(Long.MAX_VALUE);
        // All row groups of a block have traces of its last moment.
        List<PlannedJob> timed = jobs.subList(ofAnyTime, jobs.size());
        long ofNewestBlock =
                timed.stream()
                        .takeWhile(job ->
                                DeferredMatches.isAllowedIn(job)
                                        && job.source().equals(timed.getFirst().source()))
                        .count();
        // A word or a pattern is usually rare, and takes long to scan for.
        boolean seeksText = LiteralSearch.of(task.fragmentFilters()).isPresent();
        return new JobRampUp(
                ofAnyTime + (int) Math.max(NEWEST_JOBS, ofNewestBlock),
                seeksText ? JobRampUp.PATIENCE : JobRampUp.LONG_PATIENCE,
                job -> job.job().scope().isStored() && job.startNanos() <= until,
                () -> (double) Math.max(top.size(), deferred.size()) / task.limits().traces());
    }

    /**
     * Reads the {@link DeferredMatches} that are among the top results, once the scans are done.
     */
    void readDeferred(QuerySession session) throws InterruptedException {
        session.runInOrder(
                deferred.reads(), (_, result) -> task.answerOf(result).traces().forEach(top::add));
    }

    /** The moment up to which the search has seen all spans that arrived. */
    long moment() {
        return seen.orElse(task.since());
    }

    /** Whether a job on partitions has found a trace. */
    boolean isOfLiveStore(TraceId trace) {
        return ofLiveStores.contains(trace);
    }

    /**
     * Returns the jobs that join traces, without the traces that the scans so far have ruled out.
     */
    List<PlannedJob> narrow(List<PlannedJob> joins) {
        List<PlannedJob> left =
                joins.stream().flatMap(join -> failing.narrow(join).stream()).toList();
        // Later joins cover other fragments, so these results no longer apply.
        failing.clear();
        return left;
    }
}
