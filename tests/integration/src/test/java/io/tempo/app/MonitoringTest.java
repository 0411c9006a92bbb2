package io.tempo.app;

import static org.assertj.core.api.Assertions.assertThat;

import io.tempo.app.config.ServerConfigLoader;
import io.tempo.app.process.TempoProcess;
import io.tempo.core.config.Target;
import io.tempo.core.config.schema.YamlDocument;
import io.tempo.core.config.schema.YamlNode;
import io.tempo.core.testing.Checkout;
import io.tempo.core.testing.Eventually;
import io.tempo.core.testing.FullSuite;
import io.tempo.core.testing.Golden;
import io.tempo.core.testing.PrometheusServer;
import io.tempo.core.testing.S3TestServer;
import io.tempo.core.testing.SharedBroker;
import io.tempo.integration.DistributedConfig;
import io.tempo.integration.TempoClient;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.ResourceLock;

import java.io.IOException;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * A real Prometheus scrapes a cluster and runs every expression of {@code docker/helm/monitoring/}.
 */
@Timeout(600)
final class MonitoringTest {

    private static final Path ALERTS =
            Checkout.find("docker/helm/monitoring/alerts.yaml").orElseThrow();
    private static final Path RESOURCES = Path.of("src", "test", "resources", "monitoring");
    private static final Pattern METRIC = Pattern.compile("\\b(tempo|tempodb|jvm|process)_\\w+");
    private static final Pattern HELP =
            Pattern.compile("# HELP ((tempo|tempodb|go|prometheus)_\\w+) ?(.*)");

    /** Components over Kafka have no such series; {@code PeersTest} checks their names. */
    private static final String PEERS = "tempo_peers_";

    /** Series that need a failure or a feature that this cluster does not have. */
    private static final Set<String> ABSENT =
            Set.of(
                    "tempo_disk_used_ratio",
                    "tempo_distributor_records_dropped_total",
                    "tempodb_blocklist_poll_errors_total",
                    "tempo_auth_tokens_last_reload_successful");

    @TempDir private Path folder;

    private final Map<Target, TempoProcess> processes = new EnumMap<>(Target.class);

    @AfterEach
    void stop() {
        processes.values().parallelStream().forEach(TempoProcess::close);
    }

    private static List<YamlNode.Mapping> rules() throws IOException {
        YamlNode groups = YamlDocument.parse("alerts", Files.readString(ALERTS)).get("groups");
        return items(groups).flatMap(group -> items(group.get("rules"))).toList();
    }

    private static Stream<YamlNode.Mapping> items(YamlNode list) {
        return ((YamlNode.Sequence) list).items().stream().map(YamlNode.Mapping.class::cast);
    }

    private static List<String> texts(String key) throws IOException {
        return rules().stream().map(rule -> ((YamlNode.Scalar) rule.get(key)).text()).toList();
    }

    private static List<String> panels() throws IOException {
        return Golden.parse(Files.readString(ALERTS.resolveSibling("dashboard.json")))
                .findValuesAsText("expr")
                .stream()
                .map(expr -> expr.replace("$job", "tempo").replace("$__rate_interval", "5m"))
                .toList();
    }

    @Test
    void theManualHasALineForEachAlert() throws IOException {
        String manual =
                Files.readString(Checkout.find("docs/operations.md").orElseThrow())
                        + Files.readString(Checkout.find("docs/kafka.md").orElseThrow());
        assertThat(Pattern.compile("\\| `(Tempo\\w+)` \\|").matcher(manual).results())
                .extracting(row -> row.group(1))
                .containsExactlyInAnyOrderElementsOf(texts("alert"));
    }

    @Test
    void promtoolAcceptsTheRulesAndSeesThemFire() throws Exception {
        Assumptions.assumeTrue(
                PrometheusServer.isInstalled("promtool"), "needs .ci/install-prometheus");
        promtool("check", ALERTS);
        promtool("test", RESOURCES.resolve("alerts-test.yaml"));
    }

    private static void promtool(String command, Path file) throws Exception {
        Process process =
                new ProcessBuilder("promtool", command, "rules", file.toString())
                        .redirectErrorStream(true)
                        .start();
        String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertThat(process.waitFor()).as(output).isZero();
    }

