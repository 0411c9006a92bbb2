package io.tempo.querier.facts;

import io.tempo.core.counts.CountSpec;
import io.tempo.core.counts.CountTable;
import io.tempo.core.facts.PackedColumns;
import io.tempo.core.facts.RouteSeries;
import io.tempo.core.facts.RouteSeriesAccumulator;
import io.tempo.core.facts.SpanFacts;
import io.tempo.core.facts.TraceFacts;

/**
 * The result of one job of a {@link FactQuery}. Each kind of query fills some of the fields and
 * leaves the others empty. Callers must not modify the fields.
 *
 * @param fragments the facts of each returned trace, which cover only the spans that this job has
 *     read
 * @param spans the facts of each span of these traces, in the same order as the traces
 * @param list a table of numbers whose columns the query defines
 */
public record FactResult(
        CountTable countTable,
        ErrorCounts errors,
        CallCounts calls,
        StratumSizes strata,
        RouteSeries routes,
        TraceFacts fragments,
        SpanFacts spans,
        PackedColumns list) {
    static final int LIST_COLUMNS = 6;

    /** The memory budget for the errors that a job counts, and that for its calls. */
    static final long MAX_COUNT_BYTES = 16 << 20;

    /** Returns the result of a {@link CountRoutes}. */
    public static FactResult of(RouteSeries routes) {
        FactResult none = new Builder().build();
        return new FactResult(
                none.countTable,
                none.errors,
                none.calls,
                none.strata,
                routes,
                none.fragments,
                none.spans,
                none.list);
    }

    /** Returns the approximate heap size in bytes. */
    public long memoryBytes() {
        return countTable.memoryBytes()
                + errors.memoryBytes()
                + calls.memoryBytes()
                + strata.memoryBytes()
                + routes.memoryBytes()
                + fragments.memoryBytes()
                + spans.memoryBytes()
                + list.memoryBytes();
    }

    /** Collects the result of a job while it reads its row groups. Not thread-safe. */
    public static final class Builder {
        final ErrorCounts errors = new ErrorCounts(MAX_COUNT_BYTES);
        final CallCounts calls = new CallCounts(MAX_COUNT_BYTES);
        final StratumSizes strata = new StratumSizes();
        final TraceFacts.Builder fragments = new TraceFacts.Builder();
        final SpanFacts.Builder spans = new SpanFacts.Builder();
        final PackedColumns.Builder list = new PackedColumns.Builder(LIST_COLUMNS);
        private CountTable countTable = new CountTable(CountSpec.ofAllTimes());
        private RouteSeriesAccumulator routes =
                new RouteSeriesAccumulator(RouteSeries.STEP_SECONDS, RouteSeries.MAX_CELLS);

        /**
         * Returns the list to which the job adds the time series of routes. Every call must pass
         * the same step.
         */
        RouteSeriesAccumulator routes(int stepSeconds) {
            routes =
                    routes.stepSeconds() == stepSeconds
                            ? routes
                            : new RouteSeriesAccumulator(stepSeconds, RouteSeries.MAX_CELLS);
            return routes;
        }

        /** Returns the counts to which the job adds calls. */
        public CallCounts calls() {
            return calls;
        }

        /** Returns the table to which counts are added. Every call must pass the same spec. */
        CountTable countTable(CountSpec spec) {
            countTable = countTable.spec().equals(spec) ? countTable : new CountTable(spec);
            return countTable;
        }

        /** Returns the approximate heap size in bytes. */
        public long memoryBytes() {
            return countTable.memoryBytes()
                    + errors.memoryBytes()
                    + calls.memoryBytes()
                    + strata.memoryBytes()
                    + routes.memoryBytes()
                    + fragments.memoryBytes()
                    + spans.memoryBytes()
                    + list.memoryBytes();
        }

        /** Returns the result. Nothing may be added to this builder afterwards. */
        public FactResult build() {
            calls.foldIfFull();
            return new FactResult(
                    countTable,
                    errors,
                    calls,
                    strata,
                    routes.sum(),
                    fragments.build(),
                    spans.build(),
                    list.build());
        }
    }
}
