package io.tempo.querier.map;

import io.opentelemetry.proto.common.v1.KeyValue;
import io.tempo.core.model.SpanOutcome;
import io.tempo.core.otlp.KeyValues;
import io.tempo.core.traceql.metrics.Series;
import io.tempo.querier.diagnosis.Count;
import io.tempo.querier.diagnosis.Population;
import io.tempo.querier.diagnosis.Selection;
import io.tempo.querier.diagnosis.TraceSource;
import io.tempo.querier.map.ServiceMap.Edge;
import io.tempo.querier.map.ServiceMap.Node;

import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;

/** Makes the map of some traces. For one thread and one map. */
public final class MapBuilder {
    private static final String REQUESTS =
            "kind = server || kind = consumer || (nestedSetParent < 0 && kind != client)";

    /** A crawler calls more hosts than anyone can look at. Failing edges are never cut. */
    private static final int MAX_EDGES = 10_000;

    private final MapSource source;
    private final Selection traces;
    private final Map<String, Node> nodes = new TreeMap<>();
    private final List<Edge> edges = new ArrayList<>();

    /** An empty map. */
    public MapBuilder(TraceSource source, Selection traces) {
        this.source = new MapSource(source, traces);
        this.traces = traces;
        if (!traces.canBeCounted()) {
            this.source.warn(
                    "The query has several stages, so the map has only its spans, not their whole"
                            + " traces");
        }
    }

    /** Adds the services with their requests, and all their calls. */
    public void addCalls(Instant now) throws InterruptedException {
        Population population = source.population();
        List<CallGroup> calls =
                population.isCounted() && !population.isRare() ? count() : estimate(population);
        if (population.isCounted() && !population.isScanned()) {
            calls = SampledCalls.ofSplitCalls(population).correct(calls);
        }
        edges.addAll(new CallEdges(source, traces).find(calls, now.getEpochSecond()));
    }

    /** Adds the services of a sample; returns its calls. */
    private List<CallGroup> estimate(Population population) throws InterruptedException {
        List<CallGroup> calls = new ArrayList<>();
        Map<String, Count> requests = new HashMap<>();
        Map<String, Count> failed = new HashMap<>();
        SampledCalls.ofQuery(population)
                .forEachSpan(
                        (span, count) -> {
                            calls.addAll(CallGroup.of(span, count));
                            if (SampledCalls.isRequest(span)) {
                                String service = SampledCalls.text(span, MapFields.SERVICE);
                                requests.merge(service, count, Count::plus);
                                failed.merge(
                                        service,
                                        hasFailed(span.attributes()) ? count : Count.NONE,
                                        Count::plus);
                            }
                        });
        for (String service : requests.keySet()) {
            add(
                    Node.serviceId(service),
                    requests.get(service).rounded(),
                    failed.get(service).rounded());
        }
        if (!population.hasAllErrors()) {
            calls.addAll(MissedFailures.beside(calls, source));
        }
        if (!population.isCounted()) {

            source.warn(
                    "The query finds many traces, so the figures are estimated from a sample, and"
                            + " rare connections without failures may be missing");
        }
        return calls;
    }

    /** Adds the services that were counted; returns their calls. */
    private List<CallGroup> count() throws InterruptedException {
        String count = " | count_over_time() by (" + MapFields.SERVICE + ", span:outcome)";
        for (Series series : source.measure(SpanQueries.where(traces, REQUESTS, count))) {
            long requests = Math.round(series.values()[0]);
            String service = KeyValues.text(series.labels(), MapFields.SERVICE);
            add(Node.serviceId(service), requests, hasFailed(series.labels()) ? requests : 0);
        }
        return CallGroup.find(source, traces);
    }

    private static boolean hasFailed(List<KeyValue> fields) {
        return KeyValues.text(fields, "span:outcome").equals(SpanOutcome.FAILED.word());
    }

    /** Adds the span links between services that have no edge yet. */
    public void addLinks() throws InterruptedException {
        for (Edge link : LinkEdges.find(source, traces)) {
            Stream<Edge> fromSender =
                    edges.stream().filter(edge -> edge.from().equals(link.from()));
            if (fromSender.noneMatch(edge -> edge.to().equals(link.to()))) {
                edges.add(link);
            }
        }
    }

    /** The map of what was added. */
    public ServiceMap build() {
        edges.sort(
                Comparator.comparing(Edge::stopped)
                        .thenComparingLong(Edge::failed)
                        .thenComparingLong(Edge::calls)
                        .reversed()
                        .thenComparing(Edge::from)
                        .thenComparing(Edge::to));
        long failing = edges.stream().filter(edge -> edge.failed() > 0).count();
        List<Edge> kept = edges.stream().limit(Math.max(MAX_EDGES, failing)).toList();
        if (kept.size() < edges.size()) {
            source.warn(
                    "Rare connections without failures that are left out: "
                            + (edges.size() - kept.size()));
        }
        Map<String, Node> called = new TreeMap<>();
        for (Edge edge : kept) {
            add(edge.from(), 0, 0);
            called.merge(edge.to(), Node.of(edge.to(), edge.calls(), edge.failed()), Node::plus);
        }
        called.forEach((id, node) -> nodes.merge(id, node, Node::max));

        ServiceNodes services = new ServiceNodes(nodes.keySet());
        return new ServiceMap(
                nodes.values().stream().map(services::shortened).toList(),
                kept.stream().map(services::shortened).toList(),
                source.warnings());
    }

    private void add(String id, long requests, long failed) {
        nodes.merge(id, Node.of(id, requests, failed), Node::plus);
    }
}
