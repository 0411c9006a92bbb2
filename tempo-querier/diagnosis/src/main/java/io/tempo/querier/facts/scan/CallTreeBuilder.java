package io.tempo.querier.facts.scan;

import com.google.common.collect.Iterables;

import io.tempo.core.cause.ErrorAnalysis;
import io.tempo.core.cause.TraceDetails;
import io.tempo.core.facts.DurationBuckets;
import io.tempo.core.facts.ErrorFact;
import io.tempo.core.facts.SpanDimensions;
import io.tempo.core.facts.SpanFacts;
import io.tempo.core.facts.TraceFacts;
import io.tempo.core.model.SpanOutcome;
import io.tempo.core.model.TraceId;
import io.tempo.core.search.TraceMatch;
import io.tempo.core.tempopb.TraceCall;
import io.tempo.core.tempopb.TraceCause;
import io.tempo.core.tempopb.TraceRequest;
import io.tempo.core.traceql.SpanKind;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.stream.IntStream;

/**
 * Builds the call tree of a sampled trace from the facts of its spans.
 *
 * <p>Spans with the same operation on the same path from the root are added up. For example, a loop
 * that runs one SQL query 50 times becomes one entry (a {@link TraceCall}) with a count of 50.
 * Parents come before their children. If a tree has more than {@link TraceDetails#MAX_CALLS}
 * entries, the deepest are left out. Only an entry in which an error began has a full span id; the
 * other entries have a {@linkplain SpanFacts#shortId short id}.
 */
public final class CallTreeBuilder {
    private static final long SECOND = 1_000_000_000;
    private static final int DESCRIBED_ERRORS = 10;

    private final CountedTrace trace;
    private final List<Node> nodes = new ArrayList<>();
    private final List<Node> tops = new ArrayList<>();
    private final Map<Integer, ErrorFact> origins = new HashMap<>();
    private final List<TraceCall.Builder> calls = new ArrayList<>();
    private final Map<Path, Integer> numbers = new HashMap<>();
    private boolean isComplete = true;
    private boolean isNamed;

    /**
     * The spans that a sampled trace has in one block, or in one batch of recent data. Row {@code
     * row} of {@code facts} describes their trace, and the spans themselves begin at index {@code
     * firstSpan} of {@code spans}.
     */
    public record Fragment(TraceFacts facts, int row, SpanFacts spans, int firstSpan) {
        /** Returns these spans as a whole trace, for a trace that has no spans in other blocks. */
        public CountedTrace asWhole() {
            return new WholeTrace(facts, row);
        }
    }

    /**
     * Identifies a node of the call tree, which sums up the spans of one operation below one
     * parent. {@code parent} is the parent's index in {@code calls} plus one, or 0 for a root.
     */
    private record Path(int parent, String service, String name, String peer, String callee) {}

    private static final class Node {
        final List<Node> children = new ArrayList<>(0);
        SpanDimensions type;
        int id;
        int missingParent;
        long startNanos;
        long durationNanos;
        long totalNanos;
        long selfNanos;
        Node parent;
        int entry;
    }

    private CallTreeBuilder(CountedTrace trace) {
        this.trace = trace;
        trace.errors()
                .reversed()
                .forEach(error -> origins.put(SpanFacts.shortId(error.spanId()), error));
    }

    /**
     * Builds the call tree of a trace, and returns the trace in the form of a search result that
     * has the tree, the outcome and the errors, but no spans.
     */
    public static TraceMatch of(TraceId id, CountedTrace trace, List<Fragment> fragments) {
        CallTreeBuilder tree = new CallTreeBuilder(trace);
        fragments.forEach(tree::addNodes);
        tree.link();
        tree.addCalls();
        return tree.toMatch(id);
    }

