package io.tempo.app.process;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.linecorp.armeria.client.WebClient;
import com.linecorp.armeria.common.MediaType;

import io.tempo.app.config.ServerConfigLoader;
import io.tempo.core.auth.TokenSecrets;
import io.tempo.core.testing.Eventually;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.stream.Stream;

/** What the <i>Status</i> page learns about the stored blocks, and who may learn it. */
final class StorageUsageStatusTest {

    private static final String TOKENS =
            """
            tokens:
            - {name: all, sha256: %s, tenants: ['*'], roles: [read, write]}
            - {name: shops, sha256: %s, tenants: [shop, outlet], roles: [read]}
            """
                    .formatted(TokenSecrets.sha256("all"), TokenSecrets.sha256("shops"));

    private final Instant start = Instant.ofEpochSecond(Instant.now().getEpochSecond() - 30);

    @TempDir private Path folder;

    @Test
    void tokenSeesOnlyTheBlocksOfItsTenants() throws Exception {
        Files.writeString(folder.resolve("tokens.yaml"), TOKENS);
        try (TempoProcess tempo = TempoProcess.start(ServerConfigLoader.loadYaml("t", config()))) {
            store(tempo, "shop");
            store(tempo, "single-tenant");

            JsonNode own = stored(tempo, "shops", "shop");
            assertThat(own.path("bytes").asLong()).isPositive();
            assertThat(own.path("maxBytes").asLong()).isEqualTo(5L << 30);
            assertThat(own.path("oldest").asText()).isEqualTo(start.toString());
            assertThat(stored(tempo, "shops", "outlet").path("bytes").asLong(-1)).isZero();
            assertThat(stored(tempo, "shops", "").isMissingNode()).isTrue();

            JsonNode all = stored(tempo, "all", "outlet");
            assertThat(all.path("ofAllTenants").asBoolean()).isTrue();
            assertThat(all.path("bytes").asLong()).isGreaterThanOrEqualTo(parquetBytes());
        }
    }

    private String config() {
        return """
        multitenancy_enabled: true
        auth: {tokens_file: '%1$s/tokens.yaml'}
        server:
          http_listen_address: 127.0.0.1
          http_listen_port: 0
          grpc_listen_address: 127.0.0.1
          grpc_listen_port: 0
        distributor: {receivers: {otlp: {protocols: {http: {endpoint: '127.0.0.1:0'}}}}}
        storage: {trace: {backend: local, local: {path: '%1$s/blocks'}}}
        backend_worker: {compaction: {max_bytes: 5GiB}}
        live_store:
          wal: {path: '%1$s/recent'}
          max_trace_idle: 10ms
          max_block_duration: 10ms
          flush_check_period: 10ms
        """
                .formatted(folder);
    }

    private String span() {
        return """
        {"resourceSpans": [{"scopeSpans": [{"spans": [{
          "traceId": "0af7651916cd43dd8448eb211c80319c", "spanId": "b7ad6b7169203331",
          "startTimeUnixNano": "%1$d000000000", "endTimeUnixNano": "%1$d000000000"}]}]}]}
        """
                .formatted(start.getEpochSecond());
    }

    private long parquetBytes() throws IOException {
        long bytes = 0;
        for (String tenant : new String[] {"shop", "single-tenant"}) {
            try (Stream<Path> blocks = Files.list(folder.resolve("blocks/" + tenant))) {
                bytes += blocks.mapToLong(b -> b.resolve("data.parquet").toFile().length()).sum();
            }
        }
        return bytes;
    }

    private void store(TempoProcess tempo, String tenant) {
        client(tempo.otlpHttpPort(), "all", tenant)
                .blocking()
                .prepare()
                .post("/v1/traces")
                .content(MediaType.JSON, span())
                .execute();
        Eventually.until("a block", () -> stored(tempo, "all", tenant).has("oldest"));
    }

    private static JsonNode stored(TempoProcess tempo, String token, String tenant)
            throws IOException {
        WebClient client = client(tempo.httpPort(), token, tenant);
        String settings = client.blocking().get("/ui/settings?stored").contentUtf8();
        return new ObjectMapper().readTree(settings).path("stored");
    }

    private static WebClient client(int port, String token, String tenant) {
        return WebClient.builder("http://127.0.0.1:" + port)
                .addHeader("Authorization", "Bearer " + token)
                .addHeader("X-Scope-OrgID", tenant)
                .responseTimeoutMillis(0)
                .build();
    }
}
