package io.tempo.core.facts;

import static io.tempo.core.names.NameDictionary.NONE;

import io.tempo.core.columns.ByteStrings;
import io.tempo.core.columns.CallParents;
import io.tempo.core.columns.TraceTable;
import io.tempo.core.model.AttributeScope;
import io.tempo.core.model.SemanticConventions;
import io.tempo.core.names.InfrastructureSignatures;
import io.tempo.core.names.NameDictionary;
import io.tempo.core.names.OperationNamer;

import java.util.ArrayList;
import java.util.List;
import java.util.function.IntUnaryOperator;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Recognizes the server spans of health checks and metrics scrapes, by their user agent, or by
 * their route if the agent is missing or a general tool. The column of paths is read only for spans
 * without a route, and that of user agents only if its dictionary has a probe's, or a route is a
 * probe's. Not thread-safe.
 */
final class HealthCheckDetector {

    private static final String PROBE = "probe";
    private static final String HEALTH_RPC = "health RPC";
    private static final String OTHER = "other";
    private static final int MAX_PROXY_SPANS = 16;

    /** The classification of an operation by its name alone. */
    private enum Name {
        HEALTH_RPC,
        PROBE,
        ROUTE,
        NO_ROUTE,
        WRITE
    }

    private final OperationNamer operations;
    private final int[] parents;
    private final NameDictionary names = new NameDictionary();
    private final int probe = names.idOf(PROBE);
    private final int healthRpc = names.idOf(HEALTH_RPC);
    private final List<Name> byOperation = new ArrayList<>();
    private final boolean mayHaveAgents;
    private final IntUnaryOperator agents;
    private final IntUnaryOperator paths;
    private final IntUnaryOperator writes;
    private final IntUnaryOperator rpcSystems;

    HealthCheckDetector(TraceTable table, OperationNamer operations) {
        this.operations = operations;
        parents = CallParents.of(table);
        mayHaveAgents =
                SemanticConventions.USER_AGENT.stream()
                        .anyMatch(key ->
                                table.distinctTexts(AttributeScope.SPAN, key)
                                        .map(HealthCheckDetector::hasAgent)
                                        .orElse(true));
        agents =
                names.attribute(
                        table,
                        AttributeScope.SPAN,
                        SemanticConventions.USER_AGENT,
                        HealthCheckDetector::ofAgent);
        paths =
                names.attribute(
                        table,
                        AttributeScope.SPAN,
                        Stream.concat(
                                        SemanticConventions.PATH.stream(),
                                        SemanticConventions.URL.stream())
                                .toList(),
                        HealthCheckDetector::ofPath);
        writes =
                names.attribute(
                        table,
                        AttributeScope.SPAN,
                        SemanticConventions.HTTP_METHOD,
                        method -> InfrastructureSignatures.isWrite(method) ? OTHER : "");
        rpcSystems =
                names.attribute(
                        table, AttributeScope.SPAN, SemanticConventions.RPC_SYSTEM, _ -> OTHER);
    }

    private static boolean hasAgent(ByteStrings texts) {
        return IntStream.range(0, texts.size())
                .mapToObj(texts::text)
                .anyMatch(InfrastructureSignatures::isProbeAgent);
    }

    private static String ofAgent(String agent) {
        return InfrastructureSignatures.isProbeAgent(agent)
                ? PROBE
                : InfrastructureSignatures.isToolAgent(agent) ? "" : OTHER;
    }

    private static String ofPath(String target) {
        if (InfrastructureSignatures.isHealthRpc(target)) {
            return HEALTH_RPC;
        }
        return InfrastructureSignatures.isProbePath(target) ? PROBE : OTHER;
    }

    /**
     * Whether a server span is that of a probe.
     *
     * @param isProxy whether its process is a proxy, whose route stands for many
     * @param lacksCaller whether its parent is missing. That may be in a user's trace, so only the
     *     user agent counts
     */
    boolean isProbe(int span, boolean isProxy, boolean lacksCaller) {
        Name name = nameOf(span);
        if (name == Name.WRITE) {
            return false;
        }
        int path = isProxy || name == Name.NO_ROUTE ? paths.applyAsInt(span) : NONE;
        boolean isHealthRpc = name == Name.HEALTH_RPC || path == healthRpc;
        boolean looksLikeProbe =
                (mayHaveAgents && agents.applyAsInt(span) == probe)
                        || (!lacksCaller
                                && (isHealthRpc || name == Name.PROBE || path == probe)
                                && (isHealthRpc || !isAskedByUser(span)));
        // The agents that scrape also push, which is the work of the services that receive it.
        return looksLikeProbe
                && (isHealthRpc
                        || (writes.applyAsInt(span) == NONE
                                && rpcSystems.applyAsInt(span) == NONE));
    }

    /** The span of a proxy above may have the user agent that the application does not record. */
    private boolean isAskedByUser(int span) {
        for (int at = span, depth = 0;
                at >= 0 && depth < MAX_PROXY_SPANS;
                at = parents[at], depth++) {
            int agent = agents.applyAsInt(at);
            if (agent != NONE) {
                return agent != probe;
            }
        }
        return false;
    }

    private Name nameOf(int span) {
        int id = operations.idOf(span);
        while (byOperation.size() <= id) {
            byOperation.add(null);
        }
        if (byOperation.get(id) == null) {
            byOperation.set(id, classify(operations.of(span)));
        }
        return byOperation.get(id);
    }

    private static Name classify(String operation) {
        if (InfrastructureSignatures.isHealthRpc(operation)) {
            return Name.HEALTH_RPC;
        }
        if (InfrastructureSignatures.isWrite(operation)) {
            return Name.WRITE;
        }
        if (InfrastructureSignatures.isProbeName(operation)) {
            return Name.PROBE;
        }
        // The names "/" and "GET /*" stand for all routes.
        boolean isCatchAll =
                InfrastructureSignatures.isProxySpan(operation)
                        && operation.indexOf('/') == operation.lastIndexOf('/');
        return operation.contains("/") && !isCatchAll ? Name.ROUTE : Name.NO_ROUTE;
    }
}
