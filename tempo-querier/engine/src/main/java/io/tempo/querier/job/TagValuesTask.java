package io.tempo.querier.job;

import io.tempo.core.columns.TraceTable;
import io.tempo.core.index.flat.FlatQuery;
import io.tempo.core.index.search.IndexPredicate;
import io.tempo.core.model.TraceIds;
import io.tempo.core.search.SearchRequest;
import io.tempo.core.search.TagValues;
import io.tempo.core.traceql.FieldExpression;
import io.tempo.core.traceql.engine.SearchStats;

import java.util.Optional;
import java.util.function.Supplier;

/**
 * The task that finds the values of a tag.
 *
 * @param field whose values
 * @param filter only spans that it finds count
 * @param limit enough; 0 for no limit
 * @param maxBytes enough; 0 for no limit
 * @param startNanos first nanosecond of the window; unix time
 * @param endNanos last nanosecond of the window
 */
public record TagValuesTask(
        FieldExpression.Field field,
        SpanFilter filter,
        int limit,
        long maxBytes,
        long startNanos,
        long endNanos,
        boolean usesIndex)
        implements Task.OfTables<Answer.Values> {

    @Override
    public IndexPredicate condition() {
        return filter.condition();
    }

    /**
     * Returns a query on flat tables only if there is a filter. Otherwise summaries and the blocks'
     * dictionaries are faster.
     */
    @Override
    public Optional<FlatQuery> flatQuery() {
        return usesIndex && filter != SpanFilter.ALL
                ? FlatQuery.of(filter.plan(), field)
                : Optional.empty();
    }

    /** Returns a copy that reads only the blocks, not their indexes. */
    public TagValuesTask withoutIndex() {
        return new TagValuesTask(field, filter, limit, maxBytes, startNanos, endNanos, false);
    }

    /** Collects values with the limits of this. */
    public TagValues collector() {
        return new TagValues(field, filter.plan(), limit, maxBytes);
    }

    @Override
    public TaskKey key() {
        return TaskKey.of("values", field.text(), filter.text(), limit, maxBytes);
    }

    @Override
    public TableVisitor<Answer.Values> begin(JobControl control, Supplier<TraceIds> skipped) {
        TagValues values = collector();
        values.reportMemoryTo(control::hold);
        SearchRequest request = new SearchRequest(startNanos, endNanos, 0, control::isCancelled);
        return new TableVisitor<>() {
            @Override
            public boolean readAhead(TraceTable table, boolean isSelected) {
                return values.readAhead(table, request);
            }

            @Override
            public void visit(TraceTable table, SearchStats stats) {
                values.collect(table, request, stats);
            }

            @Override
            public boolean isDone() {
                return values.isFull();
            }

            @Override
            public Answer.Values answer() {
                return new Answer.Values(values.values());
            }
        };
    }
}
