package io.tempo.querier.facts.job;

import io.tempo.core.counts.CountSpec;
import io.tempo.core.facts.ErrorsByBlock;
import io.tempo.core.facts.RouteSeries;
import io.tempo.core.facts.SummedFacts;
import io.tempo.core.facts.TimesByBlock;
import io.tempo.core.index.file.Cacheable;

import java.util.List;

/**
 * Selects the precomputed counts that a {@link SumTask} reads from day files and adds up. Times are
 * unix seconds; each range includes its start and excludes its end. Immutable.
 *
 * @param <T> the type of the sums in its result
 */
public sealed interface SumsQuery<T extends Cacheable> {

    /** Returns the section of the day files that has these sums. */
    SummedFacts<T> section();

    /** The counts of the stored steps that begin in a range, in the steps of {@code spec}. */
    record Counts(CountSpec stored, CountSpec spec, long fromSecond, long toSecond)
            implements SumsQuery<SummedFacts.Counts> {

        @Override
        public SummedFacts<SummedFacts.Counts> section() {
            return SummedFacts.counts(stored);
        }
    }

    /**
     * The route series in a range.
     *
     * @param maxCells the size beyond which rare series are merged
     */
    record Routes(int stepSeconds, long fromSecond, long toSecond, int maxCells)
            implements SumsQuery<RouteSeries> {

        @Override
        public SummedFacts<RouteSeries> section() {
            return SummedFacts.routes(stepSeconds);
        }

        /** Returns the part of stored series that lies in the range, in this query's steps. */
        public RouteSeries cut(RouteSeries stored) {
            RouteSeries own = stored.between(fromSecond, toSecond);
            // Lengthening the steps of each term is much cheaper than of all together.
            return own.stepSeconds() == stepSeconds
                    ? own
                    : RouteSeries.sum(List.of(own), stepSeconds, Integer.MAX_VALUE);
        }
    }

    /** The times of each block's traces, by its position in the job's scope. */
    record Times() implements SumsQuery<TimesByBlock> {

        @Override
        public SummedFacts<TimesByBlock> section() {
            return SummedFacts.TIMES;
        }
    }

    /** The errors of each block, by its position in the job's scope. */
    record Errors() implements SumsQuery<ErrorsByBlock> {

        @Override
        public SummedFacts<ErrorsByBlock> section() {
            return SummedFacts.ERRORS;
        }
    }
}
