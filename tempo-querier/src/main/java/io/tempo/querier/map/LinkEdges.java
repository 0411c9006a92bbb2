package io.tempo.querier.map;

import static io.tempo.querier.map.Labels.SERVICE;

import io.opentelemetry.proto.common.v1.KeyValue;
import io.tempo.core.otlp.KeyValues;
import io.tempo.core.traceql.metrics.Series;
import io.tempo.querier.diagnosis.Selection;
import io.tempo.querier.map.ServiceMap.Edge;
import io.tempo.querier.map.ServiceMap.Node;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Edges from span links, pointing to the service that has the link, as a message goes. A link names
 * only ids, and no index has links, so only the newest of each service are followed.
 */
final class LinkEdges {
    private static final String HAS_LINK = "link:spanID != nil";
    private static final long RECENT_SECONDS = 6 * 3600;
    private static final int MAX_SERVICES = 20;
    private static final int LINKS_PER_SERVICE = 50;

    private LinkEdges() {}

    static List<Edge> find(MapSource source, Selection traces) throws InterruptedException {
        Selection recent =
                new Selection(
                        traces.query(),
                        Math.max(traces.startSeconds(), traces.endSeconds() - RECENT_SECONDS),
                        traces.endSeconds());
        String busiest = " | count_over_time() by (%s) | topk(%d)".formatted(SERVICE, MAX_SERVICES);
        List<Edge> edges = new ArrayList<>();
        for (Series series : source.measure(TraceSpans.where(recent, HAS_LINK, busiest))) {
            String service = KeyValues.text(series.labels(), SERVICE);
            String condition = Labels.equal(SERVICE, service) + " && " + HAS_LINK;
            for (String linked : linkedServices(source, recent, condition)) {
                if (!linked.equals(service)) {
                    edges.add(
                            new Edge(
                                    Node.serviceId(linked),
                                    Node.serviceId(service),
                                    0,
                                    0,
                                    0,
                                    0,
                                    0,
                                    true,
                                    condition));
                }
            }
        }
        return edges;
    }

    private static List<String> linkedServices(MapSource source, Selection recent, String condition)
            throws InterruptedException {
        String targets =
                attributes(
                                source,
                                TraceSpans.where(
                                        recent, condition, " | select(link:traceID, link:spanID)"))
                        .map(
                                link ->
                                        "(%s && %s)"
                                                .formatted(
                                                        Labels.equal(
                                                                "trace:id",
                                                                KeyValues.text(
                                                                        link, "link:traceID")),
                                                        Labels.equal(
                                                                "span:id",
                                                                KeyValues.text(
                                                                        link, "link:spanID"))))
                        .collect(Collectors.joining(" || "));
        if (targets.isEmpty()) {
            return List.of();
        }
        Selection spans =
                new Selection(
                        "{ %s } | select(%s)".formatted(targets, SERVICE),
                        Math.max(1, recent.startSeconds() - RECENT_SECONDS),
                        recent.endSeconds());
        return attributes(source, spans)
                .map(span -> KeyValues.text(span, SERVICE))
                .distinct()
                .toList();
    }

    private static Stream<List<KeyValue>> attributes(MapSource source, Selection search)
            throws InterruptedException {
        return source.search(search, LINKS_PER_SERVICE).stream()
                .flatMap(trace -> trace.spanSets().stream().limit(1))
                .flatMap(set -> set.spans().stream())
                .map(span -> span.attributes());
    }
}
