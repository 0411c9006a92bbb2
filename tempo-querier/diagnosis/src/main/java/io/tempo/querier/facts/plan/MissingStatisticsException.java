package io.tempo.querier.facts.plan;

import io.tempo.core.index.search.IndexPredicate;
import io.tempo.querier.job.SourceSlice;

import java.util.List;

/**
 * Thrown if a decision of the {@link FactPlanner} needs a statistic that can be obtained only by
 * running jobs. The caller obtains the statistic, and calls the planner again.
 */
public final class MissingStatisticsException extends Exception {

    private static final long serialVersionUID = 1;

    private final transient Need need;

    /** A part of the {@link SourceStatistics}. */
    public sealed interface Need {}

    /** How the traces of some blocks are spread over time. */
    public record Times(List<SourceSlice> blocks) implements Need {}

    /** The error counts of some blocks. */
    public record Errors(List<SourceSlice> blocks) implements Need {}

    /** Which sources may meet a predicate, according to their indexes. */
    public record Matches(List<SourceSlice> sources, IndexPredicate predicate) implements Need {}

    /** The hash ranges of the live-stores' traces. */
    public record RecentRanges() implements Need {}

    MissingStatisticsException(Need need) {
        super(null, null, false, false);
        this.need = need;
    }

    public Need need() {
        return need;
    }
}
