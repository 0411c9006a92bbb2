package io.tempo.integration.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;

import io.tempo.core.json.Json;
import io.tempo.core.testing.Checkout;
import io.tempo.core.testing.ChildJvm;
import io.tempo.core.testing.Eventually;
import io.tempo.core.testing.FixedPorts;
import io.tempo.core.testing.FullSuite;
import io.tempo.core.testing.PrometheusServer;
import io.tempo.core.testing.S3TestServer;
import io.tempo.core.testing.SharedBroker;
import io.tempo.integration.MainProcess;
import io.tempo.integration.TempoClient;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.ResourceLock;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.snakeyaml.engine.v2.api.LoadSettings;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Renders {@code docker/helm}, and runs a process for each pod with the rendered arguments and
 * configuration. Ports of the loopback address stand for the pods' addresses, folders for volumes.
 */
@ResourceLock(SharedBroker.LOCK)
@FullSuite
class HelmChartTest {

    private static final String PEERS = "mode: peers\nconfig: {storage: {trace: {backend: s3}}}\n";

    @TempDir private Path folder;

    /** By kind and name: {@code Service/t}. */
    private final Map<String, JsonNode> objects = new LinkedHashMap<>();

    private final List<Pod> pods = new ArrayList<>();
    private final Map<Pod, ChildJvm> processes = new LinkedHashMap<>();

    private Path chart = Checkout.find("docker/helm/Chart.yaml").orElseThrow().getParent();

    private record Pod(String name, JsonNode template, int http, int grpc, int otlp) {}

    @BeforeAll
    static void needsHelm() {
        Assumptions.assumeTrue(PrometheusServer.isInstalled("helm"), "needs .ci/install-helm");
    }

    @AfterEach
    void stop() {
        processes.values().forEach(ChildJvm::kill);
    }

    @ParameterizedTest
    @CsvSource({"single, 1", "peers, 2", "components, 9"})
    void aSpanGetsFromOneServiceToTheOther(String mode, int podCount) throws Exception {
        render(mode.equals("single") ? "" : valuesWithServers(mode));
        assertThat(pods).hasSize(podCount);
        for (Pod pod : pods) {
            processes.put(pod, start(pod));
        }
        processes.forEach(HelmChartTest::awaitProbes);
        try (TempoClient client =
                new TempoClient(behind("t").getFirst().http, behind("t-otlp").getLast().otlp)) {
            byte[] span =
                    """
                    {"resourceSpans": [{"scopeSpans": [{"spans": [{"traceId": "%1$032x", "spanId": "%1$016x",
                      "startTimeUnixNano": "%1$d000000000", "endTimeUnixNano": "%1$d000000001"}]}]}]}
                    """
                            .formatted(Instant.now().getEpochSecond() - 120)
                            .getBytes(StandardCharsets.UTF_8);
            Eventually.until(
                    "it is accepted",
                    () -> client.post("/v1/traces", "application/json", span).statusCode() == 200);
            Eventually.passes("it is found", () -> assertThat(client.count("{}")).isPositive());
            assertThat(client.get("/ui/").statusCode()).isEqualTo(200);
        }
    }

    @Test
    void optionalObjectsAreRendered() throws Exception {
        render(
                "{ingress: {host: a.example}, secretFiles: [tokens], monitoring: {podMonitor: true,"
                        + " alerts: true, dashboard: true}}");
        assertThat(objects).containsKeys("PodMonitor/t", "PodDisruptionBudget/t-all");
        assertThat(behind(objects.get("Ingress/t").findValue("service").get("name").asText()))
                .isEqualTo(pods);
        assertThat(objects.get("PrometheusRule/t").findValuesAsText("alert"))
                .contains("TempoRecordsLost");
        assertThat(objects.get("ConfigMap/t-dashboard").at("/data/tempo.json").asText())
                .contains("tempo-overview");
        assertThat(pods.getFirst().template.findValuesAsText("secretName"))
                .containsExactly("tokens");
    }

