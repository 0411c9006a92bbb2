package io.tempo.app;

import static org.assertj.core.api.Assertions.assertThat;

import io.tempo.app.config.ServerConfigLoader;
import io.tempo.app.process.TempoProcess;
import io.tempo.core.testing.Eventually;

import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;

/** The overrides API, cost attribution and the downscale hooks of a running server. */
final class RuntimeLimitsTest {

    private static final String API = "/api/overrides";
    private static final String PARTITION = "/live-store/prepare-partition-downscale";
    private static final String INSTANCE = "/live-store/prepare-downscale";

    @TempDir private Path folder;
    @AutoClose private final HttpClient client = HttpClient.newHttpClient();
    @AutoClose private TempoProcess tempo;
    private int sentSpans;

    private void start() throws Exception {
        Files.writeString(
                folder.resolve("runtime.yaml"),
                """
                overrides:
                  bank: {metrics_generator: {disable_collection: true}}
                  small: {ingestion: {rate_limit_bytes: 10, burst_size_bytes: 1000}}
                """);
        String yaml =
                """
                multitenancy_enabled: true
                server: {http_listen_address: localhost, http_listen_port: 0,
                  grpc_listen_address: localhost, grpc_listen_port: 0}
                distributor:
                  receivers: {otlp: {protocols: {http: {endpoint: "localhost:0"}}}}
                  usage: {cost_attribution: {enabled: true}}
                live_store: {wal: {path: "%1$s/live"}, shutdown_marker_dir: "%1$s/markers"}
                storage: {trace: {backend: local, local: {path: "%1$s/blocks"}}}
                overrides:
                  per_tenant_override_config: "%1$s/runtime.yaml"
                  user_configurable_overrides:
                    enabled: true
                    api: {check_for_conflicting_runtime_overrides: true}
                """
                        .formatted(folder);
        tempo = TempoProcess.start(ServerConfigLoader.loadYaml("test.yaml", yaml));
    }

    private void restart() throws Exception {
        tempo.close();
        start();
    }

    private HttpResponse<String> call(String method, String path, String json, String... headers)
            throws IOException, InterruptedException {
        int port = path.equals("/v1/traces") ? tempo.otlpHttpPort() : tempo.httpPort();
        HttpRequest.Builder request =
                HttpRequest.newBuilder(URI.create("http://localhost:" + port + path))
                        .method(
                                method,
                                HttpRequest.BodyPublishers.ofString(json.replace('\'', '"')))
                        .header("Content-Type", "application/json")
                        .header("Accept", "application/json")
                        .header("X-Scope-OrgID", "shop");
        for (int i = 0; i < headers.length; i += 2) {
            request.setHeader(headers[i], headers[i + 1]);
        }
        return client.send(request.build(), HttpResponse.BodyHandlers.ofString());
    }

    private int status(String method, String path, String json, String... headers)
            throws IOException, InterruptedException {
        return call(method, path, json, headers).statusCode();
    }

    private String get(String path) throws IOException, InterruptedException {
        return call("GET", path, "").body().replace('"', '\'');
    }

    private static String etag(HttpResponse<String> response) {
        assertThat(response.statusCode()).as(response.body()).isEqualTo(200);
        return response.headers().firstValue("ETag").orElseThrow();
    }

    @Test
    void documentsAreVersionedAndChecked() throws Exception {
        start();
        String document = "{'metrics_generator': {'collection_interval': '30s'}}";
        assertThat(status("GET", API, "")).isEqualTo(404);
        assertThat(status("POST", API, document)).isEqualTo(428);
        String first = etag(call("POST", API, document, "If-Match", "0"));
        assertThat(status("POST", API, document, "If-Match", "0")).isEqualTo(412);
        assertThat(etag(call("GET", API, ""))).isEqualTo(first);
        assertThat(get(API))
                .isEqualTo(
                        "{'metrics_generator':{'collection_interval':'30s','processor':"
                                + "{'service_graphs':{},'span_metrics':{},'host_info':{}}},"
                                + "'cost_attribution':{}}");
        assertThat(get(API + "?scope=merged"))
                .contains("'collection_interval':'30s'", "'native_histogram_bucket_factor':1.1");
        assertThat(status("GET", API + "?scope=x", "")).isEqualTo(400);
        assertThat(status("GET", API, "", "X-Scope-OrgID", "bank")).isEqualTo(404);

        for (String wrong :
                List.of(
                        "{'forwarders': ['x']}",
                        "{'metrics_generator': {'processors': ['x']}}",
                        "{'metrics_generator': {'processor': {'span_metrics': {'filter_policies':"
                                + " [{'include': {'match_type': 'regex', 'attributes':"
                                + " [{'key': 'span.a', 'value': '('}]}}]}}}}")) {
            assertThat(status("PATCH", API, wrong)).as(wrong).isEqualTo(400);
        }
        String second = etag(call("PATCH", API, document.replace("'30s'", "null")));
        assertThat(get(API)).doesNotContain("collection_interval");
        assertThat(status("DELETE", API, "", "If-Match", first)).isEqualTo(412);
        assertThat(status("DELETE", API, "", "If-Match", second)).isEqualTo(200);
        assertThat(status("GET", API, "")).isEqualTo(404);
        assertThat(status("POST", API, document, "If-Match", "0")).isEqualTo(200);

        assertThat(call("PATCH", API, document, "X-Scope-OrgID", "bank").body())
                .contains("set metrics_generator.disable_collection;");
        String skip = API + "?skip-conflicting-overrides-check=true";
        assertThat(status("PATCH", skip, document, "X-Scope-OrgID", "bank")).isEqualTo(200);
        assertThat(get("/status/overrides"))
                .contains(
                        "{'name':'bank','has_runtime_overrides':true,'has_user_configurable_overrides':true}",
                        "{'name':'shop','has_runtime_overrides':false,");
        assertThat(get("/status/overrides/shop"))
                .contains("30s", "rate_limit_bytes: 30000000", "overrides.defaults");
    }

