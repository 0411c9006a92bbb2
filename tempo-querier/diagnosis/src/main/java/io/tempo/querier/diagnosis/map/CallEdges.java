package io.tempo.querier.diagnosis.map;

import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.toList;
import static java.util.stream.Collectors.toSet;

import com.google.common.collect.Sets;

import io.tempo.core.calls.CallTarget;
import io.tempo.core.model.SpanOutcome;
import io.tempo.core.otlp.KeyValues;
import io.tempo.querier.diagnosis.DiagnosisFilter;
import io.tempo.querier.diagnosis.map.ServiceMap.Edge;
import io.tempo.querier.diagnosis.map.ServiceMap.Node;
import io.tempo.querier.facts.EstimatedCount;
import io.tempo.querier.facts.plan.ReadBudget;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * Turns counted calls into the edges of the service map. A call may have no span of its callee,
 * because that service is down or its span has not arrived. Such a call is assigned to the service
 * that usually answers calls to the same address. If the callee stays unclear, a successful call
 * may be left out, but a failed one never is.
 *
 * <p>If a call has failed, the service behind its address is also looked for in the hour before the
 * queried range, because that service may have been down throughout the range. A new external
 * server appears on the map only after some seconds, because it may be a traced service whose spans
 * are late. It appears at once if a call to it fails.
 */
final class CallEdges {
    /**
     * How long a callee's span may take to arrive; SDKs export every five seconds. Until it
     * arrives, a call to a service looks like a call to an external server.
     */
    private static final long ARRIVING_SECONDS = 15;

    private final ServiceMapQueries source;
    private final DiagnosisFilter traces;

    private final Callees callees = new Callees();
    private final MergedDatabases databases = new MergedDatabases();

    /** Null until it is needed. */
    private Set<String> failingProducers;

    private record Ends(String from, String to) {}

    CallEdges(ServiceMapQueries source, DiagnosisFilter traces) {
        this.source = source;
        this.traces = traces;
    }

    List<Edge> find(List<CallGroup> calls, long nowSeconds) throws InterruptedException {
        List<CallGroup> groups = new ArrayList<>(calls);
        callees.learn(groups);
        databases.learn(groups, source, traces);
        var failed = groups.stream().filter(group -> group.outcome() == SpanOutcome.FAILED);
        if (failed.anyMatch(group -> isExternal(group) || group.lacksDatabase())) {
            lookBack();
        }
        Predicate<CallGroup> ambiguous =
                group ->
                        !group.isAnswered()
                                && group.outcome() == SpanOutcome.OK
                                && callees.of(group).size() > 1;
        long leftOut = count(groups, ambiguous);
        groups.removeIf(ambiguous);
        Map<Ends, List<CallGroup>> edges = byEnds(groups);
        leftOut += removeArriving(edges, nowSeconds);
        if (leftOut > 0) {
            source.warn(
                    "Successful calls that are left out because no span says yet which service"
                            + " answered: "
                            + leftOut);
        }
        Set<Ends> stopped = stopped(edges, nowSeconds);
        List<Edge> found = new ArrayList<>();
        for (Map.Entry<Ends, List<CallGroup>> edge : edges.entrySet()) {
            found.add(edge(edge.getKey(), edge.getValue(), stopped.contains(edge.getKey())));
        }
        return found;
    }

    /**
     * Returns the edges that have had no calls since their caller began to fail. Some clients
     * create no span if they cannot connect, so no failed call shows the problem.
     */
    private Set<Ends> stopped(Map<Ends, List<CallGroup>> edges, long nowSeconds)
            throws InterruptedException {
        Set<Ends> stopped = new HashSet<>();
        Map<Ends, List<CallGroup>> counted = null;
        for (Outage outage :
                Outage.ongoingIn(source.filteredTraces(), nowSeconds - ARRIVING_SECONDS)) {
            List<CallGroup> since = source.callsSince(outage.startSeconds());
            since.removeIf(group -> !group.caller().equals(outage.service()));
            if (2 * count(since, group -> group.outcome() == SpanOutcome.FAILED) >= outage.failed()
                    || since.stream().anyMatch(CallGroup::isFolded)) {
                continue;
            }
            for (Ends ends : Sets.difference(edges.keySet(), byEnds(since).keySet())) {
                if (!ends.from().equals(Node.serviceId(outage.service()))
                        || edges.get(ends).stream().anyMatch(CallGroup::isFolded)) {
                    continue;
                }
                long calls = count(edges.get(ends), _ -> true);
                if (outage.misses(calls)
                        && !outage.misses(source.filteredTraces().marked().atLeast(calls))) {
                    // One sampled call stands for many, and would make a rare edge look stopped.
                    if (counted == null) {
                        counted = byEnds(source.callsSince(traces.startSeconds()));
                    }
                    calls = count(counted.getOrDefault(ends, List.of()), _ -> true);
                }
                if (outage.misses(calls)) {
                    stopped.add(ends);
                }
            }
        }
        return stopped;
    }

