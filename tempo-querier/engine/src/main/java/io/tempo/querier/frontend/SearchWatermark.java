package io.tempo.querier.frontend;

import io.tempo.core.recent.RecentView;
import io.tempo.querier.job.Answer;
import io.tempo.querier.job.JobScope;
import io.tempo.querier.sources.TenantSources;

import java.util.List;

/**
 * Tracks the time up to which a search has seen all received spans, so that a client that polls for
 * new traces can continue from there. This time is the earliest {@link RecentView#moment} of the
 * sources that were asked. Each source uses its own clock. If the clocks differ, the next search
 * sees some traces again, but misses none. Not thread-safe.
 */
final class SearchWatermark {

    private long earliest = Long.MAX_VALUE;
    private int unanswered;

    SearchWatermark(List<TenantSources> sources) {
        for (TenantSources s : sources) {
            earliest = Math.min(earliest, s.moment());
            unanswered += s.partitions().stream().mapToInt(JobScope::partitionCount).sum();
        }
    }

    void add(JobScope scope, Answer.Traces answer) {
        if (answer.moment() > 0) {
            earliest = Math.min(earliest, answer.moment());
            unanswered -= scope.partitionCount();
        }
    }

    /** Returns up to when all arrivals were seen; the previous poll's moment if a source failed. */
    long orElse(long before) {
        return unanswered > 0 || earliest == Long.MAX_VALUE ? before : earliest;
    }
}