    @Test
    void changesApplyWithoutARestartAndSurviveOne() throws Exception {
        start();
        etag(
                call(
                        "PATCH",
                        API,
                        "{'cost_attribution': {'dimensions': {'service.name': 'service'}},"
                                + " 'metrics_generator': {'processors': ['span-metrics']}}"));
        sendAndCount();
        assertThat(status("POST", INSTANCE, "")).isEqualTo(409);
        assertThat(get(PARTITION)).isEqualTo("{'timestamp':0,'state':'PartitionActive'}");
        String inactive = call("POST", PARTITION, "").body();
        assertThat(inactive).contains("PartitionInactive").doesNotContain(":0,");

        restart();
        sendAndCount();
        assertThat(call("POST", PARTITION, "").body()).isEqualTo(inactive);
        assertThat(status("POST", INSTANCE, "")).isEqualTo(204);
        assertThat(status("DELETE", INSTANCE, "")).isEqualTo(204);
        assertThat(get(INSTANCE)).isEqualTo("unset\n");
        assertThat(status("POST", INSTANCE, "")).isEqualTo(204);
        assertThat(get(INSTANCE)).isEqualTo("set\n");

        restart();
        assertThat(get(INSTANCE)).isEqualTo("unset\n");
        assertThat(get(PARTITION)).contains("PartitionActive");
    }

    @Test
    void onlyATenantItselfIsToldOfItsRateLimit() throws Exception {
        start();
        String refusals = "/api/status/refusals";
        Eventually.until(
                "spans are refused",
                () -> status("POST", "/v1/traces", span(), "X-Scope-OrgID", "small") == 429);

        Eventually.passes(
                "the tenant is told",
                () ->
                        assertThat(call("GET", refusals, "", "X-Scope-OrgID", "small").body())
                                .contains("\"service\":\"cart\"", "limit of 10 bytes per second")
                                .doesNotContain("again"));
        String header = "x-tempo-refused-until";
        assertThat(
                        call("GET", "/api/search", "", "X-Scope-OrgID", "small")
                                .headers()
                                .firstValue(header))
                .isPresent();
        assertThat(call("GET", "/api/search", "").headers().firstValue(header)).isEmpty();
        assertThat(get(refusals).strip()).isEqualTo("{'refusals':[]}");
        assertThat(status("GET", refusals, "", "X-Scope-OrgID", "")).isEqualTo(401);
    }

    /** Each call returns another span, since a retry is not counted as usage. */
    private String span() {
        return """
        {'resourceSpans': [{
          'resource': {'attributes': [{'key': 'service.name', 'value': {'stringValue': 'cart'}}]},
          'scopeSpans': [{'spans': [{
            'traceId': '0af7651916cd43dd8448eb211c80319c', 'spanId': '%2$016x',
            'startTimeUnixNano': '%1$d000000000', 'endTimeUnixNano': '%1$d500000000'}]}]}]}
        """
                .formatted(Instant.now().getEpochSecond(), ++sentSpans);
    }

    private void sendAndCount() throws Exception {
        String span = span();
        Eventually.until("spans are accepted", () -> status("POST", "/v1/traces", span) == 200);
        assertThat(get("/usage_metrics"))
                .containsPattern(
                        "_total\\{service='cart',tenant='shop',tracker='cost-attribution'} [1-9]");
        Eventually.passes(
                "span metrics are made",
                () ->
                        assertThat(get("/generator/metrics"))
                                .contains("traces_spanmetrics_calls_total{"));
    }
}
