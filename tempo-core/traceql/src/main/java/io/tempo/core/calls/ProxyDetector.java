package io.tempo.core.calls;

import static io.tempo.core.names.NameDictionary.NONE;

import io.tempo.core.columns.TraceTable;
import io.tempo.core.columns.TraceTable.NumberField;
import io.tempo.core.columns.TraceTable.StringColumn;
import io.tempo.core.columns.TraceTable.StringField;
import io.tempo.core.model.AttributeScope;
import io.tempo.core.model.SemanticConventions;
import io.tempo.core.names.InfrastructureSignatures;
import io.tempo.core.names.NameDictionary;
import io.tempo.core.traceql.SpanKind;

import java.util.List;
import java.util.function.IntUnaryOperator;
import java.util.stream.Stream;

/**
 * Finds the {@link ProxyRole} of the spans of a table. It follows from the span alone, so it is the
 * same in each fragment of a split trace. A name is weak evidence, so a {@link ProxyRole#GATEWAY}
 * loses its name only if the trace shows that it passed the request on. Not thread-safe.
 */
public final class ProxyDetector {

    private static final List<ProxyRole> ROLES = List.of(ProxyRole.values());
    private static final List<String> SERVICE = List.of(TraceTable.SERVICE_NAME);

    private final TraceTable table;

    /** The id of each role's name is its ordinal, and that of {@code NONE} is the empty name. */
    private final NameDictionary names = new NameDictionary();

    private final int[] resources;
    private final IntUnaryOperator byService;
    private final IntUnaryOperator gatewayNames;
    private final IntUnaryOperator byNode;
    private final IntUnaryOperator byUpstream;
    private final IntUnaryOperator byDirection;
    private final NameDictionary locations = new NameDictionary();
    private final IntUnaryOperator paths;

    /** Derives a role from a span's name; created on first use. */
    private IntUnaryOperator bySpanName;

    private IntUnaryOperator routes;

    public ProxyDetector(TraceTable table) {
        this.table = table;
        ROLES.stream().skip(1).forEach(role -> names.idOf(role.name()));
        resources = table.spanResource();
        byService =
                names.attribute(table, AttributeScope.RESOURCE, SERVICE, ProxyDetector::ofService);
        gatewayNames =
                names.attribute(
                        table,
                        AttributeScope.RESOURCE,
                        SERVICE,
                        name ->
                                roleIf(
                                        InfrastructureSignatures.isGatewayService(name),
                                        ProxyRole.GATEWAY));
        byNode =
                names.attribute(
                        table,
                        AttributeScope.SPAN,
                        InfrastructureSignatures.NODE,
                        ProxyDetector::ofNode);
        byUpstream =
                names.attribute(
                        table,
                        AttributeScope.SPAN,
                        InfrastructureSignatures.UPSTREAM,
                        ProxyDetector::ofDirection);
        byDirection =
                names.attribute(
                        table,
                        AttributeScope.SPAN,
                        InfrastructureSignatures.DIRECTION,
                        ProxyDetector::ofDirection);
        paths =
                locations.attribute(
                        table,
                        AttributeScope.SPAN,
                        SemanticConventions.PATH,
                        target -> asLocation(target.split("\\?", 2)[0]));
    }

    private static String asLocation(String name) {
        return InfrastructureSignatures.isProxySpan(name) ? name : "";
    }

    private static String roleIf(boolean condition, ProxyRole role) {
        return condition ? role.name() : "";
    }

    private static String ofService(String name) {
        return InfrastructureSignatures.isSidecarService(name)
                ? ProxyRole.SIDECAR.name()
                : roleIf(InfrastructureSignatures.isProxyService(name), ProxyRole.GATEWAY);
    }

    private static String ofNode(String node) {
        return InfrastructureSignatures.isSidecarNode(node)
                ? ProxyRole.SIDECAR.name()
                : roleIf(InfrastructureSignatures.isGatewayNode(node), ProxyRole.GATEWAY);
    }

    private static String ofDirection(String value) {
        return InfrastructureSignatures.isInbound(value)
                ? ProxyRole.INBOUND.name()
                : roleIf(InfrastructureSignatures.isOutbound(value), ProxyRole.OUTBOUND);
    }

    /** Whether the table may have spans of sidecars. Costs nothing per span. */
    boolean mayHaveSidecars() {
        for (int resource = 0; resource < table.resourceCount(); resource++) {
            if (ROLES.get(byService.applyAsInt(resource)).isSidecar()) {
                return true;
            }
        }
        return Stream.concat(
                        InfrastructureSignatures.NODE.stream(),
                        InfrastructureSignatures.UPSTREAM.stream())
                .anyMatch(key -> table.attribute(AttributeScope.SPAN, key) != null);
    }

    /** The role of a span. A gateway that names a request by its route counts as an application. */
    public ProxyRole roleOf(int span) {
        ProxyRole role = ofProcess(span);
        if (role == ProxyRole.GATEWAY && hasRoute(span)) {
            return ProxyRole.NONE;
        }
        return role == ProxyRole.NONE && isLocation(span) ? ProxyRole.GATEWAY : role;
    }

    /**
     * Returns a role like {@link #roleOf}, but without reading the span's name, which matters only
     * for gateways.
     */
    public ProxyRole ofProcess(int span) {
        ProxyRole node = ROLES.get(byNode.applyAsInt(span));
        ProxyRole own =
                node != ProxyRole.NONE ? node : ROLES.get(byService.applyAsInt(resources[span]));
        int direction = byUpstream.applyAsInt(span);
        if (own == ProxyRole.SIDECAR) {
            direction = direction != NONE ? direction : byDirection.applyAsInt(span);
            return direction != NONE ? ROLES.get(direction) : own;
        }
        if (direction == NONE) {
            return own;
        }
        // The gateways of a mesh have the same clusters as its sidecars.
        return node == ProxyRole.GATEWAY || gatewayNames.applyAsInt(resources[span]) != NONE
                ? ProxyRole.GATEWAY
                : ROLES.get(direction);
    }

    private boolean hasRoute(int span) {
        StringColumn sent = table.strings(StringField.SPAN_NAME);
        if (routes == null) {
            routes =
                    names.mapping(
                            sent.strings(),
                            name ->
                                    roleIf(
                                            InfrastructureSignatures.isRouteSpan(name),
                                            ProxyRole.GATEWAY));
        }
        return routes.applyAsInt(sent.ids()[span]) != NONE;
    }

    private boolean isLocation(int span) {
        if (bySpanName == null) {
            long[] kinds = table.numbers(NumberField.SPAN_KIND);
            StringColumn sent = table.strings(StringField.SPAN_NAME);
            IntUnaryOperator byName = locations.mapping(sent.strings(), ProxyDetector::asLocation);
            bySpanName =
                    one ->
                            kinds[one] == SpanKind.SERVER.code()
                                    ? byName.applyAsInt(sent.ids()[one])
                                    : NONE;
        }
        // A name that is the request's whole path is an application's route.
        int location = bySpanName.applyAsInt(span);
        return location != NONE && location != paths.applyAsInt(span);
    }
}
