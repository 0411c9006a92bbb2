package io.tempo.querier.facts.join;

import static org.assertj.core.api.Assertions.assertThat;

import io.opentelemetry.proto.trace.v1.ResourceSpans;
import io.opentelemetry.proto.trace.v1.Span;
import io.opentelemetry.proto.trace.v1.Span.SpanKind;
import io.tempo.core.cause.ErrorAnalysis.Trait;
import io.tempo.core.facts.ErrorFact;
import io.tempo.core.facts.PackedColumns;
import io.tempo.core.otlp.KeyValues;
import io.tempo.core.testing.Seeds;
import io.tempo.querier.diagnosis.SpanSource;
import io.tempo.querier.diagnosis.SpanSource.Call;
import io.tempo.querier.facts.ListOrphans;
import io.tempo.querier.facts.OrphanSpans;
import io.tempo.querier.facts.ReadFragments;
import io.tempo.querier.facts.scan.CountedTrace;
import io.tempo.querier.facts.scan.KeyBloomFilter;
import io.tempo.querier.facts.scan.ReadWindow;
import io.tempo.querier.facts.scan.WholeTrace;

import org.junit.jupiter.api.Test;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.Collectors;

/**
 * Compares the join of a split trace with the rows of the whole trace, which have the verdict of
 * {@code RootCauseFinder}. {@code -Dtest.seed} and {@code -Dtrees} choose other random trees.
 */
class ErrorJoinProperties {
    private static final int TREES = Integer.getInteger("trees", 2_000);
    private static final long START = 1000;
    private static final String BLOCK = "block";
    private static final int BLOCKS = 3;
    private static final List<String> MESSAGES =
            List.of(
                    "disk full",
                    "locked",
                    "no stock",
                    "timeout",
                    "context canceled",
                    "connection reset");

    private final Random random = new Random(Seeds.ofRun());

    @Test
    void certainAnalysisEqualsThatOfTheWholeTrace() throws Exception {
        SpanSource source = new SpanSource();
        List<Call> trees = new ArrayList<>(rareTrees());
        while (trees.size() < TREES) {
            trees.add(span(SpanKind.SPAN_KIND_SERVER, "web", 0, 0));
        }
        for (int tree = 0; tree < TREES; tree++) {
            source.add(START + tree, 1, trees.get(tree));
        }
        Map<Long, JoinedTrace> whole = joined(source);
        Map<Long, JoinedTrace> split = joined(source.inBlocks(ErrorJoinProperties::blockOf));

        split.values().removeIf(one -> one.fragments().size() == 1 || one.errors().isEmpty());
        List<Long> sure = split.keySet().stream().filter(tree -> split.get(tree).isSure()).toList();
        List<String> wrong = new ArrayList<>();
        for (long tree : sure) {
            CountedTrace truth = new WholeTrace(whole.get(tree).facts(), whole.get(tree).row());
            if (!verdictOf(split.get(tree)).equals(verdictOf(truth))) {
                wrong.add(
                        "%n%s%n  whole: %s%n  split: %s"
                                .formatted(
                                        text(trees.get((int) tree)),
                                        verdictOf(truth),
                                        verdictOf(split.get(tree))));
            }
        }
        wrong.sort(Comparator.comparingInt(String::length));
        assertThat(wrong.stream().limit(3))
                .as("the smallest of %d wrong verdicts", wrong.size())
                .isEmpty();
        assertThat(split).hasSizeGreaterThan(TREES / 3);
        assertThat(sure).hasSizeGreaterThan(split.size() / 4);
    }

    /** Cases that random trees hit about once in 5,000. */
    private static List<Call> rareTrees() {
        Call cancelled = in(1, SpanKind.SPAN_KIND_SERVER, "stock", "context canceled");
        Call call = in(0, SpanKind.SPAN_KIND_CLIENT, "web", "no stock", cancelled);
        Call send = in(1, SpanKind.SPAN_KIND_PRODUCER, "mail", "connection reset");
        Call work = in(1, SpanKind.SPAN_KIND_INTERNAL, "mail", "", send);
        Call consumer = in(0, SpanKind.SPAN_KIND_CONSUMER, "mail", "", work);
        Call producer = in(0, SpanKind.SPAN_KIND_PRODUCER, "web", "", consumer);
        // Only the text of the span that passes the error on says that the request was cancelled.
        Call origin = in(1, SpanKind.SPAN_KIND_SERVER, "shelf", "no stock");
        Call passing = in(1, SpanKind.SPAN_KIND_CLIENT, "stock", "context canceled", origin);
        Call callee = in(1, SpanKind.SPAN_KIND_SERVER, "stock", "context canceled", passing);
        Call unaware = in(0, SpanKind.SPAN_KIND_CLIENT, "web", "", callee).ok();
        return List.of(
                in(0, SpanKind.SPAN_KIND_SERVER, "web", "", unaware).ok(),
                in(0, SpanKind.SPAN_KIND_SERVER, "web", "timeout", call)
                        .with("http.status_code", "500"),
                in(0, SpanKind.SPAN_KIND_SERVER, "web", "", producer).ok());
    }

    private static Call in(int block, SpanKind kind, String service, String error, Call... below) {
        return new Call(service, "do", kind, 10, error, List.of(below), _ -> {})
                .with(BLOCK, Integer.toString(block));
    }

