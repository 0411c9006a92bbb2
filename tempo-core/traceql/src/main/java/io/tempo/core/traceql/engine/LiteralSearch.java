package io.tempo.core.traceql.engine;

import io.tempo.core.columns.TableColumn;
import io.tempo.core.columns.TraceTable;
import io.tempo.core.columns.TraceTable.NumberField;
import io.tempo.core.columns.ValuePrefilter;
import io.tempo.core.regex.RequiredText;
import io.tempo.core.traceql.FieldExpression;
import io.tempo.core.traceql.FieldExpression.BinaryOperation;
import io.tempo.core.traceql.FieldExpression.Literal;
import io.tempo.core.traceql.Operator;
import io.tempo.core.traceql.Pipeline;
import io.tempo.core.traceql.Scope;
import io.tempo.core.traceql.SearchWords;
import io.tempo.core.traceql.SpanRelations;
import io.tempo.core.traceql.Static;

import java.util.BitSet;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.OptionalDouble;

/**
 * Finds the few traces of a table that may match a query, by the literal text of one of its regular
 * expressions, words or unscoped attributes. Looking for it in the bytes of pages costs little more
 * than decompressing them. Immutable.
 */
public final class LiteralSearch {
    /** A table with fewer pages is evaluated directly, without a literal search. */
    private static final int MIN_PAGES = 4;

    private final List<TableColumn> columns;
    private final ValuePrefilter probe;
    private final int length;

    /** The word, if it may be the id of a trace or a span. */
    private final Optional<SearchWords> id;

    private LiteralSearch(
            List<TableColumn> columns, ValuePrefilter probe, int length, Optional<SearchWords> id) {
        this.columns = columns;
        this.probe = probe;
        this.length = length;
        this.id = id;
    }

    /**
     * The search for the longest pattern or word, which is probably the rarest; empty if there is
     * none.
     *
     * @param filters as {@link SpanRelations#fragmentFilters}
     */
    public static Optional<LiteralSearch> of(List<Pipeline> filters) {
        return filters.stream()
                .flatMap(filter -> SpanRelations.conditions(filter).stream())
                .flatMap(condition -> ofCondition(condition).stream())
                .max(Comparator.comparingInt(search -> search.length));
    }

    private static Optional<LiteralSearch> ofCondition(FieldExpression condition) {
        if (condition instanceof FieldExpression.Words(SearchWords word, _)) {
            List<TableColumn> texts =
                    PlanColumns.allText().stream()
                            .filter(column -> !(column instanceof NumberField))
                            .toList();
            return word.probe()
                    .map(probe ->
                            new LiteralSearch(
                                    texts,
                                    probe,
                                    word.source().length(),
                                    Optional.of(word).filter(SearchWords::hasIds)));
        }
        if (condition
                instanceof
                BinaryOperation(
                        Operator operator,
                        FieldExpression.Attribute field,
                        Literal(Static.StringValue(String text), _),
                        _)) {
            return probeOf(operator, field, text)
                    .map(probe ->
                            new LiteralSearch(
                                    PlanColumns.of(field), probe, text.length(), Optional.empty()));
        }
        return Optional.empty();
    }

    /** An equality with a scope is left to the flat table, which knows if its values are few. */
    private static Optional<ValuePrefilter> probeOf(
            Operator operator, FieldExpression.Attribute field, String text) {
        if (operator == Operator.EQUAL && field.scope() == Scope.UNSCOPED && !text.isEmpty()) {
            return Optional.of(ValuePrefilter.equalTo(text));
        }
        return operator == Operator.REGEX
                ? Optional.of(RequiredText.of(text))
                        .filter(required -> !required.mayMatch(new byte[0], 0, 0))
                        .map(required -> new ValuePrefilter(required, OptionalDouble.empty()))
                : Optional.empty();
    }

    /** The traces that may match; empty if the whole table is to be evaluated. */
    public Optional<BitSet> candidates(TraceTable table) {
        Optional<BitSet> found =
                table.pageCount() < MIN_PAGES ? Optional.empty() : table.tracesWith(columns, probe);
        found.ifPresent(traces -> id.ifPresent(word -> addIds(table, word, traces)));
        return found;
    }

    private static void addIds(TraceTable table, SearchWords word, BitSet traces) {
        table.readAhead(
                List.of(
                        TableColumn.Derived.STRUCTURE,
                        TableColumn.Derived.TRACE_IDS,
                        NumberField.SPAN_ID));
        long[] ids = table.numbers(NumberField.SPAN_ID);
        int[] start = table.traceSpanStart();
        for (int trace = 0; trace < table.traceCount(); trace++) {
            long found = word.ofTraceId(table.traceId(trace));
            for (int span = start[trace]; span < start[trace + 1]; span++) {
                found |= word.ofSpanId(ids[span]);
            }
            if (found != 0) {
                traces.set(trace);
            }
        }
    }
}