    @Test
    void keptConfigurationsDoNotLeaveArgoCdOutOfSync() throws Exception {
        render("");
        String name = pods.getFirst().template.findValue("configMap").get("name").asText();
        assertThat(objects.get("ConfigMap/" + name).at("/metadata/annotations").toString())
                .contains("Prune=false", "compare-options\":\"IgnoreExtraneous");
    }

    private void renderComponents(String components) throws Exception {
        render(
                "{mode: components, config: {storage: {trace: {backend: s3}}, ingest: {kafka: {address: 'kafka:9092'}}}, components: {%s}}"
                        .formatted(components));
    }

    @Test
    void aDrainEvictsNoLiveStoreWhileAllAreUnready() throws Exception {
        String policy = "/spec/unhealthyPodEvictionPolicy";
        renderComponents("");
        assertThat(objects.get("PodDisruptionBudget/t-live-store").at(policy).asText())
                .isEqualTo("IfHealthyBudget");
        assertThat(objects.get("PodDisruptionBudget/t-querier").at(policy).asText())
                .isEqualTo("AlwaysAllow");
    }

    @Test
    void aZoneRestartsTogetherOnlyWhileAnotherAnswers() throws Exception {
        String together = "/spec/updateStrategy/rollingUpdate/maxUnavailable";
        renderComponents("");
        assertThat(objects.get("StatefulSet/t-live-store-zone-a").at(together).asText()).isEmpty();
        assertThat(config(pods.getFirst()))
                .contains(
                        "remove_owner_on_shutdown: false",
                        "session_timeout: 5m",
                        "instance_addr: ${POD_NAME}.t-live-store");

        renderComponents("live-store-zone-b: {hold: true}");
        assertThat(objects.get("StatefulSet/t-live-store-zone-a").at(together).asText())
                .isEqualTo("100%");
        assertThat(objects.get("StatefulSet/t-live-store-zone-a").at("/spec/serviceName").asText())
                .isEqualTo("t-live-store");

        renderComponents("live-store-zone-b: {hold: true, replicas: 0}");
        assertThat(objects.get("StatefulSet/t-live-store-zone-a").at(together).asText()).isEmpty();
        assertThat(config(pods.getFirst())).doesNotContain("session_timeout");
    }

    @Test
    void anAutoscalerOwnsTheReplicas() throws Exception {
        renderComponents("querier: {autoscaled: true}");

        assertThat(objects.get("Deployment/t-querier").get("spec").has("replicas")).isFalse();
        assertThat(objects.get("Deployment/t-distributor").at("/spec/replicas").asInt())
                .isEqualTo(2);
    }

    @Test
    void liveStoresShrinkInOneZoneAtATime() throws Exception {
        assertThatThrownBy(() -> renderComponents("live-store-zone-a: {autoscaled: true}"))
                .hasMessageContaining("cannot be autoscaled");
        renderComponents("live-store-zone-a: {autoscaled: true}, live-store-zone-b: {replicas: 0}");
        renderComponents("live-store-zone-a: {replicas: 2}, live-store-zone-b: {replicas: 2}");
        installed(
                Map.of(
                        "config",
                        objects.get("ConfigMap/t"),
                        "zones",
                        Map.of(
                                "live-store-zone-a",
                                objects.get("StatefulSet/t-live-store-zone-a"),
                                "live-store-zone-b",
                                objects.get("StatefulSet/t-live-store-zone-b"))));

        assertThatThrownBy(() -> renderComponents(""))
                .hasMessageContainingAll(
                        "all zones", "lower only components.live-store-zone-a.replicas");
        assertThatThrownBy(() -> renderComponents("live-store-zone-b: null"))
                .hasMessageContaining("removes live-stores from all zones");
        renderComponents("live-store-zone-b: {replicas: 2}");
        assertThat(objects.get("StatefulSet/t-live-store-zone-a").at("/spec/replicas").asInt())
                .isOne();
    }

    @Test
    void resourcesFitCompaction() throws Exception {
        render("single: {cpuLimit: 2}");

        JsonNode resources = pods.getFirst().template.findValue("resources");
        assertThat(resources.at("/requests/ephemeral-storage").asText()).isEqualTo("4Gi");
        assertThat(resources.at("/limits/cpu").asText()).isEqualTo("2");
    }

