package io.tempo.querier.frontend;

import com.google.common.primitives.Ints;

import io.tempo.core.columns.SpanColumns;
import io.tempo.core.columns.SpanCopier;
import io.tempo.core.testing.TestSpans;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;

/**
 * Random traces around a midnight, most of up to 50 minutes and some that are chains of hours, cut
 * at random into pieces by the time at which their spans end, and random queries that relate their
 * spans.
 */
final class CutTraces {
    static final long MINUTE = 60_000_000_000L;
    static final long START = 20_000 * 1440 * MINUTE - 150 * MINUTE;
    static final int MINUTES = 300;

    private final Random random;
    final SpanColumns whole;

    CutTraces(Random random) {
        this.random = random;
        TestSpans out = new TestSpans();
        for (int traces = 20 + random.nextInt(60); traces > 0; traces--) {
            long trace = random.nextLong();
            long start = START + random.nextInt(MINUTES - 50) * MINUTE;
            int length = pick(1, 5, 25);
            // Some traces lack their root.
            for (int span = pick(1, 1, 1, 2), last = span + random.nextInt(7);
                    span <= last;
                    span++) {
                out.resource(Map.of("service.name", pick("web", "mail", "cart")));
                out.begin(trace, span, span == 1 ? 0 : random.nextInt(1, span))
                        .name(pick("order", "consume", "query"))
                        .kind(random.nextInt(6))
                        .status(pick(0, 0, 0, 2), "")
                        .time(
                                start + random.nextLong(length * MINUTE),
                                random.nextLong(length * MINUTE))
                        .attribute("n", (long) random.nextInt(40))
                        .attribute("tags", List.of("all", pick("red", "green", "blue")));
                if (random.nextInt(4) == 0) {
                    out.event(1, pick("retry", "exception"), Map.of("n", pick(1L, 2L)));
                }
                out.end();
            }
        }
        addChainsAndBacklog(out);
        this.whole = out.columns();
    }

    /** A chain has a span every 50 minutes. The consumers of a backlog are all that late. */
    private void addChainsAndBacklog(TestSpans out) {
        long backlog = START + random.nextInt(MINUTES - 70) * MINUTE;
        for (int left = pick(3, 3, 40); left > 0; left--) {
            long trace = random.nextLong();
            long start = (left <= 3 ? START : backlog) + random.nextLong(10 * MINUTE);
            for (int span = 1, last = left <= 3 ? 6 : 2; span <= last; span++) {
                out.resource(Map.of("service.name", span == 1 ? "web" : "mail"));
                out.begin(trace, span, span - 1)
                        .name(span == 1 ? "order" : "consume")
                        .status(span == 6 ? 2 : 0, "")
                        .time(start + (span - 1) * 50L * MINUTE, 1000)
                        .attribute("n", (long) random.nextInt(40))
                        .end();
            }
        }
    }

    /**
     * The pieces, oldest first; two for each time. With {@code repeats}, some spans are in both.
     */
    List<SpanColumns> pieces(boolean repeats) {
        long width = pick(20, 60, 100) * MINUTE;
        Map<Long, List<Integer>> pieces = new TreeMap<>();
        for (int span = 0; span < whole.spanCount; span++) {
            long piece =
                    (whole.spanStartNanos[span] + whole.spanDurationNanos[span]) / width * 2
                            + pick(0, 0, 0, 1);
            pieces.computeIfAbsent(piece, _ -> new ArrayList<>()).add(span);
            if (repeats && random.nextInt(8) == 0) {
                pieces.computeIfAbsent(piece ^ 1, _ -> new ArrayList<>()).add(span);
            }
        }
        return pieces.values().stream()
                .map(spans -> SpanCopier.select(whole, Ints.toArray(spans), spans.size()))
                .toList();
    }

    String query() {
        return switch (random.nextInt(8)) {
            case 0, 1, 2 ->
                    filter()
                            + pick(
                                    " && ", " || ", " > ", " >> ", " < ", " << ", " ~ ", " !> ",
                                    " !< ", " !>> ", " &>> ")
                            + filter();
            case 3 ->
                    filter()
                            + pick(
                                    " | count() > 1",
                                    " | count() = 1",
                                    " | max(span.n) < 30",
                                    " | by(name) | count() > 1");
            default -> filter();
        };
    }

    private String filter() {
        return "{ " + condition() + pick("", "", " && " + condition(), " || " + condition()) + " }";
    }

    private String condition() {
        return pick(
                "true",
                "true",
                "status = error",
                "name = `order`",
                "name != `query`",
                "resource.service.name = `mail`",
                "span.n = " + random.nextInt(40),
                "span.n > 15",
                "span.tags = `red`",
                "event:name = `retry`",
                "event.n = 1",
                "nestedSetParent < 0",
                "trace:duration > 20m",
                "trace:duration < 5m",
                "rootServiceName = `web`",
                "rootName != `order`",
                "span:childCount = 0",
                "parent.span.n > 15",
                "trace.span.n > 15",
                "trace.resource.service.name = `mail`",
                "span:selfTime > 2m",
                "words(`order consume`)",
                "words(`retry blue`)");
    }

    @SafeVarargs
    final <T> T pick(T... choices) {
        return choices[random.nextInt(choices.length)];
    }
}
