package io.tempo.metricsgen.processor;

import static io.opentelemetry.proto.trace.v1.Span.SpanKind.SPAN_KIND_CLIENT;
import static io.opentelemetry.proto.trace.v1.Span.SpanKind.SPAN_KIND_INTERNAL;
import static io.opentelemetry.proto.trace.v1.Span.SpanKind.SPAN_KIND_SERVER;
import static io.tempo.metricsgen.processor.SentSpans.with;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tempo.core.columns.LogRecordSpans;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.util.Map;

class SpanMetricsProcessorTest {

    private static final String CALLS = "traces_spanmetrics_calls_total";

    private static ProcessorRun run(String yaml) {
        return new ProcessorRun("span-metrics", yaml);
    }

    @Test
    void countsSpansByServiceNameKindAndStatus() {
        SentSpans spans =
                new SentSpans()
                        .service("shop")
                        .span(SPAN_KIND_SERVER, 1, 0, "GET /", 0.003)
                        .span(SPAN_KIND_SERVER, 2, 0, "GET /", 0.5, SentSpans::failed)
                        .span(SPAN_KIND_SERVER, 3, 0, "GET /", 0.002)
                        .service("cart")
                        .span(SPAN_KIND_INTERNAL, 4, 0, "price", 20);

        ProcessorRun run = run("").send(spans);

        assertThat(run.series(CALLS))
                .isEqualTo(
                        Map.of(
                                "{service=\"shop\",span_kind=\"SPAN_KIND_SERVER\",span_name=\"GET"
                                        + " /\",status_code=\"STATUS_CODE_UNSET\"}",
                                2.0,
                                "{service=\"shop\",span_kind=\"SPAN_KIND_SERVER\",span_name=\"GET"
                                        + " /\",status_code=\"STATUS_CODE_ERROR\"}",
                                1.0,
                                "{service=\"cart\",span_kind=\"SPAN_KIND_INTERNAL\",span_name=\"price\",status_code=\"STATUS_CODE_UNSET\"}",
                                1.0));
        String shop =
                "service=\"shop\",span_kind=\"SPAN_KIND_SERVER\",span_name=\"GET"
                        + " /\",status_code=\"STATUS_CODE_UNSET\"}";
        assertThat(run.series("traces_spanmetrics_latency_bucket{"))
                .hasSize(45)
                .containsEntry("le=\"0.002\"," + shop, 1.0)
                .containsEntry("le=\"0.004\"," + shop, 2.0)
                .containsEntry("le=\"16.384\"," + shop, 2.0)
                .containsEntry("le=\"+Inf\"," + shop, 2.0);
        assertThat(run.series("traces_spanmetrics_latency_sum{")).containsEntry(shop, 0.005);
        assertThat(run.series("traces_spanmetrics_latency_count{")).containsEntry(shop, 2.0);
        int bytes =
                spans.request()
                        .getResourceSpans(1)
                        .getScopeSpans(0)
                        .getSpans(0)
                        .getSerializedSize();
        assertThat(run.series("traces_spanmetrics_size_total{service=\"cart\""))
                .containsValue((double) bytes);
    }

    @Test
    void loggedExceptionsAreNoCalls() {
        SentSpans spans =
                new SentSpans()
                        .service("shop")
                        .span(SPAN_KIND_SERVER, 1, 0, "GET /", 0.003)
                        .span(SPAN_KIND_INTERNAL, 2, 1, LogRecordSpans.SPAN_NAME, 0);

        assertThat(run("").send(spans).series(CALLS)).hasSize(1);
    }

