package io.tempo.junit;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/** Draws a trace as ASCII text: a time bar and a line for each span, children below parents. */
final class AsciiTraceRenderer {

    private static final int BAR_WIDTH = 24;
    private static final int MAX_SPANS = 50;

    /**
     * A line of the drawing: a span, and the number of consecutive equal siblings that it
     * represents.
     */
    private record Row(Span span, int depth, int count) {}

    private AsciiTraceRenderer() {}

    static String of(Trace trace) {
        List<Span> spans = trace.spans();
        StringBuilder text = new StringBuilder("trace " + trace.id());
        if (spans.isEmpty()) {
            return text.toString();
        }
        Instant start =
                spans.stream().map(Span::start).min(Comparator.naturalOrder()).orElseThrow();
        double total = 1;
        for (Span span : spans) {
            total =
                    Math.max(
                            total,
                            nanos(Duration.between(start, span.start()).plus(span.duration())));
        }
        List<Row> rows = rows(spans);
        for (Row row : rows) {
            Span span = row.span();
            double offset = nanos(Duration.between(start, span.start()));
            int from = Math.min(BAR_WIDTH - 1, (int) (offset / total * BAR_WIDTH));
            int length = (int) Math.round(nanos(span.duration()) / total * BAR_WIDTH);
            length = Math.max(1, Math.min(BAR_WIDTH - from, length));
            text.append(
                    String.format(
                            Locale.ROOT,
                            "\n|%s| %8.1f ms  %s%s: %s%s%s",
                            " ".repeat(from)
                                    + "=".repeat(length)
                                    + " ".repeat(BAR_WIDTH - from - length),
                            nanos(span.duration()) / 1e6,
                            "  ".repeat(row.depth()),
                            span.serviceName(),
                            span.name(),
                            span.status().equals("error") ? " [error]" : "",
                            row.count() > 1 ? " (" + row.count() + " times)" : ""));
        }
        int drawn = rows.stream().mapToInt(Row::count).sum();
        if (drawn < spans.size()) {
            text.append("\nand ").append(spans.size() - drawn).append(" more spans");
        }
        return text.toString();
    }

    /** The first spans in depth-first order. A span whose parent is missing counts as a root. */
    private static List<Row> rows(List<Span> spans) {
        Set<String> ids = spans.stream().map(Span::id).collect(Collectors.toSet());
        Map<String, Deque<Span>> children = new HashMap<>();
        for (Span span : spans) {
            String parent = ids.contains(span.parentId()) ? span.parentId() : "root";
            children.computeIfAbsent(parent, id -> new ArrayDeque<>()).add(span);
        }
        List<Row> rows = new ArrayList<>();
        addChildren("root", 0, children, rows);
        return rows;
    }

    private static void addChildren(
            String parent, int depth, Map<String, Deque<Span>> children, List<Row> rows) {
        Deque<Span> waiting = children.getOrDefault(parent, new ArrayDeque<>());
        while (!waiting.isEmpty() && rows.size() < MAX_SPANS) {
            Span span = waiting.remove();
            int count = 1;
            while (!waiting.isEmpty() && areEqualLeaves(span, waiting.peek(), children)) {
                waiting.remove();
                count++;
            }
            rows.add(new Row(span, depth, count));
            addChildren(span.id(), depth + 1, children, rows);
        }
    }

    private static boolean areEqualLeaves(Span one, Span other, Map<String, Deque<Span>> children) {
        return one.name().equals(other.name())
                && one.serviceName().equals(other.serviceName())
                && one.status().equals(other.status())
                && !children.containsKey(one.id())
                && !children.containsKey(other.id());
    }

    private static double nanos(Duration duration) {
        return (double) duration.toNanos();
    }
}
