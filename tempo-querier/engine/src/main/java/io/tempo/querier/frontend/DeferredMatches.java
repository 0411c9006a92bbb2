package io.tempo.querier.frontend;

import io.tempo.core.block.BlockMeta;
import io.tempo.core.model.TraceId;
import io.tempo.core.model.TraceIds;
import io.tempo.core.search.TopTraces;
import io.tempo.core.search.TraceMatch;
import io.tempo.core.search.TraceOrder;
import io.tempo.core.search.TracePosition;
import io.tempo.querier.frontend.split.JoinPlanner;
import io.tempo.querier.job.Job;
import io.tempo.querier.job.JobScope;
import io.tempo.querier.job.PlannedJob;
import io.tempo.querier.job.SearchTask;
import io.tempo.querier.job.SourceSlice;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Postpones reading the matches of a search until it is known which are the newest. A block is
 * sorted by trace id, so its newest traces are spread over all row groups, and the scan of each row
 * group would read as many traces as the search may return. Most of these would be discarded. So if
 * a block has enough matches to reach the search's limit, its scans return only ids and times.
 * Further jobs then read only the newest traces.
 *
 * <p>For a block of six row groups this halves the CPU time, and costs about a tenth more bucket
 * reads. Any thread may call {@link #floorNanos} and {@link #mayGainFrom}, but only the thread that
 * runs the query may call the other methods.
 */
final class DeferredMatches {

    /** A block is expected to fill the list if it seems to have this many times as many matches. */
    private static final int SURPLUS = 2;

    /** Most pages are read anyway for a longer list. */
    private static final int MAX_LIMIT = 1000;

    private final SearchTask task;

    /** The positions of all matches, deferred or not. */
    private final TopTraces ranked;

    /** The deferred matches of each scan that has some. */
    private final List<SourceSlice> byScan = new ArrayList<>();

    /** Tracks the matches of a task; {@code read} receives those that are fully read. */
    DeferredMatches(SearchTask task, TopTraces read) {
        this.task = task;
        this.ranked =
                new TopTraces(
                        task.order(), task.limits().traces(), read::thresholdNanos, Long.MAX_VALUE);
    }

    /** Returns the scans, changed so that those that share a block may defer their matches. */
    static List<PlannedJob> allowedIn(List<PlannedJob> scans, SearchTask task) {
        // Only such a search ends with the block, so streaming clients do not wait long.
        if (task.order() != TraceOrder.NEWEST
                || task.canFail()
                || task.limits().traces() > MAX_LIMIT
                || !(task.question() instanceof SearchTask.Question.TraceQlQuery)) {
            return scans;
        }
        Map<Integer, SearchTask> tasks = new HashMap<>();
        return scans.stream().map(scan -> allowedIn(scan, task, tasks)).toList();
    }

    private static PlannedJob allowedIn(
            PlannedJob scan, SearchTask task, Map<Integer, SearchTask> tasks) {
        Job job = scan.job();
        if (!(job.scope() instanceof JobScope.StoredBlock block)
                || block.meta().totalRecords() < 2) {
            return scan;
        }
        int matches = Math.ceilDiv(SURPLUS * task.limits().traces(), block.meta().totalRecords());
        SearchTask ranking =
                tasks.computeIfAbsent(Math.max(SURPLUS, matches), task::withPositionsFrom);
        return scan.with(new Job.Scan(job.tenant(), ranking, block, job.subset()));
    }

    static boolean isAllowedIn(PlannedJob job) {
        return job.job().task() instanceof SearchTask search && search.positionsFrom() > 0;
    }

    /** Ranks what a job has found; returns the matches that are complete. */
    List<TraceMatch> add(PlannedJob job, List<TraceMatch> found) {
        if (task.limits().traces() > MAX_LIMIT) {
            return found;
        }
        found.forEach(match -> ranked.add(TraceMatch.at(TracePosition.of(match))));
        Map<Boolean, List<TraceMatch>> deferred =
                found.stream()
                        .collect(
                                Collectors.partitioningBy(
                                        match -> isAllowedIn(job) && match.spanSets().isEmpty()));
        if (!deferred.get(true).isEmpty()) {
            BlockMeta block = job.job().scope().block().orElseThrow();
            TraceIds ids =
                    TraceIds.of(deferred.get(true).stream().map(TraceMatch::traceId).toList());
            byScan.add(SourceSlice.of(job.job().tenant(), block).with(ids));
        }
        return deferred.get(false);
    }

    /** Returns the {@link TopTraces#thresholdNanos} of all matches. */
    long floorNanos() {
        return ranked.thresholdNanos();
    }

    /** Applies {@link TopTraces#mayGainFrom(long)}; may be called from any thread. */
    boolean mayGainFrom(long endNanos) {
        return ranked.mayGainFrom(endNanos);
    }

    int size() {
        return ranked.size();
    }

    /** Returns a job for each scan whose deferred matches are among the top results. */
    List<PlannedJob> reads() {
        Set<TraceId> first =
                ranked.kept().stream()
                        .map(kept -> kept.best().traceId())
                        .collect(Collectors.toSet());
        return byScan.stream()
                .map(share -> share.with(share.traces().filter(first::contains)))
                .filter(share -> !share.traces().isEmpty())
                .map(share -> JoinPlanner.jobOn(task, List.of(share), share.times()))
                .toList();
    }
}
