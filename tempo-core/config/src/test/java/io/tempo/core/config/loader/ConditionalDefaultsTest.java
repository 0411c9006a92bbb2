package io.tempo.core.config.loader;

import static org.assertj.core.api.Assertions.assertThat;

import io.tempo.core.config.Config;
import io.tempo.core.config.OverrideLimits;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** The defaults that depend on other keys. */
final class ConditionalDefaultsTest {

    private static final String OPEN_RECEIVER =
            "distributor: {receivers: {otlp: {protocols: {http: {endpoint: '0.0.0.0:4318'}}}}}";
    private static final String RECEIVER_FLAG = "-distributor.receivers.otlp.http.endpoint=";

    @TempDir Path folder;

    @ParameterizedTest
    @ValueSource(
            strings = {
                "-log.level=info",
                "-multitenancy.enabled",
                "-auth.tokens-file=tokens.yaml",
                "-target=backend-scheduler",
                RECEIVER_FLAG + "0.0.0.0:4318"
            })
    void addingAFileOnlyTurnsOffMetricsAndLogs(String flag) throws IOException {
        String optIn =
                """
                distributor: {exceptions_from_logs: true}
                overrides: {defaults: {metrics_generator: {processors: [service-graphs, span-metrics]}}}
                """;
        assertThat(load(optIn, flag)).isEqualTo(TestConfigLoader.load(List.of(flag)).config());
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "server: {log_level: info}",
                "auth: {tokens_file: tokens.yaml}",
                "multitenancy_enabled: true",
                "peers: {enabled: false}",
                "distributor: {receivers: {otlp: {protocols: {grpc: }}, zipkin: }}",
                "distributor: {receivers: {jaeger: {protocols: {thrift_compact: }}}}",
                "distributor: {receivers: {zipkin: {endpoint: '127.0.0.1:9411'}}}",
                "distributor: {receivers: {zipkin: {endpoint: '[::1]:9411'}}}",
                "distributor: {receivers: {kafka: {brokers: ['kafka:9092']}}}"
            })
    void singleProcessStaysOnLocalhost(String yaml) throws IOException {
        assertThat(addresses(load(yaml))).containsOnly("localhost");
    }

    @ParameterizedTest
    @CsvSource({
        "-target=all, true",
        "-server.http-listen-address=127.0.0.1, true",
        "-server.http-listen-address=0.0.0.0, false",
        "-server.http-listen-address=localhost.example, false",
        "-server.http-listen-address=192.0.2.1, false",
        "-query-frontend.mcp-server.enabled=false, false"
    })
    void mcpIsOnOnlyOnLocalhost(String flag, boolean isOn) {
        LoadedConfig loaded = TestConfigLoader.load(List.of(flag), Map.of());
        assertThat(loaded.config().queryFrontend().mcpServer().enabled()).isEqualTo(isOn);
        assertThat(loaded.warnings().toString()).doesNotContain("MCP");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                OPEN_RECEIVER,
                "distributor: {receivers: {otlp: {protocols: {grpc: {endpoint: 'tempo:4317'}}}}}",
                "distributor: {receivers: {zipkin: {endpoint: ':9411'}}}",
                "distributor: {receivers: {zipkin: {endpoint: 'localhost.example:9411'}}}",
                "distributor: {receivers: {jaeger: {protocols: {thrift_compact: {endpoint:"
                        + " '[::]:6831'}}}}}",
                "peers: {enabled: true}",
                "target: backend-scheduler"
            })
    void processForOtherMachinesListensOnAllInterfaces(String yaml) throws IOException {
        assertThat(addresses(load(yaml))).containsOnly("");
    }

    /** The gRPC port serves queries too, so it must not stay open when HTTP is restricted. */
    @ParameterizedTest
    @CsvSource({
        "'', localhost, localhost",
        "'', 192.0.2.1, 192.0.2.1",
        "-server.grpc-listen-address=0.0.0.0, localhost, 0.0.0.0",
        "-target=backend-scheduler, localhost, ''"
    })
    void grpcOfAnOpenedSingleProcessFollowsTheHttpAddress(String flag, String http, String grpc)
            throws IOException {
        String yaml = OPEN_RECEIVER + "\nserver: {http_listen_address: " + http + "}";
        Config config = flag.isEmpty() ? load(yaml) : load(yaml, flag);
        assertThat(config.server().grpcListenAddress()).isEqualTo(grpc);
    }

    @Test
    void imageListensOnAllInterfaces() {
        Config config = TestConfigLoader.load(List.of(), Map.of("TEMPO_IN_IMAGE", "true")).config();
        assertThat(addresses(config)).containsOnly("");
    }

    @Test
    void writtenAddressOpensNoOtherListener() throws IOException {
        assertThat(addresses(load("server: {http_listen_address: ''}")))
                .containsExactly("", "localhost", "localhost");
        assertThat(addresses(load(OPEN_RECEIVER, "-server.grpc-listen-address=localhost")))
                .containsExactly("", "localhost", "");
    }

    @Test
    void flagThatClosesTheFilesReceiverClosesTheApi() throws IOException {
        assertThat(addresses(load(OPEN_RECEIVER, RECEIVER_FLAG + "localhost:4318")))
                .containsOnly("localhost");
        assertThat(addresses(load(OPEN_RECEIVER, RECEIVER_FLAG + "0.0.0.0:5000"))).containsOnly("");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            textBlock =
                    """
                    multitenancy_enabled: false |                        | 10000000000 | 10000000000 | 0
                    multitenancy_enabled: false | rate_limit_bytes: 5    | 5           | 30000000    | 0
                    multitenancy_enabled: false | burst_size_bytes: 6    | 10000000000 | 6           | 0
                    multitenancy_enabled: false | max_traces_per_user: 7 | 10000000000 | 10000000000 | 7
                    multitenancy_enabled: true  |                        | 30000000    | 30000000    | 10000
                    auth_enabled: true          |                        | 30000000    | 30000000    | 10000
                    """)
    void onlyTenantsAreLimitedByDefault(
            String tenancy, String written, long rate, long burst, int liveTraces)
            throws IOException {
        String yaml =
                "%s\noverrides: {defaults: {ingestion: {%s}}}"
                        .formatted(tenancy, written == null ? "" : written);
        OverrideLimits.Ingestion limits = load(yaml).overrides().defaults().ingestion();
        assertThat(limits.rateLimitBytes()).isEqualTo(rate);
        assertThat(limits.burstSizeBytes()).isEqualTo(burst);
        assertThat(limits.maxTracesPerUser()).isEqualTo(liveTraces);
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            textBlock =
                    """
                    true  | compaction: {block_retention: 1h} | 30000000    | 30000000
                    true  | ingestion: {rate_limit_bytes: 5}  | 5           | 30000000
                    true  | ingestion: {burst_size_bytes: 0}  | 30000000    | 0
                    false | compaction: {block_retention: 1h} | 10000000000 | 10000000000
                    false | ingestion: {rate_limit_bytes: 5}  | 5           | 30000000
                    """)
    void entryInheritsTheRateAndBurstThatItLeavesOut(
            boolean multitenancy, String entry, long rate, long burst) throws IOException {
        LoadedConfig main =
                TestConfigLoader.loadYaml("main", "multitenancy_enabled: " + multitenancy);
        TenantLimits entries =
                TenantLimits.parse("limits", "overrides: {a: {" + entry + "}}", main);
        OverrideLimits.Ingestion limits = entries.byTenant().get("a").ingestion();
        assertThat(limits.rateLimitBytes()).isEqualTo(rate);
        assertThat(limits.burstSizeBytes()).isEqualTo(burst);
        assertThat(entries.warnings()).isEmpty();
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            textBlock =
                    """
                    true  | tokens_file: t                                  | true
                    true  | oidc: {issuer: 'https://a.example', audience: t} | true
                    true  | tokens_file: t, protect_metrics: false          | false
                    true  | internal_token: secret                          | false
                    false | tokens_file: t                                  | false
                    """)
    void metricsNeedATokenWithTokensAndMultitenancy(
            boolean multitenancy, String auth, boolean isProtected) throws IOException {
        Config config = load("multitenancy_enabled: %s\nauth: {%s}".formatted(multitenancy, auth));
        assertThat(config.auth().orElseThrow().protectMetrics()).isEqualTo(isProtected);
    }

    private Config load(String yaml, String... flags) throws IOException {
        List<String> arguments = new ArrayList<>(List.of(flags));
        arguments.add("-config.file=" + Files.writeString(folder.resolve("tempo.yaml"), yaml));
        return TestConfigLoader.load(arguments, Map.of()).config();
    }

    private static List<String> addresses(Config config) {
        return List.of(
                config.server().httpListenAddress(),
                config.server().grpcListenAddress(),
                config.internalServer().httpListenAddress());
    }
}
