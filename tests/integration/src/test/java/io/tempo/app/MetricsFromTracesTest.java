package io.tempo.app;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import com.google.protobuf.ByteString;

import io.opentelemetry.proto.collector.trace.v1.ExportTraceServiceRequest;
import io.opentelemetry.proto.trace.v1.ResourceSpans;
import io.opentelemetry.proto.trace.v1.ScopeSpans;
import io.opentelemetry.proto.trace.v1.Span;
import io.opentelemetry.proto.trace.v1.Span.SpanKind;
import io.opentelemetry.proto.trace.v1.Status;
import io.tempo.core.testing.Eventually;
import io.tempo.core.testing.PrometheusServer;
import io.tempo.core.testing.PrometheusServer.Sample;
import io.tempo.core.testing.Traces;
import io.tempo.integration.TestTempo;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Grafana's Prometheus queries about a small shop whose spans were sent to a single process, by
 * remote write and by scraping.
 */
class MetricsFromTracesTest {

    private static final int ORDERS = 20;

    @TempDir static Path folder;

    private static TestTempo written;
    private static TestTempo scraped;
    private static PrometheusServer prometheus;

    @BeforeAll
    static void start() throws Exception {
        scraped = start("scraped", "classic", "[]");
        prometheus =
                PrometheusServer.start(
                        Files.createDirectory(folder.resolve("prometheus")),
                        """
                        scrape_configs:
                          - job_name: generator
                            metrics_path: /generator/metrics
                            scrape_interval: 500ms
                            static_configs: [{targets: ['localhost:%d']}]
                        """
                                .formatted(scraped.httpPort()));
        written = start("written", "both", "[{url: '" + prometheus.writeUrl() + "'}]");
        written.send("application/x-protobuf", orders().toByteArray());
    }

    private static TestTempo start(String way, String histograms, String remoteWrite)
            throws Exception {
        return TestTempo.start(
                folder.resolve(way),
                """
                overrides:
                  defaults:
                    metrics_generator:
                      processors: [span-metrics, service-graphs]
                      generate_native_histograms: %s
                metrics_generator:
                  processor:
                    service_graphs:
                      enable_client_server_prefix: true
                      dimensions: [service.namespace]
                  registry:
                    collection_interval: 1s
                    external_labels: {way: %s}
                  storage:
                    path: %s
                    remote_write: %s
                """
                        .formatted(histograms, way, folder.resolve(way + "-queue"), remoteWrite));
    }

    @AfterAll
    static void stop() {
        for (AutoCloseable one : new AutoCloseable[] {written, scraped, prometheus}) {
            try {
                if (one != null) {
                    one.close();
                }
            } catch (Exception e) {
                throw new AssertionError(e);
            }
        }
    }

    /** Each order asks the shop, which asks a database and the bank; every fifth fails there. */
    private static ExportTraceServiceRequest orders() {
        ResourceSpans.Builder web = service("web");
        ResourceSpans.Builder shop = service("shop");
        ResourceSpans.Builder bank = service("bank");
        for (int i = 0; i < ORDERS; i++) {
            Status.Builder status = Status.newBuilder();
            if (i % 5 == 0) {
                status.setCode(Status.StatusCode.STATUS_CODE_ERROR);
            }
            add(web, span(i, 1, 0, SpanKind.SPAN_KIND_CLIENT, "POST", 300));
            add(shop, span(i, 2, 1, SpanKind.SPAN_KIND_SERVER, "POST /orders", 250));
            add(
                    shop,
                    span(i, 3, 2, SpanKind.SPAN_KIND_CLIENT, "INSERT", 20)
                            .addAttributes(Traces.attribute("db.name", "orders")));
            add(shop, span(i, 4, 2, SpanKind.SPAN_KIND_CLIENT, "POST", 150).setStatus(status));
            add(
                    bank,
                    span(i, 5, 4, SpanKind.SPAN_KIND_SERVER, "POST /payments", 100)
                            .setStatus(status));
        }
        return ExportTraceServiceRequest.newBuilder()
                .addResourceSpans(web)
                .addResourceSpans(shop)
                .addResourceSpans(bank)
                .build();
    }

    private static ResourceSpans.Builder service(String name) {
        ResourceSpans.Builder resource = ResourceSpans.newBuilder();
        resource.getResourceBuilder()
                .addAttributes(Traces.attribute("service.name", name))
                .addAttributes(Traces.attribute("service.namespace", name + "-team"));
        resource.addScopeSpans(ScopeSpans.getDefaultInstance());
        return resource;
    }

    private static void add(ResourceSpans.Builder resource, Span.Builder span) {
        resource.getScopeSpansBuilder(0).addSpans(span);
    }

    private static Span.Builder span(
            int trace, long id, long parent, SpanKind kind, String name, int millis) {
        long end = System.currentTimeMillis() * 1_000_000;
        return Span.newBuilder()
                .setTraceId(
                        ByteString.copyFrom(
                                ByteBuffer.allocate(16).putLong(7).putLong(trace + 1).array()))
                .setSpanId(Traces.spanId(id))
                .setParentSpanId(parent == 0 ? ByteString.EMPTY : Traces.spanId(parent))
                .setKind(kind)
                .setName(name)
                .setStartTimeUnixNano(end - millis * 1_000_000L)
                .setEndTimeUnixNano(end);
    }

