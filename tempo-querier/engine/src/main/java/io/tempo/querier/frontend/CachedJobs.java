package io.tempo.querier.frontend;

import io.tempo.querier.frontend.context.ExplainListener;
import io.tempo.querier.job.CachedResult;
import io.tempo.querier.job.JobResult;
import io.tempo.querier.job.PlannedJob;

import java.util.ArrayList;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * Connects a list of jobs to the {@link ResultCache}. A job whose result is cached does not run.
 * The results of the other jobs are added to the cache before they are merged.
 */
final class CachedJobs {

    private final ResultCache cache;
    private final ResultMerger merger;
    private final ExplainListener explanation;

    /**
     * The cache hits, by the identity of their jobs, since hashing a job would hash all its blocks.
     */
    private final Map<PlannedJob, CachedResult> hits =
            Collections.synchronizedMap(new IdentityHashMap<>());

    /** Merged hits that were computed with a floor, and lack the traces that rank below it. */
    private final List<Pruned> pruned = new ArrayList<>();

    private record Pruned(PlannedJob job, long floorNanos) {}

    CachedJobs(ResultCache cache, ResultMerger merger, ExplainListener explanation) {
        this.cache = cache;
        this.merger = merger;
        this.explanation = explanation;
    }

    /** The result of a job if it is cached; decoded only when it is merged. For any thread. */
    Optional<Supplier<JobResult>> find(PlannedJob job) {
        Optional<CachedResult> found = cache.get(job.job());
        found.ifPresent(hit -> hits.put(job, hit));
        return found.map(hit -> () -> hit.resultFor(job.job().task()));
    }

    /** Notes a result before it is merged, which may consume it. */
    void beforeMerge(PlannedJob job, JobResult result) {
        CachedResult hit = hits.remove(job);
        if (hit == null) {
            // The floor only rises, so the job's own was no higher.
            if (merger.cachesResults()) {
                cache.put(job.job(), result, merger.floorNanos());
            }
            return;
        }
        explanation.cached(job);
        if (hit.floorNanos() != 0) {
            pruned.add(new Pruned(job, hit.floorNanos()));
        }
    }

    /**
     * The jobs whose cached results lack traces that this search would still take. They are rare:
     * the traces that raised the floor then are mostly still there.
     */
    List<PlannedJob> insufficient() {
        return pruned.stream()
                .filter(hit -> Long.compareUnsigned(hit.floorNanos, merger.floorNanos()) > 0)
                .map(Pruned::job)
                .filter(merger::needs)
                .toList();
    }
}
