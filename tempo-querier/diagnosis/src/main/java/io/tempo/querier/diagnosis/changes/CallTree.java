package io.tempo.querier.diagnosis.changes;

import static io.tempo.querier.diagnosis.changes.CallNode.Side.BASELINE;
import static io.tempo.querier.diagnosis.changes.CallNode.Side.CURRENT;

import com.google.common.collect.HashMultimap;
import com.google.common.collect.Iterables;
import com.google.common.collect.Lists;
import com.google.common.collect.SetMultimap;

import io.tempo.core.calls.CallTarget;
import io.tempo.core.cause.TraceDetails;
import io.tempo.core.model.TraceId;
import io.tempo.core.names.DependencyNamer;
import io.tempo.core.names.OperationNamer;
import io.tempo.core.names.ServiceNamer;
import io.tempo.core.tempopb.TraceCall;
import io.tempo.core.tempopb.TraceCause;
import io.tempo.querier.diagnosis.Operation;
import io.tempo.querier.diagnosis.RestartedDatabases;
import io.tempo.querier.diagnosis.WeightedTrace;
import io.tempo.querier.facts.ReportNumbers;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Merges the call trees of the current and the baseline traces into one tree for each root
 * operation. It leaves out background work, and requests that were refused because they matched no
 * route. They are included only if there are no other traces.
 */
final class CallTree {

    private final Map<Operation, CallNode> roots = new LinkedHashMap<>();
    private final Map<Operation, CallNode> restRoots = new LinkedHashMap<>();
    private final SetMultimap<Call, String> callees = HashMultimap.create();
    private final SetMultimap<Call, String> peers = HashMultimap.create();
    private final Map<String, String> maskedPeers = new HashMap<>();
    private final Set<Operation> requested = new HashSet<>();
    private final RestartedDatabases databases = new RestartedDatabases();
    private final RewrittenSql rewritten;
    private final List<CallNode> nodes;
    private final double currentRequests;

    private record Call(String service, String name, String peer) {}

    CallTree(SampledRequests current, SampledRequests baseline) {
        for (WeightedTrace request : Iterables.concat(current.traces(), baseline.traces())) {
            long start = request.trace().startNanos();
            long end = start + request.trace().durationNanos();
            for (TraceCall entry : request.calls()) {
                databases.add(entry.getServiceName(), entry.getPeer(), start, end);
            }
        }
        for (WeightedTrace request : Iterables.concat(current.traces(), baseline.traces())) {
            for (TraceCall entry : request.calls()) {
                if (!entry.getPeer().isEmpty()) {
                    Call anyPeer = new Call(entry.getServiceName(), entry.getName(), "");
                    peers.put(anyPeer, peerOf(entry));
                }
                if (!entry.getCallee().isEmpty()) {
                    Call call = callOf(entry);
                    callees.put(call, entry.getCallee());
                    callees.put(atAnyAddress(call), entry.getCallee());
                }
            }
        }
        rewritten = new RewrittenSql(current.traces(), baseline.traces(), this::peerOf);
        for (WeightedTrace request : Iterables.concat(current.traces(), baseline.traces())) {
            if (!isNoise(request)) {
                requested.add(request.root());
            }
        }
        add(BASELINE, baseline);
        add(CURRENT, current);
        nodes = depthFirst(roots);
        currentRequests = current.requests();
    }

    /**
     * Returns all nodes in depth-first order. Roots are sorted by their number of requests, and
     * siblings by their start.
     */
    List<CallNode> nodes() {
        return nodes;
    }

    /**
     * Returns {@link #nodes} plus the nodes of the traces whose root has not arrived yet ({@link
     * SampledRequests#rests}). Their calls can be compared, but they do not count as requests.
     */
    List<CallNode> nodesWithRests() {
        return Stream.concat(nodes.stream(), depthFirst(restRoots).stream()).toList();
    }

    /**
     * Returns a TraceQL query for the spans of an operation. The query names the called host or
     * service if spans with the same name also call others.
     */
    String queryOf(Operation operation) {
        String spans = OperationNamer.condition(operation.service(), operation.name());
        List<CallNode> namesakes =
                nodesWithRests().stream()
                        .filter(node -> node.operation().service().equals(operation.service()))
                        .filter(node -> node.operation().name().equals(operation.name()))
                        .toList();
        List<CallNode> own =
                namesakes.stream().filter(node -> node.operation().equals(operation)).toList();
        // If client spans are nested, only the innermost has a call target, so the outer ones
        // cannot be selected by it.
        boolean isWrapper =
                !operation.isEdge() && own.stream().anyMatch(node -> !node.children().isEmpty());
        if (own.size() == namesakes.size() || operation.peer().isEmpty() || isWrapper) {
            return "{ " + spans + " }";
        }
        List<String> addresses =
                own.stream()
                        .flatMap(CallNode::allVisits)
                        .map(calls -> calls.calls().getPeer())
                        .distinct()
                        .map(DependencyNamer::atAnyAddress)
                        .distinct()
                        .toList();
        String unanswered = "{ " + spans + " && " + CallTarget.unanswered(addresses) + " }";
        return operation.isEdge()
                ? "({ %s } < { %s }) || %s"
                        .formatted(ServiceNamer.condition(operation.peer()), spans, unanswered)
                : unanswered;
    }