    @Test
    void dimensionsAreOfTheResourceOrElseOfTheSpan() {
        ProcessorRun run =
                run(
                        """
                        span_metrics: {
                          intrinsic_dimensions: {span_kind: false, status_code: false},
                          dimensions: [zone, http.status_code, service, 2xx, größe],
                          dimension_mappings: [
                            {name: route, source_labels: [http.method, http.target], join: " "}]}
                        """);

        run.send(
                new SentSpans()
                        .resource("service.name", "shop", "zone", "of the resource")
                        .span(
                                SPAN_KIND_CLIENT,
                                1,
                                0,
                                "a",
                                1,
                                span ->
                                        span.addAttributes(SentSpans.attribute("zone", "x"))
                                                .addAttributes(
                                                        SentSpans.attribute("http.method", "GET"))
                                                .addAttributes(
                                                        SentSpans.attribute("http.target", 7)))
                        .resource("größe", true)
                        .span(SPAN_KIND_CLIENT, 2, 0, "b", 1, with("http.status_code", 200))
                        .span(SPAN_KIND_CLIENT, 3, 0, "c", 1, with("service", "mine"))
                        .span(SPAN_KIND_CLIENT, 4, 0, "d", 1, with("2xx", 0.5)));

        assertThat(run.series(CALLS))
                .containsOnlyKeys(
                        "{route=\"GET 7\",service=\"shop\",span_name=\"a\",zone=\"of the"
                                + " resource\"}",
                        "{gr__e=\"true\",http_status_code=\"200\",span_name=\"b\"}",
                        "{__service=\"mine\",gr__e=\"true\",span_name=\"c\"}",
                        "{_2xx=\"0.5\",gr__e=\"true\",span_name=\"d\"}");
    }

    @Test
    void whatAResourceIsIsTold() {
        ProcessorRun run =
                run(
                        """
                        span_metrics: {
                          enable_target_info: true, target_info_excluded_dimensions: [secret],
                          intrinsic_dimensions:
                            {span_kind: false, status_code: false, span_name: false}}
                        """);

        run.send(
                new SentSpans()
                        .resource(
                                "service.name", "shop",
                                "service.namespace", "eu",
                                "service.instance.id", "i-1",
                                "os.version", "1",
                                "secret", "x",
                                "cloud.zone", "b",
                                "os_version", "2")
                        .span(SPAN_KIND_SERVER, 1, 0, "a", 1)
                        .resource("service.name", "bare", "service.instance.id", "i-2")
                        .span(SPAN_KIND_SERVER, 2, 0, "a", 1)
                        .resource("cloud.zone", "of nobody")
                        .span(SPAN_KIND_SERVER, 3, 0, "a", 1));

        assertThat(run.series(CALLS))
                .containsOnlyKeys(
                        "{instance=\"i-1\",job=\"eu/shop\",service=\"shop\"}",
                        "{instance=\"i-2\",job=\"bare\",service=\"bare\"}",
                        "{}");
        assertThat(run.series("traces_target_info"))
                .isEqualTo(
                        Map.of(
                                "{cloud_zone=\"b\",instance=\"i-1\",job=\"eu/shop\",os_version=\"2\"}",
                                1.0));
    }

    @Test
    void aSampledSpanStandsForMany() {
        ProcessorRun run =
                run(
                        """
                        span_metrics: {
                          enable_tracestate_span_multiplier: true, span_multiplier_key: ratio,
                          intrinsic_dimensions: {span_kind: false, status_code: false}}
                        """);

        run.send(
                new SentSpans()
                        .resource("ratio", 0.5)
                        .span(SPAN_KIND_SERVER, 1, 0, "resource", 1)
                        .span(SPAN_KIND_SERVER, 2, 0, "span", 1, with("ratio", 0.1))
                        .span(SPAN_KIND_SERVER, 6, 0, "text", 1, with("ratio", "0.25"))
                        .span(SPAN_KIND_SERVER, 3, 0, "whole", 1, with("ratio", 10))
                        .span(
                                SPAN_KIND_SERVER,
                                4,
                                0,
                                "state",
                                2,
                                span -> span.setTraceState("x=1, ot=rv:1;th:c"))
                        .span(
                                SPAN_KIND_SERVER,
                                5,
                                0,
                                "broken",
                                1,
                                span -> span.setTraceState("ot=th:zz"))
                        .span(
                                SPAN_KIND_SERVER,
                                7,
                                0,
                                "state",
                                9,
                                span -> span.setTraceState("ot=th:8;zc:1")));

        assertThat(run.series(CALLS))
                .isEqualTo(
                        Map.of(
                                "{span_name=\"resource\"}", 2.0,
                                "{span_name=\"span\"}", 10.0,
                                "{span_name=\"whole\"}", 2.0,
                                "{span_name=\"text\"}", 4.0,
                                "{span_name=\"state\"}", 4.0,
                                "{span_name=\"broken\"}", 2.0));
        assertThat(run.series("traces_spanmetrics_latency_sum"))
                .containsEntry("{span_name=\"state\"}", 8.0);
    }

