package io.tempo.core.index.facts;

import io.tempo.core.calls.Calls;
import io.tempo.core.columns.CallParents;
import io.tempo.core.columns.SpanOutcomes;
import io.tempo.core.columns.TraceTable;
import io.tempo.core.columns.TraceTable.NumberField;
import io.tempo.core.columns.TraceTable.StringColumn;
import io.tempo.core.columns.TraceTable.StringField;
import io.tempo.core.model.AttributeScope;
import io.tempo.core.model.Conventions;
import io.tempo.core.model.SpanOutcome;
import io.tempo.core.model.TraceState;
import io.tempo.core.names.Dependencies;
import io.tempo.core.names.NameList;
import io.tempo.core.names.OperationNamer;
import io.tempo.core.names.ServiceNamer;
import io.tempo.core.search.TraceOrder;
import io.tempo.core.traceql.SpanKind;
import io.tempo.core.traceql.Status;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.function.IntFunction;
import java.util.function.IntUnaryOperator;
import java.util.stream.Stream;

/**
 * Finds the {@link SpanDimensions} of each span of a table, and numbers the distinct types. A span
 * costs one hash look-up.
 */
final class SpanDimensionsFinder {
    private static final List<SpanKind> KINDS = List.of(SpanKind.values());

    private final List<SpanDimensions> types = new ArrayList<>();
    private final int[] numbers;
    private final int[] parents;
    private final long[] kinds;
    private final long[] parentIds;
    private final long[] statuses;
    private final IntFunction<SpanOutcome> outcomes;
    private final ServiceNamer services;
    private final OperationNamer operations;
    private final Dependencies dependencies;
    private final StringColumn targets;
    private final StringColumn callOutcomes;
    private final StringColumn traceStates;
    private final IntUnaryOperator responses;
    private final IntUnaryOperator polls;
    private final int[] resources;
    private final List<Deployment> deployments;

    /** The adjusted count of each distinct trace state; 0 until it is needed. */
    private final double[] adjustedCounts;

    SpanDimensionsFinder(TraceTable table) {
        parents = CallParents.of(table);
        kinds = table.numbers(NumberField.SPAN_KIND);
        parentIds = table.numbers(NumberField.SPAN_PARENT_ID);
        statuses = table.numbers(NumberField.SPAN_STATUS);
        outcomes = SpanOutcomes.of(table);
        services = new ServiceNamer(table);
        operations = OperationNamer.of(table);
        dependencies = new Dependencies(table, new NameList());
        Calls calls = Calls.of(table);
        targets = calls.targets();
        callOutcomes = calls.outcomes();
        traceStates = table.strings(StringField.SPAN_TRACE_STATE);
        adjustedCounts = new double[traceStates.strings().size()];
        List<String> codes =
                Stream.concat(Conventions.HTTP_STATUS.stream(), Conventions.RPC_STATUS.stream())
                        .toList();
        responses = new NameList().attribute(table, AttributeScope.SPAN, codes, _ -> "response");
        polls =
                new NameList()
                        .attribute(
                                table,
                                AttributeScope.SPAN,
                                Conventions.MESSAGING_OPERATION,
                                type -> type.equals("receive") ? type : "");
        resources = table.spanResource();
        deployments = Deployment.ofResources(table);
        numbers = new int[table.spanCount()];
        HashIndex known = new HashIndex(1024);
        for (int span = 0; span < numbers.length; span++) {
            numbers[span] = known.add(hashOf(span));
            if (numbers[span] == types.size()) {
                types.add(describe(span));
            }
        }
    }

    /** Returns the distinct types, indexed by their numbers. */
    List<SpanDimensions> all() {
        return types;
    }

    int numberOf(int span) {
        return numbers[span];
    }

    SpanDimensions of(int span) {
        return types.get(numbers[span]);
    }

