package io.tempo.querier.diagnosis.map;

import io.tempo.core.model.SpanOutcome;
import io.tempo.querier.diagnosis.DiagnosisFilter;
import io.tempo.querier.diagnosis.map.ServiceMap.Edge;
import io.tempo.querier.diagnosis.map.ServiceMap.Node;
import io.tempo.querier.diagnosis.traces.DiagnosisSession;
import io.tempo.querier.diagnosis.traces.FilteredTraces;
import io.tempo.querier.facts.CallCounts;
import io.tempo.querier.facts.EstimatedCount;
import io.tempo.querier.facts.ReportNumbers;

import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * Builds the service map of the traces that a filter selects. Not thread-safe; use one builder for
 * each map.
 */
public final class ServiceMapBuilder {
    /**
     * Limits the edges of a map, since a crawler calls more hosts than anyone can look at. Edges
     * with failures are never dropped.
     */
    private static final int MAX_EDGES = 10_000;

    private final ServiceMapQueries source;
    private final DiagnosisFilter traces;
    private final Map<String, Node> nodes = new TreeMap<>();
    private final List<Edge> edges = new ArrayList<>();

    /** The ids of the nodes whose request counts are estimates. */
    private final Set<String> estimated = new HashSet<>();

    private boolean hasExactFailures;

    /** Creates a builder with an empty map. */
    public ServiceMapBuilder(DiagnosisSession session, DiagnosisFilter traces) {
        this.source = new ServiceMapQueries(session, traces);
        this.traces = traces;
    }

    /**
     * Adds the services with their request counts, and an edge for the calls between each pair of
     * nodes.
     */
    public void addCalls(Instant now) throws InterruptedException {
        FilteredTraces filteredTraces = source.filteredTraces();
        CallCounts counts = filteredTraces.calls();
        Map<String, EstimatedCount> requests = new HashMap<>();
        Map<String, EstimatedCount> failed = new HashMap<>();
        counts.groups()
                .forEach((group, spans) -> {
                    if (group.isRequest()) {
                        EstimatedCount count =
                                EstimatedCount.of(
                                        group.weight() * (double) spans.total(),
                                        Math.abs(group.weight()) == 1);
                        requests.merge(group.service(), count, EstimatedCount::plus);
                        failed.merge(
                                group.service(),
                                group.call().outcome() == SpanOutcome.FAILED
                                        ? count
                                        : EstimatedCount.NONE,
                                EstimatedCount::plus);
                    }
                });
        // The requests of a sidecar cancel out once its fragments are joined.
        requests.values().removeIf(count -> count.rounded() == 0);
        for (String service : requests.keySet()) {
            add(
                    Node.serviceId(service),
                    requests.get(service).rounded(),
                    failed.get(service).rounded());
            if (filteredTraces.marked().spans(requests.get(service)).isEstimate()) {
                estimated.add(Node.serviceId(service));
            }
        }
        List<CallGroup> calls = CallGroup.of(counts);
        if (calls.stream().anyMatch(CallGroup::isFolded)) {
            source.warn(
                    "There are thousands of connections, so rare ones are counted together as "
                            + CallCounts.OTHER_TARGETS
                            + ". Counts that are marked may be too low.");
        }
        if (counts.durationError() > 0) {
            source.warnOfEstimate(
                    "There are so many connections that latencies are rounded by up to %s."
                            .formatted(ReportNumbers.percent(counts.durationError())));
        }
        EstimatedCount failures =
                calls.stream()
                        .filter(group -> group.outcome() != SpanOutcome.OK)
                        .map(CallGroup::calls)
                        .reduce(EstimatedCount.NONE, EstimatedCount::plus);
        hasExactFailures = filteredTraces.marked().areOnlyErrorsExact(failures);
        if (filteredTraces.marked().mayLackRareEvents() && traces.isEverything()) {
            addRare(calls, CallGroup.ofRollups(source, traces));
        }
        edges.addAll(new CallEdges(source, traces).find(calls, now.getEpochSecond()));
    }

    /** Returns whether the numbers of failures are exact although other calls are estimates. */
    public boolean hasExactFailures() {
        return hasExactFailures;
    }

    /**
     * Adds the rare calls that were missed because only a sample of the traces was read. Their
     * counts come from the span counts that indexes have precomputed.
     */
    private static void addRare(List<CallGroup> sampled, List<CallGroup> stored) {
        Set<List<Object>> known = new HashSet<>();
        sampled.forEach(group -> Collections.addAll(known, group.callerEnd(), group.ends()));
        // A block may hold a call without the span that answers it, so compare unanswered calls
        // only by what the caller's span says.
        stored.stream()
                .filter(group ->
                        !known.contains(group.isAnswered() ? group.ends() : group.callerEnd()))
                .forEach(sampled::add);
    }

    /** Adds an edge for each pair of services that only span links connect. */
    public void addLinks() throws InterruptedException {
        for (Edge link : LinkEdges.find(source, traces)) {
            Stream<Edge> fromSender =
                    edges.stream().filter(edge -> edge.from().equals(link.from()));
            if (fromSender.noneMatch(edge -> edge.to().equals(link.to()))) {
                edges.add(link);
            }
        }
    }

    /** Returns the map with the nodes and edges that were added. */
    public ServiceMap build() throws InterruptedException {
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
            if (edge.estimated()) {
                estimated.add(edge.to());
            }
            called.merge(edge.to(), Node.of(edge.to(), edge.calls(), edge.failed()), Node::plus);
        }
        called.forEach((id, node) -> nodes.merge(id, node, Node::max));

        ServiceNodeRenamer services = new ServiceNodeRenamer(nodes.keySet());
        return new ServiceMap(
                nodes.values().stream()
                        .map(node -> services.shortened(node).marked(estimated.contains(node.id())))
                        .toList(),
                kept.stream().map(services::shortened).toList(),
                source.warnings());
    }

    private void add(String id, long requests, long failed) {
        nodes.merge(id, Node.of(id, requests, failed), Node::plus);
    }
}