    private void addNodes(Fragment fragment) {
        SpanFacts spans = fragment.spans;
        int from = fragment.firstSpan;
        int to = from + fragment.facts.spanCount(fragment.row);
        long firstSecond = IntStream.range(from, to).mapToLong(spans::second).min().orElse(0);
        long start =
                (fragment.facts.second(fragment.row) + firstSecond) * SECOND
                        + (from < to ? spans.nanosInSecond(from) : 0);
        Map<Integer, Integer> missing = new HashMap<>();
        fragment.facts
                .boundarySpans(fragment.row)
                .forEach(orphan -> missing.put(orphan.id(), orphan.parentId()));
        int base = nodes.size() - from;
        for (int span = from; span < to; span++) {
            Node node = new Node();
            node.type = fragment.facts.spanType(spans.type(span));
            node.id = spans.id(span);
            node.missingParent = spans.parent(span) < 0 ? missing.getOrDefault(node.id, 0) : 0;
            node.startNanos = start + spans.offsetNanos(span);
            node.durationNanos = DurationBuckets.nanosOf(spans.duration(span));
            node.totalNanos = spans.totalNanos(span);
            node.selfNanos = spans.selfNanos(span);
            nodes.add(node);
        }
        for (int span = from; span < to; span++) {
            nodes.get(base + span).parent =
                    spans.parent(span) < 0 ? null : nodes.get(base + spans.parent(span));
        }
    }

    private void link() {
        nodes.sort(Comparator.comparingLong(node -> node.startNanos));
        if (nodes.stream().anyMatch(node -> node.missingParent != 0)) {
            linkOrphans();
        }
        for (Node node : nodes) {
            (node.parent == null ? tops : node.parent.children).add(node);
        }
        tops.sort(Comparator.comparing(node -> !node.type.equals(trace.top())));
    }

    /**
     * Attaches each span whose parent is not in the same block to that parent. If no block has the
     * parent, the span becomes a child of the root, or a root if the trace has none.
     */
    private void linkOrphans() {
        if (Iterables.all(nodes, node -> node.missingParent == 0)) {
            return;
        }
        Node root = nodes.stream().filter(node -> node.type.isRoot()).findFirst().orElse(null);
        Map<Integer, Node> byId = new HashMap<>();
        Map<Integer, Node> clients = new HashMap<>();
        for (Node node : nodes) {
            byId.merge(node.id, node, (a, b) -> b.type.kind() == SpanKind.SERVER ? b : a);
            if (node.type.kind() == SpanKind.CLIENT) {
                clients.put(node.id, node);
            }
        }
        for (Node node : nodes) {
            if (node.missingParent != 0) {
                // In Zipkin's model, a client span and its server span share one span id.
                Node client = node.type.kind() == SpanKind.SERVER ? clients.get(node.id) : null;
                Node parent = client != null ? client : byId.get(node.missingParent);
                isComplete &= parent != null;
                node.parent = parent != null ? parent : root;
                if (node.parent != null && node.type.kind() != SpanKind.CONSUMER) {
                    node.parent.selfNanos = Math.max(0, node.parent.selfNanos - node.durationNanos);
                }
            }
        }
    }

    private void addCalls() {
        Queue<Node> pending = new ArrayDeque<>(tops);
        while (!pending.isEmpty()) {
            Node next = pending.remove();
            if (add(next)) {
                pending.addAll(next.children);
            }
        }
    }

    /**
     * Adds a span to the element of {@link #calls} for its operation and its parent. Returns false
     * if that element would be new, and there are already {@link TraceDetails#MAX_CALLS}.
     */
    private boolean add(Node node) {
        SpanDimensions type = node.type;
        int parent = node.parent == null ? 0 : node.parent.entry;
        Path path = new Path(parent, type.service(), type.operation(), type.peer(), callee(node));
        Integer entry = numbers.get(path);
        if (entry == null) {
            if (calls.size() == TraceDetails.MAX_CALLS) {
                return false;
            }
            boolean namesRequest = !isNamed && node.parent != null && type.equals(trace.name());
            isNamed |= namesRequest;
            calls.add(
                    TraceCall.newBuilder()
                            .setParent(parent)
                            .setServiceName(path.service())
                            .setName(path.name())
                            .setPeer(path.peer())
                            .setCallee(path.callee())
                            .setNamesRequest(namesRequest)
                            .setSpanID(Integer.toUnsignedLong(node.id))
                            .setOffsetNanos(node.startNanos - tops.getFirst().startNanos));
            entry = calls.size();
            numbers.put(path, entry);
        }
        node.entry = entry;
        TraceCall.Builder call = calls.get(node.entry - 1);
        call.setCount(call.getCount() + 1)
                .setFailed(call.getFailed() + (type.hasError() ? 1 : 0))
                .setRefused(call.getRefused() + (type.outcome() == SpanOutcome.REFUSED ? 1 : 0))
                .setTotalNanos(call.getTotalNanos() + node.totalNanos)
                .setSelfNanos(call.getSelfNanos() + (type.isWait() ? 0 : node.selfNanos));
        Node producer = node.parent;
        if (type.kind() == SpanKind.CONSUMER
                && producer != null
                && producer.type.kind() == SpanKind.PRODUCER) {
            long queued = node.startNanos - producer.startNanos - producer.durationNanos;
            call.setQueuedNanos(call.getQueuedNanos() + Math.max(0, queued));
        }
        ErrorFact error = type.hasError() ? origins.get(node.id) : null;
        if (error != null && !call.getCause()) {
            call.setOrigin(true)
                    .setCause(error.has(ErrorAnalysis.Trait.CAUSE))
                    .setTimedOut(!error.type().fields().getWaitingFor().isEmpty())
                    .setSpanID(error.spanId());
        }
        return true;
    }