    @Test
    void spansThatEndedLongAgoOrWillEndAreLeftOut() {
        ProcessorRun run = run("");
        long now = SentSpans.NOW * 1_000_000;

        run.send(
                new SentSpans()
                        .service("shop")
                        .span(SPAN_KIND_SERVER, 1, 0, "now", 3600)
                        .span(
                                SPAN_KIND_SERVER,
                                2,
                                0,
                                "old",
                                1,
                                span -> span.setEndTimeUnixNano(now - 601_000_000_000L))
                        .span(
                                SPAN_KIND_SERVER,
                                3,
                                0,
                                "early",
                                1,
                                span -> span.setEndTimeUnixNano(now + 601_000_000_000L)));

        assertThat(run.series(CALLS)).hasSize(1);
        assertThat(run.processors.counts().received()).isEqualTo(3);
        assertThat(run.processors.counts().outsideSlack()).isEqualTo(2);
    }

    @Test
    void eachMetricCanBeOnAlone() {
        SentSpans spans = new SentSpans().service("shop").span(SPAN_KIND_SERVER, 1, 0, "a", 1);

        assertThat(new ProcessorRun("span-metrics-count", "").send(spans).series("")).hasSize(1);
        assertThat(new ProcessorRun("span-metrics-size", "").send(spans).series("")).hasSize(1);
        assertThat(
                        new ProcessorRun(
                                        "span-metrics-latency, gibberish",
                                        "span_metrics: {histogram_buckets: [1, 2]}")
                                .send(spans)
                                .series(""))
                .hasSize(5);
        assertThat(ProcessorRun.settings("host-info, gibberish", "").unknown())
                .containsExactly("gibberish");
    }

    @Test
    void spansWhoseNamesDifferInIdsAreCountedTogether() {
        SentSpans spans = new SentSpans().service("shop");
        for (int i = 1; i <= 20; i++) {
            spans.span(SPAN_KIND_SERVER, i, 0, "GET /orders/" + i, 1);
        }

        ProcessorRun on = new ProcessorRun("span-metrics-count", "enabled", "").send(spans);
        ProcessorRun dry = new ProcessorRun("span-metrics-count", "dry_run", "").send(spans);

        assertThat(on.series(CALLS).keySet())
                .singleElement()
                .asString()
                .contains("span_name=\"GET /orders/<_>\"");
        assertThat(dry.series(CALLS)).hasSize(20);
        assertThat(dry.seriesWouldBe()).isOne();
        assertThat(dry.processors.counts().sanitized()).isEqualTo(20);
    }

    @Test
    void hostsAreToldByTheFirstAttributeThatNamesThem() {
        ProcessorRun run = new ProcessorRun("host-info", "");

        run.send(
                new SentSpans()
                        .resource("host.id", "h", "k8s.node.name", "n")
                        .span(SPAN_KIND_SERVER, 1, 0, "a", 1)
                        .resource("host.id", "h", "k8s.node.name", "")
                        .span(SPAN_KIND_SERVER, 2, 0, "a", 1)
                        .service("nowhere")
                        .span(SPAN_KIND_SERVER, 3, 0, "a", 1));

        assertThat(run.series("traces_host_info"))
                .isEqualTo(
                        Map.of(
                                "{grafana_host_id=\"n\",host_source=\"k8s.node.name\"}", 1.0,
                                "{grafana_host_id=\"h\",host_source=\"host.id\"}", 1.0));
    }

