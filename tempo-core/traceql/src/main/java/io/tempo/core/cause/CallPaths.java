package io.tempo.core.cause;

import io.tempo.core.model.SpanOutcome;
import io.tempo.core.tempopb.TraceCall;
import io.tempo.core.traceql.SpanKind;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;

/**
 * Reduces a trace to its call tree: spans with the same operation on the same path from the root
 * are added up, so a loop is one entry. Parents come before their children. Of a tree with more
 * than {@link TraceDetails#MAX_CALLS} entries the deepest are left out.
 */
final class CallPaths {

    private static final int MAX_AWAITED_SIBLINGS = 32;

    private final SpanTree tree;
    private final SpanTexts texts;
    private final Cause cause;
    private final int requestName;
    private final List<TraceCall.Builder> calls = new ArrayList<>();
    private final Map<Path, Integer> numbers = new HashMap<>();

    /** The parent is a position in {@link #calls} plus one, or 0. */
    private record Path(int parent, String service, String name, String peer, String callee) {}

    /** A span, by its position among its siblings. */
    private record Pending(int[] siblings, int position, int parent) {}

    private CallPaths(SpanTree tree, SpanTexts texts, Cause cause) {
        this.tree = tree;
        this.texts = texts;
        this.cause = cause;
        this.requestName = RequestName.spanBelowRoot(tree, texts);
    }

    static List<TraceCall> of(SpanTree tree, SpanTexts texts, Cause cause) {
        CallPaths paths = new CallPaths(tree, texts, cause);
        Queue<Pending> pending = new ArrayDeque<>();
        enqueue(tree.roots(), 0, pending);
        while (!pending.isEmpty()) {
            Pending next = pending.remove();
            int number = paths.add(next);
            if (number > 0) {
                enqueue(tree.children(next.siblings()[next.position()]), number, pending);
            }
        }
        return paths.calls.stream().map(TraceCall.Builder::build).toList();
    }

    /** Only the numbers of the failed spans, by service and name. */
    static List<TraceCall> failedOperations(SpanTree tree, SpanTexts texts) {
        Map<List<String>, TraceCall.Builder> calls = new LinkedHashMap<>();
        for (int span : tree.spans()) {
            if (tree.hasFailed(span) && calls.size() < TraceDetails.MAX_CALLS) {
                count(
                        tree,
                        span,
                        calls.computeIfAbsent(
                                List.of(texts.service(span), texts.operation(span)),
                                key ->
                                        TraceCall.newBuilder()
                                                .setServiceName(key.getFirst())
                                                .setName(key.getLast())));
            }
        }
        return calls.values().stream().map(TraceCall.Builder::build).toList();
    }

    private static TraceCall.Builder count(SpanTree tree, int span, TraceCall.Builder call) {
        return call.setCount(call.getCount() + 1)
                .setFailed(call.getFailed() + (tree.hasFailed(span) ? 1 : 0))
                .setRefused(
                        call.getRefused() + (tree.outcome(span) == SpanOutcome.REFUSED ? 1 : 0));
    }

    private static void enqueue(int[] siblings, int parent, Queue<Pending> pending) {
        for (int position = 0; position < siblings.length; position++) {
            pending.add(new Pending(siblings, position, parent));
        }
    }

