package io.tempo.core.index.search;

import io.tempo.core.model.TraceId;
import io.tempo.core.traceql.Operator;
import io.tempo.core.traceql.SearchWords;
import io.tempo.core.traceql.Static;
import io.tempo.core.traceql.engine.TextComparison;

import java.util.List;

/**
 * A condition that a row group must meet for a query to find anything in it; {@link
 * IndexPredicates} derives it from the query. The operands of a condition need not hold for the
 * same span: the condition of <code>{ span.a = 1 &amp;&amp; span.b = 2 }</code> holds if one span
 * has {@code a = 1} and another has {@code b = 2}. Immutable.
 */
public sealed interface IndexPredicate {
    /** Excludes nothing. */
    IndexPredicate ALWAYS = new AllOf(List.of());

    /** Every operand holds. */
    record AllOf(List<IndexPredicate> operands) implements IndexPredicate {}

    /** Some operand holds. */
    record AnyOf(List<IndexPredicate> operands) implements IndexPredicate {}

    /** The row group has the field with this {@linkplain FieldNames name}. */
    record Exists(String field) implements IndexPredicate {}

    /**
     * The comparison with the literal is true for some value of the field, or for an element of an
     * array value.
     *
     * @param operator {@code =}, {@code =~} or an ordering
     * @param literal a string, a number or a boolean
     * @param text the comparison for a string literal; null for others
     */
    record Comparison(String field, Operator operator, Static literal, TextComparison text)
            implements IndexPredicate {}

    /** Each word occurs in some value. Only for searches in which no word can be an id. */
    record HasWords(SearchWords words) implements IndexPredicate {}

    /**
     * The value index has the hash of this string or number. Unlike the other conditions, this one
     * also excludes row groups that have the value but left it out of the value index, so it only
     * tells where to look first.
     */
    record HasValueHash(Static value) implements IndexPredicate {}

    /** The trace state of a span has a sampling threshold above zero. */
    record HasThreshold() implements IndexPredicate {}

    /** The row group has spans of this trace. */
    record HasTrace(TraceId id) implements IndexPredicate {}
}
