package io.tempo.core.traceql.engine;

import io.tempo.core.traceql.FieldExpression;

import java.util.ArrayList;
import java.util.List;

/**
 * Several conditions that the same event, or the same link, of a span must all meet (specification
 * 4.8: a filter that is a pure conjunction).
 */
final class EventOrLinkPredicate extends Predicate {

    private final TableContext context;
    private final Level level;
    private final List<FieldPredicate> conditions = new ArrayList<>();

    /** Conditions that are more than a test of one field, and so are evaluated event by event. */
    private final List<FieldExpression> expressions = new ArrayList<>();

    private int cost;

    EventOrLinkPredicate(TableContext context, Level level) {
        this.context = context;
        this.level = level;
    }

    void add(FieldExpression condition, Predicate bound) {
        if (bound instanceof FieldPredicate field) {
            conditions.add(field);
        } else {
            expressions.add(condition);
        }
        cost += bound.cost();
    }

    int size() {
        return conditions.size() + expressions.size();
    }

    @Override
    void retain(Bits spans) {
        if (spans.isEmpty()) {
            return;
        }
        if (isImpossible()) {
            spans.clearAll();
            return;
        }
        Bits children = Bits.all(context.owners(level));
        for (FieldPredicate condition : conditions) {
            condition.retainOwners(children);
            if (children.isEmpty()) {
                spans.clearAll();
                return;
            }
        }
        FieldPredicate.retainWithAny(spans, context.starts(level), children);
        if (!expressions.isEmpty() && !spans.isEmpty()) {
            retainByExpressions(spans, children);
        }
    }

    private void retainByExpressions(Bits spans, Bits children) {
        List<ValueNode> nodes = expressions.stream().map(e -> ValueNode.bind(context, e)).toList();
        int[] starts = context.starts(level);
        Cursor at = new Cursor();
        Cell cell = new Cell();
        for (int s = spans.next(0); s < spans.size(); s = spans.next(s + 1)) {
            at.span = s;
            boolean holds = false;
            for (int c = starts[s]; c < starts[s + 1] && !holds; c++) {
                at.setChild(level, c);
                holds = children.get(c);
                for (int n = 0; n < nodes.size() && holds; n++) {
                    nodes.get(n).evaluate(at, cell);
                    holds = cell.isTrue();
                }
            }
            if (!holds) {
                spans.clear(s);
            }
        }
    }

    @Override
    boolean isImpossible() {
        for (FieldPredicate condition : conditions) {
            if (condition.isImpossible()) {
                return true;
            }
        }
        return false;
    }

    @Override
    int cost() {
        return cost;
    }
}
