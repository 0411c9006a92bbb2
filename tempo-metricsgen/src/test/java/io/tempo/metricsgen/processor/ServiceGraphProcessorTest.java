package io.tempo.metricsgen.processor;

import static io.opentelemetry.proto.trace.v1.Span.SpanKind.SPAN_KIND_CLIENT;
import static io.opentelemetry.proto.trace.v1.Span.SpanKind.SPAN_KIND_CONSUMER;
import static io.opentelemetry.proto.trace.v1.Span.SpanKind.SPAN_KIND_INTERNAL;
import static io.opentelemetry.proto.trace.v1.Span.SpanKind.SPAN_KIND_PRODUCER;
import static io.opentelemetry.proto.trace.v1.Span.SpanKind.SPAN_KIND_SERVER;
import static io.tempo.metricsgen.processor.SentSpans.with;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.Collections2;

import io.opentelemetry.proto.trace.v1.Span;
import io.tempo.core.model.TraceId;
import io.tempo.core.otlp.SpanFieldReader;

import net.jqwik.api.ForAll;
import net.jqwik.api.Property;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;

class ServiceGraphProcessorTest {

    private static final String REQUESTS = "traces_service_graph_request_total";
    private static final String FAILED = "traces_service_graph_request_failed_total";

    private static ProcessorRun run(String yaml) {
        return new ProcessorRun("service-graphs", "service_graphs: {" + yaml + "}");
    }

    @Test
    void aClientAndItsServerAreAnEdge() {
        ProcessorRun run = run("");

        run.send(
                new SentSpans()
                        .service("web")
                        .span(SPAN_KIND_CLIENT, 1, 0, "GET", 0.5)
                        .span(SPAN_KIND_CLIENT, 2, 0, "GET", 0.5)
                        .span(SPAN_KIND_INTERNAL, 3, 0, "draw", 0.5));
        assertThat(run.series("")).isEmpty();
        run.send(
                new SentSpans()
                        .service("shop")
                        .span(SPAN_KIND_SERVER, 11, 1, "GET /", 0.25)
                        .span(SPAN_KIND_SERVER, 12, 2, "GET /", 0.25, SentSpans::failed));

        String edge = "{client=\"web\",server=\"shop\"}";
        assertThat(run.series(REQUESTS)).isEqualTo(Map.of(edge, 2.0));
        assertThat(run.series(FAILED)).isEqualTo(Map.of(edge, 1.0));
        assertThat(run.series("traces_service_graph_request_server_seconds_sum"))
                .isEqualTo(Map.of(edge, 0.5));
        assertThat(run.series("traces_service_graph_request_client_seconds_sum"))
                .isEqualTo(Map.of(edge, 1.0));
        assertThat(run.series("traces_service_graph_request_client_seconds_bucket")).hasSize(9);
    }

    @Test
    void serversThatShareTheIdsOfTheirClientsPairInAnyOrder() {
        for (long parent : List.of(0L, 1L)) {
            List<SentSpans> services =
                    List.of(
                            new SentSpans().service("gate").span(SPAN_KIND_CLIENT, 2, 1, "get", 1),
                            new SentSpans()
                                    .service("orders")
                                    .span(
                                            SPAN_KIND_SERVER,
                                            2,
                                            parent,
                                            "get",
                                            1,
                                            ServiceGraphProcessorTest::shared)
                                    .span(SPAN_KIND_CLIENT, 3, 2, "get", 1),
                            new SentSpans()
                                    .service("stock")
                                    .span(
                                            SPAN_KIND_SERVER,
                                            3,
                                            2 * parent,
                                            "get",
                                            1,
                                            ServiceGraphProcessorTest::shared));
            for (List<SentSpans> order : Collections2.permutations(services)) {
                ProcessorRun run = run("");
                order.forEach(run::send);
                run.later(120);

                assertThat(run.series(REQUESTS).keySet())
                        .containsExactlyInAnyOrder(
                                "{client=\"gate\",server=\"orders\"}",
                                "{client=\"orders\",server=\"stock\"}");
            }
        }
    }

    @Test
    void aSharedRootWhoseClientNeverArrivesWasCalledByAUser() {
        ProcessorRun run = run("");
        run.send(
                new SentSpans()
                        .service("shop")
                        .span(SPAN_KIND_SERVER, 1, 0, "get", 1, ServiceGraphProcessorTest::shared));
        run.later(120);

        assertThat(run.series(REQUESTS).keySet())
                .containsExactly(
                        "{client=\"user\",connection_type=\"virtual_node\",server=\"shop\"}");
    }

