package io.tempo.core.search;

import io.tempo.core.cause.DetailsHint;
import io.tempo.core.columns.TraceTable;
import io.tempo.core.traceql.Query;
import io.tempo.core.traceql.TraceQlException;
import io.tempo.core.traceql.engine.QueryPlan;
import io.tempo.core.traceql.engine.SearchStats;

import java.util.List;
import java.util.Optional;

/**
 * Searches tables for a TraceQL query. Span sets are built only for traces that rank high enough to
 * enter the result. Thread-safe.
 */
public final class SearchExecutor implements TraceSearch {

    private final QueryPlan plan;
    private final Optional<DetailsHint> details;

    public SearchExecutor(QueryPlan plan) {
        this(plan, Optional.empty());
    }

    private SearchExecutor(QueryPlan plan, Optional<DetailsHint> details) {
        this.plan = plan;
        this.details = details;
    }

    /**
     * The search for a parsed and validated query.
     *
     * @throws TraceQlException if it is one that finds no spans
     */
    public static SearchExecutor of(Query query) {
        return new SearchExecutor(QueryPlan.of(query), DetailsHint.of(query));
    }

    @Override
    public boolean readsAllAttributes() {
        return plan.readsAllAttributes();
    }

    @Override
    public void evaluate(
            TraceTable table, SearchRequest request, TopTraces result, SearchStats stats) {
        if (!plan.isConstantFalse()) {
            new TableSearch(plan, details, table, request, result).run(stats);
        }
    }

    @Override
    public boolean readAhead(TraceTable table, SearchRequest request) {
        return SpanSelection.readAhead(table, plan, request, List.of());
    }

    @Override
    public boolean mayMatch(TraceTable table, SearchRequest request) {
        return plan.mayMatch(table, request.startNanos(), request.endNanos());
    }
}
