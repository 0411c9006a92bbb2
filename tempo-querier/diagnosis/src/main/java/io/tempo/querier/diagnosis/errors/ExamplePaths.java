package io.tempo.querier.diagnosis.errors;

import com.google.common.primitives.Longs;
import com.google.protobuf.ByteString;

import io.opentelemetry.proto.common.v1.KeyValue;
import io.opentelemetry.proto.trace.v1.ResourceSpans;
import io.opentelemetry.proto.trace.v1.ScopeSpans;
import io.opentelemetry.proto.trace.v1.Span;
import io.opentelemetry.proto.trace.v1.TracesData;
import io.tempo.core.cause.ErrorKey;
import io.tempo.core.columns.SpanParents;
import io.tempo.core.columns.SpanTable;
import io.tempo.core.columns.TraceTable;
import io.tempo.core.names.OperationNamer;
import io.tempo.core.names.ServiceNamer;
import io.tempo.core.traceql.FieldExpression;
import io.tempo.core.traceql.Position;
import io.tempo.core.traceql.Scope;
import io.tempo.querier.diagnosis.DiagnosisFilter;
import io.tempo.querier.diagnosis.WeightedTrace;
import io.tempo.querier.diagnosis.traces.AttributeSampler;
import io.tempo.querier.facts.plan.ReadBudget;
import io.tempo.querier.job.TraceColumns;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Collects, from a few example traces, the operations on the path from the root to a span, and the
 * attributes of these spans. A search over many traces can then select just these operations and
 * attributes. Not thread-safe.
 */
public final class ExamplePaths {

    private final Set<String> operations = new LinkedHashSet<>();
    private final Map<String, Field> fields = new LinkedHashMap<>();

    /**
     * An attribute to compare.
     *
     * @param key the name without scope, as search results have it
     * @param text the name with scope, as TraceQL has it
     */
    record Field(String key, String text, AttributeRole role) {}

    /** Adds the operation in which an error began, in case no example trace shows it. */
    void add(ErrorKey error) {
        operations.add(OperationNamer.condition(error.service(), error.operation()));
    }

    /**
     * Adds the operations and attributes on the path from the root to a span. {@code spanId} is
     * hexadecimal.
     */
    public void add(TracesData trace, String spanId) {
        List<Span> spans = new ArrayList<>();
        List<List<KeyValue>> resources = new ArrayList<>();
        for (ResourceSpans resource : trace.getResourceSpansList()) {
            for (ScopeSpans scope : resource.getScopeSpansList()) {
                for (Span span : scope.getSpansList()) {
                    spans.add(span);
                    resources.add(resource.getResource().getAttributesList());
                }
            }
        }
        SpanParents tree =
                SpanParents.of(
                        spans,
                        Span::getSpanId,
                        Span::getParentSpanId,
                        ByteString.EMPTY,
                        Span::getKindValue);
        int span =
                spans.stream()
                        .map(Span::getSpanId)
                        .toList()
                        .lastIndexOf(ByteString.copyFrom(HexFormat.of().parseHex(spanId)));
        TraceTable table = new SpanTable(TraceColumns.of(trace));
        ServiceNamer services = new ServiceNamer(table);
        OperationNamer names = OperationNamer.of(table);
        for (; span >= 0; span = tree.presentParent(span)) {
            int row = rowOf(table, spans.get(span));
            operations.add(OperationNamer.condition(services.of(row), names.of(row)));
            addFields(Scope.SPAN, spans.get(span).getAttributesList());
            addFields(Scope.RESOURCE, resources.get(span));
        }
    }

    private static int rowOf(TraceTable table, Span span) {
        long id = Longs.fromByteArray(Arrays.copyOf(span.getSpanId().toByteArray(), Long.BYTES));
        long[] ids = table.numbers(TraceTable.NumberField.SPAN_ID);
        long[] kinds = table.numbers(TraceTable.NumberField.SPAN_KIND);
        return IntStream.range(0, table.spanCount())
                .filter(row -> ids[row] == id && kinds[row] == span.getKindValue())
                .findFirst()
                .orElse(0);
    }

    private void addFields(Scope scope, List<KeyValue> attributes) {
        for (KeyValue attribute : attributes) {
            String key = attribute.getKey();
            if (!key.isEmpty()) {
                String text = new FieldExpression.Attribute(scope, key, Position.NONE).text();
                AttributeRole.of(key)
                        .ifPresent(role -> fields.putIfAbsent(key, new Field(key, text, role)));
            }
        }
    }

    /**
     * Searches the sampled traces for spans of the collected operations, and returns them with the
     * collected attributes.
     */
    public List<WeightedTrace> search(AttributeSampler.Picked traces, DiagnosisFilter time)
            throws InterruptedException {
        String filter =
                operations.stream()
                        .limit(ReadBudget.ATTRIBUTE_OPERATIONS)
                        .collect(Collectors.joining(") || (", "{ (", ") }"));
        return traces.search(
                time.everything().spans(filter, select()), ReadBudget.ATTRIBUTE_SPANS_PER_TRACE);
    }

    /** Returns a TraceQL {@code select} stage for the service name and the collected attributes. */
    public String select() {
        return fields().stream()
                .map(field -> ", " + field.text())
                .collect(Collectors.joining("", " | select(resource.service.name", ")"));
    }

    /**
     * Returns up to {@link ReadBudget#ATTRIBUTE_FIELDS} of the collected attributes, ordered by
     * {@link AttributeRole}: tenants and users first.
     */
    public List<Field> fields() {
        return fields.values().stream()
                .sorted(Comparator.comparing(Field::role))
                .limit(ReadBudget.ATTRIBUTE_FIELDS)
                .toList();
    }
}