    /**
     * Returns the service that answers a call span; "" if the span is not a call or nothing answers
     * it.
     */
    private static String callee(Node node) {
        String service = node.type.service();
        // A span without a kind counts as a call if its parent is in the same service and its only
        // child is in another service.
        boolean isCall =
                node.type.isOutgoing()
                        || (node.type.kind() == SpanKind.UNSPECIFIED
                                && node.children.size() == 1
                                && node.parent != null
                                && node.parent.type.service().equals(service));
        for (int i = 0; isCall && i < node.children.size(); i++) {
            SpanDimensions child = node.children.get(i).type;
            if (child.kind() == SpanKind.SERVER || !child.service().equals(service)) {
                return child.service();
            }
        }
        return "";
    }

    private TraceMatch toMatch(TraceId id) {
        SpanDimensions top = trace.top();
        long start = nodes.isEmpty() ? 0 : nodes.getFirst().startNanos;
        long end =
                nodes.stream().mapToLong(one -> one.startNanos + one.durationNanos).max().orElse(0);
        TraceRequest.Builder request =
                TraceRequest.newBuilder()
                        .setBackground(trace.isBackground())
                        .setInternal(top.isRoot() && top.kind() == SpanKind.INTERNAL)
                        .setIncomplete(!isComplete)
                        .setStartTimeUnixNano(tops.isEmpty() ? start : tops.getFirst().startNanos)
                        .setDurationNanos(tops.isEmpty() ? 0 : tops.getFirst().durationNanos)
                        .setAdjustedCount(top.adjustedCount() > 1 ? top.adjustedCount() : 0);
        if (!top.isRoot()) {
            request.setServiceName(top.service()).setName(top.operation());
        }
        SpanDimensions name = trace.name();
        if (name != null && !name.equals(top)) {
            request.setOperationServiceName(name.service()).setOperation(name.operation());
        }
        List<ErrorFact> errors = trace.errors();
        int causes = !errors.isEmpty() && errors.getFirst().has(ErrorAnalysis.Trait.CAUSE) ? 1 : 0;
        List<TraceCause> described =
                errors.stream().limit(DESCRIBED_ERRORS).map(CallTreeBuilder::describe).toList();
        return new TraceMatch(
                id,
                top.service(),
                top.operation(),
                start,
                end - start,
                List.of(),
                Map.of(),
                new TraceDetails(
                        trace.outcome(),
                        request.build(),
                        described.stream().limit(causes).findFirst(),
                        described.subList(causes, described.size()),
                        errors.size() - causes,
                        0,
                        calls.stream().map(TraceCall.Builder::build).toList()));
    }

    private static TraceCause describe(ErrorFact error) {
        return TraceCause.newBuilder()
                .setSpanID(HexFormat.of().toHexDigits(error.spanId()))
                .setMessage(error.message())
                .setExceptionType(error.type().fields().getExceptionType())
                .setLacksRoute(error.type().fields().getLacksRoute())
                .build();
    }
}
