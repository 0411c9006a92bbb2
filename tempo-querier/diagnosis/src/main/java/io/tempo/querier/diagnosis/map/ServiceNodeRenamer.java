package io.tempo.querier.diagnosis.map;

import io.tempo.core.names.ServiceNamer;
import io.tempo.querier.diagnosis.map.ServiceMap.Edge;
import io.tempo.querier.diagnosis.map.ServiceMap.Node;

import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;

/**
 * Replaces the full service names, with which a map is built, by the short names that users see.
 */
final class ServiceNodeRenamer {
    private static final String PREFIX = Node.serviceId("");

    private final UnaryOperator<String> shortener;

    /** The names, without their namespace, of the services that have a namespace. */
    private final Set<String> shared;

    ServiceNodeRenamer(Collection<String> ids) {
        List<String> services =
                ids.stream()
                        .filter(id -> id.startsWith(PREFIX))
                        .map(id -> id.substring(PREFIX.length()))
                        .toList();
        shortener = ServiceNamer.shortener(services);
        shared =
                services.stream()
                        .filter(ServiceNamer::hasNamespace)
                        .map(ServiceNamer::nameIn)
                        .collect(Collectors.toSet());
    }

    Node shortened(Node node) {
        if (!node.id().startsWith(PREFIX)) {
            return node;
        }
        return Node.of(shortened(node.id()), node.requests(), node.failed())
                .with(
                        shared.contains(node.name())
                                ? ServiceMapFields.equal(ServiceMapFields.SERVICE, node.name())
                                : ServiceNamer.condition(node.name()));
    }

    Edge shortened(Edge edge) {
        return new Edge(
                shortened(edge.from()),
                shortened(edge.to()),
                edge.calls(),
                edge.failed(),
                edge.refused(),
                edge.lacksSuccesses(),
                edge.unanswered(),
                edge.stopped(),
                edge.p95Ms(),
                edge.linked(),
                edge.estimated(),
                edge.condition());
    }

    private String shortened(String id) {
        return id.startsWith(PREFIX) ? PREFIX + shortener.apply(id.substring(PREFIX.length())) : id;
    }
}
