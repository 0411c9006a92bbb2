package io.tempo.querier.api.diff;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.google.common.collect.Sets;
import com.google.common.primitives.Longs;
import com.google.protobuf.ByteString;

import io.opentelemetry.proto.trace.v1.ResourceSpans;
import io.opentelemetry.proto.trace.v1.Span;
import io.opentelemetry.proto.trace.v1.Status;
import io.opentelemetry.proto.trace.v1.TracesData;
import io.tempo.core.columns.AttributeColumns;
import io.tempo.core.columns.SpanColumns;
import io.tempo.core.columns.SpanOutcomes;
import io.tempo.core.columns.SpanTable;
import io.tempo.core.model.SemanticConventions;
import io.tempo.core.model.SpanOutcome;
import io.tempo.core.names.OperationNamer;
import io.tempo.core.names.ServiceNamer;
import io.tempo.querier.job.TraceColumns;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.IntFunction;
import java.util.stream.IntStream;

/**
 * Groups the spans of a trace by service and operation. The operation of a database query is its
 * statement, so comparing two traces shows whether an N+1 query has appeared or has been fixed. The
 * web UI has the same thresholds in {@code trace/repeats.ts}. Immutable.
 */
public final class TraceOperations {

    private static final int MIN_REPEATS = 10;
    private static final int MAX_REPEATED_CALLS = 3;

    /**
     * The smallest share of the trace's duration that a time, or a change of time, needs to be
     * reported.
     */
    private static final double MIN_SHARE = 0.1;

    private final List<NamedSpan> spans = new ArrayList<>();
    private final Map<Operation, List<NamedSpan>> byOperation = new LinkedHashMap<>();

    private record Operation(String service, String name) {}

    /**
     * A span with the service, operation and outcome that the server derives for it.
     *
     * @param failed whether its status is error or its outcome is a failure
     * @param isCall whether it is a client span, or has no children
     * @param hasStatement whether it is a database query, whose operation is its statement
     */
    public record NamedSpan(
            Span span,
            String service,
            String operation,
            boolean failed,
            boolean isCall,
            boolean hasStatement) {

        /** Returns the span ID in hex. */
        public String id() {
            return HexFormat.of().formatHex(span.getSpanId().toByteArray());
        }
    }

    /**
     * Ten or more calls of one operation.
     *
     * @param calls the first by start comes first
     * @param nanos the time in which at least one of them ran
     */
    public record Repeat(String service, String operation, List<NamedSpan> calls, long nanos) {}

    /** How often and for how many nanoseconds an operation ran in two traces. */
    public record OperationChange(
            String service,
            String operation,
            int baseCalls,
            int compareCalls,
            long baseNanos,
            long compareNanos) {}

    /** Names the spans of one trace. */
    public TraceOperations(List<ResourceSpans> trace) {
        this(
                new SpanTable(
                        TraceColumns.of(
                                TracesData.newBuilder().addAllResourceSpans(trace).build())),
                trace.stream()
                        .flatMap(resource -> resource.getScopeSpansList().stream())
                        .flatMap(scope -> scope.getSpansList().stream())
                        .toList());
    }

    /**
     * Names the spans of a table with one trace. Each {@link NamedSpan#span} has only its IDs,
     * name, kind, times and status, which takes a fraction of the memory.
     */
    public static TraceOperations withoutAttributes(SpanTable table) {
        SpanColumns columns = table.columns();
        Map<Integer, String> texts = new HashMap<>();
        Map<List<Integer>, Status> statuses = new HashMap<>();
        List<Span> bare = new ArrayList<>();
        for (int span = 0; span < columns.spanCount; span++) {
            Status status =
                    statuses.computeIfAbsent(
                            List.of(columns.spanStatusCode[span], columns.spanStatusMessage[span]),
                            key ->
                                    Status.newBuilder()
                                            .setCodeValue(key.get(0))
                                            .setMessage(columns.strings.text(key.get(1)))
                                            .build());
            bare.add(
                    Span.newBuilder()
                            .setSpanId(id(columns.spanId[span], columns.spanIdLength[span]))
                            .setParentSpanId(
                                    id(
                                            columns.spanParentId[span],
                                            columns.spanParentIdLength[span]))
                            .setName(
                                    texts.computeIfAbsent(
                                            columns.spanName[span], columns.strings::text))
                            .setKindValue(columns.spanKind[span])
                            .setStartTimeUnixNano(columns.spanStartNanos[span])
                            .setEndTimeUnixNano(
                                    columns.spanStartNanos[span] + columns.spanDurationNanos[span])
                            .setStatus(status)
                            .build());
        }
        return new TraceOperations(table, bare);
    }

    private static ByteString id(long id, int length) {
        return ByteString.copyFrom(Longs.toByteArray(id), 0, Math.min(Long.BYTES, length));
    }