    @Test
    void aModeSaysWhatItLacks() {
        assertThatThrownBy(() -> render("mode: peers")).hasMessageContaining("needs a bucket");
        assertThatThrownBy(() -> render("mode: all"))
                .hasMessageContaining("expected single, peers");
        assertThatThrownBy(() ->
                        render(
                                "{mode: components, config: {storage: {trace: {backend:"
                                        + " s3}}}}"))
                .hasMessageContaining("needs config.ingest.kafka.address");
    }

    @Test
    void replicasWithVolumesKeepTheirLogInTheBucketUnlessToldOtherwise() throws Exception {
        String peers = "{mode: peers, config: {storage: {trace: {backend: s3}}, peers: {%s}}}";
        render(peers.formatted(""));
        assertThat(config(pods.getFirst())).contains("log: bucket");
        render(peers.formatted("log: local"));
        assertThat(config(pods.getFirst())).contains("log: local");
    }

    @Test
    void thePodMonitorNeedsATokenIfTheMetricsDo() throws Exception {
        String values = "{monitoring: {podMonitor: true, tokenSecret: '%s'}, config: {%s}}";
        String tenants = "multitenancy_enabled: true, auth: {tokens_file: t}";
        for (String config : List.of(tenants, "auth: {tokens_file: t, protect_metrics: true}")) {
            assertThatThrownBy(() -> render(values.formatted("", config)))
                    .hasMessageContaining("needs monitoring.tokenSecret");
        }
        render(values.formatted("secret", tenants));
        assertThat(objects.get("PodMonitor/t").findValues("authorization")).hasSize(2);
        for (String config :
                List.of(
                        "multitenancy_enabled: true",
                        "auth: {tokens_file: t}",
                        "multitenancy_enabled: true, auth: {tokens_file: t, protect_metrics:"
                                + " false}")) {
            render(values.formatted("", config));
            assertThat(objects).containsKey("PodMonitor/t");
        }
    }

    @Test
    void theBlocksAreLimitedByTheVolume() throws Exception {
        render("");
        assertThat(config(pods.getFirst())).contains("max_bytes: 14336MiB");
        render("config: {backend_worker: {compaction: {max_bytes: 0}}}");
        assertThat(config(pods.getFirst())).contains("max_bytes: 0");
        installed(
                Map.of("claim", Map.of("status", Map.of("capacity", Map.of("storage", "100Gi")))));
        render("");
        assertThat(config(pods.getFirst())).contains("max_bytes: 71680MiB");
    }

    @Test
    void anUpgradeThatWouldDoHarmIsRefusedWithItsSteps() throws Exception {
        render("");
        installRendered();

        assertThatThrownBy(() -> render(PEERS))
                .hasMessageContainingAll(
                        "--replicas=0", "copy the blocks", "confirmChange=peers/s3");
        assertThatThrownBy(() -> render("persistence: {size: 40Gi}"))
                .hasMessageContaining("--cascade=orphan");
        assertThatThrownBy(() -> render("persistance: {size: 40Gi}"))
                .hasMessageContaining("persistance");
        render(PEERS + "confirmChange: peers/s3");
        assertThat(pods).hasSize(3);
    }

    @Test
    void theJobBeforeAnUpgradeFindsAMisspeltKey() throws Exception {
        for (String key : List.of("log_level", "log_levl")) {
            render("config: {server: {%s: warn}}".formatted(key));
            Pod job = new Pod(key, objects.get("Job/t-verify").at("/spec/template"), 0, 0, 0);
            try (ChildJvm process = start(job)) {
                assertThat(process.awaitEnd())
                        .as(process.output())
                        .isEqualTo(key.equals("log_level") ? 0 : 1);
            }
        }
    }

