package io.tempo.core.traceql.engine;

import io.tempo.core.columns.TraceTable.AttributeColumn;
import io.tempo.core.model.AttributeScope;
import io.tempo.core.model.ValueType;
import io.tempo.core.traceql.FieldExpression.Attribute;
import io.tempo.core.traceql.FieldExpression.Field;
import io.tempo.core.traceql.Stage;

import java.util.BitSet;
import java.util.List;
import java.util.Optional;

/**
 * Reads a field of spans that have passed some stages. Of several events, links or array elements
 * it takes the first that the stages' filters have matched, and that has a value. If they have
 * matched none, it reads the field as usual. Not thread-safe.
 */
final class MatchedValueSource {

    private MatchedValueSource() {}

    static FieldSource of(TableContext context, Field field, List<Stage> stages) {
        return find(context, field, stages).orElseGet(() -> FieldSource.of(context, field));
    }

    /**
     * Works like {@link #of}, but chooses only among events and links, not among array elements.
     */
    static FieldSource withWholeArrays(TableContext context, Field field, List<Stage> stages) {
        FieldSource source = FieldSource.of(context, field);
        return choosingChildren(context, field, stages, source).orElse(source);
    }

    /**
     * Works like {@link #of}, but returns nothing if there is nothing to choose, so that a faster
     * reader can be used.
     */
    static Optional<FieldSource> find(TableContext context, Field field, List<Stage> stages) {
        Optional<FieldSource> elements = choosingElements(context, field, stages);
        Level level = Column.of(field).level();
        if (level != Level.EVENT && level != Level.LINK) {
            return elements;
        }
        FieldSource source = elements.orElseGet(() -> FieldSource.of(context, field));
        return choosingChildren(context, field, stages, source).or(() -> elements);
    }

    private static Optional<FieldSource> choosingChildren(
            TableContext context, Field field, List<Stage> stages, FieldSource source) {
        Level level = Column.of(field).level();
        return MatchedSpanParts.ofChildren(context, field, stages)
                .map(matched -> new OfChild(level, context.starts(level), matched, source));
    }

    private static Optional<FieldSource> choosingElements(
            TableContext context, Field field, List<Stage> stages) {
        if (!(field instanceof Attribute attribute)) {
            return Optional.empty();
        }
        Cell array = new Cell();
        return MatchedSpanParts.ofElements(context, attribute, array, stages)
                .filter(_ -> hasArrays(context, attribute))
                .map(matched -> new OfElement(array, matched, FieldSource.of(context, field)));
    }

    private static boolean hasArrays(TableContext context, Attribute attribute) {
        List<AttributeScope> scopes =
                attribute
                        .scope()
                        .stored()
                        .map(List::of)
                        .orElse(List.of(AttributeScope.SPAN, AttributeScope.RESOURCE));
        for (AttributeScope scope : scopes) {
            AttributeColumn column = context.table.attribute(scope, attribute.name());
            int owners = column == null ? 0 : context.owners(Column.levelOf(scope));
            for (int owner = 0; owner < owners; owner++) {
                if (ValueType.isArray(column.types()[owner])) {
                    return true;
                }
            }
        }
        return false;
    }

    private static final class OfChild extends FieldSource {
        private final Level level;
        private final int[] starts;
        private final MatchedSpanParts matched;
        private final FieldSource source;

        OfChild(Level level, int[] starts, MatchedSpanParts matched, FieldSource source) {
            this.level = level;
            this.starts = starts;
            this.matched = matched;
            this.source = source;
        }

        @Override
        void load(Cursor at, Cell out) {
            int first = starts[at.span];
            BitSet parts = starts[at.span + 1] - first > 1 ? matched.find(at) : null;
            if (parts == null || parts.isEmpty()) {
                source.load(at, out);
                return;
            }
            out.setNil();
            for (int part = parts.nextSetBit(0);
                    part >= 0 && out.type == Type.NIL;
                    part = parts.nextSetBit(part + 1)) {
                at.setChild(level, first + part);
                source.load(at, out);
            }
            at.setChild(level, Cursor.NONE);
        }
    }

    private static final class OfElement extends FieldSource {
        private final Cell array;
        private final MatchedSpanParts matched;
        private final FieldSource source;

        OfElement(Cell array, MatchedSpanParts matched, FieldSource source) {
            this.array = array;
            this.matched = matched;
            this.source = source;
        }

        @Override
        void load(Cursor at, Cell out) {
            source.load(at, out);
            if (Type.isArray(out.type)) {
                array.set(out);
                int first = matched.find(at).nextSetBit(0);
                if (first >= 0) {
                    out.setElement(array, first);
                }
            }
        }
    }
}
