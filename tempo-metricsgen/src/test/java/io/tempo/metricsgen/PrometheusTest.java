package io.tempo.metricsgen;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import com.linecorp.armeria.common.HttpHeaderNames;
import com.linecorp.armeria.common.RequestHeaders;
import com.linecorp.armeria.server.Server;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tempo.core.model.TenantId;
import io.tempo.core.testing.Eventually;
import io.tempo.core.testing.PrometheusServer;
import io.tempo.core.testing.TestServers;
import io.tempo.metricsgen.remotewrite.RemoteWrite;
import io.tempo.metricsgen.remotewrite.TestRemoteWrite;
import io.tempo.metricsgen.scrape.ScrapeResponse;
import io.tempo.metricsgen.series.LabelMaker;
import io.tempo.metricsgen.series.MetricType;
import io.tempo.metricsgen.series.SampleSink;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** A real Prometheus receives the series correctly, by remote write and by scraping. */
@Tag("slow")
class PrometheusTest {

    private static Server pages;
    private static PrometheusServer prometheus;

    private final SimpleMeterRegistry meters = new SimpleMeterRegistry();

    @BeforeAll
    static void start(@TempDir Path folder) throws IOException {
        ExampleSeries scraped = new ExampleSeries("scraped");
        pages =
                TestServers.builder()
                        .service(
                                "/protobuf",
                                (context, request) ->
                                        ScrapeResponse.answer(
                                                request.headers(), "traceID", scraped.show(6)))
                        .service(
                                "/openmetrics",
                                (context, request) ->
                                        ScrapeResponse.answer(
                                                accepting(
                                                        request.headers(),
                                                        "application/openmetrics-text"),
                                                "traceID",
                                                scraped.show(6)))
                        .service(
                                "/text",
                                (context, request) ->
                                        ScrapeResponse.answer(
                                                accepting(request.headers(), "text/plain"),
                                                "traceID",
                                                scraped.show(6)))
                        .service(
                                "/large",
                                (context, request) ->
                                        ScrapeResponse.answer(
                                                request.headers(),
                                                "traceID",
                                                PrometheusTest::largeFamily))
                        .build();
        pages.start().join();
        StringBuilder yaml = new StringBuilder("scrape_configs:\n");
        for (String job : new String[] {"protobuf", "openmetrics", "text", "large"}) {
            yaml.append(
                    """
                      - job_name: %1$s
                        metrics_path: /%1$s
                        scrape_interval: 1s
                        static_configs: [{targets: ['127.0.0.1:%2$d']}]
                    """
                            .formatted(job, pages.activeLocalPort()));
        }
        prometheus =
                PrometheusServer.start(
                        Files.createDirectory(folder.resolve("prometheus")), yaml.toString());
    }

    /** Too large for one protobuf message. */
    private static void largeFamily(SampleSink sink) {
        LabelMaker labels = new LabelMaker();
        sink.family("large_total", MetricType.COUNTER, "Calls");
        for (int i = 0; i < 400; i++) {
            sink.sample(labels.of("large_total", "k8s.pod", i + "x".repeat(2000)), 1, null);
            sink.flush();
        }
        sink.end();
    }

    @Test
    void scrapesAFamilyThatIsSentInParts() {
        Eventually.passes(
                "the large page is scraped",
                () ->
                        assertThat(prometheus.query("sum(large_total{k8s_pod!=''})"))
                                .extracting(PrometheusServer.Sample::value)
                                .containsExactly(400.0));
    }

    private static RequestHeaders accepting(RequestHeaders headers, String type) {
        return headers.toBuilder().set(HttpHeaderNames.ACCEPT, type).build();
    }

    @AfterAll
    static void stop() {
        if (prometheus != null) {
            prometheus.close();
        }
        pages.stop().join();
    }

    private RemoteWrite open(Path folder) throws IOException {
        return TestRemoteWrite.open(
                folder, meters, "", "url: '" + prometheus.writeUrl() + "', headers: {X-Any: x}");
    }

    private void awaitSent(int samples) {
        Eventually.until(
                samples + " samples are sent",
                () ->
                        meters.get("prometheus_remote_storage_samples_total").counter().count()
                                >= samples);
    }

