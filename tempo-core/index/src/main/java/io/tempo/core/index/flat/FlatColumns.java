package io.tempo.core.index.flat;

import io.tempo.core.columns.TableColumn;
import io.tempo.core.columns.TraceTable;
import io.tempo.core.columns.TraceTable.NumberField;
import io.tempo.core.columns.TraceTable.StringField;
import io.tempo.core.model.AttributeScope;

import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** The columns of flat tables and their stored names. */
final class FlatColumns {

    /** The trace's row in the row group, delta- and zigzag-encoded. */
    static final String TRACE = "trace";

    /** The span's start {@linkplain #second second} minus that of its trace, zigzag-encoded. */
    static final String START = "start";

    /** The span's duration in nanoseconds. */
    static final String DURATION = "duration";

    /** The span's index within its trace, used to join columns of the block. */
    static final String POSITION = "position";

    /**
     * The ID of the span's resource, which is also its dictionary code in every resource attribute.
     */
    static final String RESOURCE = "resource";

    /** The service of the span's parent; no value if the parent is not in this row group. */
    static final String PARENT_SERVICE = "parent.service";

    /** The name of the span's parent; no value if the parent is not in this row group. */
    static final String PARENT_NAME = "parent.name";

    /** The columns that describe the span's parent. */
    static final Set<String> OF_PARENTS = Set.of(PARENT_SERVICE, PARENT_NAME);

    static final long SECOND_NANOS = 1_000_000_000L;

    /** The intrinsic fields that have a dictionary. */
    static final Map<TableColumn, String> INTRINSICS =
            Map.of(
                    StringField.SPAN_NAME,
                    "name",
                    NumberField.SPAN_KIND,
                    "kind",
                    NumberField.SPAN_STATUS,
                    "status",
                    StringField.SPAN_STATUS_MESSAGE,
                    "statusMessage",
                    StringField.SPAN_TRACE_STATE,
                    "traceState",
                    StringField.SPAN_OUTCOME,
                    "outcome",
                    StringField.SPAN_REQUEST_OUTCOME,
                    "requestOutcome",
                    NumberField.SPAN_NESTED_SET_PARENT,
                    "nestedSetParent");

    /** Trace-level columns, which are read from the block instead of the flat table. */
    static final Set<TableColumn> OF_TRACES =
            Set.of(
                    NumberField.TRACE_START,
                    NumberField.TRACE_DURATION,
                    StringField.TRACE_ROOT_NAME,
                    StringField.TRACE_ROOT_SERVICE,
                    TableColumn.Derived.TRACE_IDS);

    private FlatColumns() {}

    /** Returns a column's stored name; empty if flat tables never store it. */
    static Optional<String> name(TableColumn column) {
        return switch (column) {
            case TableColumn.Attribute attribute -> name(attribute.scope(), attribute.key());
            case NumberField.SPAN_START -> Optional.of(START);
            case NumberField.SPAN_DURATION -> Optional.of(DURATION);
            default -> Optional.ofNullable(INTRINSICS.get(column));
        };
    }

    static Optional<String> name(AttributeScope scope, String key) {
        return switch (scope) {
            case SPAN -> Optional.of("span." + key);
            case RESOURCE -> Optional.of(RESOURCE + '.' + key);
            case INSTRUMENTATION, EVENT, LINK -> Optional.empty();
        };
    }

    /** The name of the column that has a field of each span's parent; empty if there is none. */
    static Optional<String> ofParent(TableColumn column) {
        return switch (column) {
            case StringField.SPAN_NAME -> Optional.of(PARENT_NAME);
            case TableColumn.Attribute(AttributeScope scope, String key, _)
                    when scope == AttributeScope.RESOURCE && key.equals(TraceTable.SERVICE_NAME) ->
                    Optional.of(PARENT_SERVICE);
            default -> Optional.empty();
        };
    }

    /**
     * Extracts the attribute key from a column name; empty if the column is not an attribute of
     * this scope.
     */
    static Optional<String> key(AttributeScope scope, String name) {
        return name(scope, "")
                .filter(name::startsWith)
                .map(prefix -> name.substring(prefix.length()));
    }

    /** Returns the column that stores a column's codes. All resource attributes share one. */
    static String pagesOf(String name) {
        return name.startsWith(RESOURCE) ? RESOURCE : name;
    }

    /** Converts nanoseconds to seconds, rounding up because a query step includes its end. */
    static long second(long nanos) {
        return Math.ceilDiv(nanos, SECOND_NANOS);
    }
}