    /**
     * Learns from further traces which service answers at which address, since a service that is
     * down answers nothing in the map's own traces. It reads a sample of the hour before the time
     * range and, if the map has a filter, of all traces within the range.
     */
    private void lookBack() throws InterruptedException {
        long start = Math.max(0, traces.startSeconds() - ReadBudget.MAP_LOOK_BACK_SECONDS);
        long end = traces.equals(traces.everything()) ? traces.startSeconds() : traces.endSeconds();
        if (start < end) {
            callees.learn(source.usualCalls(DiagnosisFilter.of("", start, end)));
        }
    }

    /**
     * Removes the edges to external servers that appear only in the last {@link #ARRIVING_SECONDS}
     * seconds, since their callee's spans may still arrive. Returns the number of calls removed.
     */
    private long removeArriving(Map<Ends, List<CallGroup>> edges, long nowSeconds)
            throws InterruptedException {
        long start = Math.max(traces.startSeconds(), nowSeconds - ARRIVING_SECONDS);
        Predicate<CallGroup> mayArrive = one -> one.outcome() == SpanOutcome.OK && isExternal(one);
        List<Ends> doubtful = new ArrayList<>(edges.keySet());
        doubtful.removeIf(ends -> !edges.get(ends).stream().allMatch(mayArrive));
        if (doubtful.isEmpty()
                || start >= traces.endSeconds()
                || !source.filteredTraces().marked().canShowAbsence()) {
            return 0;
        }
        Map<Ends, List<CallGroup>> newest = byEnds(source.callsSince(start));
        long removed = 0;
        for (Ends ends : doubtful) {
            long calls = count(edges.get(ends), _ -> true);
            if (count(newest.getOrDefault(ends, List.of()), _ -> true) >= calls) {
                edges.remove(ends);
                removed += calls;
            }
        }
        return removed;
    }

    private boolean isExternal(CallGroup group) {
        return group.target().kind() == CallTarget.Kind.EXTERNAL && callees.of(group).isEmpty();
    }

    private Map<Ends, List<CallGroup>> byEnds(List<CallGroup> groups) {
        Function<CallGroup, Ends> ends =
                one -> new Ends(Node.serviceId(one.caller()), calleeId(one));
        return groups.stream().collect(groupingBy(ends, HashMap::new, toList()));
    }

    private String calleeId(CallGroup group) {
        Set<String> services = group.isAnswered() ? Set.of(group.callee()) : callees.of(group);
        if (services.size() == 1) {
            return Node.serviceId(services.iterator().next());
        }
        CallTarget target = callees.targetOf(group);
        String name = target.name().isEmpty() ? target.rpcService() : target.name();
        return Node.id(
                target.kind(), name.isEmpty() ? "unknown" : databases.nameOf(group.caller(), name));
    }

    private Edge edge(Ends ends, List<CallGroup> groups, boolean stopped)
            throws InterruptedException {
        Predicate<CallGroup> failed = group -> group.outcome() == SpanOutcome.FAILED;
        boolean toService = ends.to().startsWith(Node.serviceId(""));
        List<String> conditions =
                groups.stream().map(CallGroup::condition).distinct().sorted().toList();

        return new Edge(
                ends.from(),
                ends.to(),
                count(groups, _ -> true),
                count(groups, failed),
                count(groups, group -> group.outcome() == SpanOutcome.REFUSED),
                !toService && lacksSuccesses(groups),
                toService ? count(groups, failed.and(group -> !group.isAnswered())) : 0,
                stopped,
                (double) CallGroup.p95(groups) / 1e6,
                false,
                source.filteredTraces().marked().spans(sum(groups, _ -> true)).isEstimate(),
                conditions.size() == 1
                        ? conditions.getFirst()
                        : "((" + String.join(") || (", conditions) + "))");
    }

    /**
     * Returns whether the successful calls to an external server are not counted with its errors. A
     * call that names no target counts only if it has an error, and so does a producer span. The
     * successful calls through a gateway belong to the services behind it.
     */
    private boolean lacksSuccesses(List<CallGroup> groups) throws InterruptedException {
        CallGroup any = groups.getFirst();
        if (any.target().kind() != CallTarget.Kind.EXTERNAL
                || groups.stream().anyMatch(group -> group.outcome() == SpanOutcome.OK)) {
            return false;
        }
        return (any.target().name().isEmpty() && any.target().rpcService().isEmpty())
                || callees.of(any).size() > 1
                || failingProducers().contains(any.caller());
    }

    /** Returns the services with failed producer spans. It ignores the filter, to use rollups. */
    private Set<String> failingProducers() throws InterruptedException {
        if (failingProducers == null) {
            DiagnosisFilter query =
                    SpanQueries.where(
                            traces.everything(),
                            "kind = producer && span:outcome != \"ok\"",
                            " | count_over_time() by (" + ServiceMapFields.SERVICE + ")");
            failingProducers =
                    source.measure(query).stream()
                            .map(series ->
                                    KeyValues.text(series.labels(), ServiceMapFields.SERVICE))
                            .collect(toSet());
        }
        return failingProducers;
    }

    private static long count(List<CallGroup> groups, Predicate<CallGroup> wanted) {
        return sum(groups, wanted).rounded();
    }

    private static EstimatedCount sum(List<CallGroup> groups, Predicate<CallGroup> wanted) {
        return groups.stream()
                .filter(wanted)
                .map(CallGroup::calls)
                .reduce(EstimatedCount.NONE, EstimatedCount::plus);
    }
}
