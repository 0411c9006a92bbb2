package io.tempo.core.search;

import io.tempo.core.columns.ByteStrings;
import io.tempo.core.columns.HashIndex;
import io.tempo.core.columns.TraceTable;
import io.tempo.core.columns.TraceTable.AttributeColumn;
import io.tempo.core.columns.TraceTable.StringColumn;
import io.tempo.core.columns.TraceTable.StringField;
import io.tempo.core.model.AttributeScope;
import io.tempo.core.model.ValueType;
import io.tempo.core.traceql.FieldExpression.Attribute;
import io.tempo.core.traceql.FieldExpression.Field;
import io.tempo.core.traceql.FieldExpression.IntrinsicField;
import io.tempo.core.traceql.Intrinsic;
import io.tempo.core.traceql.engine.Bits;

/**
 * Reads the distinct values of one field of a table: each number, and each string of a dictionary,
 * becomes text once. For one thread.
 */
final class TagValueReader {

    private final TraceTable table;
    private final SpanSelection selection;
    private final TagValues out;
    private final HashIndex ints = new HashIndex(0);
    private final HashIndex floats = new HashIndex(0);

    TagValueReader(TraceTable table, SpanSelection selection, TagValues out) {
        this.table = table;
        this.selection = selection;
        this.out = out;
    }

    /** Whether {@link #read} can find values of an intrinsic. */
    static boolean reads(Intrinsic intrinsic) {
        return column(intrinsic) != null;
    }

    void read(Field field) {
        switch (field) {
            case Attribute attribute -> {
                if (attribute.scope().stored().isPresent()) {
                    readAttribute(attribute.scope().stored().get(), attribute.name());
                } else {
                    readAttribute(AttributeScope.SPAN, attribute.name());
                    readAttribute(AttributeScope.RESOURCE, attribute.name());
                }
            }
            case IntrinsicField intrinsic -> read(intrinsic.intrinsic());
        }
    }

    private void read(Intrinsic intrinsic) {
        if (reads(intrinsic)) {
            readText(
                    column(intrinsic),
                    switch (intrinsic.level()) {
                        case SPAN -> selection.spans();
                        case TRACE -> selection.traces();
                        case EVENT -> selection.owners(AttributeScope.EVENT);
                        case LINK -> selection.owners(AttributeScope.LINK);
                        case INSTRUMENTATION -> selection.owners(AttributeScope.INSTRUMENTATION);
                    });
        }
    }

    /** Null if the values of the intrinsic are not listed. */
    private static StringField column(Intrinsic intrinsic) {
        return switch (intrinsic) {
            case NAME -> StringField.SPAN_NAME;
            case STATUS_MESSAGE -> StringField.SPAN_STATUS_MESSAGE;
            case SPAN_OUTCOME -> StringField.SPAN_OUTCOME;
            case ROOT_NAME -> StringField.TRACE_ROOT_NAME;
            case ROOT_SERVICE_NAME -> StringField.TRACE_ROOT_SERVICE;
            case EVENT_NAME -> StringField.EVENT_NAME;
            case INSTRUMENTATION_NAME -> StringField.SCOPE_NAME;
            case INSTRUMENTATION_VERSION -> StringField.SCOPE_VERSION;
            // Words of the language, too many values to choose from, or not data at all.
            case STATUS,
                    KIND,
                    DURATION,
                    TRACE_DURATION,
                    TRACE_OUTCOME,
                    OPERATION,
                    SERVICE,
                    PARENT_SERVICE,
                    CALL_TARGET,
                    CALL_OUTCOME,
                    REQUEST_OUTCOME,
                    SPAN_ID,
                    SPAN_PARENT_ID,
                    SPAN_CHILD_COUNT,
                    SELF_TIME,
                    NESTED_SET_LEFT,
                    NESTED_SET_RIGHT,
                    NESTED_SET_PARENT,
                    TRACE_ID,
                    EVENT_TIME_SINCE_START,
                    LINK_TRACE_ID,
                    LINK_SPAN_ID,
                    PARENT -> null;
        };
    }

    private void readText(StringField field, Bits owners) {
        StringColumn column = table.strings(field);
        Bits seen = Bits.none(column.strings().size());
        for (int o = owners.next(0); o < owners.size(); o = owners.next(o + 1)) {
            if (!addText(column.strings(), column.ids()[o], seen)) {
                return;
            }
        }
    }

    private void readAttribute(AttributeScope scope, String key) {
        AttributeColumn column = table.attribute(scope, key);
        if (column == null) {
            return;
        }
        Bits seen = Bits.none(column.strings().size());
        Bits owners = selection.owners(scope);
        for (int o = owners.next(0); o < owners.size(); o = owners.next(o + 1)) {
            byte type = column.types()[o];
            if (type != ValueType.NIL && !add(column, type, column.values()[o], seen)) {
                return;
            }
        }
    }

    private boolean add(AttributeColumn column, byte type, long value, Bits seen) {
        return switch (type) {
            case ValueType.STRING -> addText(column.strings(), (int) value, seen);
            case ValueType.INT -> !ints.addIfNew(value) || out.add(TypedValue.of(type, value));
            case ValueType.DOUBLE -> !floats.addIfNew(value) || out.add(TypedValue.of(type, value));
            case ValueType.BOOL -> out.add(TypedValue.of(type, value));
            case ValueType.STRING_ARRAY,
                    ValueType.INT_ARRAY,
                    ValueType.DOUBLE_ARRAY,
                    ValueType.BOOL_ARRAY -> {
                int from = ValueType.arrayStart(value);
                for (int i = from; i < from + ValueType.arrayCount(value); i++) {
                    if (!add(column, ValueType.elementType(type), column.elements()[i], seen)) {
                        yield false;
                    }
                }
                yield true;
            }
            default -> true;
        };
    }

    private boolean addText(ByteStrings strings, int id, Bits seen) {
        if (seen.get(id)) {
            return true;
        }
        seen.set(id);
        return out.add(new TypedValue(TypedValue.STRING, strings.text(id)));
    }
}