    /** Returns a span with random descendants. Most spans lie in the block of their parent. */
    private Call span(SpanKind kind, String service, int depth, int blockOfParent) {
        boolean isEntry = kind == SpanKind.SPAN_KIND_SERVER || kind == SpanKind.SPAN_KIND_CONSUMER;
        int block = random.nextInt(isEntry ? 2 : 6) == 0 ? random.nextInt(BLOCKS) : blockOfParent;
        List<Call> children = new ArrayList<>();
        String callee = "service" + depth + (char) ('a' + random.nextInt(2));
        switch (kind) {
            case SPAN_KIND_CLIENT -> {
                if (random.nextInt(4) > 0) {
                    children.add(span(SpanKind.SPAN_KIND_SERVER, callee, depth + 1, block));
                }
            }
            case SPAN_KIND_PRODUCER ->
                    children.add(span(SpanKind.SPAN_KIND_CONSUMER, callee, depth + 1, block));
            default -> {
                for (int left =
                                depth == 0
                                        ? 1 + random.nextInt(2)
                                        : depth < 4 ? random.nextInt(3) : 0;
                        left > 0;
                        left--) {
                    SpanKind ofChild =
                            switch (random.nextInt(6)) {
                                case 0 -> SpanKind.SPAN_KIND_INTERNAL;
                                case 1 -> SpanKind.SPAN_KIND_PRODUCER;
                                default -> SpanKind.SPAN_KIND_CLIENT;
                            };
                    children.add(span(ofChild, service, depth + 1, block));
                }
            }
        }
        String below =
                children.stream()
                        .map(Call::error)
                        .filter(error -> !error.isEmpty())
                        .findAny()
                        .orElse("");
        String own = MESSAGES.get(random.nextInt(MESSAGES.size()));
        String error =
                !below.isEmpty() && random.nextInt(4) > 0
                        ? (random.nextInt(4) > 0 ? below : own)
                        : random.nextInt(8) == 0 ? own : "";
        Call call =
                new Call(
                                service,
                                "do" + (char) ('A' + random.nextInt(3)),
                                kind,
                                1 + random.nextInt(20),
                                error,
                                children,
                                _ -> {})
                        .with(BLOCK, Integer.toString(block));
        boolean isHttp = kind == SpanKind.SPAN_KIND_SERVER || kind == SpanKind.SPAN_KIND_CLIENT;
        if (!isHttp || random.nextInt(4) == 0) {
            return call;
        }
        return error.isEmpty()
                ? call.ok()
                : call.with("http.status_code", random.nextInt(5) == 0 ? "404" : "500");
    }

    private static long blockOf(ResourceSpans spans) {
        return Long.parseLong(
                KeyValues.text(spans.getScopeSpans(0).getSpans(0).getAttributesList(), BLOCK));
    }

    /** Joins all traces, and returns them by the number of their tree. */
    private static Map<Long, JoinedTrace> joined(SpanSource source) throws Exception {
        ReadWindow time = ReadWindow.of(START, START + TREES);
        List<FragmentJoin.SourceRows> rows = new ArrayList<>();
        source.ask(session -> {
            var queries = session.facts();
            List<PackedColumns> lists = new ArrayList<>();
            queries.ask(
                    new ListOrphans(time, false),
                    queries.sources(),
                    (_, result) -> lists.add(result.list()));
            OrphanSpans orphans = OrphanSpans.of(lists);
            queries.ask(
                    new ReadFragments(
                            time, KeyBloomFilter.ALL, orphans.withErrors(), orphans.parents()),
                    queries.sources(),
                    (block, result) ->
                            rows.add(
                                    new FragmentJoin.SourceRows(
                                            block.id(), 0, result.fragments())));
            return rows;
        });
        FragmentJoin join = new FragmentJoin(rows);
        Map<Long, JoinedTrace> traces = new HashMap<>();
        for (int number = 0; number < join.size(); number++) {
            JoinedTrace trace = JoinedTrace.of(join.fragments(number));
            traces.put(trace.facts().second(trace.row()) - START, trace);
        }
        return traces;
    }

    /**
     * Leaves out cancelled spans that are not the cause. A block drops them as consequences of its
     * own failure, and cannot know that a caller in another block has handled that failure.
     */
    private static String verdictOf(CountedTrace trace) {
        return trace.outcome()
                + " "
                + trace.errors().stream()
                        .filter(error -> error.has(Trait.CAUSE) || !error.has(Trait.CANCELLATION))
                        .sorted(Comparator.comparingLong(ErrorFact::spanId))
                        .map(ErrorJoinProperties::text)
                        .toList();
    }

    private static String text(ErrorFact error) {
        return error.spanId()
                + " "
                + error.span().service()
                + " "
                + error.span().kind()
                + " "
                + error.message()
                + (error.has(Trait.CAUSE)
                        ? " cause"
                        : error.has(Trait.UNCERTAIN) ? " uncertain" : "");
    }

    private static String text(Call call) {
        Span.Builder span = Span.newBuilder();
        call.change().accept(span);
        return "%s %s @%s %s %s %.0fms(%s)"
                .formatted(
                        call.kind().name().substring("SPAN_KIND_".length()),
                        call.name(),
                        KeyValues.text(span.getAttributesList(), BLOCK),
                        KeyValues.text(span.getAttributesList(), "http.status_code"),
                        call.error(),
                        call.selfMillis(),
                        call.children().stream()
                                .map(ErrorJoinProperties::text)
                                .collect(Collectors.joining(", ")));
    }
}
