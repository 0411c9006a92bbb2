package io.tempo.core.search;

import io.tempo.core.columns.TraceTable;
import io.tempo.core.traceql.engine.SearchStats;

/** A search for traces, to be run over any number of tables. Thread-safe. */
public interface TraceSearch {

    /**
     * Adds the matches of one table to those of others.
     *
     * @param stats receives the counts of the inspected data
     * @throws io.tempo.core.traceql.engine.TraceQlEvaluationException if the query cannot be
     *     evaluated on the table's spans
     * @throws java.util.concurrent.CancellationException if the request is cancelled
     */
    void evaluate(TraceTable table, SearchRequest request, TopTraces result, SearchStats stats);

    /** Whether it reads all attributes of a table, and not only some columns. */
    default boolean readsAllAttributes() {
        return false;
    }

    /**
     * {@linkplain TraceTable#readAhead Reads ahead} what {@link #evaluate} needs to find matches.
     *
     * @param expected how many matches the result can take; 0 unless most traces are likely to match
     * @return false if the table is known to have none
     */
    boolean readAhead(TraceTable table, SearchRequest request, int expected);

    /** Whether a table may have matches, by its statistics, dictionaries and bloom filters. */
    default boolean mayMatch(TraceTable table, SearchRequest request) {
        return true;
    }
}
