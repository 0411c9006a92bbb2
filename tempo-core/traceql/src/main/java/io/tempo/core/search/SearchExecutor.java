package io.tempo.core.search;

import io.tempo.core.cause.DetailsHint;
import io.tempo.core.columns.TableColumn;
import io.tempo.core.columns.TraceTable;
import io.tempo.core.traceql.Hints;
import io.tempo.core.traceql.Query;
import io.tempo.core.traceql.TraceQlException;
import io.tempo.core.traceql.engine.QueryPlan;
import io.tempo.core.traceql.engine.SearchStats;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Searches tables for a TraceQL query. Span sets are built only for traces that rank high enough to
 * enter the result. Thread-safe.
 */
public final class SearchExecutor implements TraceSearch {

    /**
     * In a table with this few traces, the displayed fields are read together with the filters'
     * columns, which saves two round trips.
     */
    private static final int FEW_TRACES = 16;

    private final QueryPlan plan;
    private final int positionsFrom;
    private final Optional<DetailsHint> details;
    private final Hints hints;

    public SearchExecutor(QueryPlan plan) {
        this(plan, Optional.empty(), Hints.NONE, 0);
    }

    private SearchExecutor(QueryPlan plan, Optional<DetailsHint> details, Hints hints, int positionsFrom) {
        this.hints = hints;
        this.plan = plan;
        this.positionsFrom = positionsFrom;
        this.details = details;
    }

    /**
     * Creates the executor for a parsed and validated query.
     *
     * @throws TraceQlException if the query is not a search
     */
    public static SearchExecutor of(Query query) {
        return of(query, 0);
    }

    /**
     * Creates an executor that returns only the {@linkplain TraceMatch#at positions} of the matches
     * of a table in a bucket, if it has many.
     *
     * @param positionsFrom the number of matches from which only positions are returned; 0 for
     *     never
     */
    public static SearchExecutor of(Query query, int positionsFrom) {
        QueryPlan plan = QueryPlan.of(query);
        // Do not defer such matches: reading one again would fetch the pages of all attributes.
        return new SearchExecutor(
                plan, DetailsHint.of(query), query.hints(), plan.readsAllAttributes() ? 0 : positionsFrom);
    }

    @Override
    public boolean readsAllAttributes() {
        return plan.readsAllAttributes();
    }

    @Override
    public void evaluate(
            TraceTable table, SearchRequest request, TopTraces result, SearchStats stats) {
        if (!plan.isConstantFalse()) {
            new TableSearch(plan, details, hints, plan.view(table), request, result).run(positionsFrom, stats);
        }
    }

    @Override
    public boolean readAhead(TraceTable table, SearchRequest request, int expected) {
        List<TableColumn> more = new ArrayList<>();
        // If all traces fit in the result, as those of a sample do, ranking them first would save
        // no reads.
        boolean areFew = table.traceCount() <= Math.max(FEW_TRACES, positionsFrom == 0 ? expected : 0);
        if (areFew) {
            more.addAll(TableSearch.shownColumns(plan, details));
        }
        if (areFew || plan.fieldsRead().isEmpty() && !plan.readsAllAttributes()) {
            more.addAll(CandidateCollector.TRACE_COLUMNS);
        }
        return SpanSelection.readAhead(table, plan, request, more);
    }

    @Override
    public boolean mayMatch(TraceTable table, SearchRequest request) {
        return plan.mayMatch(table, request.startNanos(), request.endNanos());
    }
}
