package io.tempo.app;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.DisabledIfEnvironmentVariable;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.logging.Handler;
import java.util.logging.Level;
import java.util.logging.Logger;

/** {@code -config.verify} finds the errors that would fail a start, with the same messages. */
@Isolated("takes System.err")
@Timeout(value = 300, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
final class VerifyTest {

    private static final Logger ROOT = Logger.getLogger("");

    @TempDir private Path folder;

    private final PrintStream standardError = System.err;
    private final ByteArrayOutputStream said = new ByteArrayOutputStream();
    private final List<Handler> handlers = Arrays.asList(ROOT.getHandlers());
    private final Level level = ROOT.getLevel();

    @BeforeEach
    void listen() {
        System.setErr(new PrintStream(said, true, StandardCharsets.UTF_8));
    }

    @AfterEach
    void restore() {
        System.setErr(standardError);
        for (Handler handler : ROOT.getHandlers()) {
            if (!handlers.contains(handler)) {
                ROOT.removeHandler(handler);
            }
        }
        ROOT.setLevel(level);
    }

    private record Outcome(int status, List<String> errors) {}

    private Outcome run(String... arguments) {
        said.reset();
        int status = Main.commandLineFor(arguments).execute(arguments);
        List<String> lines =
                new ArrayList<>(said.toString(StandardCharsets.UTF_8).lines().toList());
        lines.removeIf(line -> line.startsWith("warning: ") || line.startsWith("ts="));
        return new Outcome(status, lines);
    }

    /** The file for a target; the tested keys are in its second line. */
    private Path file(String target, String yaml) throws IOException {
        String common =
                """
                target: %s
                %s
                server: {http_listen_address: localhost, http_listen_port: 0, %s}
                live_store: {wal: {path: %s/live}}
                block_builder: {instance_id: b-0}
                """
                        .formatted(
                                target,
                                yaml.replace("FOLDER", folder.toString()),
                                "grpc_listen_address: localhost, grpc_listen_port: 0",
                                folder);
        StringBuilder text = new StringBuilder(common);
        if (!yaml.contains("ingest:")) {
            text.append("ingest: {kafka: {address: 'localhost:1', topic: tempo}}\n");
        }
        if (!yaml.contains("storage:")) {
            text.append(
                    "storage: {trace: {backend: local, local: {path: %s/b}}}\n".formatted(folder));
        }
        if (!yaml.contains("querier:")) {
            text.append("querier: {frontend_worker: {frontend_address: 'localhost:9095'}}\n");
        }
        return Files.writeString(folder.resolve("tempo.yaml"), text);
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "all | storage: {trace: {backend: s3, s3: {bucket: b, endpoint: 'https://h:9'}}} |"
                        + " storage.trace.s3.endpoint | https://h:9",
                "querier | storage: {trace: {backend: s3, s3: {bucket: b, endpoint: '${HOST}'}}} |"
                        + " storage.trace.s3.endpoint | ${HOST}",
                "block-builder | storage: {trace: {backend: s3, s3: {bucket: b, access_key: a}}} |"
                        + " storage.trace.s3 | secret_key",
                "query-frontend | storage: {trace: {backend: s3, s3: {bucket: b, prefix: a//b}}} |"
                        + " storage.trace.s3.prefix | empty element",
                "query-frontend | storage: {trace: {backend: gcs, gcs: {bucket_name: b, endpoint:"
                        + " 'gs://b'}}} | storage.trace.gcs.endpoint | expected a URL",
                "distributor | distributor: {receivers: {otlp: {protocols: {http: {endpoint:"
                        + " localhost}}}}} | protocols.http.endpoint | expected host:port",
                "distributor | distributor: {receivers: {otlp: {protocols: {grpc: {tls: {cert_file:"
                        + " FOLDER/no.crt, key_file: FOLDER/no.key}}}}}} | protocols.grpc.tls |"
                        + " no.crt: there is no such file",
                "live-store | ingest: {kafka: {address: 'h:1', topic: t, consumer_group:"
                        + " 'a<partition>'}} | ingest.kafka.consumer_group | <partition>",
                "live-store | ingest: {kafka: {address: 'h:1', topic: t, tls_enabled: true,"
                        + " tls_ca_path: FOLDER/no.crt}} | ingest.kafka | no.crt",
                "querier | querier: {frontend_worker: {frontend_address: 'http://h:1/'}} |"
                        + " querier.frontend_worker.frontend_address | expected host:port",
                "querier | querier: {frontend_worker: {frontend_address: 'h:1', grpc_client_config:"
                        + " {tls_enabled: true, tls_ca_path: FOLDER/no.crt}}} |"
                        + " querier.frontend_worker.grpc_client_config | no.crt",
                "metrics-generator | metrics_generator: {processor: {span_metrics:"
                        + " {filter_policies: [{}]}}} |"
                        + " metrics_generator.processor.span_metrics.filter_policies | include",
                "all | metrics_generator: {storage: {path: FOLDER/x, remote_write: [{url: p}]}} |"
                        + " metrics_generator.storage.remote_write[0].url | expected a URL",
                "all | overrides: {per_tenant_override_config: FOLDER/none.yaml} |"
                    + " overrides.per_tenant_override_config | none.yaml: there is no such file",
            })
    void aConfigurationThatCannotStartDoesNotVerify(
            String target, String yaml, String key, String reason) throws IOException {
        Path file = file(target, yaml);
        Outcome start = run("-config.file=" + file);
        assertThat(start.status()).isEqualTo(1);
        assertThat(start.errors()).hasSize(1);
        assertThat(start.errors().getFirst())
                .startsWith(file + ":2:")
                .contains(key)
                .contains(reason);
        assertThat(run("-config.file=" + file, "-config.verify")).isEqualTo(start);
    }

    @ParameterizedTest
    @ValueSource(strings = {"jaeger: {protocols: {thrift_compact: {}}}", "kafka: {}"})
    void receiversThatCannotCheckTokensNeedATenant(String receiver) throws IOException {
        Files.writeString(folder.resolve("tokens.yaml"), "tokens: []");
        String yaml =
                "auth: {tokens_file: FOLDER/tokens.yaml}\ndistributor: {receivers: {"
                        + receiver
                        + "}}";
        Outcome verified = run("-config.file=" + file("all", yaml), "-config.verify");
        assertThat(verified.status()).isEqualTo(1);
        assertThat(verified.errors()).singleElement().asString().contains(".tenant is required");
    }

    @Test
    void tokensOfNamedTenantsNeedMultitenancy() throws IOException {
        Files.writeString(
                folder.resolve("tokens.yaml"),
                "tokens: [{name: a, sha256: %s, tenants: [shop], roles: [write]}]"
                        .formatted("a".repeat(64)));
        Path file = file("all", "auth: {tokens_file: FOLDER/tokens.yaml}");
        Outcome verified = run("-config.file=" + file, "-config.verify");
        assertThat(verified.errors())
                .singleElement()
                .asString()
                .contains("tokens.yaml:1:10", "multitenancy_enabled");
        assertThat(run("-config.file=" + file)).isEqualTo(verified);
    }

    /** The chart's verification job gets no variables from Azure's webhook. */
    @Test
    @DisabledIfEnvironmentVariable(named = "AZURE_CLIENT_ID", matches = ".+")
    void aMissingWorkloadIdentityIsAWarningButPreventsTheStart() throws IOException {
        Path file =
                file(
                        "querier",
                        "storage: {trace: {backend: azure, azure: {container_name: traces,"
                                + " storage_account_name: a, endpoint_suffix: 'localhost:1',"
                                + " use_federated_token: true}}}");
        assertThat(run("-config.file=" + file, "-config.verify").status()).isZero();
        assertThat(said.toString(StandardCharsets.UTF_8))
                .contains("warning: " + file + ":2:", "AZURE_CLIENT_ID is not set");

        Outcome start = run("-config.file=" + file);
        assertThat(start.status()).isOne();
        assertThat(start.errors())
                .singleElement()
                .asString()
                .contains("AZURE_CLIENT_ID is not set");
    }

    @Test
    void processorsThatThereAreNotAreNamed() throws IOException {
        Path file =
                file(
                        "all",
                        "overrides: {defaults: {metrics_generator: {processors: [local-blocks]}}}");
        assertThat(run("-config.file=" + file, "-config.verify").status()).isZero();
        assertThat(said.toString(StandardCharsets.UTF_8))
                .contains("warning: " + file + ":2:")
                .contains("unknown processor local-blocks; expected one of span-metrics, ");
    }

    @Test
    void theFileWithLimitsOfTenantsIsChecked() throws IOException {
        Path tenants =
                Files.writeString(
                        folder.resolve("tenants.yaml"),
                        "overrides:\n  team-a:\n    ingestion:\n      rate_limit: 5000000\n");
        Path file = file("all", "overrides: {per_tenant_override_config: FOLDER/tenants.yaml}");
        Outcome start = run("-config.file=" + file);
        assertThat(start.errors()).hasSize(1);
        assertThat(start.errors().getFirst())
                .startsWith(tenants + ":4:7: ")
                .contains("rate_limit: unknown key");
        assertThat(run("-config.file=" + file, "-config.verify")).isEqualTo(start);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "all",
                "distributor",
                "live-store",
                "block-builder",
                "metrics-generator",
                "query-frontend",
                "querier"
            })
    void aConfigurationThatCanStartVerifiesAndNothingIsMade(String target) throws IOException {
        Path file =
                file(target, "storage: {trace: {backend: s3, s3: {bucket: b, endpoint: 'h:9'}}}");
        assertThat(run("-config.file=" + file, "-config.verify"))
                .isEqualTo(new Outcome(0, List.of()));
        try (var files = Files.list(folder)) {
            assertThat(files).containsExactly(file);
        }
    }
}
