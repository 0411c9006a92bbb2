package io.tempo.querier.api.diff;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.google.common.graph.Traverser;

import io.opentelemetry.proto.common.v1.KeyValue;
import io.opentelemetry.proto.trace.v1.ResourceSpans;
import io.opentelemetry.proto.trace.v1.Span;
import io.tempo.querier.api.diff.DiffSpanTree.Node;
import io.tempo.querier.json.AttributeJson;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Two traces side by side. Roots are matched, and then the children of matched spans. Partners have
 * the same service, operation, kind and target host. Among several such siblings, those come first
 * that agree in more of their {@link Node#key}; equal ones are matched in order. What has no
 * partner was removed or added, with all that is below it. The web UI has the same rule, and {@code
 * pairing.json} tests both. Takes time linear in the number of spans. In the lists, parents come
 * before their children.
 *
 * @param matches all pairs, those without any difference as well
 * @param removed spans that only the base has
 * @param added spans that only the other trace has
 */
record TraceDiff(
        DiffSpanTree base,
        DiffSpanTree compare,
        List<Match> matches,
        List<Node> removed,
        List<Node> added) {

    private static final JsonNodeFactory JSON = JsonNodeFactory.instance;
    private static final Traverser<Node> TREE = Traverser.forTree(Node::children);

    /** Two spans in the same place, and how they differ. */
    record Match(Node base, Node compare, List<Change> changes) {}

    private record Siblings(List<Node> base, List<Node> compare) {}

    static TraceDiff of(List<ResourceSpans> base, List<ResourceSpans> compare) {
        TraceDiff diff =
                new TraceDiff(
                        DiffSpanTree.of(base),
                        DiffSpanTree.of(compare),
                        new ArrayList<>(),
                        new ArrayList<>(),
                        new ArrayList<>());
        ArrayDeque<Siblings> open = new ArrayDeque<>();
        open.add(new Siblings(diff.base.roots(), diff.compare.roots()));
        while (!open.isEmpty()) {
            diff.match(open.remove(), open);
        }
        return diff;
    }

    private void match(Siblings siblings, ArrayDeque<Siblings> open) {
        Map<Node, Node> partners = new HashMap<>();
        Set<Node> left = new LinkedHashSet<>(siblings.compare);
        for (int round = 0; round < Node.ROUNDS && !left.isEmpty(); round++) {
            Map<List<Object>, ArrayDeque<Node>> byKey = new HashMap<>();
            for (Node node : left) {
                byKey.computeIfAbsent(node.key(round), _ -> new ArrayDeque<>(1)).add(node);
            }
            for (Node node : siblings.base) {
                ArrayDeque<Node> alike =
                        partners.containsKey(node) ? null : byKey.get(node.key(round));
                if (alike != null && !alike.isEmpty()) {
                    partners.put(node, alike.peek());
                    left.remove(alike.remove());
                }
            }
        }
        for (Node node : siblings.base) {
            Node partner = partners.get(node);
            if (partner == null) {
                TREE.breadthFirst(node).forEach(removed::add);
            } else {
                matches.add(new Match(node, partner, changes(node, partner)));
                open.add(new Siblings(node.children(), partner.children()));
            }
        }
        left.forEach(node -> TREE.breadthFirst(node).forEach(added::add));
    }

    private static List<Change> changes(Node before, Node after) {
        List<Change> changes = new ArrayList<>();
        field(changes, "status", status(before.span()), status(after.span()));
        field(
                changes,
                "status_message",
                JSON.textNode(before.span().getStatus().getMessage()),
                JSON.textNode(after.span().getStatus().getMessage()));
        field(
                changes,
                "duration_nanos",
                JSON.numberNode(before.durationNanos()),
                JSON.numberNode(after.durationNanos()));
        attributes(
                changes,
                "span",
                before.span().getAttributesList(),
                after.span().getAttributesList());
        attributes(
                changes,
                "resource",
                before.resource().getAttributesList(),
                after.resource().getAttributesList());
        events(changes, before.span(), after.span());
        return changes;
    }

    private static JsonNode status(Span span) {
        return JSON.textNode(span.getStatus().getCode().name());
    }

    private static void field(List<Change> changes, String name, JsonNode before, JsonNode after) {
        if (!before.equals(after)) {
            changes.add(new Change(Change.Kind.FIELD, "", name, before, after));
        }
    }

    private static void attributes(
            List<Change> changes, String scope, List<KeyValue> before, List<KeyValue> after) {
        if (before.equals(after)) {
            return;
        }
        JsonNode old = AttributeJson.of(before);
        JsonNode now = AttributeJson.of(after);
        TreeSet<String> keys = new TreeSet<>();
        old.fieldNames().forEachRemaining(keys::add);
        now.fieldNames().forEachRemaining(keys::add);
        for (String key : keys) {
            JsonNode was = old.get(key);
            JsonNode is = now.get(key);
            if (was == null || !was.equals(is)) {
                changes.add(new Change(Change.Kind.ATTRIBUTE, scope, key, was, is));
            }
        }
    }

    /** Events are told apart by name only: how many there are of each. */
    private static void events(List<Change> changes, Span before, Span after) {
        Map<String, Integer> balance = new TreeMap<>();
        before.getEventsList().forEach(event -> balance.merge(event.getName(), -1, Integer::sum));
        after.getEventsList().forEach(event -> balance.merge(event.getName(), 1, Integer::sum));
        balance.forEach(
                (name, count) -> {
                    for (int i = 0; i < Math.abs(count); i++) {
                        JsonNode text = JSON.textNode(name);
                        changes.add(
                                new Change(
                                        Change.Kind.EVENT,
                                        "",
                                        name,
                                        count < 0 ? text : null,
                                        count < 0 ? null : text));
                    }
                });
    }
}
