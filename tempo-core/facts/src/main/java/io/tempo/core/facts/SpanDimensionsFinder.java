package io.tempo.core.facts;

import io.tempo.core.calls.CallIntrinsics;
import io.tempo.core.calls.ProxyDetector;
import io.tempo.core.calls.ProxyRole;
import io.tempo.core.calls.SidecarFilter;
import io.tempo.core.columns.CallParents;
import io.tempo.core.columns.HashIndex;
import io.tempo.core.columns.SpanOutcomes;
import io.tempo.core.columns.SpanWeights;
import io.tempo.core.columns.TraceTable;
import io.tempo.core.columns.TraceTable.NumberField;
import io.tempo.core.columns.TraceTable.StringColumn;
import io.tempo.core.columns.TraceTable.StringField;
import io.tempo.core.model.AttributeScope;
import io.tempo.core.model.SemanticConventions;
import io.tempo.core.model.SpanOutcome;
import io.tempo.core.names.DependencyNamer;
import io.tempo.core.names.NameDictionary;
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
    private static final String SWITCHING_PROTOCOLS = "101";

    private final List<SpanDimensions> types = new ArrayList<>();
    private final int[] numbers;
    private final int[] parents;
    private final long[] kinds;
    private final long[] parentIds;
    private final long[] statuses;
    private final IntFunction<SpanOutcome> outcomes;
    private final ServiceNamer services;
    private final OperationNamer operations;
    private final DependencyNamer dependencies;
    private final StringColumn targets;
    private final StringColumn callOutcomes;
    private final StringColumn requests;
    private final SidecarFilter sidecars;
    private final ProxyDetector proxies;
    private final HealthCheckDetector probes;
    private final SpanWeights weights;
    private final NameDictionary codes = new NameDictionary();
    private final int upgrade = codes.idOf(SWITCHING_PROTOCOLS);
    private final IntUnaryOperator responses;
    private final IntUnaryOperator rpcs;
    private final long[] durations;
    private final OperationRoutes bodyOperations;
    private final IntUnaryOperator polls;
    private final int[] resources;
    private final List<Deployment> deployments;

    SpanDimensionsFinder(TraceTable table) {
        parents = CallParents.of(table);
        kinds = table.numbers(NumberField.SPAN_KIND);
        parentIds = table.numbers(NumberField.SPAN_PARENT_ID);
        statuses = table.numbers(NumberField.SPAN_STATUS);
        outcomes = SpanOutcomes.of(table);
        services = new ServiceNamer(table);
        operations = OperationNamer.of(table);
        dependencies = new DependencyNamer(table, new NameDictionary());
        CallIntrinsics calls = CallIntrinsics.of(table);
        targets = calls.targets();
        callOutcomes = calls.outcomes();
        requests = table.strings(StringField.SPAN_REQUEST_OUTCOME);
        sidecars = calls.sidecars();
        proxies = new ProxyDetector(table);
        probes = new HealthCheckDetector(table, operations);
        weights = new SpanWeights(table);
        List<String> codeKeys =
                Stream.concat(
                                SemanticConventions.HTTP_STATUS.stream(),
                                SemanticConventions.RPC_STATUS.stream())
                        .toList();
        responses =
                codes.attribute(
                        table,
                        AttributeScope.SPAN,
                        codeKeys,
                        code -> code.equals(SWITCHING_PROTOCOLS) ? code : "response");
        rpcs = codes.attribute(table, AttributeScope.SPAN, SemanticConventions.RPC, _ -> "RPC");
        durations = table.numbers(NumberField.SPAN_DURATION);
        bodyOperations = new OperationRoutes(table, services, operations);
        polls =
                new NameDictionary()
                        .attribute(
                                table,
                                AttributeScope.SPAN,
                                SemanticConventions.MESSAGING_OPERATION,
                                type -> type.equals(SemanticConventions.RECEIVE) ? type : "");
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

    /** Returns the operation that names the request of a server span; -1 if none does. */
    int bodyOperationOf(int span) {
        return bodyOperations.operationOf(span);
    }

    /**
     * Returns a hash of all properties that {@link #describe} reads, so that equal types are found
     * without creating them.
     */
    private long hashOf(int span) {
        SpanKind kind = kindOf(span);
        boolean isOutgoing = kind == SpanKind.CLIENT || kind == SpanKind.PRODUCER;
        int target = targets.ids()[span];
        ProxyRole proxy = proxies.roleOf(span);
        int flags =
                kind.ordinal()
                        | outcomes.apply(span).ordinal() << 3
                        | (isRoot(span) ? 1 << 6 : 0)
                        | (!isOutgoing && reportsSuccess(span) ? 1 << 7 : 0)
                        | (isDatabase(span, kind) ? 1 << 8 : 0)
                        | (isPoll(span, kind) ? 1 << 12 : 0)
                        | (weights.isOfTrace(span) ? 1 << 13 : 0)
                        | (isProbe(span, kind, proxy) ? 1 << 14 : 0)
                        | (sidecars.skipped().get(span) ? 1 << 15 : 0)
                        | proxy.ordinal() << 16
                        | protocolOf(span).ordinal() << 19
                        | (weights.isUnsampled(span) ? 1 << 21 : 0)
                        | (followsSidecar(span, kind) ? 1 << 22 : 0)
                        | requests.ids()[span] << 23;
        long hash = mix(0, services.idOf(span), operations.idOf(span));
        hash = mix(hash, flags, isOutgoing ? dependencies.idOf(span) : NameDictionary.NONE);
        if (target != NameDictionary.NONE) {
            int above = sidecars.callers()[span];
            int caller = above < 0 ? NameDictionary.NONE : services.idOf(above);
            hash = mix(mix(hash, target, caller), callOutcomes.ids()[span], 0);
        }
        Deployment deployment = deployments.get(resources[span]);
        hash =
                mix(
                        hash,
                        deployment.environment().hashCode() & Integer.MAX_VALUE,
                        deployment.version().hashCode() & Integer.MAX_VALUE);
        return hash + Double.doubleToRawLongBits(weights.of(span));
    }

    /**
     * Returns whether a span is a root. A server that shares the ID of its client has a parent even
     * without a parent ID.
     */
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
        int caller = sidecars.callers()[span];
        ProxyRole proxy = proxies.roleOf(span);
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
                targets.ids()[span] == NameDictionary.NONE
                        ? null
                        : new SpanDimensions.Call(
                                caller < 0 ? "" : services.of(caller),
                                targets.strings().text(targets.ids()[span]),
                                SpanOutcome.valueOf(callOutcome.toUpperCase(Locale.ROOT))),
                deployments.get(resources[span]),
                weights.of(span),
                weights.isOfTrace(span),
                weights.isUnsampled(span),
                isProbe(span, kind, proxy),
                proxy,
                sidecars.skipped().get(span),
                protocolOf(span),
                requestOf(span, kind));
    }

    private SpanOutcome requestOf(int span, SpanKind kind) {
        String word = requests.strings().text(requests.ids()[span]);
        if (word.isEmpty()) {
            return followsSidecar(span, kind) ? outcomes.apply(span) : null;
        }
        return SpanOutcome.valueOf(word.toUpperCase(Locale.ROOT));
    }

    /** A sidecar may have its application's name. The map skips it, and needs the span below. */
    private boolean followsSidecar(int span, SpanKind kind) {
        return kind == SpanKind.SERVER
                && parents[span] >= 0
                && sidecars.skipped().get(parents[span]);
    }

    private SpanDimensions.Protocol protocolOf(int span) {
        if (bodyOperations.namesRequest(span)) {
            return SpanDimensions.Protocol.BODY_OPERATION;
        }
        if (responses.applyAsInt(span) == upgrade) {
            return SpanDimensions.Protocol.UPGRADE;
        }
        return durations[span] >= SpanDimensions.STREAM_NANOS
                        && rpcs.applyAsInt(span) != NameDictionary.NONE
                ? SpanDimensions.Protocol.LONG_RPC
                : SpanDimensions.Protocol.OTHER;
    }

    /** Only a span that begins its fragment, or that a proxy has called, can be a probe. */
    private boolean isProbe(int span, SpanKind kind, ProxyRole proxy) {
        int parent = parents[span];
        return (kind == SpanKind.SERVER || kind == SpanKind.UNSPECIFIED)
                && (parent < 0 || proxies.roleOf(parent) != ProxyRole.NONE)
                && probes.isProbe(
                        span,
                        proxy != ProxyRole.NONE && proxies.ofProcess(span) != ProxyRole.NONE,
                        parent < 0 && !isRoot(span));
    }

    /** Returns the kind of a span. Kinds that OTLP does not define count as unspecified. */
    private SpanKind kindOf(int span) {
        return KINDS.get(kinds[span] < 0 || kinds[span] >= KINDS.size() ? 0 : (int) kinds[span]);
    }

    private boolean isDatabase(int span, SpanKind kind) {
        return kind != SpanKind.SERVER && dependencies.isDatabase(span);
    }

    private boolean isPoll(int span, SpanKind kind) {
        return kind != SpanKind.SERVER && polls.applyAsInt(span) != NameDictionary.NONE;
    }

    private boolean reportsSuccess(int span) {
        return statuses[span] == Status.OK.code()
                || responses.applyAsInt(span) != NameDictionary.NONE;
    }
}
