package io.tempo.querier.facts;

import io.tempo.querier.facts.scan.FactSource;
import io.tempo.querier.facts.scan.ReadWindow;

import java.io.IOException;

/**
 * One step of a diagnosis, such as counting errors or drawing a sample, that is run as a job on
 * each row group. It reads facts instead of spans. Facts are a few numbers for each trace, error
 * and span, which a block's index stores. Immutable, and shared by all jobs that run it.
 */
public sealed interface FactQuery
        permits FindSpansWithoutFacts,
                ListOrphans,
                ReadFragments,
                SumStoredCounts,
                CountRoutes,
                ListSlowRequests,
                CountTraces,
                CountSpans,
                SampleCallTrees,
                ListMatchingTraces,
                FindSpanIds {
    /** Returns the time range and the share of the traces that this query reads. */
    ReadWindow window();

    /** Runs this query on one row group, and adds what it finds to the job's result. */
    void answer(FactSource source, FactResult.Builder answer) throws IOException;
}
