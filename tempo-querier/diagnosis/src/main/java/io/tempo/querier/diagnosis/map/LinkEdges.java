package io.tempo.querier.diagnosis.map;

import static io.tempo.querier.diagnosis.map.ServiceMapFields.SERVICE;

import com.google.common.collect.Lists;
import com.google.protobuf.ByteString;

import io.opentelemetry.proto.common.v1.KeyValue;
import io.opentelemetry.proto.trace.v1.TracesData;
import io.tempo.core.names.ServiceNamer;
import io.tempo.core.otlp.KeyValues;
import io.tempo.core.search.SpanSetMatch;
import io.tempo.core.search.TraceMatch;
import io.tempo.core.traceql.metrics.Series;
import io.tempo.querier.diagnosis.DiagnosisFilter;
import io.tempo.querier.diagnosis.map.ServiceMap.Edge;
import io.tempo.querier.diagnosis.map.ServiceMap.Node;
import io.tempo.querier.facts.plan.ReadBudget;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;

/**
 * Finds the edges of the service map that only span links show. An edge points from the linked
 * span's service to the service that has the link, which is the direction of a message. A link
 * holds only ids, and links are not indexed, so only the newest links of each service are followed.
 */
final class LinkEdges {
    private static final String HAS_LINK = "link:spanID != nil";
    private static final int LINKS_PER_SEARCH = 100;

    private record Link(String traceId, String spanId) {
        String condition() {
            return "(%s && %s)"
                    .formatted(
                            ServiceMapFields.equal("trace:id", traceId),
                            ServiceMapFields.equal("span:id", spanId));
        }
    }

    private LinkEdges() {}

    static List<Edge> find(ServiceMapQueries source, DiagnosisFilter traces)
            throws InterruptedException {
        long end = traces.endSeconds();
        DiagnosisFilter recent =
                traces.during(Math.max(traces.startSeconds(), end - ReadBudget.LINK_SECONDS), end);
        String busiest =
                " | count_over_time() by (%s) | topk(%d)"
                        .formatted(SERVICE, ReadBudget.LINK_SERVICES);
        List<Edge> edges = new ArrayList<>();
        // Look for services with links in all traces, ignoring the user's filter. Only then can the
        // query use the counts that indexes have precomputed.
        for (Series series :
                source.measure(SpanQueries.where(recent.everything(), HAS_LINK, busiest))) {
            if (!source.hasJobsLeft()) {
                source.warn(
                        "The span links of some services were not followed. Choose a shorter time"
                                + " to see all.");
                break;
            }
            String service = KeyValues.text(series.labels(), SERVICE);
            String condition = ServiceMapFields.equal(SERVICE, service) + " && " + HAS_LINK;
            String to = Node.serviceId(service);
            for (String linked : linkedServices(source, recent, service, condition)) {
                String from = Node.serviceId(linked);
                if (!from.equals(to)) {
                    edges.add(
                            new Edge(
                                    from, to, 0, 0, 0, false, 0, false, 0, true, false, condition));
                }
            }
        }
        return edges;
    }

    private static Set<String> linkedServices(
            ServiceMapQueries source, DiagnosisFilter recent, String service, String condition)
            throws InterruptedException {
        Set<String> services = new TreeSet<>();
        // Sort by hash, so that the limit does not drop all links of one sender.
        List<Link> links =
                linksOf(source, recent, service, condition).stream()
                        .sorted(Comparator.comparingInt(link -> link.hashCode() * 0x9E3779B9))
                        .limit(ReadBudget.LINKS_PER_SERVICE)
                        .toList();
        for (List<Link> some : Lists.partition(links, LINKS_PER_SEARCH)) {
            if (!services.isEmpty() && !source.hasJobsLeft()) {
                break;
            }
            String targets = some.stream().map(Link::condition).collect(Collectors.joining(" || "));
            DiagnosisFilter spans =
                    new DiagnosisFilter(
                            "{ %s } | by(%s)".formatted(targets, SERVICE),
                            Math.max(1, recent.startSeconds() - ReadBudget.LINK_SECONDS),
                            recent.endSeconds());
            for (TraceMatch trace : source.search(spans, some.size())) {
                for (SpanSetMatch set : trace.spanSets()) {
                    services.add(KeyValues.text(set.attributes(), "by(" + SERVICE + ")"));
                }
            }
        }
        return services;
    }

    /**
     * Returns recent links of a service. A search shows only the first link of a span, so the
     * newest traces are also read in full.
     */
    private static Set<Link> linksOf(
            ServiceMapQueries source, DiagnosisFilter recent, String service, String condition)
            throws InterruptedException {
        List<TraceMatch> traces =
                source.examples(
                        recent,
                        service,
                        condition,
                        " | select(link:traceID, link:spanID)",
                        ReadBudget.LINK_TRACES);
        Set<Link> links = new HashSet<>();
        for (TraceMatch trace : traces) {
            List<KeyValue> first = trace.spanSets().getFirst().spans().getFirst().attributes();
            String traceId = KeyValues.text(first, "link:traceID");
            links.add(new Link(traceId, KeyValues.text(first, "link:spanID")));
        }
        int limit = ReadBudget.WHOLE_LINK_TRACES;
        for (int i = 0; i < Math.min(traces.size(), limit); i++) {
            List<Link> all = linksIn(source.trace(traces.get(i).traceId(), recent), service);
            if (all.size() > 1) {
                limit = ReadBudget.WHOLE_BATCH_TRACES;
            }
            links.addAll(all);
        }
        return links;
    }

    private static List<Link> linksIn(TracesData trace, String service) {
        return trace.getResourceSpansList().stream()
                .filter(one ->
                        ServiceNamer.of(one.getResource().getAttributesList()).equals(service))
                .flatMap(one -> one.getScopeSpansList().stream())
                .flatMap(one -> one.getSpansList().stream())
                .flatMap(span -> span.getLinksList().stream())
                .map(link ->
                        new Link(
                                hex(link.getTraceId()).replaceFirst("^0+", ""),
                                hex(link.getSpanId())))
                .toList();
    }

    private static String hex(ByteString id) {
        return HexFormat.of().formatHex(id.toByteArray());
    }
}
