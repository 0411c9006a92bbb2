package io.tempo.core.search;

import io.tempo.core.columns.TableColumn;
import io.tempo.core.columns.TraceTable;
import io.tempo.core.columns.TraceTable.NumberField;
import io.tempo.core.columns.TraceTable.StringField;
import io.tempo.core.model.AttributeScope;
import io.tempo.core.tempopb.TraceCause;

import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Computes the {@link TraceDetails} of traces of one table. Not thread-safe. */
final class DetailsReader {

    /** What every trace needs. */
    static final List<TableColumn> COLUMNS =
            List.of(
                    NumberField.SPAN_PARENT_ID,
                    NumberField.SPAN_KIND,
                    NumberField.SPAN_STATUS,
                    StringField.SPAN_NAME,
                    new TableColumn.AttributeKeys(AttributeScope.SPAN),
                    new TableColumn.AttributeKeys(AttributeScope.EVENT),
                    new TableColumn.Attribute(
                            AttributeScope.RESOURCE, TraceTable.SERVICE_NAME, true),
                    new TableColumn.Attribute(
                            AttributeScope.SPAN, "http.response.status_code", true),
                    new TableColumn.Attribute(AttributeScope.SPAN, "http.status_code", true));

    private static final int MAX_ERRORS_SHOWN = 10;
    private static final int MAX_ERRORS_GROUPED = 50;

    private final TraceTable table;
    private final DetailsHint hint;
    private final SpanTexts texts;

    DetailsReader(TraceTable table, DetailsHint hint) {
        this.table = table;
        this.hint = hint;
        this.texts = new SpanTexts(table);
    }

    TraceDetails read(int trace) {
        SpanTree tree = new SpanTree(table, trace);
        if (tree.roots().length == 0) {
            return TraceDetails.NONE;
        }
        if (hint == DetailsHint.CALLS || Arrays.stream(tree.spans()).anyMatch(tree::hasFailed)) {
            texts.readAhead();
        }
        Cause cause = new Cause(tree, texts);
        Map<TraceCause, TraceCause> others = new LinkedHashMap<>();
        int max =
                switch (hint) {
                    case CAUSE -> MAX_ERRORS_SHOWN;
                    case ERRORS -> MAX_ERRORS_GROUPED;
                    case CALLS -> 0;
                };
        int count = 0;
        for (int span : cause.origins()) {
            if (span != cause.span()) {
                count++;
                if (max > 0) {
                    add(describe(tree, span), others, max);
                }
            }
        }
        return new TraceDetails(
                cause.span() == SpanTree.NONE
                        ? Optional.empty()
                        : Optional.of(describe(tree, cause.span())),
                List.copyOf(others.values()),
                count,
                tree.hasRoot() ? texts.httpStatus(tree.roots()[0]) : 0,
                hint == DetailsHint.CALLS ? CallPaths.of(tree, texts, cause) : List.of());
    }

    private static void add(TraceCause error, Map<TraceCause, TraceCause> errors, int max) {
        TraceCause key = error.toBuilder().clearSpanID().build();
        TraceCause first = errors.get(key);
        if (first != null) {
            errors.put(key, first.toBuilder().setCount(Math.max(1, first.getCount()) + 1).build());
        } else if (errors.size() < max) {
            errors.put(key, error);
        }
    }

    private TraceCause describe(SpanTree tree, int span) {
        return SpanError.of(tree, texts, span).toProto(hint == DetailsHint.ERRORS);
    }
}
