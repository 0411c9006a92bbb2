package io.tempo.querier.diagnosis.changes;

import static io.tempo.querier.diagnosis.changes.CallNode.Side.BASELINE;
import static io.tempo.querier.diagnosis.changes.CallNode.Side.CURRENT;

import static java.util.stream.Collectors.joining;

import com.google.common.base.CharMatcher;
import com.google.common.base.Splitter;
import com.google.common.collect.Streams;

import io.tempo.core.cause.TraceOutcome;
import io.tempo.core.model.SemanticConventions;
import io.tempo.core.model.TraceId;
import io.tempo.core.otlp.KeyValues;
import io.tempo.core.search.SpanMatch;
import io.tempo.core.search.TraceMatch;
import io.tempo.querier.diagnosis.DiagnosisFilter;
import io.tempo.querier.diagnosis.Operation;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * Finds the routes of a previous run whose requests are now refused before they reach a route, as
 * by a 404 or by a filter's 401. Such requests lack the route's name, so they are known by their
 * path. That tells them from a scanner's, and a lost route from one that nobody has visited.
 */
final class UnreachedRoutes {

    private static final List<String> PATH_KEYS =
            Stream.concat(SemanticConventions.PATH.stream(), SemanticConventions.URL.stream())
                    .toList();
    private static final Splitter SEGMENTS = Splitter.on('/').omitEmptyStrings();
    private static final CharMatcher PARAMETER_MARKS = CharMatcher.anyOf("{:<*[(");

    private UnreachedRoutes() {}

    /**
     * Blocks while it reads the paths. The runs must be small: see {@link AppRunChanges#between}.
     */
    static List<Difference> in(CallTree tree, ComparedSamples sides) throws InterruptedException {
        List<CallNode> unvisited =
                tree.nodes().stream()
                        .filter(node -> node.isRoot() && node.allVisits(CURRENT).isEmpty())
                        .toList();
        List<NodeCalls> refused =
                sides.now().traces().stream()
                        .filter(one ->
                                one.outcome() == TraceOutcome.REFUSED && !one.calls().isEmpty())
                        .map(one -> new NodeCalls(one, one.calls().getFirst()))
                        .filter(one ->
                                one.error().getLacksRoute() || !one.calls().getName().contains(" "))
                        .toList();
        if (unvisited.isEmpty() || refused.size() < AppRunChanges.MIN_REQUESTS) {
            return List.of();
        }
        Map<TraceId, String> paths = pathsOf(refused, sides);
        List<Difference> lost = new ArrayList<>();
        for (CallNode route : unvisited) {
            List<NodeCalls> own =
                    refused.stream()
                            .filter(one -> paths.containsKey(one.trace()))
                            .filter(one -> isFor(route.operation(), one, paths.get(one.trace())))
                            .toList();
            if (own.size() >= AppRunChanges.MIN_REQUESTS) {
                lost.add(
                        new Difference(
                                Difference.Kind.ERRORS,
                                List.of(route),
                                route.operation().service(),
                                "%d → 0 requests, while %d for its path were refused without a route"
                                        .formatted(route.allVisits(BASELINE).size(), own.size()),
                                0,
                                1,
                                0,
                                ErrorChange.FAILURE,
                                NodeCalls.typical(own)));
            }
        }
        return List.copyOf(lost);
    }

    private static Map<TraceId, String> pathsOf(List<NodeCalls> requests, ComparedSamples sides)
            throws InterruptedException {
        String ids =
                requests.stream()
                        .map(one -> HexFormat.of().toHexDigits(one.calls().getSpanID()))
                        .map(id -> "span:id = `" + id + "`")
                        .collect(joining(" || ", "{ ", " }"));
        String select = PATH_KEYS.stream().collect(joining(", span.", " | select(span.", ")"));
        DiagnosisFilter search = sides.current().everything().spans(ids, select);
        Map<TraceId, String> paths = new HashMap<>();
        for (TraceMatch trace : sides.session().search(search, AppRunChanges.MAX_TRACES)) {
            SpanMatch span = trace.spanSets().getFirst().spans().getFirst();
            PATH_KEYS.stream()
                    .map(key -> KeyValues.text(span.attributes(), key))
                    .filter(text -> !text.isEmpty())
                    .findFirst()
                    .ifPresent(
                            text -> paths.put(trace.traceId(), SemanticConventions.pathOf(text)));
        }
        return paths;
    }

    private static boolean isFor(Operation route, NodeCalls request, String path) {
        String method = request.calls().getName().split(" ", 2)[0] + " ";
        if (!request.calls().getServiceName().equals(route.service())
                || !route.name().startsWith(method)) {
            return false;
        }
        List<String> template = SEGMENTS.splitToList(route.name().substring(method.length()));
        List<String> segments = SEGMENTS.splitToList(path);
        return template.size() == segments.size()
                && Streams.zip(
                                template.stream(),
                                segments.stream(),
                                (wanted, segment) ->
                                        wanted.equals(segment)
                                                || PARAMETER_MARKS.matchesAnyOf(wanted))
                        .allMatch(fits -> fits);
    }
}