    @Test
    void unusedFlagsOfAnOtlpSenderDoNotMarkASharedId() {
        ProcessorRun run = run("");
        run.send(
                new SentSpans()
                        .service("gate")
                        .span(SPAN_KIND_CLIENT, 2, 1, "get", 1)
                        .service("shop")
                        .span(SPAN_KIND_SERVER, 3, 2, "get", 1, span -> span.setFlags(-1)));
        run.later(120);

        assertThat(run.series(REQUESTS).keySet())
                .containsExactly("{client=\"gate\",server=\"shop\"}");
    }

    private static Span.Builder shared(Span.Builder span) {
        return span.setFlags(SpanFieldReader.SHARED_ID_FLAG);
    }

    @ParameterizedTest
    @ValueSource(strings = {"service.peer.name", "server.service.name"})
    void aPeerServiceIsANodeUnderItsNewerNames(String key) {
        ProcessorRun run = run("enable_virtual_node_label: true");
        run.send(
                new SentSpans()
                        .service("shop")
                        .span(SPAN_KIND_CLIENT, 1, 0, "pay", 1, with(key, "bank")));
        run.later(120);
        assertThat(run.series(REQUESTS).keySet()).singleElement().asString().contains("bank");
    }

    @Test
    void thoseWhoSendNoSpansAreInTheGraph() {
        ProcessorRun run = run("enable_virtual_node_label: true");

        run.send(
                new SentSpans()
                        .service("shop")
                        .span(SPAN_KIND_SERVER, 1, 0, "GET /", 1)
                        .span(SPAN_KIND_SERVER, 2, 0, "GET /", 1, with("peer.service", "proxy"))
                        .span(SPAN_KIND_CLIENT, 3, 1, "pay", 1, with("peer.service", "bank"))
                        .span(SPAN_KIND_CLIENT, 4, 1, "SELECT", 1, with("db.name", "orders"))
                        .span(
                                SPAN_KIND_CLIENT,
                                5,
                                1,
                                "SELECT",
                                1,
                                span ->
                                        span.addAttributes(SentSpans.attribute("db.system", "pg"))
                                                .addAttributes(
                                                        SentSpans.attribute(
                                                                "network.peer.address", "10.0.0.1"))
                                                .addAttributes(
                                                        SentSpans.attribute(
                                                                "network.peer.port", 5432))));
        run.later(120);

        assertThat(run.series(REQUESTS).keySet())
                .containsExactlyInAnyOrder(
                        "{client=\"user\",connection_type=\"virtual_node\",server=\"shop\",virtual_node=\"client\"}",
                        "{client=\"proxy\",connection_type=\"virtual_node\",server=\"shop\",virtual_node=\"client\"}",
                        "{client=\"shop\",connection_type=\"virtual_node\",server=\"bank\",virtual_node=\"server\"}",
                        "{client=\"shop\",connection_type=\"database\",server=\"orders\"}",
                        "{client=\"shop\",connection_type=\"database\",server=\"10.0.0.1:5432\"}");
    }

    @Test
    void aMessageMayHaveSeveralConsumersBeforeAndAfterItsProducer() {
        ProcessorRun run = run("enable_messaging_system_latency_histogram: true");
        long end = SentSpans.NOW * 1_000_000;

        run.send(
                new SentSpans()
                        .service("mail")
                        .span(SPAN_KIND_CONSUMER, 11, 1, "order", 1)
                        .service("stock")
                        .span(SPAN_KIND_CONSUMER, 12, 1, "order", 1)
                        .service("shop")
                        .span(
                                SPAN_KIND_PRODUCER,
                                1,
                                0,
                                "order",
                                3,
                                span -> span.setEndTimeUnixNano(end - 2_000_000_000L))
                        .service("bill")
                        .span(SPAN_KIND_CONSUMER, 13, 1, "order", 0.5));

        String type = "{client=\"shop\",connection_type=\"messaging_system\",server=";
        assertThat(run.series(REQUESTS))
                .isEqualTo(
                        Map.of(
                                type + "\"mail\"}", 1.0,
                                type + "\"stock\"}", 1.0,
                                type + "\"bill\"}", 1.0));
        assertThat(run.series("traces_service_graph_request_messaging_system_seconds_sum"))
                .containsEntry(type + "\"mail\"}", 1.0)
                .containsEntry(type + "\"bill\"}", 1.5);
        run.later(120);
        assertThat(run.processors.unmatched()).isEmpty();
    }

    @Test
    void dimensionsAreOfBothSides() {
        ProcessorRun run =
                run("enable_client_server_prefix: true, dimensions: [service.namespace, client]");

        run.send(
                new SentSpans()
                        .resource("service.name", "web", "service.namespace", "eu")
                        .span(SPAN_KIND_CLIENT, 1, 0, "GET", 1, with("client", "x"))
                        .resource("service.name", "shop", "service.namespace", "us")
                        .span(SPAN_KIND_SERVER, 2, 1, "GET", 1));

        assertThat(run.series(REQUESTS))
                .containsOnlyKeys(
                        "{client=\"web\",client_client=\"x\",client_service_namespace=\"eu\",server=\"shop\",server_service_namespace=\"us\"}");
    }