    /** {@code sent} has the spans in the order of the table's columns. */
    private TraceOperations(SpanTable table, List<Span> sent) {
        Set<ByteString> parents = new HashSet<>();
        sent.forEach(span -> parents.add(span.getParentSpanId()));
        OperationNamer operations = OperationNamer.of(table);
        ServiceNamer services = new ServiceNamer(table);
        IntFunction<SpanOutcome> outcomes = SpanOutcomes.of(table);
        // The table's rows have another order, since it joins equal resources.
        NamedSpan[] named = new NamedSpan[sent.size()];
        for (int row = 0; row < table.spanCount(); row++) {
            int ordinal = table.layout().spans[row];
            Span span = sent.get(ordinal);
            named[ordinal] =
                    new NamedSpan(
                            span,
                            ServiceNamer.nameIn(services.of(row)),
                            operations.of(row),
                            span.getStatus().getCode() == Status.StatusCode.STATUS_CODE_ERROR
                                    || outcomes.apply(row) == SpanOutcome.FAILED,
                            span.getKind() == Span.SpanKind.SPAN_KIND_CLIENT
                                    || !parents.contains(span.getSpanId()),
                            hasStatement(table.columns(), ordinal));
        }
        Arrays.stream(named).filter(Objects::nonNull).forEach(spans::add);
        for (NamedSpan span : spans) {
            byOperation
                    .computeIfAbsent(
                            new Operation(span.service(), span.operation()), _ -> new ArrayList<>())
                    .add(span);
        }
        Comparator<NamedSpan> byStart =
                Comparator.comparingLong(one -> one.span().getStartTimeUnixNano());
        byOperation.values().forEach(some -> some.sort(byStart));
    }

    private static boolean hasStatement(SpanColumns columns, int span) {
        AttributeColumns attributes = columns.spanAttributes;
        return IntStream.range(attributes.start()[span], attributes.start()[span + 1])
                .anyMatch(entry ->
                        SemanticConventions.STATEMENT.contains(
                                columns.strings.text(attributes.key()[entry])));
    }

    /** All spans, in the order of the trace. */
    public List<NamedSpan> spans() {
        return List.copyOf(spans);
    }

    /** Unix time of the first start; spans without a time do not count. */
    public long startNanos() {
        return spans.stream()
                .mapToLong(one -> one.span().getStartTimeUnixNano())
                .filter(start -> start > 0)
                .min()
                .orElse(0);
    }

    /** Returns the time from the first span's start to the last span's end. */
    public long durationNanos() {
        long end = spans.stream().mapToLong(one -> one.span().getEndTimeUnixNano()).max().orElse(0);
        return Math.max(0, end - startNanos());
    }

    /** All calls that are repeated, those that take most time first. */
    public List<Repeat> repeats() {
        List<Repeat> repeats = new ArrayList<>();
        byOperation.forEach((key, some) -> {
            List<NamedSpan> calls = some.stream().filter(NamedSpan::isCall).toList();
            if (calls.size() >= MIN_REPEATS) {
                repeats.add(new Repeat(key.service(), key.name(), calls, covered(calls)));
            }
        });
        repeats.sort(Comparator.comparingLong(Repeat::nanos).reversed());
        return repeats;
    }

    /** The few {@link #repeats} that slow the trace down. */
    public List<Repeat> slowRepeats() {
        double least = MIN_SHARE * durationNanos();
        return repeats().stream()
                .filter(repeat -> repeat.nanos() > least)
                .limit(MAX_REPEATED_CALLS)
                .toList();
    }

    /**
     * The operations that ran more or less often in another trace, and then those whose time has
     * changed; each with the largest change of time first.
     */
    public List<OperationChange> changesTo(TraceOperations compare) {
        double least = MIN_SHARE * Math.max(durationNanos(), compare.durationNanos());
        List<OperationChange> changes = new ArrayList<>();
        for (Operation key : Sets.union(byOperation.keySet(), compare.byOperation.keySet())) {
            List<NamedSpan> before = byOperation.getOrDefault(key, List.of());
            List<NamedSpan> after = compare.byOperation.getOrDefault(key, List.of());
            long baseNanos = covered(before);
            long compareNanos = covered(after);
            if (before.size() != after.size() || Math.abs(compareNanos - baseNanos) > least) {
                changes.add(
                        new OperationChange(
                                key.service(),
                                key.name(),
                                before.size(),
                                after.size(),
                                baseNanos,
                                compareNanos));
            }
        }
        changes.sort(
                Comparator.comparing((OperationChange one) -> one.baseCalls() == one.compareCalls())
                        .thenComparingLong(one -> -Math.abs(one.compareNanos() - one.baseNanos())));
        return changes;
    }

    /** Changes as JSON, with times in milliseconds. */
    public static ArrayNode json(List<OperationChange> changes) {
        ArrayNode list = JsonNodeFactory.instance.arrayNode();
        for (OperationChange change : changes) {
            list.addObject()
                    .put("service", change.service())
                    .put("operation", change.operation())
                    .put("baseCalls", change.baseCalls())
                    .put("compareCalls", change.compareCalls())
                    .put("baseMs", change.baseNanos() / 1e6)
                    .put("compareMs", change.compareNanos() / 1e6);
        }
        return list;
    }

    /** The length of the union of the times of spans, which are sorted by start. */
    private static long covered(List<NamedSpan> some) {
        long nanos = 0;
        long until = 0;
        for (NamedSpan one : some) {
            long start = one.span().getStartTimeUnixNano();
            long end = one.span().getEndTimeUnixNano();
            if (start > 0 && end > Math.max(start, until)) {
                nanos += end - Math.max(start, until);
                until = end;
            }
        }
        return nanos;
    }
}
