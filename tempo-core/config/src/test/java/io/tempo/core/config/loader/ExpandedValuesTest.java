package io.tempo.core.config.loader;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tempo.core.config.Config;
import io.tempo.core.config.LogLevel;
import io.tempo.core.config.S3Config;
import io.tempo.core.config.StorageBackend;
import io.tempo.core.config.StorageConfig;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Values of environment variables in a file: text stays text, blocks and numbers are YAML. */
class ExpandedValuesTest {

    @TempDir private Path directory;

    private Config load(String yaml, String... variables) throws IOException {
        Path file = Files.writeString(directory.resolve("tempo.yaml"), yaml);
        Map<String, String> environment = new HashMap<>();
        for (int i = 0; i < variables.length; i += 2) {
            environment.put(variables[i], variables[i + 1]);
        }
        return TestConfigLoader.load(
                        List.of("-config.file=" + file, "-config.expand-env", "-config.verify"),
                        environment)
                .config();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "ab #cd",
                "#cd",
                "ab: cd",
                "a:",
                "-----BEGIN KEY-----\nMIIB\n: #\n-----END KEY-----",
                "  leading and trailing  ",
                "\"quoted\"",
                "it's \"x",
                "'",
                "a\\nb\\",
                "0123",
                "1e5",
                "0x1F",
                "true",
                "null",
                "~",
                "- a",
                "[a, b",
                "{a: b}",
                "*a",
                "&a",
                "!a",
                "%a",
                "@a",
                "`a",
                "| a",
                "> a",
                "? a",
                "---",
                "...",
                "\ttab\t",
                "${OTHER}$$",
                "käse\u0001\uE000\uE001",
            })
    void aSecretArrivesWholeWhereverItStands(String secret) throws IOException {
        S3Config s3 =
                load(
                                """
                                storage:
                                  trace:
                                    s3:
                                      prefix: ${SECRET}
                                      secret_key: ${SECRET} # a comment with ${SECRET}
                                      access_key: "${SECRET}"
                                      region: 'a${SECRET}b'
                                      session_token: |-
                                        ${SECRET}
                                      metadata: {a: ${SECRET}, b: x}
                                      bucket: traces
                                """,
                                "SECRET",
                                secret)
                        .storage()
                        .trace()
                        .s3();
        assertThat(s3.prefix()).isEqualTo(secret);
        assertThat(s3.secretKey().value()).isEqualTo(secret);
        assertThat(s3.accessKey()).isEqualTo(secret);
        assertThat(s3.region()).isEqualTo("a" + secret + "b");
        assertThat(s3.sessionToken().value()).isEqualTo(secret);
        assertThat(s3.metadata()).isEqualTo(Map.of("a", secret, "b", "x"));
        assertThat(s3.bucket()).isEqualTo("traces");
    }

    @Test
    void theEndOfALastLineIsNoPartOfAValue() throws IOException {
        assertThat(load("storage: {trace: {s3: {bucket: '${B}x'}}}", "B", "b\r\n"))
                .extracting(config -> config.storage().trace().s3().bucket())
                .isEqualTo("bx");
    }

    @Test
    void numbersTimesAndWordsAreReadAsIfWritten() throws IOException {
        Config config =
                load(
                        """
                        server: {http_listen_port: ${PORT}, log_level: ${LEVEL}}
                        multitenancy_enabled: ${YES}
                        shutdown_delay: ${N}s
                        ingest: {kafka: {address: ${BROKERS}}}
                        storage: {trace: {s3: {bucket: ${NONE}, part_size: ${NONE}}}}
                        """,
                        "PORT",
                        "3300 ",
                        "LEVEL",
                        "warn ",
                        "YES",
                        "yes",
                        "N",
                        "5",
                        "BROKERS",
                        "a:1,b:2");
        assertThat(config.server().httpListenPort()).isEqualTo(3300);
        assertThat(config.server().logLevel()).isEqualTo(LogLevel.WARN);
        assertThat(config.multitenancyEnabled()).isTrue();
        assertThat(config.shutdownDelay()).hasSeconds(5);
        assertThat(config.ingest().kafka().address()).containsExactly("a:1", "b:2");
        assertThat(config.storage().trace().s3().bucket()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "{backend: s3, s3: {bucket: b}}",
                "backend: s3\ns3:\n  bucket: b",
                "backend: s3\n    s3: {bucket: b}",
            })
    void aBlockOfKeys(String block) throws IOException {
        for (String yaml :
                List.of("storage:\n  trace:\n    ${TRACE}\n", "storage:\n  trace: ${TRACE}\n")) {
            if (!yaml.contains(": ${") || !block.contains("\n    ")) {
                StorageConfig.Trace trace = load(yaml, "TRACE", block).storage().trace();
                assertThat(trace.backend()).isEqualTo(StorageBackend.S3);
                assertThat(trace.s3().bucket()).isEqualTo("b");
            }
        }
    }

    @Test
    void blocksBesideOthersAndTheWholeFile() throws IOException {
        String storage = "storage:\n  trace:\n    backend: s3\n    s3: {bucket: b}";
        String yaml =
                """
                server:
                  http_listen_port: 1
                  ${MORE}
                ${STORAGE}
                ingest: {kafka: {sasl_username: u, sasl_password: ${SECRET}}}
                ${NONE}
                """;
        Config config =
                load(yaml, "STORAGE", storage, "MORE", "grpc_listen_port: 2", "SECRET", "a: #b");
        assertThat(config.server().httpListenPort()).isEqualTo(1);
        assertThat(config.server().grpcListenPort()).isEqualTo(2);
        assertThat(config.storage().trace().s3().bucket()).isEqualTo("b");
        assertThat(config.ingest().kafka().saslPassword().value()).isEqualTo("a: #b");
        assertThat(load("${ALL}", "ALL", storage).storage().trace().s3().bucket()).isEqualTo("b");
    }

    @Test
    void lists() throws IOException {
        assertThat(origins("[${X}]", "https://a, https://b"))
                .containsExactly("https://a", "https://b");
        assertThat(origins("[${X}, c]", "https://a")).containsExactly("https://a", "c");
        assertThat(origins("${X}", "[https://a, https://b]"))
                .containsExactly("https://a", "https://b");
        assertThat(origins("${X}", "- a\n- b")).containsExactly("a", "b");
        assertThat(
                        load(
                                        "block_builder: {assigned_partitions: {b: [${P}], c: [7]}}",
                                        "P",
                                        "0, 2")
                                .blockBuilder()
                                .assignedPartitions())
                .isEqualTo(Map.of("b", List.of(0L, 2L), "c", List.of(7L)));
    }

    private List<String> origins(String written, String x) throws IOException {
        String cors = "{allowed_origins: " + written + "}";
        return load(
                        "distributor: {receivers: {otlp: {protocols: {http: {cors: "
                                + cors
                                + "}}}}}",
                        "X",
                        x)
                .distributor()
                .receivers()
                .otlpHttp()
                .orElseThrow()
                .server()
                .cors()
                .orElseThrow()
                .allowedOrigins();
    }

    @Test
    void whatTheFileItselfSaysIsYaml() throws IOException {
        String yaml = "storage: {trace: {s3: {bucket: ${NONE:-\"a b\"}, region: ${NONE:-null}}}}";
        assertThat(load(yaml).storage().trace().s3().bucket()).isEqualTo("a b");
        assertThat(load(yaml).storage().trace().s3().region()).isEmpty();
    }

    @Test
    void mistakesAreReportedWhereTheReferenceStands() {
        assertThatThrownBy(() -> load("server:\n  http_listen_port: ${P}", "P", "a: b\nc: d"))
                .hasMessageEndingWith(
                        "tempo.yaml:2:21: server.http_listen_port: expected an integer, found a"
                                + " mapping");
        assertThatThrownBy(
                        () -> load("server: {log_level: ${L}, http_listen_port: x}", "L", "info"))
                .hasMessageContaining("tempo.yaml:1:45: server.http_listen_port: expected");
        assertThatThrownBy(() -> load("\nserver: ${S}", "S", "{a: b"))
                .hasMessageContaining("tempo.yaml:2:9: not valid YAML");
    }
}
