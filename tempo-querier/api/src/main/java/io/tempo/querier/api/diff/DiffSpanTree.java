package io.tempo.querier.api.diff;

import com.google.protobuf.ByteString;

import io.opentelemetry.proto.resource.v1.Resource;
import io.opentelemetry.proto.trace.v1.ResourceSpans;
import io.opentelemetry.proto.trace.v1.ScopeSpans;
import io.opentelemetry.proto.trace.v1.Span;
import io.opentelemetry.proto.trace.v1.Status;
import io.tempo.core.columns.SpanParents;
import io.tempo.core.otlp.KeyValues;
import io.tempo.querier.api.diff.TraceOperations.NamedSpan;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Arranges the spans of a trace as a tree, with siblings in order of time, for comparing two
 * traces.
 *
 * @param nodes all spans, by start
 * @param roots spans without a parent here, by start
 */
record DiffSpanTree(List<Node> nodes, List<Node> roots) {

    private static final Comparator<Node> BY_START =
            Comparator.comparing(
                            (Node node) -> node.span.getStartTimeUnixNano(), Long::compareUnsigned)
                    .thenComparingLong(Node::durationNanos)
                    .thenComparing(
                            node -> node.span.getSpanId(),
                            ByteString.unsignedLexicographicalComparator());

    /** The length limit of a parent's path within its children's paths. */
    private static final int MAX_PATH = 1_000;

    /** A span with its position in the tree. */
    static final class Node {

        /** The number of different {@linkplain #key keys}. */
        static final int ROUNDS = 7;
        private final Span span;
        private final Resource resource;
        private final String service;
        private final List<Node> children = new ArrayList<>();
        private final Signature signature;
        private Node parent;
        private int index;
        private String path = "";

        private Node(Span span, Resource resource, String operation) {
            this.span = span;
            this.resource = resource;
            this.service = KeyValues.text(resource.getAttributesList(), "service.name");
            this.signature = new Signature(service, operation, span.getKindValue());
        }

        Span span() {
            return span;
        }

        Resource resource() {
            return resource;
        }

        String service() {
            return service;
        }

        List<Node> children() {
            return children;
        }

        /** Returns the span ID in hex. */
        String id() {
            return HexFormat.of().formatHex(span.getSpanId().toByteArray());
        }

        /** Returns the parent; null for a root. */
        Node parent() {
            return parent;
        }

        /** Returns the key by which siblings are paired in a round of matching, counted from 0. */
        List<Object> key(int round) {
            CallAddress target = CallAddress.of(span);
            return switch (round) {
                case 0 -> List.of(signature, target, below());
                case 1 -> List.of(signature, target.host(), target.port(), below(), target.route());
                case 2 -> target.path().isEmpty() ? key(1) : List.of(signature, target.host(), target.route());
                case 3 -> List.of(signature, target.host(), target.port(), below());
                case 4 -> List.of(signature, target.host(), target.port());
                case 5 -> List.of(signature, target.host());
                default -> List.of(signature, children.isEmpty() ? target.host() : below());
            };
        }

        private Set<Signature> below() {
            return children.stream().map(child -> child.signature).collect(Collectors.toSet());
        }

        /** The position among its siblings. */
        int index() {
            return index;
        }

        /** The {@link #index} of each span from the root down to this; empty if it is very deep. */
        List<Integer> indexes() {
            List<Integer> upwards = new ArrayList<>();
            for (Node node = this; node != null; node = node.parent) {
                if (upwards.size() == MAX_PATH) {
                    return List.of();
                }
                upwards.add(node.index);
            }
            return upwards.reversed();
        }

        /**
         * Returns the path from the root: {@code /service:name}, or {@code /service:name[1]} among
         * equal siblings.
         */
        String path() {
            return path;
        }

        boolean isError() {
            return span.getStatus().getCode() == Status.StatusCode.STATUS_CODE_ERROR;
        }

        long durationNanos() {
            long start = span.getStartTimeUnixNano();
            return start == 0 ? 0 : Math.max(0, span.getEndTimeUnixNano() - start);
        }
    }

    /** Identifies an operation, by its span name or by the statement of a database query. */
    private record Signature(String service, String operation, int kind) {}

    static DiffSpanTree of(List<ResourceSpans> trace) {
        DiffSpanTree tree = new DiffSpanTree(new ArrayList<>(), new ArrayList<>());
        Map<Span, String> statements = new IdentityHashMap<>();
        for (NamedSpan named : new TraceOperations(trace).spans()) {
            if (named.hasStatement()) {
                statements.put(named.span(), named.operation());
            }
        }
        for (ResourceSpans resource : trace) {
            for (ScopeSpans scope : resource.getScopeSpansList()) {
                for (Span span : scope.getSpansList()) {
                    String operation = statements.getOrDefault(span, span.getName());
                    tree.nodes.add(new Node(span, resource.getResource(), operation));
                }
            }
        }
        tree.nodes.sort(BY_START);
        SpanParents parents =
                SpanParents.of(
                        tree.nodes,
                        node -> node.span.getSpanId(),
                        node -> node.span.getParentSpanId(),
                        ByteString.EMPTY,
                        node -> node.span.getKindValue());
        for (int i = 0; i < tree.nodes.size(); i++) {
            Node node = tree.nodes.get(i);
            int parent = parents.presentParent(i);
            node.parent = parent == SpanParents.NONE ? null : tree.nodes.get(parent);
            List<Node> siblings = node.parent == null ? tree.roots : node.parent.children;
            node.index = siblings.size();
            siblings.add(node);
        }
        tree.setPaths();
        return tree;
    }

    private void setPaths() {
        ArrayDeque<List<Node>> open = new ArrayDeque<>();
        open.add(roots);
        while (!open.isEmpty()) {
            Map<List<String>, Integer> seen = new HashMap<>();
            for (Node node : open.remove()) {
                int number =
                        seen.merge(List.of(node.service, node.span.getName()), 1, Integer::sum) - 1;
                String above = node.parent == null ? "" : node.parent.path;
                // Truncate the paths, or those of a very deep trace would take quadratic space.
                String start =
                        above.length() <= MAX_PATH
                                ? above
                                : "…" + above.substring(above.length() - MAX_PATH);
                node.path =
                        start
                                + '/'
                                + node.service
                                + ':'
                                + node.span.getName()
                                + (number == 0 ? "" : "[" + number + "]");
                open.add(node.children);
            }
        }
    }

    long durationNanos() {
        long start = Long.MAX_VALUE;
        long end = 0;
        for (Node node : nodes) {
            if (node.span.getStartTimeUnixNano() != 0) {
                start = Math.min(start, node.span.getStartTimeUnixNano());
                end = Math.max(end, node.span.getEndTimeUnixNano());
            }
        }
        return Math.max(0, end - start);
    }

    long sumSpanNanos() {
        return nodes.stream().mapToLong(Node::durationNanos).sum();
    }

    int errors() {
        return (int) nodes.stream().filter(Node::isError).count();
    }
}