    @Test
    void eachWorkloadWithPodsIsVerifiedWithItsOwnSettings() throws Exception {
        renderComponents(
                """
                distributor: {cpuLimit: 2, env: [{name: CERT, value: a.pem}]},
                querier: {replicas: 0, autoscaled: true, cpu: 10m, cpuLimit: 50m},
                metrics-generator: {replicas: 0}
                """);

        assertThat(objects.keySet()).filteredOn(name -> name.startsWith("Job/")).hasSize(8);
        assertThat(objects).doesNotContainKey("Job/t-verify-metrics-generator");
        JsonNode distributor = objects.get("Job/t-verify-distributor");
        assertThat(distributor.findValue("args").toString())
                .contains("-target=distributor", "-config.verify");
        assertThat(distributor.findValue("env").findValuesAsText("name")).contains("CERT");
        assertThat(distributor.findValue("limits").get("cpu").asText()).isEqualTo("2");
        assertThat(objects.get("Job/t-verify-querier").findValuesAsText("cpu"))
                .containsExactly("50m", "50m");
    }

    @Test
    void aCpuLimitBelowTheRequestIsRefused() throws Exception {
        assertThatThrownBy(() -> render("single: {cpuLimit: 500m}"))
                .hasMessageContaining("has cpu 1, which is more than its cpuLimit 500m");
        render("single: {cpu: 500m, cpuLimit: 0.5}");
        assertThat(pods).hasSize(1);
    }

    @Test
    void aLiveStoreIsNotReadyWhileItsOldAddressMayBeCached() throws Exception {
        renderComponents("");

        JsonNode probe = objects.get("StatefulSet/t-live-store-zone-b").findValue("readinessProbe");
        assertThat(probe.path("initialDelaySeconds").asInt()).isGreaterThan(30);
        assertThat(objects.get("Deployment/t-querier").findValues("initialDelaySeconds")).isEmpty();
    }

    @Test
    void thePodMonitorUsesTlsIfTheServerDoes() throws Exception {
        render("monitoring: {podMonitor: true}");
        assertThat(objects.get("PodMonitor/t").findValues("scheme")).isEmpty();

        String tls = "config: {server: {http_tls_config: {cert_file: a, key_file: b}}}\n";
        render(tls + "monitoring: {podMonitor: true}");
        assertThat(objects.get("PodMonitor/t").findValuesAsText("scheme"))
                .containsExactly("https", "https");
        assertThat(objects.get("PodMonitor/t").findValues("insecureSkipVerify")).hasSize(2);

        render(tls + "monitoring: {podMonitor: true, tokenSecret: s, tlsConfig: {serverName: a}}");
        assertThat(objects.get("PodMonitor/t").findValuesAsText("serverName"))
                .containsExactly("a", "a");
        assertThat(objects.get("PodMonitor/t").findValues("insecureSkipVerify")).isEmpty();
        assertThat(objects.get("PodMonitor/t").findValues("authorization")).hasSize(2);
    }

    @Test
    void aRevisionHasTheConfigurationsOfEarlierOnes() throws Exception {
        render("");
        Pod earlier = pods.getFirst();
        String text = config(earlier);
        String name = earlier.template.findValue("configMap").get("name").asText();
        installed(
                Map.of(),
                List.of(
                        configMap(name, "t", text),
                        configMap("t-0123456789", "other", text),
                        configMap("t-dashboard", "t", text)));

        render("config: {server: {log_level: warn}}");

        assertThat(config(earlier)).isEqualTo(text);
        assertThat(config(pods.getFirst())).contains("log_level: warn");
        assertThat(objects).doesNotContainKeys("ConfigMap/t-0123456789", "ConfigMap/t-dashboard");
    }

    private static Map<String, ?> configMap(String name, String release, String text) {
        return Map.of(
                "metadata",
                Map.of("name", name, "annotations", Map.of("meta.helm.sh/release-name", release)),
                "data",
                Map.of("tempo.yaml", text));
    }

    @Test
    void everyChangeOfTheVolumesIsRefusedWithItsSteps() throws Exception {
        render(PEERS);
        installRendered();

        assertThatThrownBy(() -> render(PEERS + "persistence: {enabled: false}"))
                .hasMessageContainingAll("enabled to false", "--cascade=orphan", "keep the claims");
        assertThatThrownBy(() -> render(PEERS + "persistence: {storageClass: fast}"))
                .hasMessageContainingAll("storageClass from \"\" to \"fast\"", "--cascade=orphan");
        assertThatThrownBy(() -> render(PEERS + "persistence: {size: 10Gi}"))
                .hasMessageContaining("--cascade=orphan")
                .hasMessageNotContaining("patch pvc");
        render(PEERS + "persistence: {size: 20480Mi}");
    }

