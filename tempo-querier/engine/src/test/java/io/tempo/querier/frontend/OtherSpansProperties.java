package io.tempo.querier.frontend;

import static io.tempo.querier.frontend.CutTraces.MINUTE;
import static io.tempo.querier.frontend.CutTraces.START;
import static io.tempo.querier.frontend.PartialResultListener.unwanted;
import static io.tempo.querier.frontend.WholeTraceProperties.ALL_TIME;

import static org.assertj.core.api.Assertions.assertThat;

import io.opentelemetry.proto.common.v1.AnyValue;
import io.opentelemetry.proto.common.v1.KeyValue;
import io.tempo.core.columns.LogRecordSpans;
import io.tempo.core.search.SpanMatch;
import io.tempo.core.search.TraceMatch;
import io.tempo.core.testing.TestSpans;
import io.tempo.core.traceql.metrics.MetricsRequest;
import io.tempo.core.traceql.metrics.Series;
import io.tempo.core.traceql.metrics.TimeAxis;
import io.tempo.querier.job.Job;
import io.tempo.querier.job.JobScope;
import io.tempo.querier.job.SeriesTask;

import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.ShrinkingMode;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/** {@code trace.x} and {@code span:selfTime} follow their definitions, also in split traces. */
final class OtherSpansProperties {

    private static final String NIL = "nil";
    private static final long SECOND = 1_000_000_000L;

    /** Times are whole seconds in a short range, so that ties and overlaps are frequent. */
    private record Sent(
            long trace,
            long id,
            long parent,
            long start,
            long seconds,
            String ofSpan,
            String ofResource,
            boolean isRecord) {

        String ofEither() {
            return ofSpan.equals(NIL) ? ofResource : ofSpan;
        }
    }

    private static final Map<String, Function<Sent, String>> FIELDS =
            Map.of(
                    "trace.span.x", Sent::ofSpan,
                    "trace.resource.x", Sent::ofResource,
                    "trace.x", Sent::ofEither);

    @Property(tries = 4, shrinking = ShrinkingMode.OFF)
    void valuesFollowTheirDefinitions(@ForAll long seed, @ForAll boolean inCluster)
            throws Exception {
        Random random = new Random(seed);
        List<Sent> sent = generate(random);
        List<Sent> spans = sent.stream().filter(one -> !one.isRecord).toList();
        List<TestSpans> pieces = Stream.generate(TestSpans::new).limit(5).toList();
        for (Sent one : sent) {
            // A third of the traces are not split.
            write(one, pieces.get(one.trace % 3 == 0 ? (int) (one.trace % 5) : random.nextInt(5)));
        }
        IndexKit kit =
                WholeTraceProperties.store(
                        pieces.stream().map(TestSpans::columns).toList(), inCluster, random);

        try (IndexKit.Server server = kit.server()) {
            for (var entry : FIELDS.entrySet()) {
                String field = entry.getKey();
                Function<Sent, String> truth = one -> valueOf(one.trace, spans, entry.getValue());
                assertThat(sums(server, "{ } | sum_over_time(span:selfTime) by (" + field + ")"))
                        .as(field)
                        .isEqualTo(
                                spans.stream()
                                        .collect(
                                                Collectors.groupingBy(
                                                        truth,
                                                        Collectors.summingDouble(
                                                                one -> selfSeconds(one, spans)))));
                for (String value : List.of("a", NIL)) {
                    String literal = value.equals(NIL) ? NIL : "`" + value + "`";
                    assertThat(found(server, "{ %s = %s }".formatted(field, literal)))
                            .containsOnlyKeys(ids(spans, one -> truth.apply(one).equals(value)));
                }
                // The records pass this filter, but are no spans for the trace's value.
                String withRecords = "{ name != `` || event:name = `exception` }";
                assertThat(found(server, withRecords + " | select(" + field + ")"))
                        .isEqualTo(sent.stream().collect(Collectors.toMap(Sent::id, truth)));
            }
            assertThat(found(server, "{ span:selfTime >= 3s }"))
                    .containsOnlyKeys(ids(spans, one -> selfSeconds(one, spans) >= 3));
            assertThat(found(server, "{ span:selfTime < 2s }"))
                    .containsOnlyKeys(ids(spans, one -> selfSeconds(one, spans) < 2));
        }
    }

    @Example
    void anEqualitySkipsBlocksButKeepsTheOtherFragmentsOfItsTraces() throws Exception {
        IndexKit kit = new IndexKit();
        for (int block = 0; block < 4; block++) {
            TestSpans spans = new TestSpans();
            long start = START + (40 + block) * MINUTE;
            spans.begin(10 + block, 1, 0).time(start, SECOND).attribute("x", "b" + block).end();
            if (block == 1) {
                spans.begin(10, 2, 1).time(start, 2 * SECOND).end();
            }
            kit.write(spans.columns());
        }
        kit.indexAll();
        List<JobScope> scanned = new CopyOnWriteArrayList<>();
        kit.onJob(job -> {
            if (job instanceof Job.Scan && job.task() instanceof SeriesTask) {
                scanned.add(job.scope());
            }
        });
        try (IndexKit.Server server = kit.server()) {
            assertThat(sums(server, "{ trace.x = `b0` } | sum_over_time(duration) by (trace.x)"))
                    .isEqualTo(Map.of("b0", 3.0));
            assertThat(scanned.toString())
                    .contains(kit.live.get(1).blockId().toString())
                    .doesNotContain(
                            kit.live.get(2).blockId().toString(),
                            kit.live.get(3).blockId().toString());
        }
    }

