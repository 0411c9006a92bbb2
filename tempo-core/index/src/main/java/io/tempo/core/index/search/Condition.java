package io.tempo.core.index.search;

import io.tempo.core.model.TraceId;
import io.tempo.core.traceql.Operator;
import io.tempo.core.traceql.SearchWords;
import io.tempo.core.traceql.Static;
import io.tempo.core.traceql.engine.TextComparison;

import java.util.List;

/**
 * What a row group must have for a query to find anything in it; {@link Conditions} derives it. The
 * parts of a condition need not hold for the same span. Immutable.
 */
public sealed interface Condition {
    /** Excludes nothing. */
    Condition ALWAYS = new AllOf(List.of());

    /** Every operand holds. */
    record AllOf(List<Condition> operands) implements Condition {}

    /** Some operand holds. */
    record AnyOf(List<Condition> operands) implements Condition {}

    /** There is a field with this name in the summary. */
    record Exists(String field) implements Condition {}

    /**
     * A value of the field, or an element of one, compares so.
     *
     * @param operator {@code =}, {@code =~} or an ordering
     * @param literal a string, a number or a boolean
     * @param text the comparison for a string literal; null for others
     */
    record Comparison(String field, Operator operator, Static literal, TextComparison text)
            implements Condition {}

    /** Each word is in some value. None of them can be an id. */
    record HasWords(SearchWords words) implements Condition {}

    /**
     * A needle has this string or number. Unlike the others, this excludes row groups that have the
     * value without a needle, so it only tells where to look first.
     */
    record HasValueHash(Static value) implements Condition {}

    /** The trace state of a span has a sampling threshold above zero. */
    record HasThreshold() implements Condition {}

    /** There are spans of this trace. */
    record HasTrace(TraceId id) implements Condition {}
}
