package io.tempo.core.search;

import io.tempo.core.columns.TableColumn;
import io.tempo.core.columns.TableWithoutLogs;
import io.tempo.core.columns.TraceTable;
import io.tempo.core.traceql.AttributeOrigin;
import io.tempo.core.traceql.FieldExpression;
import io.tempo.core.traceql.Intrinsic;
import io.tempo.core.traceql.LogRecordConditions;
import io.tempo.core.traceql.Pipeline;
import io.tempo.core.traceql.Query;
import io.tempo.core.traceql.Scope;
import io.tempo.core.traceql.SpansetExpression.SpansetFilter;
import io.tempo.core.traceql.TraceQlException;
import io.tempo.core.traceql.engine.Bits;
import io.tempo.core.traceql.engine.QueryPlan;
import io.tempo.core.traceql.engine.TableEvaluation;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.BitSet;
import java.util.List;

/**
 * Finds all traces of a table that match a query, not only the newest as a search does. Immutable;
 * thread-safe.
 */
public final class MatchingTraces {

    private final QueryPlan plan;
    private final long startNanos;
    private final long endNanos;

    private final Records records;

    /** The log records that count as spans, besides those that the query asks for. */
    private enum Records {
        NONE,
        OF_TRACES_WITHOUT_SPANS,
        ALL
    }

    private MatchingTraces(QueryPlan plan, long startNanos, long endNanos, Records records) {
        this.plan = plan;
        this.records = records;
        this.startNanos = startNanos;
        this.endNanos = endNanos;
    }

    /**
     * The traces that a query finds, without a time range.
     *
     * @param query parsed and validated
     * @throws TraceQlException if it is a metrics query
     */
    public static MatchingTraces of(Query query) {
        return new MatchingTraces(QueryPlan.of(query), 0, 0, Records.NONE);
    }

    /** The traces that a pipeline finds, without a time range. */
    public static MatchingTraces of(Pipeline pipeline) {
        return new MatchingTraces(QueryPlan.of(pipeline), 0, 0, Records.NONE);
    }

    /**
     * The traces that a redaction deletes with a query: those that a search finds, and those that
     * match when all log records count as spans. Records thus never make the result depend on
     * whether a table has whole traces.
     */
    public static MatchingTraces forRedaction(Query query) {
        return new MatchingTraces(QueryPlan.of(query), 0, 0, Records.ALL);
    }

    /**
     * The traces that a retention rule applies to; tables must have whole traces. If the query only
     * tests resources or trace ids, these include the traces that have nothing but log records,
     * which would otherwise outlive the spans of their service.
     */
    public static MatchingTraces forRetention(Query query) {
        QueryPlan plan = QueryPlan.of(query);
        boolean isOfResources =
                plan.pipeline().stages().stream().allMatch(SpansetFilter.class::isInstance)
                        && !plan.readsAllAttributes()
                        && plan.fieldsRead().stream().allMatch(MatchingTraces::isOfResourceOrId);
        return new MatchingTraces(
                plan, 0, 0, isOfResources ? Records.OF_TRACES_WITHOUT_SPANS : Records.NONE);
    }

    /**
     * Checks that a search may choose traces to delete. Of several values in a trace, {@code
     * trace.} sees only one, so it would keep traces that have the unwanted value.
     *
     * @throws TraceQlException if it has that scope
     */
    public static void checkForDeletion(Query query) {
        for (FieldExpression.Field field : QueryPlan.of(query).fieldsRead()) {
            if (field instanceof FieldExpression.Attribute attribute
                    && attribute.origin() == AttributeOrigin.TRACE) {
                throw new TraceQlException(
                        TraceQlException.Kind.UNSUPPORTED,
                        field.at(),
                        "redactions and retention rules cannot use %s, which is only one of a trace's values: write %s, which matches any span"
                                .formatted(
                                        field.text(),
                                        new FieldExpression.Attribute(
                                                        Scope.UNSCOPED,
                                                        attribute.name(),
                                                        field.at())
                                                .text()));
            }
        }
    }

    private static boolean isOfResourceOrId(FieldExpression.Field field) {
        return switch (field) {
            case FieldExpression.Attribute attribute -> attribute.scope() == Scope.RESOURCE;
            case FieldExpression.IntrinsicField named -> named.intrinsic() == Intrinsic.TRACE_ID;
        };
    }

    /** The columns that {@link #in} is expected to read. */
    public List<TableColumn> columns(TraceTable table) {
        return plan.filterColumns(table, startNanos, endNanos);
    }

    /** Whether the query searches for words, and so reads all attributes. */
    public boolean readsAllAttributes() {
        return plan.readsAllAttributes();
    }

    /**
     * Restricts the matches to traces that overlap a window, in Unix nanoseconds with both ends
     * included.
     */
    public MatchingTraces between(long newStartNanos, long newEndNanos) {
        return new MatchingTraces(plan, newStartNanos, newEndNanos, records);
    }

    /**
     * The traces by their number in a table.
     *
     * @throws IOException if the table cannot be read
     * @throws io.tempo.core.traceql.engine.TraceQlEvaluationException if the query cannot be
     *     evaluated on the table's spans
     */
    public BitSet in(TraceTable table) throws IOException {
        try {
            return find(table);
        } catch (UncheckedIOException e) {
            throw e.getCause();
        }
    }

    /** Works like {@link #in}, but throws {@link UncheckedIOException}. */
    public BitSet find(TraceTable table) {
        BitSet found = find(plan, table);
        if (records != Records.NONE && table.mayHaveLogRecords()) {
            int[] first = TableWithoutLogs.of(table).traceSpanStart();
            find(plan.seeingRecords(List.of(LogRecordConditions.ANY_RECORD)), table).stream()
                    .filter(trace -> records == Records.ALL || first[trace] == first[trace + 1])
                    .forEach(found::set);
        }
        return found;
    }

    private BitSet find(QueryPlan plan, TraceTable stored) {
        TraceTable table = plan.view(stored);
        BitSet found = new BitSet();
        if (plan.isConstantFalse()) {
            return found;
        }
        TableEvaluation evaluation = plan.evaluate(table, startNanos, endNanos, () -> false);
        Bits spans = evaluation.candidates();
        int[] start = table.traceSpanStart();
        int trace = 0;
        for (int s = spans.next(0); s < spans.size(); s = spans.next(start[trace])) {
            while (start[trace + 1] <= s) {
                trace++;
            }
            if (evaluation.isExact() || !evaluation.spanSets(trace).isEmpty()) {
                found.set(trace);
            }
            trace++;
        }
        return found;
    }
}