    @Test
    void spansWithoutAnotherHalfAreToldByService() {
        ProcessorRun run = run("wait: 5s, max_items: 3");

        run.send(
                new SentSpans()
                        .trace(7)
                        .service("web")
                        .span(SPAN_KIND_CLIENT, 1, 0, "GET", 1)
                        .span(SPAN_KIND_CLIENT, 2, 0, "GET", 1)
                        .service("shop")
                        .span(SPAN_KIND_SERVER, 3, 99, "GET", 1)
                        .span(SPAN_KIND_SERVER, 4, 98, "GET", 1)
                        .resource("host.name", "h")
                        .span(SPAN_KIND_SERVER, 5, 97, "GET", 1));
        run.later(4);
        assertThat(run.processors.counts().edges().waiting()).isEqualTo(3);
        run.later(1);

        EdgeCounts status = run.processors.counts().edges();
        assertThat(status.waiting()).isZero();
        assertThat(status.dropped()).isOne();
        assertThat(status.nameless()).isOne();
        assertThat(status.expiredClients()).isEqualTo(2);
        assertThat(status.expiredServers()).isOne();
        TraceId trace = new TraceId(0, 7);
        assertThat(run.processors.unmatched())
                .containsExactly(
                        new UnmatchedService("web", true, 2, trace),
                        new UnmatchedService("shop", false, 1, trace));
        assertThat(run.series("")).isEmpty();
    }

    @Test
    void theOtherHalfOfAFilteredSpanIsLeftOutToo() {
        ProcessorRun run =
                run(
                        "filter_policies: [{exclude: {match_type: strict, attributes: [{key: name,"
                                + " value: health}]}}]");

        run.send(
                new SentSpans()
                        .service("web")
                        .span(SPAN_KIND_CLIENT, 1, 0, "GET", 1)
                        .span(SPAN_KIND_CLIENT, 2, 0, "health", 1)
                        .service("shop")
                        .span(SPAN_KIND_SERVER, 3, 1, "health", 1)
                        .span(SPAN_KIND_SERVER, 4, 2, "GET", 1));
        run.later(120);

        assertThat(run.series("")).isEmpty();
        assertThat(run.processors.unmatched()).isEmpty();
        assertThat(run.processors.counts().edges().filtered()).isEqualTo(2);
    }

    @Test
    void connectionsCanBeToldAlone() {
        ProcessorRun run = new ProcessorRun("service-graphs-connection-info", "");

        run.send(new SentSpans().service("shop").span(SPAN_KIND_SERVER, 1, 0, "GET /", 1));

        assertThat(run.series(""))
                .isEqualTo(
                        Map.of(
                                "traces_service_graph_connection_info{client=\"user\",connection_type=\"virtual_node\",server=\"shop\"}",
                                1.0));
    }

    private record Sent(String service, Span.SpanKind kind, long trace, long id, long parent) {}

    /** Spans of many requests in any order, a few at a time, give the same graph. */
    @Property(tries = 25)
    void theOrderOfSpansDoesNotMatter(@ForAll long seed) {
        Random random = new Random(seed);
        List<Sent> spans = new ArrayList<>();
        Map<String, Double> expected = new TreeMap<>();
        for (int request = 1; request <= 200; request++) {
            String client = "s" + random.nextInt(5);
            String server = "s" + random.nextInt(5);
            long trace = 1L + random.nextInt(20);
            spans.add(new Sent(client, SPAN_KIND_CLIENT, trace, request, 0));
            spans.add(new Sent(server, SPAN_KIND_SERVER, trace, 1000 + request, request));
            expected.merge(
                    "{client=\"%s\",server=\"%s\"}".formatted(client, server), 1.0, Double::sum);
        }
        Collections.shuffle(spans, random);
        ProcessorRun run = run("");
        for (int from = 0; from < spans.size(); ) {
            int end = Math.min(spans.size(), from + 1 + random.nextInt(50));
            SentSpans sent = new SentSpans();
            for (Sent span : spans.subList(from, end)) {
                sent.service(span.service())
                        .trace(span.trace())
                        .span(span.kind(), span.id(), span.parent(), "", 1);
            }
            run.send(sent);
            from = end;
        }

        assertThat(run.series(REQUESTS)).isEqualTo(expected);
        assertThat(run.processors.counts().edges().waiting()).isZero();
    }
}