    /**
     * Returns a hash of all properties that {@link #describe} reads, so that equal types are found
     * without creating them.
     */
    private long hashOf(int span) {
        SpanKind kind = kindOf(span);
        boolean isOutgoing = kind == SpanKind.CLIENT || kind == SpanKind.PRODUCER;
        int target = targets.ids()[span];
        int flags =
                kind.ordinal()
                        | outcomes.apply(span).ordinal() << 3
                        | (isRoot(span) ? 1 << 6 : 0)
                        | (!isOutgoing && reportsSuccess(span) ? 1 << 7 : 0)
                        | (isDatabase(span, kind) ? 1 << 8 : 0)
                        | (isPoll(span, kind) ? 1 << 12 : 0);
        long hash = mix(0, services.idOf(span), operations.idOf(span));
        hash = mix(hash, flags, isOutgoing ? dependencies.idOf(span) : NameList.NONE);
        if (target != NameList.NONE) {
            int caller = parents[span] < 0 ? NameList.NONE : services.idOf(parents[span]);
            hash = mix(mix(hash, target, caller), callOutcomes.ids()[span], 0);
        }
        Deployment deployment = deployments.get(resources[span]);
        hash =
                mix(
                        hash,
                        deployment.environment().hashCode() & Integer.MAX_VALUE,
                        deployment.version().hashCode() & Integer.MAX_VALUE);
        return hash + Double.doubleToRawLongBits(adjustedCount(span));
    }

    /** A server that shares the id of its client has a parent even without a parent id. */
    private boolean isRoot(int span) {
        return parentIds[span] == 0 && parents[span] < 0;
    }

    private static long mix(long hash, int first, int second) {
        return TraceOrder.mix(hash + 1 + ((long) first << Integer.SIZE | second));
    }

    private SpanDimensions describe(int span) {
        SpanKind kind = kindOf(span);
        boolean isOutgoing = kind == SpanKind.CLIENT || kind == SpanKind.PRODUCER;
        String callOutcome = callOutcomes.strings().text(callOutcomes.ids()[span]);
        return new SpanDimensions(
                services.of(span),
                operations.of(span),
                kind,
                outcomes.apply(span),
                isRoot(span),
                isOutgoing || reportsSuccess(span),
                isDatabase(span, kind),
                isPoll(span, kind),
                isOutgoing ? dependencies.of(span) : "",
                targets.ids()[span] == NameList.NONE
                        ? null
                        : new SpanDimensions.Call(
                                parents[span] < 0 ? "" : services.of(parents[span]),
                                targets.strings().text(targets.ids()[span]),
                                SpanOutcome.valueOf(callOutcome.toUpperCase(Locale.ROOT))),
                deployments.get(resources[span]),
                adjustedCount(span));
    }

    /** Returns the kind of a span. Kinds that OTLP does not define count as unspecified. */
    private SpanKind kindOf(int span) {
        return KINDS.get(kinds[span] < 0 || kinds[span] >= KINDS.size() ? 0 : (int) kinds[span]);
    }

    private boolean isDatabase(int span, SpanKind kind) {
        return kind != SpanKind.SERVER && dependencies.isDatabase(span);
    }

    private boolean isPoll(int span, SpanKind kind) {
        return kind != SpanKind.SERVER && polls.applyAsInt(span) != NameList.NONE;
    }

    private boolean reportsSuccess(int span) {
        return statuses[span] == Status.OK.code() || responses.applyAsInt(span) != NameList.NONE;
    }

    private double adjustedCount(int span) {
        int state = traceStates.ids()[span];
        if (adjustedCounts[state] == 0) {
            adjustedCounts[state] = countOfState(state);
        }
        return adjustedCounts[state];
    }

    private double countOfState(int state) {
        byte[] text = traceStates.strings().get(state);
        long threshold = TraceState.threshold(text, 0, text.length);
        return threshold < 0 ? 1 : TraceState.adjustedCount(threshold);
    }
}
