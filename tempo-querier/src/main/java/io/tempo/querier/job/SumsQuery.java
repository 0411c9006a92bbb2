package io.tempo.querier.job;

import io.tempo.core.counts.CountPlan;
import io.tempo.core.index.file.Weighed;
import io.tempo.core.index.tracerows.ErrorsByBlock;
import io.tempo.core.index.tracerows.RouteSeries;
import io.tempo.core.index.tracerows.SummedRows;
import io.tempo.core.index.tracerows.TimesByBlock;

import java.util.List;

/**
 * Which sums of day files an {@link IndexTask.Sum} adds up. Times are unix seconds; each range
 * includes its start and excludes its end. Immutable.
 *
 * @param <T> the type of the terms in its answer
 */
public sealed interface SumsQuery<T extends Weighed> {

    /** Returns the section of the day files that has these sums. */
    SummedRows<T> section();

    /** The counts of the stored steps that begin in a range, in the steps of {@code plan}. */
    record Counts(CountPlan stored, CountPlan plan, long fromSecond, long toSecond)
            implements SumsQuery<SummedRows.Counts> {

        @Override
        public SummedRows<SummedRows.Counts> section() {
            return SummedRows.counts(stored);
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
        public SummedRows<RouteSeries> section() {
            return SummedRows.routes(stepSeconds);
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

    /**
     * The times of each block's traces, by its position in the job's scope. Needs {@link
     * JobFeature#BLOCK_TIMES}.
     */
    record Times() implements SumsQuery<TimesByBlock> {

        @Override
        public SummedRows<TimesByBlock> section() {
            return SummedRows.TIMES;
        }
    }

    /** The errors of each block, by its position in the job's scope. */
    record Errors() implements SumsQuery<ErrorsByBlock> {

        @Override
        public SummedRows<ErrorsByBlock> section() {
            return SummedRows.ERRORS;
        }
    }
}
