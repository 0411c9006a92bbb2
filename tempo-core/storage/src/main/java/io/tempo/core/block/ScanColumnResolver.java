package io.tempo.core.block;

import io.tempo.core.columns.RequestOutcomes;
import io.tempo.core.columns.SpanOutcomes;
import io.tempo.core.columns.TableColumn;
import io.tempo.core.columns.TraceTable.NumberField;
import io.tempo.core.columns.TraceTable.StringField;
import io.tempo.core.model.AttributeScope;

import java.io.IOException;
import java.util.Optional;
import java.util.function.Function;

/** Finds the leaves that {@link BlockTraceTable} decodes for a column, and reads them ahead. */
final class ScanColumnResolver {

    private final RowRange rows;
    private final BlockSchema schema;
    private final Function<AttributeScope, TableAttributes> attributes;
    private final ColumnPrefetcher ahead;

    ScanColumnResolver(RowRange rows, Function<AttributeScope, TableAttributes> attributes) {
        this.rows = rows;
        this.schema = rows.schema;
        this.attributes = attributes;
        this.ahead = new ColumnPrefetcher(rows);
    }

    /** The leaf of a field; -1 where the version has none. */
    static int leaf(BlockSchema schema, NumberField field) {
        return switch (field) {
            case TRACE_START -> schema.traceStart;
            case TRACE_DURATION -> schema.traceDuration;
            case SPAN_ID -> schema.spanId;
            case SPAN_PARENT_ID -> schema.spanParentId;
            case SPAN_START -> schema.spanStart;
            case SPAN_DURATION -> schema.spanDuration;
            case SPAN_KIND -> schema.spanKind;
            case SPAN_STATUS -> schema.spanStatusCode;
            case SPAN_NESTED_SET_LEFT -> schema.spanNestedSetLeft;
            case SPAN_NESTED_SET_RIGHT -> schema.spanNestedSetRight;
            case SPAN_NESTED_SET_PARENT -> schema.spanNestedSetParent;
            case SPAN_CHILD_COUNT -> schema.spanChildCount;
            case EVENT_TIME_SINCE_START ->
                    Math.max(schema.eventTimeSinceStart, schema.eventTimeUnixNano);
        };
    }

    /** The leaf of a field; -1 where the version has none. */
    static int leaf(BlockSchema schema, StringField field) {
        return switch (field) {
            case TRACE_ROOT_NAME -> schema.rootSpanName;
            case TRACE_ROOT_SERVICE -> schema.rootServiceName;
            case SPAN_NAME -> schema.spanName;
            case SPAN_STATUS_MESSAGE -> schema.spanStatusMessage;
            case SPAN_TRACE_STATE -> schema.spanTraceState;
            case SPAN_OUTCOME, SPAN_REQUEST_OUTCOME -> -1;
            case SCOPE_NAME -> schema.scopeName;
            case SCOPE_VERSION -> schema.scopeVersion;
            case EVENT_NAME -> schema.eventName;
            case LINK_TRACE_ID -> schema.linkTraceId;
            case LINK_SPAN_ID -> schema.linkSpanId;
        };
    }

    /** May read the dictionary of a scope's keys, which tells where an attribute is. */
    void add(TableColumn column) throws IOException {
        switch (column) {
            case NumberField.EVENT_TIME_SINCE_START -> addOwners(AttributeScope.EVENT);
            case NumberField.SPAN_NESTED_SET_LEFT,
                    NumberField.SPAN_NESTED_SET_RIGHT,
                    NumberField.SPAN_NESTED_SET_PARENT,
                    NumberField.SPAN_CHILD_COUNT ->
                    addTreeNumbers((NumberField) column);
            case NumberField field -> ahead.addRequired(leaf(schema, field));
            case StringField.SPAN_OUTCOME -> {
                for (TableColumn input : SpanOutcomes.INPUTS) {
                    add(input);
                }
            }
            case StringField.SPAN_REQUEST_OUTCOME -> {
                for (TableColumn input : RequestOutcomes.INPUTS) {
                    add(input);
                }
            }
            case StringField.EVENT_NAME -> {
                addOwners(AttributeScope.EVENT);
                ahead.addRequired(schema.eventName);
            }
            case StringField.LINK_TRACE_ID, StringField.LINK_SPAN_ID ->
                    ahead.add(schema.linkTraceId, schema.linkSpanId, schema.spanLinks);
            case StringField field -> ahead.addRequired(leaf(schema, field));
            case TableColumn.Derived.STRUCTURE -> ahead.addStructure();
            case TableColumn.Derived.TRACE_IDS ->
                    ahead.add(rows.hasTraceIds() ? -1 : schema.traceId);
            case TableColumn.Derived.SERVICE_STATS ->
                    ahead.add(
                            schema.serviceStatsName,
                            schema.serviceStatsSpanCount,
                            schema.serviceStatsErrorCount);
            case TableColumn.Attribute attribute -> {
                addOwners(attribute.scope());
                attributes
                        .apply(attribute.scope())
                        .addValues(attribute.key(), attribute.mayBeText(), ahead);
            }
            case TableColumn.AttributeKeys keys -> attributes.apply(keys.scope()).addKeys(ahead);
            case TableColumn.AllAttributes all -> {
                addOwners(all.scope());
                attributes.apply(all.scope()).addAll(ahead);
            }
            case TableColumn.CoarseStarts steps -> {
                Optional<SpanStartBuckets> buckets = SpanStartBuckets.of(rows, steps);
                ahead.addRequired(buckets.map(SpanStartBuckets::leaf).orElse(schema.spanStart));
            }
        }
    }

    /** {@link StoredSpanTrees} computes from ids what was stored without numbers. */
    private void addTreeNumbers(NumberField field) {
        int leaf = leaf(schema, field);
        ahead.addRequired(leaf);
        if (leaf < 0
                || rows.bounds(schema.spanNestedSetLeft).filter(b -> b.min() <= 0).isPresent()) {
            ahead.add(schema.spanId, schema.spanParentId, schema.spanKind);
        }
    }

    /** The leaves that tell which span an event or a link belongs to. */
    private void addOwners(AttributeScope scope) {
        switch (scope) {
            case EVENT -> ahead.add(leaf(schema, NumberField.EVENT_TIME_SINCE_START));
            case LINK -> ahead.add(schema.linkTraceId, schema.spanLinks);
            case RESOURCE, INSTRUMENTATION, SPAN -> {}
        }
    }

    void read() throws IOException {
        ahead.read();
    }
}
