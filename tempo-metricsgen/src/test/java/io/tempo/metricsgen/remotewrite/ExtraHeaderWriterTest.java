package io.tempo.metricsgen.remotewrite;

import static org.assertj.core.api.Assertions.assertThat;

import com.linecorp.armeria.common.HttpHeaders;

import io.tempo.core.config.loader.ConfigLoader;
import io.tempo.core.model.TenantId;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;

/** Remote write's {@code http_headers}, as a receiver sees them. */
final class ExtraHeaderWriterTest {

    private static final TenantId SHOP = new TenantId("shop");

    /** A request without series, compressed with Snappy. */
    private static final byte[] EMPTY = {0};

    @TempDir private Path folder;

    private final FakeReceiver receiver = new FakeReceiver();

    @AfterEach
    void stop() {
        receiver.close();
    }

    private WriteEndpoint endpoint(String keys) throws IOException {
        String yaml =
                "metrics_generator: {storage: {remote_write: [{url: '%s', %s}]}}"
                        .formatted(receiver.url(), keys);
        var config =
                ConfigLoader.fromYaml(yaml).metricsGenerator().storage().remoteWrite().getFirst();
        return WriteEndpoint.of(0, config, true, _ -> Map.of());
    }

    private HttpHeaders send(WriteEndpoint endpoint, TenantId tenant) {
        assertThat(endpoint.send(tenant, RequestFormat.V1, EMPTY))
                .isInstanceOf(WriteOutcome.Accepted.class);
        return receiver.requests().getLast().http().headers();
    }

    @Test
    void sendsValuesSecretsAndTheCurrentContentOfFiles() throws IOException {
        Path file = Files.writeString(folder.resolve("key"), "c\n");
        try (WriteEndpoint endpoint =
                endpoint(
                        "http_headers: {X-Key: {values: [a], secrets: [b], files: ['%s']}}"
                                .formatted(file))) {
            assertThat(send(endpoint, SHOP).getAll("x-key")).containsExactly("a", "b", "c");
            Files.writeString(file, "d");
            assertThat(send(endpoint, SHOP).getAll("x-key")).containsExactly("a", "b", "d");
        }
    }

    @Test
    void anUnusableEntryCostsOnlyItself() throws IOException {
        Path late = folder.resolve("late");
        Path lines = Files.writeString(folder.resolve("lines"), "a\nb");
        String entries =
                """
                X-Late: {files: ['%s']}, X-Lines: {files: ['%s']}, X-Flat: a, \
                Content-Encoding: {values: [gzip]}, X-Good: {values: [a]}\
                """
                        .formatted(late, lines);
        try (WriteEndpoint endpoint = endpoint("http_headers: {" + entries + "}")) {
            HttpHeaders sent = send(endpoint, SHOP);
            assertThat(sent.names())
                    .map(String::valueOf)
                    .contains("x-good")
                    .doesNotContain("x-late", "x-lines", "x-flat");
            assertThat(sent.getAll("content-encoding")).containsExactly("snappy");
            Files.writeString(late, "here");
            assertThat(send(endpoint, SHOP).get("x-late")).isEqualTo("here");
        }
    }

    @Test
    void theTenantAndTheCredentialsAreNotReplaced() throws IOException {
        String headers =
                "http_headers: {x-scope-orgid: {values: [other]}, AUTHORIZATION: {secrets: [Own"
                        + " a]}}";
        try (WriteEndpoint endpoint = endpoint("bearer_token: b, " + headers)) {
            HttpHeaders sent = send(endpoint, SHOP);
            assertThat(sent.getAll("x-scope-orgid")).containsExactly("shop");
            assertThat(sent.getAll("authorization")).containsExactly("Bearer b");
        }
        try (WriteEndpoint endpoint = endpoint(headers)) {
            HttpHeaders nothingToReplace = send(endpoint, TenantId.SINGLE_TENANT);
            assertThat(nothingToReplace.getAll("x-scope-orgid")).containsExactly("other");
            assertThat(nothingToReplace.getAll("authorization")).containsExactly("Own a");
        }
    }
}
