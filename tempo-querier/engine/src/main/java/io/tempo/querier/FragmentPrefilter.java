package io.tempo.querier;

import io.tempo.core.columns.TraceTable;
import io.tempo.core.model.TraceId;
import io.tempo.core.model.TraceIds;
import io.tempo.core.search.MatchingTraces;
import io.tempo.core.traceql.Pipeline;
import io.tempo.core.traceql.engine.LiteralSearch;
import io.tempo.querier.job.Answer;
import io.tempo.querier.job.SearchTask;
import io.tempo.querier.job.Task;
import io.tempo.querier.job.TraceSubset;

import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;

/**
 * Tests the fragments of split traces while a search has their columns in memory anyway. If all
 * fragments of a trace fail the same test, the trace cannot match, and need not be joined. One test
 * is the {@link LiteralSearch}. The other tests are up to three span filters of the query, such as
 * {@code {a}} and {@code {b}} in {@code {a} >> {b}}.
 *
 * <p>If half of the traces are split and few match, this saves a quarter to a third of the CPU time
 * of such a search, and up to a quarter of its bucket reads. Not thread-safe.
 */
final class FragmentPrefilter {
    private static final int MAX_FILTERS = 3;

    private final TraceIds split;
    private final List<MatchingTraces> filters;
    private final List<List<TraceId>> failing = new ArrayList<>();

    FragmentPrefilter(Task.OfTables<?> task, TraceSubset subset) {
        // A live-store may have several fragments of a trace, and other queries join beside their
        // scans.
        boolean isUsed = task instanceof SearchTask && !subset.joinsRecent();
        this.split = isUsed ? subset.without() : TraceIds.NONE;
        this.filters = split.isEmpty() ? List.of() : filtersOf(task);
        for (int test = 0; test <= filters.size(); test++) {
            failing.add(new ArrayList<>());
        }
    }

    /**
     * The filters on fragments that cost less than the query; a search for one word costs as much
     * as for all.
     */
    static List<Pipeline> pipelinesOf(Task.OfTables<?> task) {
        return task.fragmentFilters().stream()
                .filter(filter -> !MatchingTraces.of(filter).readsAllAttributes())
                .limit(MAX_FILTERS)
                .toList();
    }

    static List<MatchingTraces> filtersOf(Task.OfTables<?> task) {
        return pipelinesOf(task).stream().map(MatchingTraces::of).toList();
    }

    /** Notes the traces that may pass the filter with that number. */
    void addFilter(int filter, TraceTable table, BitSet passing) {
        add(1 + filter, table, passing);
    }

    void addLiteral(TraceTable table, BitSet passing) {
        add(0, table, passing);
    }

    void addFilters(TraceTable table) {
        for (int i = 0; i < filters.size(); i++) {
            addFilter(i, table, filters.get(i).find(table));
        }
    }

    private void add(int test, TraceTable table, BitSet passing) {
        for (int trace = 0; !split.isEmpty() && trace < table.traceCount(); trace++) {
            if (!passing.get(trace) && split.contains(table.traceId(trace))) {
                failing.get(test).add(table.traceId(trace));
            }
        }
    }

    /** Returns the answer together with the fragments that failed each filter. */
    Answer addTo(Answer answer) {
        return !split.isEmpty() && answer instanceof Answer.Traces found
                ? new Answer.Traces(
                        found.traces(), found.moment(), failing.stream().map(TraceIds::of).toList())
                : answer;
    }
}