    @Test
    @ResourceLock(SharedBroker.LOCK)
    @FullSuite
    void aClusterHasTheMetricsOfTemposDashboardsAndOfOurs() throws Exception {
        startCluster();
        List<String> targets =
                processes.values().stream().map(p -> "'127.0.0.1:" + p.httpPort() + "'").toList();
        String scraping =
                "scrape_configs: [{job_name: tempo, scrape_interval: 2s, static_configs: [{targets:"
                        + " %s}]}]".formatted(targets);
        try (PrometheusServer prometheus =
                        PrometheusServer.start(
                                Files.createDirectory(folder.resolve("prometheus")), scraping);
                TempoClient client =
                        new TempoClient(
                                processes.get(Target.QUERY_FRONTEND).httpPort(),
                                processes.get(Target.DISTRIBUTOR).otlpHttpPort())) {
            work(client, prometheus);

            Set<String> expected = new TreeSet<>();
            Files.readAllLines(RESOURCES.resolve("tempo-metrics.txt")).stream()
                    .filter(line -> !line.startsWith("#"))
                    .forEach(expected::add);
            METRIC.matcher(texts("expr") + " " + panels())
                    .results()
                    .forEach(name -> expected.add(name.group()));
            expected.removeAll(ABSENT);
            expected.removeIf(name -> name.startsWith(PEERS));
            Eventually.passes(
                    "all series are scraped",
                    () -> {
                        prometheus
                                .query("count by (__name__) ({job='tempo'})")
                                .forEach(sample -> expected.remove(sample.label("__name__")));
                        assertThat(expected).isEmpty();
                    });
            for (String panel : panels()) {
                Eventually.until(
                        panel, () -> !prometheus.query(panel).isEmpty() || panel.contains(PEERS));
            }
            // The last requests may not have been scraped yet, and a late scrape hides all series.
            Eventually.passes("the expected alerts fire", () -> checkAlerts(prometheus));
            Eventually.passes("requests and limits are scraped", () -> checkSeries(prometheus));
            for (TempoProcess process : processes.values()) {
                try (TempoClient scraper = new TempoClient(process.httpPort(), 0)) {
                    checkReference(scraper.get("/metrics").body());
                }
            }
        }
    }

    /** Some counters are also exposed under a second name, and each histogram has a maximum. */
    private static void checkReference(String page) throws IOException {
        String reference = Files.readString(Checkout.find("docs/metrics.md").orElseThrow());
        assertThat(HELP.matcher(page).results())
                .filteredOn(help ->
                        Stream.of(
                                        help.group(1),
                                        help.group(1).replaceFirst("_(max|total)$", ""),
                                        help.group(1).replace("_total", "_created_total"))
                                .map(name -> "`%s` | %s |".formatted(name, help.group(3)))
                                .noneMatch(reference::contains))
                .extracting(MatchResult::group)
                .as("metrics that need a line in metric-help.properties")
                .isEmpty();
    }

    private static void checkAlerts(PrometheusServer prometheus) throws IOException {
        List<String> firing = new ArrayList<>();
        for (YamlNode.Mapping rule : rules()) {
            if (!prometheus.query(((YamlNode.Scalar) rule.get("expr")).text()).isEmpty()) {
                firing.add(((YamlNode.Scalar) rule.get("alert")).text());
            }
        }
        assertThat(firing)
                .contains("TempoSpansDiscarded", "TempoAttributesTruncated")
                .doesNotContain("TempoRecordsLost", "TempoOverridesNotLoaded");
    }

    private static void checkSeries(PrometheusServer prometheus) {
        assertThat(prometheus.query("tempo_request_duration_seconds_count"))
                .extracting(s ->
                        s.label("method") + " " + s.label("route") + " " + s.label("status_code"))
                .contains(
                        "GET api_v2_search_tag_tagname_values 200",
                        "GET api_traces_traceid 404",
                        "GET other 404",
                        "GET querier_api_v2_search_tag_tagname_values 200")
                .anyMatch(labels -> labels.matches("gRPC /[\\w.]+/\\w+ success"));
        String retention = "tempo_limits_overrides{user='shop', limit_name='block_retention'}";
        assertThat(prometheus.value("max(" + retention + ")")).isEqualTo(1.728e14);
    }

