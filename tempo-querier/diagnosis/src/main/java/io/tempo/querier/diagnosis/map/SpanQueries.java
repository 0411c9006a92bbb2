package io.tempo.querier.diagnosis.map;

import io.tempo.querier.diagnosis.DiagnosisFilter;

/** Writes TraceQL queries that find spans anywhere in the traces that a filter selects. */
final class SpanQueries {

    private SpanQueries() {}

    /**
     * Returns the query for the spans that meet a condition, within the selected traces.
     *
     * @param stages pipeline stages to append to the filter, each beginning with {@code |}
     */
    static DiagnosisFilter where(DiagnosisFilter traces, String condition, String stages) {
        return traces.spans("{ " + condition + " }", stages);
    }
}