    @Example
    void aSampledResultSaysThatFragmentsWereNotJoined() throws Exception {
        IndexKit kit = new IndexKit();
        for (int block = 0; block < 40; block++) {
            TestSpans spans = new TestSpans();
            for (int trace = 1; trace <= 500; trace++) {
                spans.begin(1000L * block + trace, 1, 0)
                        .time(START + (40 + block) * MINUTE, SECOND)
                        .attribute("x", "a")
                        .end();
            }
            kit.write(spans.columns());
        }
        var search =
                WholeTraceProperties.task(
                        "{ trace.x = `a` } with (order=`duration`, scan_traces=1)", ALL_TIME, 5);
        try (IndexKit.Server server = kit.server()) {
            assertThat(
                            server.frontend
                                    .search(FrontendKit.query(), search, unwanted())
                                    .work()
                                    .caveats()
                                    .messages())
                    .anyMatch(message -> message.contains("without joining split traces"));
        }
    }

    private static SeriesTask instant(String query) {
        TimeAxis axis = TimeAxis.instant(ALL_TIME.min(), ALL_TIME.max());
        return new SeriesTask(query, new MetricsRequest(axis, true, 0, 1L << 30));
    }

    /** A trace may have no root or several, spans outside their parents, and log records. */
    private static List<Sent> generate(Random random) {
        List<Sent> sent = new ArrayList<>();
        for (long trace = 1; trace <= 40; trace++) {
            List<Long> parents = new ArrayList<>(List.of(random.nextInt(4) == 0 ? 7L : 0L));
            for (int left = random.nextInt(1, 9); left > 0; left--) {
                boolean isRecord = parents.size() > 1 && random.nextInt(5) == 0;
                Sent one =
                        new Sent(
                                trace,
                                random.nextLong(),
                                parents.get(random.nextInt(isRecord ? 1 : 0, parents.size())),
                                random.nextInt(5),
                                isRecord ? 0 : random.nextInt(7),
                                isRecord ? NIL : randomValue(random),
                                randomValue(random),
                                isRecord);
                sent.add(one);
                if (!isRecord) {
                    parents.add(one.id);
                }
            }
        }
        return sent;
    }

    private static String randomValue(Random random) {
        return List.of("a", "b", "c", NIL, NIL, NIL, NIL).get(random.nextInt(7));
    }

    private static void write(Sent one, TestSpans out) {
        out.resource(one.ofResource.equals(NIL) ? Map.of() : Map.of("x", one.ofResource));
        out.begin(one.trace, one.id, one.parent)
                .name(one.isRecord ? LogRecordSpans.SPAN_NAME : "span")
                .time(START + 40 * MINUTE + one.start * SECOND, one.seconds * SECOND);
        if (one.isRecord) {
            out.status(LogRecordSpans.STATUS, "").event(0, "exception", Map.of());
        } else if (!one.ofSpan.equals(NIL)) {
            out.attribute("x", one.ofSpan);
        }
        out.end();
    }

    private static String valueOf(long trace, List<Sent> spans, Function<Sent, String> attribute) {
        return spans.stream()
                .filter(one -> one.trace == trace && !attribute.apply(one).equals(NIL))
                .min(
                        Comparator.comparing((Sent one) -> one.parent != 0)
                                .thenComparingLong(Sent::start)
                                .thenComparing(one -> "%016x".formatted(one.id)))
                .map(attribute)
                .orElse(NIL);
    }

    /** Counts the seconds of a span in which no child ran. */
    private static int selfSeconds(Sent span, List<Sent> spans) {
        List<Sent> children = spans.stream().filter(one -> one.parent == span.id).toList();
        return (int)
                LongStream.range(span.start, span.start + span.seconds)
                        .filter(at ->
                                children.stream()
                                        .noneMatch(c -> c.start <= at && at < c.start + c.seconds))
                        .count();
    }

    private static List<Long> ids(List<Sent> spans, Predicate<Sent> wanted) {
        return spans.stream().filter(wanted).map(Sent::id).toList();
    }

    /** The IDs of the spans that a search finds, with the value of the trace that each shows. */
    private static Map<Long, String> found(IndexKit.Server server, String query)
            throws InterruptedException {
        Map<Long, String> found = new HashMap<>();
        var task = WholeTraceProperties.task(query, ALL_TIME, 100);
        for (TraceMatch trace :
                server.frontend.search(FrontendKit.query(), task, unwanted()).traces()) {
            for (SpanMatch span : trace.spanSets().getFirst().spans()) {
                found.put(span.spanId(), valueIn(span.attributes()));
            }
        }
        return found;
    }

    private static Map<String, Double> sums(IndexKit.Server server, String query)
            throws InterruptedException {
        SeriesTask task = instant(query);
        List<Series> series =
                server.frontend.metrics(FrontendKit.query(), task, 0, unwanted()).series();
        return series.stream()
                .collect(Collectors.toMap(one -> valueIn(one.labels()), one -> one.values()[0]));
    }

    private static String valueIn(List<KeyValue> fields) {
        return fields.stream()
                .filter(field -> field.getKey().startsWith("trace."))
                .map(KeyValue::getValue)
                .map(AnyValue::getStringValue)
                .findFirst()
                .orElse(NIL);
    }
}