    /** Counters that begin with a zero, classic and native histograms, exemplars, and the end. */
    @Test
    void knowsWhatItIsSent(@TempDir Path folder) throws IOException {
        ExampleSeries series = new ExampleSeries("sent");
        try (RemoteWrite remoteWrite = open(folder)) {
            SampleSink sink = remoteWrite.sink(new TenantId("shop"));
            long now = System.currentTimeMillis();
            series.write(sink, now - 60_000, 0);
            series.write(sink, now - 1_000, 8);
            awaitSent(14);

            assertThat(prometheus.query("calls_total{service='sent'}"))
                    .singleElement()
                    .satisfies(sample -> {
                        assertThat(sample.value()).isEqualTo(8);
                        assertThat(sample.label("span_name")).isEqualTo(ExampleSeries.SPAN);
                    });
            assertThat(prometheus.value("sum(increase(latency_count{service='sent'}[5m]))"))
                    .isGreaterThan(7);
            assertThat(
                            prometheus.value(
                                    "histogram_quantile(0.75, sum by (le)"
                                            + " (rate(latency_bucket{service='sent'}[5m])))"))
                    .isEqualTo(3, within(1e-9));
            assertThat(prometheus.value("histogram_sum(duration{service='sent'})")).isEqualTo(16);
            assertThat(prometheus.value("histogram_quantile(0.75, duration{service='sent'})"))
                    .isBetween(2.0, 4.0);
            assertThat(prometheus.exemplars("{__name__=~'latency_bucket|duration',service='sent'}"))
                    .hasSize(2)
                    .allSatisfy(exemplar -> {
                        assertThat(exemplar.labels())
                                .containsEntry("traceID", ExampleSeries.TRACE.toTrimmedHex());
                        assertThat(exemplar.value()).isEqualTo(2.5);
                        assertThat(exemplar.timeMillis()).isEqualTo(now - 1_000);
                    });

            series.end(sink, now - 500);
            Eventually.until(
                    "the series have ended", () -> prometheus.query("{service='sent'}").isEmpty());
        }
    }

    /** Samples are queued while it is down; refused ones are counted, and block nothing. */
    @Test
    void getsWhatItMissed(@TempDir Path folder) throws IOException {
        ExampleSeries series = new ExampleSeries("missed");
        try (RemoteWrite remoteWrite = open(folder)) {
            SampleSink sink = remoteWrite.sink(new TenantId("shop"));
            long now = System.currentTimeMillis();
            prometheus.kill();
            series.write(sink, now - 3_000, 100);
            series.write(sink, now - 2_000, 102);
            series.write(sink, now - 4_000, 104);
            series.write(sink, now - 1_000, 106);
            prometheus.start();
            awaitSent(21);

            assertThat(prometheus.range("calls_total{service='missed'}[1h]"))
                    .extracting(PrometheusServer.Sample::value)
                    .containsExactly(100.0, 102.0, 106.0);
            assertThat(
                            meters.get("prometheus_remote_storage_samples_failed_total")
                                    .counter()
                                    .count())
                    .isEqualTo(7);
        }
    }

    /** A scrape that takes longer than its second hides the job's series until the next one. */
    @Test
    void scrapesTheSameInEachFormat() {
        for (String job : new String[] {"protobuf", "openmetrics", "text"}) {
            Eventually.passes(job + " is scraped", () -> assertScraped(job));
        }
    }

    private static void assertScraped(String job) {
        String labels = "{job='" + job + "'}";
        assertThat(prometheus.query("calls_total" + labels))
                .extracting(sample -> sample.label("span_name"))
                .containsExactly(ExampleSeries.SPAN);
        assertThat(prometheus.value("calls_total" + labels)).isEqualTo(6);
        assertThat(prometheus.value("target_info" + labels)).isEqualTo(1);
        assertThat(prometheus.value("latency_sum" + labels)).isEqualTo(12);
        assertThat(prometheus.value("latency_bucket{le=~'2|2.0',job='" + job + "'}")).isEqualTo(3);
        assertThat(prometheus.exemplars("latency_bucket" + labels))
                .matches(found -> found.isEmpty() == job.equals("text"))
                .allSatisfy(exemplar ->
                        assertThat(exemplar.labels())
                                .containsEntry("traceID", ExampleSeries.TRACE.toTrimmedHex()));
        if (job.equals("protobuf")) {
            assertThat(prometheus.value("histogram_count(duration" + labels + ")")).isEqualTo(6);
        } else if (job.equals("openmetrics")) {
            assertThat(prometheus.value("duration_count" + labels)).isEqualTo(6);
        }
    }
}