    @Test
    void aChangeOfModeAndVolumesNamesAllStepsAtOnce() throws Exception {
        render("");
        installRendered();
        String peers = PEERS + "persistence: {enabled: false}\n";

        assertThatThrownBy(() -> render(peers))
                .hasMessageMatching(
                        "(?s).*--replicas=0.*copy the blocks.*delete statefulset.*confirmChange.*");
        assertThatThrownBy(() -> render(peers + "confirmChange: peers/s3"))
                .hasMessageContaining("delete statefulset");
    }

    @Test
    void blocksOfAPodWithoutAVolumeAreCopiedBeforeItStops() throws Exception {
        render("persistence: {enabled: false}");
        installRendered();

        assertThatThrownBy(() -> render(PEERS))
                .hasMessageMatching("(?s).*stop the senders.* cp t-all-0:.*--replicas=0.*");
        assertThatThrownBy(() -> render(""))
                .hasMessageMatching("(?s).* cp t-all-0:.*delete pod t-all-0.*restore the blocks.*");
    }

    @Test
    void theFormerValuesInstallAfterAnUpgradeThatFailedHalfway() throws Exception {
        render(PEERS);
        JsonNode recorded = objects.get("ConfigMap/t");
        render("");
        Map<String, ?> mounted = Map.of("data", Map.of("tempo.yaml", config(pods.getFirst())));
        JsonNode workload = objects.get("StatefulSet/t-all");
        installed(Map.of("config", recorded, "mounted", List.of(mounted), "workload", workload));

        render("");
        assertThat(pods).hasSize(1);
        assertThatThrownBy(() -> render(PEERS)).hasMessageContaining("single/local to peers/s3");
    }

    @Test
    void podsAndPortsFollowTheValues() throws Exception {
        render(
                """
                podSecurityContext: {fsGroup: null}
                defaults: {memory: 3Gi, podLabels: {team: shop}}
                config: {distributor: {receivers: {zipkin: {endpoint: "0.0.0.0:9411"}}}}
                """);

        JsonNode pod = pods.getFirst().template;
        assertThat(pod.findValues("fsGroup")).isEmpty();
        assertThat(pod.findValuesAsText("memory")).containsOnly("3Gi");
        assertThat(pod.at("/metadata/labels/team").asText()).isEqualTo("shop");
        for (String object : List.of("Service/t-otlp", "NetworkPolicy/t")) {
            assertThat(objects.get(object).findValuesAsText("port"))
                    .contains("4317", "4318", "9411");
        }
    }

    private void installRendered() throws IOException {
        installed(
                Map.of(
                        "config",
                        objects.get("ConfigMap/t"),
                        "workload",
                        objects.get("StatefulSet/t-all")));
    }

    private void installed(Map<String, ?> found) throws IOException {
        installed(found, List.of());
    }

    /** Continues with a copy of the chart that finds these objects in place of a cluster's. */
    private void installed(Map<String, ?> found, List<?> configMaps) throws IOException {
        Path copy = folder.resolve("chart");
        try (Stream<Path> files = Files.walk(chart)) {
            for (Path file : files.toList()) {
                Files.copy(file, copy.resolve(chart.relativize(file)));
            }
        }
        Files.writeString(
                copy.resolve("templates/_installed.tpl"),
                """
                {{ define `tempo.installed` }} %s {{ end }}
                {{ define `tempo.installedConfigMaps` }} %s {{ end }}
                """
                        .formatted(
                                Json.MAPPER.writeValueAsString(found),
                                Json.MAPPER.writeValueAsString(configMaps)));
        chart = copy;
    }

    private String config(Pod pod) {
        return objects.get("ConfigMap/" + pod.template.findValue("configMap").get("name").asText())
                .at("/data/tempo.yaml")
                .asText();
    }

