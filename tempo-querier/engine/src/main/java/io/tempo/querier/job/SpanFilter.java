package io.tempo.querier.job;

import io.tempo.core.columns.LogRecordSpans;
import io.tempo.core.columns.SpanColumns;
import io.tempo.core.columns.SpanTable;
import io.tempo.core.columns.TableWithoutLogs;
import io.tempo.core.columns.TraceLayout;
import io.tempo.core.index.search.IndexPredicate;
import io.tempo.core.index.search.IndexPredicates;
import io.tempo.core.traceql.Pipeline;
import io.tempo.core.traceql.SpansetExpression.SpansetFilter;
import io.tempo.core.traceql.TagQuery;
import io.tempo.core.traceql.TraceFilterQuery;
import io.tempo.core.traceql.engine.QueryPlan;
import io.tempo.core.traceql.engine.SpanSet;
import io.tempo.core.traceql.engine.TableEvaluation;

import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.function.BooleanSupplier;

/** The filter that selects the spans of a tag query or a trace lookup. Immutable. */
public final class SpanFilter {

    /** All spans. */
    public static final SpanFilter ALL = new SpanFilter("", null);

    private final String text;
    private final QueryPlan plan;

    private SpanFilter(String text, SpansetFilter filter) {
        this.text = text;
        this.plan =
                filter == null ? null : QueryPlan.of(new Pipeline(List.of(filter), filter.at()));
    }

    /**
     * Parses the filter of a tag query, which may be half-typed.
     *
     * @param maxConditionGroups alternatives that the filter may have
     * @throws TagQuery.TooManyGroupsException if it has more
     */
    public static SpanFilter of(String text, int maxConditionGroups) {
        return TagQuery.parse(text, maxConditionGroups)
                .filter()
                .map(filter -> new SpanFilter(text, filter))
                .orElse(ALL);
    }

    /**
     * Parses a filter that tests each span of a trace separately.
     *
     * @throws IllegalArgumentException as {@link TraceFilterQuery#parse}
     */
    public static SpanFilter ofTrace(String text) {
        return new SpanFilter(text, TraceFilterQuery.parse(text));
    }

    /**
     * The spans that match, as ordinals of the columns; none that repeats another.
     *
     * @param cancelled as in {@link QueryPlan#evaluate}
     */
    public BitSet matches(SpanColumns columns, BooleanSupplier cancelled) {
        SpanTable table = new SpanTable(columns);
        int[] spans = table.layout().spans;
        BitSet matches = new BitSet(columns.spanCount);
        if (plan == null) {
            for (int s = 0; s < table.spanCount(); s++) {
                matches.set(spans[s]);
            }
            return matches;
        }
        TableEvaluation evaluation =
                plan.evaluate(TableWithoutLogs.withRecords(table), 0, 0, cancelled);
        for (int t = 0; t < table.traceCount(); t++) {
            for (SpanSet set : evaluation.spanSets(t)) {
                for (int i = 0; i < set.size(); i++) {
                    matches.set(spans[set.span(i)]);
                }
            }
        }
        return matches;
    }

    /**
     * The spans of a fragment that a lookup reads, in the order of the layout: those that match,
     * and all log records, since the span of one may match in another fragment.
     */
    public int[] toRead(SpanColumns columns, TraceLayout layout, BooleanSupplier cancelled) {
        int[] all = Arrays.copyOf(layout.spans, layout.spanCount);
        if (plan == null) {
            return all;
        }
        BitSet matches = matches(columns, cancelled);
        return Arrays.stream(all)
                .filter(span -> matches.get(span) || LogRecordSpans.isSpan(columns, span))
                .toArray();
    }

    /** Returns the filter's text; "" for all spans. */
    public String text() {
        return text;
    }

    /** Returns the index condition that a row group must meet for any of its spans to match. */
    IndexPredicate condition() {
        return plan == null ? IndexPredicate.ALWAYS : IndexPredicates.of(plan.pipeline());
    }

    /** Returns the filter's plan; null for all spans. */
    QueryPlan plan() {
        return plan;
    }
}