    /** Returns the number of the span's entry; 0 if there is no room for it. */
    private int add(Pending next) {
        int span = next.siblings()[next.position()];
        int parent = next.parent();
        Path path =
                new Path(
                        parent,
                        texts.service(span),
                        texts.operation(span),
                        tree.isOutgoing(span) ? texts.peer(span) : "",
                        callee(span));
        if (!numbers.containsKey(path)) {
            if (calls.size() == TraceDetails.MAX_CALLS) {
                return 0;
            }
            calls.add(
                    TraceCall.newBuilder()
                            .setParent(parent)
                            .setServiceName(path.service())
                            .setName(path.name())
                            .setPeer(path.peer())
                            .setCallee(path.callee())
                            .setNamesRequest(span == requestName)
                            .setSpanID(tree.id(span))
                            .setOffsetNanos(tree.start(span) - tree.start(tree.roots()[0])));
            numbers.put(path, calls.size());
        }
        int number = numbers.get(path);
        TraceCall.Builder call = calls.get(number - 1);
        count(tree, span, call)
                .setTotalNanos(call.getTotalNanos() + duration(span))
                .setSelfNanos(call.getSelfNanos() + selfNanos(span, awaited(span, next)));
        int producer = tree.parent(span);
        if (tree.is(span, SpanKind.CONSUMER)
                && producer != SpanTree.NONE
                && tree.is(producer, SpanKind.PRODUCER)) {
            call.setQueuedNanos(
                    call.getQueuedNanos() + Math.max(0, tree.start(span) - tree.end(producer)));
        }
        if (cause.origins().contains(span) && !call.getCause()) {
            call.setOrigin(true)
                    .setCause(span == cause.span())
                    .setTimedOut(cause.awaitedBy(span) != SpanTree.NONE)
                    .setSpanID(tree.id(span));
        }
        return number;
    }

    /** The service whose span answers a call; "" if the span is no call, or there is none. */
    private String callee(int span) {
        int[] children = tree.children(span);
        String service = texts.service(span);
        int parent = tree.parent(span);
        // Without kinds, a call is a span in the middle of a service that only leads to another.
        boolean isCall =
                tree.isOutgoing(span)
                        || (tree.is(span, SpanKind.UNSPECIFIED)
                                && children.length == 1
                                && parent != SpanTree.NONE
                                && texts.service(parent).equals(service));
        for (int i = 0; isCall && i < children.length; i++) {
            if (tree.is(children[i], SpanKind.SERVER)
                    || !texts.service(children[i]).equals(service)) {
                return texts.service(children[i]);
            }
        }
        return "";
    }

    /**
     * The spans that a span waits for: its children. Filters and middleware often have none, and
     * the calls that they wait for are their siblings.
     */
    private int[] awaited(int span, Pending place) {
        if (tree.children(span).length > 0 || tree.isOutgoing(span)) {
            return tree.children(span);
        }
        int[] siblings = place.siblings();
        return Arrays.stream(siblings, place.position() + 1, siblings.length)
                .limit(MAX_AWAITED_SIBLINGS)
                .takeWhile(sibling -> tree.start(sibling) < tree.end(span))
                .filter(sibling -> tree.isOutgoing(sibling) || !callee(sibling).isEmpty())
                .toArray();
    }

    /** Some consumers' spans end before their work begins, so they last until that ends. */
    private long duration(int span) {
        if (!tree.is(span, SpanKind.CONSUMER)) {
            return tree.duration(span);
        }
        long end = tree.end(span);
        Queue<Integer> work = new ArrayDeque<>(List.of(span));
        while (!work.isEmpty()) {
            for (int child : tree.children(work.remove())) {
                if (!tree.is(child, SpanKind.CONSUMER)
                        && texts.service(child).equals(texts.service(span))) {
                    end = Math.max(end, tree.end(child));
                    work.add(child);
                }
            }
        }
        return end - tree.start(span);
    }

    /** The time of a span in which none of the awaited spans runs. */
    private long selfNanos(int span, int[] awaited) {
        long duration = duration(span);
        long covered = 0;
        long reached = 0;
        for (int child : awaited) {
            if (tree.is(child, SpanKind.CONSUMER)) {
                continue;
            }
            long start = tree.start(child) - tree.start(span);
            long length = Math.min(duration, tree.duration(child));
            if (!texts.service(child).equals(texts.service(span))) {
                // The clock of another machine may be off.
                start = Math.clamp(start, 0, duration - length);
            }
            long end = Math.min(duration, start + length);
            covered += Math.max(0, end - Math.max(start, reached));
            reached = Math.max(reached, end);
        }
        return duration - covered;
    }
}