    private static String valuesWithServers(String mode) throws IOException {
        S3TestServer s3 = S3TestServer.shared();
        return """
        mode: %s
        peers: {replicas: 2}
        components: {distributor: {replicas: 1}, query-frontend: {replicas: 1}, querier: {replicas: 1}}
        config:
          ingest: {kafka: {address: '%s', topic: helm, consumer_group: helm}}
          overrides: {defaults: {ingestion: {rate_limit_bytes: 100000000}}}
          storage:
            trace:
              backend: s3
              s3: {bucket: %s, endpoint: '127.0.0.1:%d', insecure: true, access_key: '${KEY}', secret_key: '${SECRET}'}
        """
                .formatted(mode, SharedBroker.get().address(), s3.newBucket(), s3.port());
    }

    private void render(String values) throws IOException, InterruptedException {
        objects.clear();
        pods.clear();
        Path file = Files.writeString(folder.resolve("values.yaml"), values);
        Path errors = folder.resolve("errors");
        Process helm =
                new ProcessBuilder("helm", "template", "t", chart.toString(), "--values=" + file)
                        .redirectError(errors.toFile())
                        .start();
        var yaml = new org.snakeyaml.engine.v2.api.Load(LoadSettings.builder().build());
        for (Object document : yaml.loadAllFromInputStream(helm.getInputStream())) {
            JsonNode object = Json.MAPPER.valueToTree(document);
            String name = object.at("/metadata/name").asText();
            objects.put(object.path("kind").asText() + "/" + name, object);
            for (int i = 0; i < object.at("/spec/replicas").asInt(); i++) {
                pods.add(
                        new Pod(
                                name + "-" + i,
                                object.at("/spec/template"),
                                FixedPorts.next(),
                                FixedPorts.next(),
                                FixedPorts.next()));
            }
        }
        if (helm.waitFor() != 0) {
            throw new IOException(Files.readString(errors));
        }
    }

    private List<Pod> behind(String service) {
        JsonNode selector = objects.get("Service/" + service).at("/spec/selector");
        return pods.stream()
                .filter(pod ->
                        pod.template
                                .at("/metadata/labels")
                                .properties()
                                .containsAll(selector.properties()))
                .toList();
    }

    private ChildJvm start(Pod pod) throws IOException {
        Path own = Files.createDirectory(folder.resolve(pod.name));
        String config =
                Pattern.compile("([\\w-]+):9095")
                        .matcher(config(pod))
                        .replaceAll(
                                service -> "127.0.0.1:" + behind(service.group(1)).getFirst().grpc)
                        .replace("port: 3200\n", "port: " + pod.http + "\n")
                        .replace("port: 9095\n", "port: " + pod.grpc + "\n")
                        .replace("${POD_NAME}.t-live-store", "127.0.0.1")
                        .replace("0.0.0.0:4317", "127.0.0.1:0")
                        .replace("0.0.0.0:4318", "127.0.0.1:" + pod.otlp)
                        .replace("/var/tempo", own.toString());
        Files.writeString(own.resolve("tempo.yaml"), config);
        List<String> arguments = new ArrayList<>();
        pod.template
                .findValue("args")
                .forEach(arg -> arguments.add(arg.asText().replace("/etc/tempo", own.toString())));
        arguments.add("-server.http-listen-address=127.0.0.1");
        arguments.add("-server.grpc-listen-address=127.0.0.1");
        arguments.add("-live-store.wal.path=" + own.resolve("live"));
        arguments.add("-live-store.shutdown_marker_dir=" + own.resolve("markers"));
        return MainProcess.command(arguments.toArray(String[]::new))
                .environment(
                        Map.of(
                                "POD_NAME",
                                pod.name,
                                "KEY",
                                S3TestServer.ACCESS_KEY,
                                "SECRET",
                                S3TestServer.SECRET_KEY))
                .start(own.resolve("log"));
    }

    private static void awaitProbes(Pod pod, ChildJvm process) {
        try (TempoClient client = new TempoClient(pod.http, 0)) {
            for (JsonNode probe : pod.template.findValues("httpGet")) {
                String path = probe.get("path").asText();
                process.passes(
                        pod.name + " answers " + path,
                        () -> assertThat(client.get(path).statusCode()).isEqualTo(200));
            }
        }
    }
}
