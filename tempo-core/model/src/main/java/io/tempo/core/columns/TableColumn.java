package io.tempo.core.columns;

import io.tempo.core.model.AttributeScope;

/** A column that a query reads from a {@link TraceTable}; see {@link TraceTable#readAhead}. */
public sealed interface TableColumn
        permits TraceTable.NumberField,
                TraceTable.StringField,
                TableColumn.Derived,
                TableColumn.Attribute,
                TableColumn.AttributeKeys,
                TableColumn.AllAttributes,
                TableColumn.CoarseStarts {

    /** The parts of a table that are neither numeric nor text columns. */
    enum Derived implements TableColumn {
        /** Which spans belong to which trace, resource and scope. */
        STRUCTURE,
        TRACE_IDS,
        SERVICE_STATS
    }

    /**
     * The values of one attribute.
     *
     * @param mayBeText false if its values are expected to be numbers or booleans
     */
    record Attribute(AttributeScope scope, String key, boolean mayBeText) implements TableColumn {}

    /** The keys of a scope's attributes. */
    record AttributeKeys(AttributeScope scope) implements TableColumn {}

    /** The keys and values of all attributes of a scope. */
    record AllAttributes(AttributeScope scope) implements TableColumn {}

    /**
     * The start times of spans, as exact as it takes to tell their step. Step {@code i} covers
     * {@code (origin + i * step, origin + (i + 1) * step]}.
     *
     * @param originNanos unix time
     * @param stepNanos positive
     */
    record CoarseStarts(long originNanos, long stepNanos) implements TableColumn {}
}
