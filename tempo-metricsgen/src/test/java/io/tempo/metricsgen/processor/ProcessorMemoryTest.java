package io.tempo.metricsgen.processor;

import static io.opentelemetry.proto.trace.v1.Span.SpanKind.SPAN_KIND_CLIENT;
import static io.opentelemetry.proto.trace.v1.Span.SpanKind.SPAN_KIND_SERVER;
import static io.tempo.metricsgen.processor.SentSpans.with;

import static org.assertj.core.api.Assertions.assertThat;

import io.tempo.core.memory.MemoryAccount;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.util.Map;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Processors count what fits into their memory, and keep to it. */
class ProcessorMemoryTest {

    private static final String REQUESTS = "traces_service_graph_request_total";

    private final MemoryAccount memory = new MemoryAccount(4 << 20);

    private ProcessorRun graph(String yaml) {
        return new ProcessorRun("service-graphs", "", "service_graphs: {" + yaml + "}", memory);
    }

    private static SentSpans clients(int from, int count) {
        SentSpans spans = new SentSpans().service("web");
        for (int i = from; i < from + count; i++) {
            spans.trace(i + 1).span(SPAN_KIND_CLIENT, 1, 0, "GET", 1);
        }
        return spans;
    }

    private static SentSpans servers(int from, int count) {
        SentSpans spans = new SentSpans().service("shop");
        for (int i = from; i < from + count; i++) {
            spans.trace(i + 1).span(SPAN_KIND_SERVER, 2, 1, "GET", 1);
        }
        return spans;
    }

    private static double sum(Map<String, Double> series) {
        return series.values().stream().mapToDouble(Double::doubleValue).sum();
    }

    @Test
    void aBurstOfSlowCallsIsCountedWholeByDefault() {
        ProcessorRun run = graph("").send(clients(0, 15_000)).later(119).send(servers(0, 15_000));

        assertThat(sum(run.series(REQUESTS))).isEqualTo(15_000);
        assertThat(run.processors.evicted()).isZero();
    }

    @ParameterizedTest
    @CsvSource({"1000, 0", "1001, 0", "1001, 20", "3000, 0"})
    void aBurstLosesOnlyTheCallsBeyondTheLimit(int calls, int pause) {
        ProcessorRun run = graph("max_items: 1000");

        run.send(clients(0, calls)).later(pause).send(servers(0, calls));

        assertThat(sum(run.series(REQUESTS))).isEqualTo(1000);
        assertThat(run.processors.evicted() > 0).isEqualTo(calls > 1000);
    }

    @Test
    void callsThatNobodyAnswersMakeRoomForNewOnes() {
        ProcessorRun run = graph("max_items: 1000").send(clients(0, 1000)).later(10);

        run.send(clients(1000, 1000)).send(servers(1000, 1000));

        assertThat(sum(run.series(REQUESTS))).isEqualTo(1000);
    }

    @Test
    void theOtherHalfOfAnEvictedSpanEvictsNothing() {
        ProcessorRun run = graph("max_items: 1000").send(clients(0, 1000)).later(10);

        run.send(clients(1000, 1)).send(servers(0, 1001));

        assertThat(sum(run.series(REQUESTS))).isEqualTo(1000);
        assertThat(run.processors.evicted()).isEqualTo(2);
    }

    @Test
    void waitingSpansTakeHalfOfTheMemoryAndGiveItBack() {
        ProcessorRun run = graph("");
        long before = memory.used();

        run.send(clients(0, 40_000));
        assertThat(memory.used() - before).isBetween(memory.limit() * 45 / 100, memory.limit() / 2);

        run.later(119).send(clients(50_000, 100)).later(119).later(0).send(servers(50_000, 50));
        run.send(clients(60_000, 100)).later(1).send(servers(60_000, 100));
        assertThat(memory.used() - before).isLessThan(memory.limit() / 100);
        assertThat(sum(run.series(REQUESTS))).isEqualTo(150);
    }

    @Test
    void callsToPeersAreCountedAtShutdown() {
        ProcessorRun run = graph("");
        run.send(
                new SentSpans()
                        .service("web")
                        .span(SPAN_KIND_CLIENT, 1, 0, "GET", 1, with("peer.service", "bank")));

        run.later(30).processors.close();

        assertThat(run.moments())
                .anyMatch(moment ->
                        moment.values()
                                        .getOrDefault(
                                                REQUESTS
                                                        + "{client=\"web\",connection_type=\"virtual_node\",server=\"bank\"}",
                                                0.0)
                                == 1);
    }

    @Test
    void namesOfPeersThatWaitKeepToTheMemory() {
        ProcessorRun run = graph("");
        for (int batch = 0; batch < 10; batch++) {
            SentSpans spans = new SentSpans().service("web");
            for (int i = 1000 * batch; i < 1000 * batch + 1000; i++) {
                String peer = i + "x".repeat(2000);
                spans.trace(i + 1)
                        .span(SPAN_KIND_CLIENT, 1, 0, "GET", 1, with("peer.service", peer));
            }
            run.send(spans).later(1);
            assertThat(memory.used()).isLessThanOrEqualTo(memory.limit());
        }

        assertThat(sum(run.later(120).series(REQUESTS))).isEqualTo(10_000);
    }

    @ParameterizedTest
    @CsvSource({"'', 1", "enabled, 60", "enabled, 600"})
    void longDistinctNamesKeepToTheMemoryAndAreCounted(String sanitization, int words) {
        ProcessorRun run = new ProcessorRun("span-metrics-count", sanitization, "", memory);
        SentSpans spans = new SentSpans().service("web");
        for (int i = 0; i < 4000; i++) {
            String word = Integer.toString(i, 26).replaceAll("\\d", "$0_").replace('0', 'z');
            String name = (word.replace('1', 'y') + " ").repeat(words) + "x".repeat(2000);
            spans.span(SPAN_KIND_SERVER, 1, 0, name, 1);
        }

        run.send(spans);

        assertThat(memory.used()).isLessThanOrEqualTo(memory.limit());
        assertThat(sum(run.series("traces_spanmetrics_calls_total"))).isEqualTo(4000);
    }

    @Test
    void targetInfoOfAResourceWithVeryManyKeysIsCutAndMarked() {
        ProcessorRun run =
                new ProcessorRun(
                        "span-metrics-count",
                        "",
                        "span_metrics: {enable_target_info: true}",
                        memory);
        Stream<String> keys =
                IntStream.range(0, 100_000).boxed().flatMap(i -> Stream.of("k" + i, "v"));
        Object[] attributes = Stream.concat(Stream.of("service.name", "web"), keys).toArray();

        run.send(new SentSpans().resource(attributes).span(SPAN_KIND_SERVER, 1, 0, "GET", 1));

        assertThat(run.series("traces_target_info").keySet())
                .singleElement()
                .asString()
                .contains("k255=", "metric_overflow=\"true\"")
                .doesNotContain("k256=");
    }
}