    /** Of the spans a, b and c, the policies let some through. */
    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '`',
            value = {
                "{include: {match_type: strict, attributes: [{key: kind, value:"
                        + " SPAN_KIND_SERVER}]}} | ab",
                "{include: {match_type: strict, attributes: [{key: status, value:"
                        + " STATUS_CODE_ERROR}]}} | b",
                "{exclude: {match_type: strict, attributes: [{key: name, value: a}]}} | bc",
                "{include: {match_type: regex, attributes: [{key: name, value: '[ac]'}]}} | ac",
                "{include: {match_type: strict, attributes: [{key: span.n, value: 1}]}} | a",
                "{include: {match_type: strict, attributes: [{key: span.n, value: '1'}]}} | b",
                "{include: {match_type: strict, attributes: [{key: span.n, value: true}]}} | c",
                "{include: {match_type: regex, attributes: [{key: span.n, value: '.*'}]}} | b",
                "{include: {match_type: strict, attributes: [{key: resource.service.name, value:"
                        + " shop}]}} | abc",
                "{include: {match_type: strict, attributes: [{key: span.service.name, value:"
                        + " shop}]}} | ``",
                "{include_any: {match_type: strict, attributes: [{key: name, value: a}]}},"
                    + " {include_any: {match_type: strict, attributes: [{key: name, value: c}]}} |"
                    + " ac",
                "{include: {match_type: strict, attributes: [{key: name, value: a}]}}, {include:"
                        + " {match_type: strict, attributes: [{key: name, value: b}]}} | ``",
                "{include: {match_type: regex, attributes: [{key: name, value: '[ab]'}]}},"
                    + " {exclude: {match_type: strict, attributes: [{key: name, value: a}]}} | b"
            })
    void filtersSpans(String policies, String names) {
        ProcessorRun run =
                run(
                        "span_metrics: {intrinsic_dimensions: {service: false, span_kind: false, status_code: false}, filter_policies: [%s]}"
                                .formatted(policies));

        run.send(
                new SentSpans()
                        .service("shop")
                        .span(SPAN_KIND_SERVER, 1, 0, "a", 1, with("n", 1))
                        .span(
                                SPAN_KIND_SERVER,
                                2,
                                0,
                                "b",
                                1,
                                span -> with("n", "1").apply(SentSpans.failed(span)))
                        .span(SPAN_KIND_CLIENT, 3, 0, "c", 1, with("n", true)));

        assertThat(run.series(CALLS).keySet())
                .containsExactlyInAnyOrderElementsOf(
                        names.chars().mapToObj(c -> "{span_name=\"" + (char) c + "\"}").toList());
        assertThat(run.processors.counts().filtered()).isEqualTo(3 - names.length());
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '`',
            value = {
                "{} | a filter policy needs one of include, include_any and exclude",
                "{include: {match_type: strict, attributes: [{key: .x, value: 1}]}} | the key of a"
                    + " filter policy is '.x', expected resource.x, span.x, kind, name or status",
                "{include: {match_type: strict, attributes: [{key: kind, value: server}]}} | a"
                    + " filter policy has 'server' as kind, expected one of SPAN_KIND_UNSPECIFIED",
                "{include: {match_type: regex, attributes: [{key: name, value: '('}]}} | the"
                        + " pattern of a filter policy for name: "
            })
    void wrongPoliciesAreNamed(String policy, String message) {
        ProcessorSettings settings =
                ProcessorRun.settings(
                        "span-metrics", "span_metrics: {filter_policies: [" + policy + "]}");

        assertThatThrownBy(settings::check)
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageStartingWith(
                        "metrics_generator.processor.span_metrics.filter_policies: " + message);
    }
}
