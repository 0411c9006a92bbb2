package io.tempo.core.traceql.engine;

import io.tempo.core.columns.Bounds;
import io.tempo.core.columns.TraceTable;
import io.tempo.core.model.AttributeScope;
import io.tempo.core.tasks.CancellationPoint;
import io.tempo.core.traceql.AttributeOrigin;
import io.tempo.core.traceql.FieldExpression.Field;
import io.tempo.core.traceql.Operator;
import io.tempo.core.traceql.Static;

/**
 * A {@link FieldTest} of one field. The test runs on the owners of the field's column; the answers
 * of resources, scopes and traces go to all their spans, those of events and links to the span that
 * has them: a span passes if any does.
 */
final class FieldPredicate extends Predicate {

    private final TableContext context;
    private final Column column;
    private final Field field;
    private final FieldTest test;
    private final boolean isBoolean;

    /** Null until it is asked for. */
    private Boolean impossible;

    FieldPredicate(TableContext context, Field field, FieldTest test, boolean isBoolean) {
        this.context = context;
        this.column = Column.of(field);
        this.field = field;
        this.test = test;
        this.isBoolean = isBoolean;
    }

    /** Clears the bits of the owners that fail; not for unscoped attributes. */
    void retainOwners(Bits owners) {
        test.bind(context, column).retain(owners);
    }

    @Override
    boolean isBoolean() {
        return isBoolean;
    }

    @Override
    void retain(Bits spans) {
        context.checkCancelled(CancellationPoint.STEPS);
        if (spans.isEmpty()) {
            return;
        }
        if (isImpossible()) {
            spans.clearAll();
        } else if (field.origin() != AttributeOrigin.OWN) {
            retainByOtherSpans(spans);
        } else {
            retainOwn(spans);
        }
    }

    private void retainByOtherSpans(Bits spans) {
        int[] origins = context.origins(field);
        Bits wanted = Bits.none(spans.size());
        for (int s = spans.next(0); s < spans.size(); s = spans.next(s + 1)) {
            if (origins[s] >= 0) {
                wanted.set(origins[s]);
            }
        }
        retainOwn(wanted);
        boolean withoutOrigin = test instanceof FieldTest.Presence p && !p.present();
        for (int s = spans.next(0); s < spans.size(); s = spans.next(s + 1)) {
            int origin = origins[s];
            if (origin < 0 ? !withoutOrigin : !wanted.get(origin)) {
                spans.clear(s);
            }
        }
    }

    private void retainOwn(Bits spans) {
        if (column instanceof Column.UnscopedKey unscoped) {
            retainUnscoped(spans, unscoped.key());
            return;
        }
        Level level = column.level();
        OwnerTest bound = test.bind(context, column);
        switch (level) {
            case SPAN -> bound.retain(spans);
            case TRACE, RESOURCE, SCOPE -> {
                if (bound instanceof OwnerTest.Constant) {
                    bound.retain(spans);
                } else {
                    int[] ownerOfSpan = context.ownersOfSpans(level);
                    Bits owners =
                            test instanceof FieldTest.Bool
                                    ? used(spans, ownerOfSpan, level)
                                    : Bits.all(context.owners(level));
                    bound.retain(owners);
                    retainOf(spans, ownerOfSpan, owners);
                }
            }
            case EVENT, LINK -> {
                Bits children = Bits.all(context.owners(level));
                bound.retain(children);
                retainWithAny(spans, context.starts(level), children);
            }
        }
    }

    /** The span's value counts where it has the key, the resource's elsewhere. */
    private void retainUnscoped(Bits spans, String key) {
        TraceTable.AttributeColumn own = context.table.attribute(AttributeScope.SPAN, key);
        Bits elsewhere = spans.copy();
        if (own != null) {
            ColumnMasks.retainAbsent(elsewhere, own.types());
            spans.andNot(elsewhere);
            test.bind(context, new Column.Key(AttributeScope.SPAN, key)).retain(spans);
        } else {
            spans.clearAll();
        }
        if (elsewhere.isEmpty()) {
            return;
        }
        OwnerTest bound = test.bind(context, new Column.Key(AttributeScope.RESOURCE, key));
        if (bound instanceof OwnerTest.Constant) {
            bound.retain(elsewhere);
        } else {
            Bits resources = used(elsewhere, context.table.spanResource(), Level.RESOURCE);
            bound.retain(resources);
            retainOf(elsewhere, context.table.spanResource(), resources);
        }
        spans.or(elsewhere);
    }

