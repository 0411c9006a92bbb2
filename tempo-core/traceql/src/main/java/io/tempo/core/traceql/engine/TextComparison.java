package io.tempo.core.traceql.engine;

import io.tempo.core.traceql.Operator;
import io.tempo.core.traceql.Static;

/**
 * Compares a text with a literal as TraceQL does, for texts that are not in a table. Thread-safe.
 */
public final class TextComparison {
    private final TextTest test;

    /**
     * A comparison of a validated query.
     *
     * @param operator an equality, an ordering or a match of a regular expression
     */
    public TextComparison(Operator operator, Static.StringValue literal) {
        test = FieldTest.Comparison.of(new CompiledRegexes(), operator, literal).text();
    }

    /** Whether it holds for a text in UTF-8. */
    public boolean test(byte[] text) {
        return test.test(text, 0, text.length);
    }
}