    /** The values of a query by the values of a label, or of several. */
    private static Map<String, Double> query(String promQl, String... labels) {
        Map<String, Double> values = new TreeMap<>();
        for (Sample sample : prometheus.query(promQl)) {
            values.put(
                    String.join(" ", List.of(labels).stream().map(sample::label).toList()),
                    sample.value());
        }
        return values;
    }

    @Test
    void seriesThatAreWritten() {
        Eventually.passes("each edge has its requests", () -> assertEdges("written"));
        Eventually.passes("the table has its rows", () -> assertTable("written"));
        assertThat(
                        query(
                                "traces_service_graph_request_total{way='written'}",
                                "client_service_namespace",
                                "connection_type",
                                "server_service_namespace"))
                .isEqualTo(
                        Map.of(
                                "web-team  shop-team", 20.0,
                                "shop-team database ", 20.0,
                                "shop-team  bank-team", 20.0));
        assertThat(
                        query(
                                "sum by (service) (traces_spanmetrics_calls_total{way='written',"
                                        + " status_code='STATUS_CODE_ERROR'})",
                                "service"))
                .isEqualTo(Map.of("shop", 4.0, "bank", 4.0));
    }

    @Test
    void labelsAreCutLikeStoredAttributes() throws Exception {
        String yaml =
                "overrides: {defaults: {ingestion: {max_attribute_bytes: 20}, metrics_generator:"
                        + " {processors: [span-metrics]}}}";
        try (TestTempo tempo = TestTempo.start(folder.resolve("cut"), yaml)) {
            ResourceSpans.Builder spans = service("s".repeat(30));
            add(spans, span(0, 1, 0, SpanKind.SPAN_KIND_SERVER, "GET", 1));
            tempo.send(
                    "application/x-protobuf",
                    ExportTraceServiceRequest.newBuilder()
                            .addResourceSpans(spans)
                            .build()
                            .toByteArray());

            Eventually.passes(
                    "the span is counted",
                    () ->
                            assertThat(tempo.get("/generator/metrics").body())
                                    .contains("service=\"" + "s".repeat(20) + "\""));
        }
    }

    @Test
    void seriesThatAreScraped() {
        Eventually.passes(
                "each edge has its requests",
                () -> {
                    scraped.send("application/x-protobuf", orders().toByteArray());
                    assertEdges("scraped");
                    // Its series may need another scrape to rise than those of the edges.
                    assertTable("scraped");
                });
    }

    /** The service graph of Grafana. */
    private static void assertEdges(String way) {
        String edges = "sum by (client, server) (increase(%s{way='" + way + "'}[1h])) > 0";
        assertThat(query(edges.formatted("traces_service_graph_request_total"), "client", "server"))
                .containsOnlyKeys("web shop", "shop orders", "shop bank");
        assertThat(
                        query(
                                edges.formatted("traces_service_graph_request_failed_total"),
                                "client",
                                "server"))
                .containsOnlyKeys("shop bank");
    }

    /** The table beside it, and the percentiles of nodes and edges. */
    private static void assertTable(String way) {
        assertThat(
                        query(
                                "topk(5, sum(rate(traces_spanmetrics_calls_total{way='%s', span_kind='SPAN_KIND_SERVER'}[1h])) by (span_name)) > 0"
                                        .formatted(way),
                                "span_name"))
                .containsOnlyKeys("POST /orders", "POST /payments");
        assertThat(
                        prometheus.value(
                                "histogram_quantile(.9, sum(rate(traces_spanmetrics_latency_bucket{way='%s', span_name='POST /payments'}[1h])) by (le))"
                                        .formatted(way)))
                .isBetween(0.064, 0.128);
        assertThat(
                        query(
                                "histogram_quantile(.9, sum(rate(traces_service_graph_request_server_seconds_bucket{way='%s'}[1h])) by (le, client, server))"
                                        .formatted(way),
                                "client",
                                "server"))
                .hasEntrySatisfying("web shop", q -> assertThat(q).isBetween(0.2, 0.4));
    }

    @Test
    void nativeHistogramsAndExemplarsAreThereToo() {
        Eventually.passes(
                "the native histogram of an edge",
                () ->
                        assertThat(
                                        prometheus.value(
                                                "histogram_quantile(.9,"
                                                    + " sum(rate(traces_service_graph_request_server_seconds{server='shop'}[1h])))"))
                                .isCloseTo(0.25, within(0.025)));
        Eventually.passes(
                "an exemplar names a trace",
                () ->
                        assertThat(
                                        prometheus.exemplars(
                                                "traces_spanmetrics_latency_bucket{service=\"bank\"}"))
                                .isNotEmpty()
                                .allMatch(e ->
                                        e.labels().get("traceID").startsWith("7000000000000")));
    }

    @Test
    void thePageSaysWhatIsMade() throws Exception {
        Eventually.passes(
                "the page has the tenant",
                () ->
                        assertThat(
                                        written.get(
                                                        "/status/generator",
                                                        "Accept",
                                                        "application/json")
                                                .body())
                                .contains("\"tenant\":\"single-tenant\"")
                                .contains("traces_service_graph_request_total"));
        assertThat(written.get("/generator/metrics").body())
                .contains("# TYPE traces_spanmetrics_calls_total counter");
    }
}
