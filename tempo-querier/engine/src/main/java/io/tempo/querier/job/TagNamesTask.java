package io.tempo.querier.job;

import io.tempo.core.columns.TraceTable;
import io.tempo.core.index.search.IndexPredicate;
import io.tempo.core.model.AttributeScope;
import io.tempo.core.model.TraceIds;
import io.tempo.core.search.SearchRequest;
import io.tempo.core.search.TagNames;
import io.tempo.core.traceql.engine.SearchStats;

import java.util.Set;
import java.util.function.Supplier;

/**
 * The keys of attributes.
 *
 * @param scopes whose keys
 * @param filter only spans that it finds count
 * @param limitPerScope enough of a scope; 0 for no limit
 * @param maxBytes enough in all; 0 for no limit
 * @param startNanos first nanosecond of the window; unix time
 * @param endNanos last nanosecond of the window
 */
public record TagNamesTask(
        Set<AttributeScope> scopes,
        SpanFilter filter,
        int limitPerScope,
        long maxBytes,
        long startNanos,
        long endNanos,
        boolean usesIndex)
        implements Task.OfTables<Answer.Names> {

    public TagNamesTask {
        scopes = Set.copyOf(scopes);
    }

    @Override
    public IndexPredicate condition() {
        return filter.condition();
    }

    /** Collects names with the limits of this. */
    public TagNames collector() {
        return new TagNames(scopes, filter.plan(), limitPerScope, maxBytes);
    }

    @Override
    public TaskKey key() {
        return TaskKey.of("names", scopes, filter.text(), limitPerScope, maxBytes);
    }

    @Override
    public TableVisitor<Answer.Names> begin(JobControl control, Supplier<TraceIds> skipped) {
        TagNames names = collector();
        names.reportMemoryTo(control::hold);
        SearchRequest request = new SearchRequest(startNanos, endNanos, 0, control::isCancelled);
        return new TableVisitor<>() {
            @Override
            public boolean readAhead(TraceTable table, boolean isSelected) {
                return names.readAhead(table, request);
            }

            @Override
            public void visit(TraceTable table, SearchStats stats) {
                names.collect(table, request, stats);
            }

            @Override
            public boolean needsAttributes() {
                return true;
            }

            @Override
            public boolean isDone() {
                return names.isFull();
            }

            @Override
            public Answer.Names answer() {
                return new Answer.Names(names.names());
            }
        };
    }
}
