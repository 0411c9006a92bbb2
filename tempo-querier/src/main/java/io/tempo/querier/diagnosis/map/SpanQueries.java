package io.tempo.querier.diagnosis.map;

import io.tempo.querier.diagnosis.Selection;

/** Writes queries for spans anywhere in the traces of a selection. */
final class SpanQueries {

    private SpanQueries() {}

    /**
     * The query for the spans that meet a condition.
     *
     * @param stages follow the filter, each after a {@code |}
     */
    static Selection where(Selection traces, String condition, String stages) {
        String filter = "{ " + condition + " }";
        // After a pipeline of several stages, TraceQL reaches only the spans that it has kept.
        return traces.canBeCounted()
                ? traces.spans(filter, stages)
                : traces.keptSpans(filter, stages);
    }
}
