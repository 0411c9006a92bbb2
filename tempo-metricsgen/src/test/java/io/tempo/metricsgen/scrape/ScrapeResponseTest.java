package io.tempo.metricsgen.scrape;

import static org.assertj.core.api.Assertions.assertThat;

import com.linecorp.armeria.common.AggregatedHttpResponse;
import com.linecorp.armeria.common.HttpMethod;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.RequestHeaders;

import io.tempo.core.model.TraceId;
import io.tempo.core.testing.Eventually;
import io.tempo.metricsgen.series.LabelMaker;
import io.tempo.metricsgen.series.MetricType;
import io.tempo.metricsgen.series.NativeHistogram;
import io.tempo.metricsgen.series.SampleSink;
import io.tempo.metricsgen.series.SeriesExemplar;

import org.junit.jupiter.api.Test;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.zip.GZIPInputStream;

class ScrapeResponseTest {

    private final LabelMaker labels = new LabelMaker();

    private void series(SampleSink sink) {
        SeriesExemplar exemplar =
                new SeriesExemplar(new TraceId(0, 0xabc), 0.25, 1_700_000_000_007L);
        sink.begin(5);
        sink.family("calls_total", MetricType.COUNTER, "Calls \\ \"all\".\nMore");
        sink.sample(labels.of("calls_total", "service", "a\"b\\c\nd", "z", "é"), 3, null);
        sink.sample(labels.of("calls_total"), 2.5, null);
        sink.stale(labels.of("calls_total", "service", "gone"));
        sink.family("latency", MetricType.HISTOGRAM, "Seconds.");
        sink.sample(labels.of("latency_sum"), 1e300, null);
        sink.sample(labels.of("latency_count"), 7, null);
        sink.sample(labels.of("latency_bucket", "le", "+Inf"), 7, exemplar);
        sink.histogram(labels.of("latency"), histogram(), List.of(exemplar));
        sink.family("duration", MetricType.HISTOGRAM, "Seconds.");
        sink.histogram(labels.of("duration", "a", "b"), histogram(), List.of(exemplar));
        sink.end();
    }

    private static NativeHistogram histogram() {
        return new NativeHistogram(0, 0, 0, 7, 3.5, new int[] {1}, new long[] {7});
    }

    private AggregatedHttpResponse answer(String accept, String encoding) {
        RequestHeaders request =
                RequestHeaders.of(
                        HttpMethod.GET,
                        "/generator/metrics",
                        "accept",
                        accept,
                        "accept-encoding",
                        encoding);
        return ScrapeResponse.answer(request, "traceID", this::series).aggregate().join();
    }

    @Test
    void writesText() {
        AggregatedHttpResponse answer = answer("text/plain;version=0.0.4;q=0.5,*/*;q=0.1", "");

        assertThat(answer.contentType()).hasToString("text/plain; version=0.0.4; charset=utf-8");
        assertThat(answer.contentUtf8())
                .isEqualTo(
                        """
                        # HELP calls_total Calls \\\\ "all".\\nMore
                        # TYPE calls_total counter
                        calls_total{service="a\\"b\\\\c\\nd",z="é"} 3
                        calls_total 2.5
                        # HELP latency Seconds.
                        # TYPE latency histogram
                        latency_sum 1.0E300
                        latency_count 7
                        latency_bucket{le="+Inf"} 7
                        # HELP duration Seconds.
                        # TYPE duration histogram
                        duration_sum{a="b"} 3.5
                        duration_count{a="b"} 7
                        duration_bucket{a="b",le="+Inf"} 7
                        """);
    }

    @Test
    void writesOpenMetricsWithExemplars() {
        AggregatedHttpResponse answer =
                answer(
                        "application/openmetrics-text;version=1.0.0,text/plain;version=0.0.4;q=0.5",
                        "");

        assertThat(answer.contentType().subtype()).isEqualTo("openmetrics-text");
        assertThat(answer.contentUtf8())
                .startsWith(
                        """
                        # HELP calls Calls \\\\ \\"all\\".\\nMore
                        # TYPE calls counter
                        calls_total{\
                        """)
                .contains("latency_bucket{le=\"+Inf\"} 7 # {traceID=\"abc\"} 0.25 1700000000.007\n")
                .endsWith("\n# EOF\n");
    }

    @Test
    void packsTheAnswerForThoseWhoUnpackIt() throws IOException {
        AggregatedHttpResponse answer = answer("*/*", "gzip, deflate");

        assertThat(answer.headers().get("content-encoding")).isEqualTo("gzip");
        try (GZIPInputStream unpacked =
                new GZIPInputStream(new ByteArrayInputStream(answer.content().array()))) {
            assertThat(new String(unpacked.readAllBytes(), StandardCharsets.UTF_8))
                    .isEqualTo(answer("text/plain", "").contentUtf8());
        }
    }

    @Test
    void replacesWhatPrometheusWouldRejectInConfiguredNames() {
        String page =
                ScrapeResponse.answer(
                                RequestHeaders.of(HttpMethod.GET, "/"),
                                "traceID",
                                sink -> {
                                    sink.family("hosts.a:b", MetricType.GAUGE, "Hosts.");
                                    sink.sample(
                                            labels.of(
                                                    "hosts.a:b", "1st", "x", "k8s.cluster", "a.b"),
                                            1,
                                            null);
                                })
                        .aggregate()
                        .join()
                        .contentUtf8();

        assertThat(page)
                .endsWith("# TYPE hosts_a:b gauge\nhosts_a:b{_1st=\"x\",k8s_cluster=\"a.b\"} 1\n");
    }

    /** An endless page: only one that is streamed can begin, and it must end with its reader. */
    @Test
    void writesNoMoreThanTheClientReads() {
        CompletableFuture<Void> stopped = new CompletableFuture<>();
        HttpResponse response =
                ScrapeResponse.answer(
                        RequestHeaders.of(HttpMethod.GET, "/"),
                        "traceID",
                        sink -> {
                            try {
                                while (true) {
                                    sink.sample(labels.of("calls_total"), 1, null);
                                    sink.flush();
                                }
                            } finally {
                                stopped.complete(null);
                            }
                        });

        assertThat(response.split().body().range(0, 100_000).collectBytes().join())
                .hasSize(100_000);
        Eventually.until("the page is given up", stopped::isDone);
    }

    /** As Prometheus asks for it. */
    @Test
    void writesProtobuf() {
        String type =
                "application/vnd.google.protobuf;proto=io.prometheus.client.MetricFamily;"
                        + "encoding=delimited";
        AggregatedHttpResponse answer = answer("text/plain;q=0.5," + type + ";q=0.7", "");

        assertThat(answer.contentType().subtype()).isEqualTo("vnd.google.protobuf");
        assertThat(answer.contentUtf8()).contains("calls_total", "latency", "duration");
        // The last family has native buckets only.
        assertThat(answer.contentUtf8().replaceAll("(?s).*duration", ""))
                .contains("traceID", "abc");
    }

    @Test
    void answersThoseWhoWantSomethingElseWithText() {
        assertThat(answer("application/json", "").contentType().subtype()).isEqualTo("plain");
        assertThat(answer("application/vnd.google.protobuf", "").contentType().subtype())
                .isEqualTo("plain");
    }
}
