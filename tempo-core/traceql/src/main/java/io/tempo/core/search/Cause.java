package io.tempo.core.search;

import io.tempo.core.traceql.SpanKind;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Finds the span that made a request fail. A request failed if its root did, or else the consumer
 * of one of its messages. From there the failure is followed down through failed spans only, each
 * time into the child that ended last. A failed child was handled, and is passed over, if:
 *
 * <ul>
 *   <li>the same call succeeded later; or
 *   <li>the parent began other work after it, and either has a different exception of its own, or
 *       the child was only refused (HTTP 4xx).
 * </ul>
 *
 * <p>A child that was cancelled counts only if no other one failed. A failed span that has no child
 * to blame is an <em>origin</em>; the cause is one of these.
 */
final class Cause {

    private static final long MILLISECOND = 1_000_000;

    private final SpanTree tree;
    private final SpanTexts texts;

    /** For each failed span, the child that made it fail, or {@link SpanTree#NONE}. */
    private final Map<Integer, Integer> blamed = new HashMap<>();

    private final int[] origins;
    private final int cause;

    private record Call(String service, String name, String peer, String path) {}

    Cause(SpanTree tree, SpanTexts texts) {
        this.tree = tree;
        this.texts = texts;
        int[] failed = Arrays.stream(tree.spans()).filter(this::hasFailed).toArray();
        for (int span : failed) {
            blamed.put(span, blamedChild(span));
        }
        origins = Arrays.stream(failed).filter(this::isOrigin).toArray();
        int span = failed.length == 0 ? SpanTree.NONE : failedEntry(failed);
        while (span != SpanTree.NONE && !isOrigin(span)) {
            span = blamed.get(span);
        }
        cause = span;
    }

    /** The cause; {@link SpanTree#NONE} if the request succeeded. */
    int span() {
        return cause;
    }

    /** All origins, earliest first. */
    int[] origins() {
        return origins;
    }

    boolean isOrigin(int span) {
        return blamed.getOrDefault(span, span) == SpanTree.NONE;
    }

    /**
     * Some tracers give a server's span no status. It failed if a child did, and its response or
     * its caller says so.
     */
    private boolean hasFailed(int span) {
        if (tree.hasFailed(span)) {
            return true;
        }
        int parent = tree.parent(span);
        if ((parent != SpanTree.NONE && !tree.is(span, SpanKind.SERVER))
                || Arrays.stream(tree.children(span)).noneMatch(tree::hasFailed)) {
            return false;
        }
        int status = texts.httpStatus(span);
        if (status != 0 || parent == SpanTree.NONE) {
            return status >= 500;
        }
        SpanError ofCaller = SpanError.of(tree, texts, parent);
        return tree.hasFailed(parent)
                && tree.is(parent, SpanKind.CLIENT)
                && !ofCaller.hasText()
                && !ofCaller.isRefusal();
    }

    private int failedEntry(int[] failed) {
        int root = lastToEnd(notRetried(tree.roots()));
        if (root != SpanTree.NONE) {
            return root;
        }
        Set<Integer> producers = new HashSet<>();
        for (int span : failed) {
            int parent = tree.parent(span);
            if (tree.is(span, SpanKind.CONSUMER)
                    && parent != SpanTree.NONE
                    && producers.add(parent)) {
                for (int consumer : notRetried(tree.children(parent))) {
                    if (tree.is(consumer, SpanKind.CONSUMER)) {
                        return consumer;
                    }
                }
            }
        }
        return SpanTree.NONE;
    }

    private int blamedChild(int span) {
        int[] children = tree.children(span);
        List<Integer> failed = notRetried(children);
        if (failed.isEmpty()) {
            return SpanTree.NONE;
        }
        SpanError own = SpanError.of(tree, texts, span);
        int latest = children[children.length - 1];
        failed.removeIf(child -> beganAfter(latest, child) && wasHandled(child, own));
        return lastToEnd(failed);
    }

    private boolean wasHandled(int child, SpanError ofParent) {
        SpanError error = SpanError.of(tree, texts, child);
        return ofParent.hasException() ? !ofParent.repeats(error) : error.isRefusal();
    }

    /** The siblings that failed, without those whose call succeeded later; latest start first. */
    private List<Integer> notRetried(int[] siblings) {
        List<Integer> failed = new ArrayList<>();
        if (Arrays.stream(siblings).noneMatch(this::hasFailed)) {
            return failed;
        }
        Map<Call, Integer> lastSuccess = new HashMap<>();
        for (int i = siblings.length - 1; i >= 0; i--) {
            int span = siblings[i];
            Call call =
                    new Call(
                            texts.service(span),
                            texts.name(span),
                            texts.peer(span),
                            texts.path(span));
            Integer success = lastSuccess.get(call);
            if (!hasFailed(span)) {
                lastSuccess.putIfAbsent(call, span);
            } else if (success == null || !beganAfter(success, span)) {
                failed.add(span);
            }
        }
        return failed;
    }

    private boolean beganAfter(int span, int other) {
        long start = tree.start(span);
        // Node.js rounds the start of a span down to milliseconds.
        long latestStart = start % MILLISECOND == 0 ? start + MILLISECOND - 1 : start;
        return span != other && latestStart >= tree.end(other) && tree.end(span) > tree.end(other);
    }

    private int lastToEnd(List<Integer> spans) {
        return spans.stream()
                .max(
                        Comparator.comparing(
                                        (Integer span) ->
                                                !SpanError.of(tree, texts, span).isCancellation())
                                .thenComparingLong(tree::end))
                .orElse(SpanTree.NONE);
    }
}
