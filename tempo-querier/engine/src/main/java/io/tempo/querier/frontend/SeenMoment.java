package io.tempo.querier.frontend;

import io.tempo.core.recent.RecentView;
import io.tempo.querier.job.Answer;
import io.tempo.querier.job.Scope;
import io.tempo.querier.sources.Sources;

import java.util.List;

/**
 * The time up to which a search has seen all received spans: the earliest {@link RecentView#moment}
 * of the sources that it asked. Each source goes by its own clock, so clocks that differ make the
 * next search see some traces again, and miss none. For one thread.
 */
final class SeenMoment {

    private long earliest = Long.MAX_VALUE;
    private int unanswered;

    SeenMoment(List<Sources> sources) {
        for (Sources s : sources) {
            earliest = Math.min(earliest, s.moment());
            unanswered += s.partitions().stream().mapToInt(Scope::partitionCount).sum();
        }
    }

    void add(Scope scope, Answer.Traces answer) {
        if (answer.moment() > 0) {
            earliest = Math.min(earliest, answer.moment());
            unanswered -= scope.partitionCount();
        }
    }

    /** The moment; the one before if some source did not answer. */
    long orElse(long before) {
        return unanswered > 0 || earliest == Long.MAX_VALUE ? before : earliest;
    }
}
