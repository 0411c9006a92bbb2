package io.tempo.core.traceql.engine;

import io.tempo.core.traceql.FieldExpression;

import java.util.BitSet;
import java.util.Optional;

/** The events, or links, of a span that meet one condition. Not thread-safe. */
final class MatchedEventsOrLinks implements MatchedSpanParts {

    private final TableContext context;
    private final Level level;
    private final FieldExpression condition;
    private final Cell result = new Cell();

    /**
     * The matching events or links of the whole table, if the condition tests one field; otherwise
     * {@link #node} is set.
     */
    private Bits children;

    private ValueNode node;

    private MatchedEventsOrLinks(TableContext context, Level level, FieldExpression condition) {
        this.context = context;
        this.level = level;
        this.condition = condition;
    }

    /** Creates the matcher; empty if the condition does not test that level. */
    static Optional<MatchedSpanParts> of(
            TableContext context, Level level, FieldExpression condition) {
        return Conjunctions.tests(condition, level)
                ? Optional.of(new MatchedEventsOrLinks(context, level, condition))
                : Optional.empty();
    }

    @Override
    public BitSet find(Cursor at) {
        if (children == null && node == null) {
            if (new PredicateBinder(context).bindOperand(condition) instanceof FieldPredicate one) {
                children = Bits.all(context.owners(level));
                one.retainOwners(children);
            } else {
                node = ValueNode.bind(context, condition);
            }
        }
        int[] starts = context.starts(level);
        BitSet found = new BitSet();
        for (int child = starts[at.span]; child < starts[at.span + 1]; child++) {
            if (children != null ? children.get(child) : holds(at.span, child)) {
                found.set(child - starts[at.span]);
            }
        }
        return found;
    }

    private boolean holds(int span, int child) {
        Cursor at = new Cursor();
        at.span = span;
        at.setChild(level, child);
        try {
            node.evaluate(at, result);
            return result.isTrue();
        } catch (TraceQlEvaluationException e) {
            // The filter did not get this far, or the query would have failed.
            return false;
        }
    }
}