    /** Returns the names that nodes may have for an operation, which may have been rewritten. */
    Set<String> namesOf(String operation) {
        return rewritten.withSuccessors(operation);
    }

    double currentRequests() {
        return currentRequests;
    }

    private void add(CallNode.Side side, SampledRequests traffic) {
        Set<TraceId> representatives = traffic.representatives();
        Predicate<WeightedTrace> isRepresentative = one -> representatives.contains(one.id());
        for (WeightedTrace request : traffic.traces()) {
            // Keep a background trace if its root also occurs in real requests. A lone call that is
            // usually answered is a request to a service that is down.
            if (requested.isEmpty() || requested.contains(request.root())) {
                add(roots, side, request, isRepresentative.test(request));
            }
        }
        traffic.rests().forEach(rest -> add(restRoots, side, rest, isRepresentative.test(rest)));
    }

    private static boolean isNoise(WeightedTrace request) {
        TraceDetails details = request.details();
        return details.request().getBackground()
                || details.cause().filter(TraceCause::getLacksRoute).isPresent();
    }

    private void add(
            Map<Operation, CallNode> tops,
            CallNode.Side side,
            WeightedTrace request,
            boolean isRepresentative) {
        List<CallNode> added = new ArrayList<>();
        for (TraceCall call : request.calls()) {
            Operation operation = operationOf(rewritten.asNow(call));
            CallNode node =
                    call.getParent() == 0
                            ? tops.computeIfAbsent(operation, _ -> new CallNode(operation, null))
                            : added.get(call.getParent() - 1).child(operation);
            node.add(side, new NodeCalls(request, call), isRepresentative);
            added.add(node);
        }
    }

    private Call callOf(TraceCall call) {
        return new Call(call.getServiceName(), call.getName(), peerOf(call));
    }

    private String peerOf(TraceCall call) {
        return databases.merged(call.getServiceName(), call.getPeer());
    }

    private Call atAnyAddress(Call call) {
        return new Call(
                call.service(),
                call.name(),
                maskedPeers.computeIfAbsent(call.peer(), DependencyNamer::atAnyAddress));
    }

    /**
     * Returns the operation of a call. A call without a callee span gets the same operation as the
     * calls to its host that have one, so that the two are compared.
     */
    private Operation operationOf(TraceCall entry) {
        Call exact = callOf(entry);
        Set<String> usual = peers.get(exact);
        if (usual.size() == 1 && entry.getFailed() > 0) {
            // Some drivers do not name the database when a statement fails, so assume the only
            // known one.
            exact = new Call(exact.service(), exact.name(), usual.iterator().next());
        }
        Call call = atAnyAddress(exact);
        Set<String> known = callees.get(callees.containsKey(exact) ? exact : call);
        String callee =
                entry.getCallee().isEmpty() && known.size() == 1
                        ? known.iterator().next()
                        : entry.getCallee();
        boolean isEdge = !callee.isEmpty();
        return new Operation(call.service(), call.name(), isEdge ? callee : call.peer(), isEdge);
    }

    private List<CallNode> depthFirst(Map<Operation, CallNode> tops) {
        List<CallNode> order = new ArrayList<>();
        Deque<CallNode> pending = new ArrayDeque<>();
        tops.values().stream()
                .sorted(
                        Comparator.comparingDouble((CallNode root) -> -root.totalRequests(CURRENT))
                                .thenComparingInt(root -> -root.requests(BASELINE)))
                .forEach(pending::add);
        while (!pending.isEmpty()) {
            CallNode node = pending.pop();
            order.add(node);
            byStart(node.children()).reversed().forEach(pending::push);
        }
        return order;
    }

    private static List<CallNode> byStart(Collection<CallNode> siblings) {
        if (siblings.size() < 2) {
            return List.copyOf(siblings);
        }
        List<Map.Entry<CallNode, Double>> starts = new ArrayList<>(siblings.size());
        siblings.forEach(node -> starts.add(Map.entry(node, typicalStart(node))));
        starts.sort(Map.Entry.comparingByValue());
        return Lists.transform(starts, Map.Entry::getKey);
    }

    private static double typicalStart(CallNode node) {
        CallNode.Side side = node.requests(BASELINE) > 0 ? BASELINE : CURRENT;
        return ReportNumbers.median(node.values(side, calls -> calls.calls().getOffsetNanos()));
    }
}