    /** The owners of some spans: a test that can fail must not see others. */
    private Bits used(Bits spans, int[] ownerOfSpan, Level level) {
        Bits owners = Bits.none(context.owners(level));
        for (int s = spans.next(0); s < spans.size(); s = spans.next(s + 1)) {
            owners.set(ownerOfSpan[s]);
        }
        return owners;
    }

    private static void retainOf(Bits spans, int[] ownerOfSpan, Bits owners) {
        if (owners.isEmpty()) {
            spans.clearAll();
            return;
        }
        long[] words = spans.words;
        for (int w = 0; w < words.length; w++) {
            long kept = words[w];
            for (long rest = kept; rest != 0; rest &= rest - 1) {
                if (!owners.get(ownerOfSpan[(w << 6) + Long.numberOfTrailingZeros(rest)])) {
                    kept &= ~(rest & -rest);
                }
            }
            words[w] = kept;
        }
    }

    /** Keeps the spans that have an event (link) in {@code children}. */
    static void retainWithAny(Bits spans, int[] starts, Bits children) {
        if (children.isEmpty()) {
            spans.clearAll();
            return;
        }
        // Few spans have events or links, so these are walked, and not the spans.
        Bits having = Bits.none(spans.size());
        int end = starts[spans.size()];
        for (int s = 0, child = children.next(0, end); child < end; child = children.next(starts[++s], end)) {
            while (starts[s + 1] <= child) {
                s++;
            }
            having.set(s);
        }
        spans.and(having);
    }

    @Override
    boolean isImpossible() {
        if (impossible == null) {
            impossible = !mayPass();
        }
        return impossible;
    }

    /** Asks the table's statistics, dictionaries and bloom filters. */
    private boolean mayPass() {
        TraceTable table = context.table;
        return switch (column) {
            case Column.Key key -> mayPass(key.scope(), key.key());
            case Column.UnscopedKey unscoped ->
                    mayPass(AttributeScope.SPAN, unscoped.key())
                            || mayPass(AttributeScope.RESOURCE, unscoped.key());
            case Column.Text text -> {
                byte[] value = equalText();
                yield value == null || table.mayContain(text.field(), value);
            }
            case Column.Numbers numbers -> {
                NumberTest number = numberTest(numbers.type());
                yield number == null
                        || table.bounds(numbers.field())
                                .map(stored -> numbers.withoutChildren() ? stored.union(new Bounds(0, 0)) : stored)
                                .map(number::mayPass)
                                .orElse(true);
            }
            case Column.Computed _ -> true;
            case Column.Id id -> true;
            case Column.Nothing nothing -> equalText() == null;
        };
    }

    private boolean mayPass(AttributeScope scope, String key) {
        if (test instanceof FieldTest.Presence presence && !presence.present()) {
            return true;
        }
        byte[] value = equalText();
        if (value != null) {
            return context.table.mayContain(scope, key, value);
        }
        NumberTest number = numberTest(Type.INT);
        return number != null
                ? context.table.mayHaveNumber(scope, key, number::mayPass)
                : context.table.mayHave(scope, key);
    }

    /** The text that the field must be equal to; null for other tests. */
    private byte[] equalText() {
        return test instanceof FieldTest.Comparison comparison
                        && comparison.operator() == Operator.EQUAL
                        && comparison.literal() instanceof Static.StringValue literal
                ? ValueNode.bytes(literal)
                : null;
    }

    /** What numbers of a type must pass; null if the test is not about them. */
    private NumberTest numberTest(byte type) {
        return test instanceof FieldTest.Comparison comparison
                ? FieldTest.numberTest(type, comparison.operator(), comparison.literal())
                : null;
    }

    @Override
    int cost() {
        int base =
                switch (column) {
                    case Column.Numbers numbers -> numbers.withoutChildren() ? 30 : 2;
                    case Column.Text text -> 4;
                    case Column.Computed _ -> 40;
                    case Column.Id id -> 6;
                    case Column.Key key -> 8;
                    case Column.UnscopedKey unscoped -> 16;
                    case Column.Nothing nothing -> 0;
                };
        int spread =
                switch (column.level()) {
                    case TRACE, RESOURCE, SCOPE -> -1;
                    case SPAN -> 0;
                    case EVENT, LINK -> 6;
                };
        boolean regex =
                test instanceof FieldTest.Comparison comparison && comparison.operator().isRegex();
        return base + spread + (regex ? 4 : 0) + (field.origin() == AttributeOrigin.OWN ? 0 : 20);
    }
}