    /** Spans with a long attribute and an invalid one, in several blocks; queries; a redaction. */
    private void work(TempoClient client, PrometheusServer prometheus) throws Exception {
        // Reaches the distributor through the bucket.
        call(
                client,
                "PATCH",
                "/api/overrides",
                "{'cost_attribution': {'dimensions': {'team': ''}}}");
        AtomicInteger sent = new AtomicInteger();
        Eventually.until(
                "blocks are merged, and cost attribution overflows",
                () -> {
                    String body = spans(sent.incrementAndGet());
                    client.post(
                            "/v1/traces",
                            "application/json",
                            body.getBytes(StandardCharsets.UTF_8));
                    return Stream.of(
                                    "tempodb_compaction_blocks_total",
                                    "tempo_distributor_usage_tracker_errors_total")
                            .noneMatch(
                                    name -> prometheus.query("rate(" + name + "[1m])").isEmpty());
                });
        Eventually.passes(
                "a query is answered", () -> client.json("/api/v2/search/tag/span.team/values"));
        Eventually.until(
                "a trace is known to be absent",
                () -> client.get("/api/traces/ffffffff").statusCode() == 404);
        client.get("/no/such/page");
        call(client, "POST", "/api/redactions", "{'query': '{}', 'dryRun': true}");
    }

    private static String spans(int trace) {
        return """
        {"resourceSpans": [{"scopeSpans": [{"spans": [{"name": "no ids"}, {
          "traceId": "%2$032x", "spanId": "b7ad6b7169203331",
          "attributes": [{"key": "team", "value": {"stringValue": "%2$d%3$s"}}],
          "startTimeUnixNano": "%1$d000000000", "endTimeUnixNano": "%1$d500000000"}]}]}]}
        """
                .formatted(Instant.now().getEpochSecond(), trace, "x".repeat(3000));
    }

    private static void call(TempoClient client, String method, String path, String json)
            throws IOException, InterruptedException {
        var request =
                client.request(path)
                        .method(method, BodyPublishers.ofString(json.replace('\'', '"')));
        var response = client.http().send(request.build(), BodyHandlers.ofString());
        assertThat(response.statusCode()).as(response.body()).isBetween(200, 202);
    }

    private void startCluster() throws Exception {
        S3TestServer s3 = S3TestServer.shared();
        DistributedConfig config =
                new DistributedConfig(folder, SharedBroker.get().address(), s3, s3.newBucket());
        config.environment().put("KAFKA_TOPIC", "monitoring");
        Path runtime =
                Files.writeString(
                        folder.resolve("runtime.yaml"),
                        "overrides: {shop: {compaction: {block_retention: 2d}}}");
        String overrides =
                """
                overrides:
                  per_tenant_override_config: '%s'
                  user_configurable_overrides: {enabled: true, poll_interval: 1s}
                """
                        .formatted(runtime);
        String scheduler =
                """
                backend_scheduler:
                  maintenance_interval: 1s
                  provider: {retention: {interval: 1s}, compaction: {min_cycle_interval: 1s}}
                """;
        for (Target target : EnumSet.complementOf(EnumSet.of(Target.ALL))) {
            if (target == Target.QUERIER) {
                config.frontend("localhost:" + processes.get(Target.QUERY_FRONTEND).grpcPort());
            } else if (target == Target.BACKEND_WORKER) {
                config.scheduler("localhost:" + processes.get(Target.BACKEND_SCHEDULER).grpcPort());
            }
            List<String> arguments =
                    config.arguments(
                            target.text(),
                            overrides,
                            scheduler,
                            "distributor:\n"
                                    + "  max_attribute_bytes: 2048\n"
                                    + "  usage: {cost_attribution: {enabled: true, max_cardinality:"
                                    + " 1}}");
            Path file = Path.of(arguments.get(1).replace("-config.file=", ""));
            Files.writeString(
                    file,
                    Files.readString(file)
                            .replace("cycle_duration: 5m", "cycle_duration: 1s")
                            .replace("blocklist_poll: 1m", "blocklist_poll: 1s")
                            .replace(
                                    "partitions: 6",
                                    "partitions: 1\n    consumer_group: monitoring"));
            processes.put(
                    target,
                    TempoProcess.start(ServerConfigLoader.load(arguments, config.environment())));
        }
    }
}
