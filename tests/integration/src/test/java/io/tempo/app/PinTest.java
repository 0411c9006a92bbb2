package io.tempo.app;

import static io.tempo.integration.PinnedTraces.pin;
import static io.tempo.integration.PinnedTraces.unpin;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.common.collect.MoreCollectors;
import com.google.common.hash.Hashing;

import io.opentelemetry.proto.trace.v1.TracesData;
import io.tempo.app.client.ApiRequest;
import io.tempo.app.client.TempoApiClient;
import io.tempo.core.files.FileTrees;
import io.tempo.core.model.TraceId;
import io.tempo.core.testing.Eventually;
import io.tempo.core.testing.FullSuite;
import io.tempo.integration.PinnedTraces;
import io.tempo.integration.TempoClient;
import io.tempo.integration.TestTempo;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.stream.Stream;

/** Pinned traces in one process. The model test has their races, and their life with retention. */
@Timeout(300)
final class PinTest {

    private static final String TRACE = "0af7651916cd43dd8448eb211c80319c";
    private static final String OTHER = "0bf7651916cd43dd8448eb211c80319c";
    private static final int SERVER = 2;
    private static final int CLIENT = 3;

    private final long second = Instant.now().getEpochSecond() - 10;

    @TempDir private Path folder;
    private TestTempo tempo;
    private TempoClient api;

    private void start(String... yaml) throws Exception {
        tempo = TestTempo.start(folder, yaml);
        api = tempo.client();
    }

    @AfterEach
    void stop() {
        api.close();
        tempo.close();
    }

    /** Restarts with nothing but the pins, as after retention. */
    private void dropAllButPins(String... yaml) throws Exception {
        stop();
        FileTrees.delete(folder.resolve("blocks/single-tenant"));
        FileTrees.delete(folder.resolve("live"));
        start(yaml);
    }

    private void send(String trace, int span, int parent, int kind, String name, String... headers)
            throws Exception {
        String json =
                """
                {"resourceSpans": [{
                  "resource": {"attributes": [{"key": "service.name", "value": {"stringValue": "shop"}}]},
                  "scopeSpans": [{"spans": [{
                    "traceId": "%s", "spanId": "%016x", "parentSpanId": "%s", "kind": %d, "name": "%s",
                    "startTimeUnixNano": "%6$d000000000", "endTimeUnixNano": "%6$d500000000"}]}]}]}
                """
                        .formatted(
                                trace,
                                span,
                                parent == 0 ? "" : "%016x".formatted(parent),
                                kind,
                                name,
                                second);
        assertThat(tempo.post("application/json", json.getBytes(UTF_8), headers).statusCode())
                .isEqualTo(200);
    }

    private void sendAndPin(String trace, String name) throws Exception {
        send(trace, 10, 0, SERVER, name);
        expect(pin(api, trace, ""), 200, name);
    }

    private static void expect(HttpResponse<String> response, int status, String... texts) {
        assertThat(response.statusCode()).as(response.body()).isEqualTo(status);
        Stream.of(texts).forEach(text -> assertThat(response.body()).contains(text));
    }

    private List<String> spanNames(String parameters) throws Exception {
        return api
                .trace(TraceId.fromHex(TRACE), parameters)
                .getTrace()
                .getResourceSpansList()
                .stream()
                .flatMap(resource -> resource.getScopeSpansList().stream())
                .flatMap(scope -> scope.getSpansList().stream())
                .map(span -> span.getName())
                .toList();
    }

    private Outcome run(String... arguments) {
        return Outcome.of(
                Stream.concat(Stream.of(arguments), Stream.of("--url=" + tempo.http("")))
                        .toArray(String[]::new));
    }

    private List<Path> pinFiles() throws IOException {
        try (Stream<Path> files = Files.walk(folder.resolve("blocks"))) {
            return files.filter(file -> file.toString().endsWith(".otlp")).toList();
        }
    }

    @Test
    void lookupsReturnEachPinnedSpanOnceAndSearchesNone() throws Exception {
        start();
        send(TRACE, 10, 0, SERVER, "GET /cart");
        // Both sides of a call with one id, which a lookup renumbers.
        send(TRACE, 11, 10, CLIENT, "call");
        send(TRACE, 11, 10, SERVER, "serve");
        expect(pin(api, TRACE, "{\"note\": \"<b>INC-7</b>\"}"), 200);
        send(TRACE, 12, 10, CLIENT, "later");
        assertThat(spanNames("")).containsExactlyInAnyOrder("GET /cart", "call", "serve", "later");
        assertThat(api.count("{ }")).isEqualTo(4);

        dropAllButPins();
        assertThat(spanNames("")).containsExactlyInAnyOrder("GET /cart", "call", "serve");
        send(TRACE, 13, 10, CLIENT, "last");
        expect(pin(api, TRACE, ""), 200);

        dropAllButPins();
        assertThat(spanNames("?start=1&end=2"))
                .containsExactlyInAnyOrder("GET /cart", "call", "serve", "last");
        assertThat(spanNames("?q=" + TestTempo.encode("{ kind = client }")))
                .containsExactlyInAnyOrder("call", "last");
        assertThat(api.get("/api/traces/" + TRACE).body()).contains("serve");
        assertThat(api.get("/api/v2/traces/" + TRACE + "/outline").body()).contains("last");
        assertThat(run("query", "trace", TRACE).out()).contains("serve");
        assertThat(api.search("{ }").path("traces")).isEmpty();
        assertThat(api.count("{ }")).isZero();

        JsonNode first = api.json("/api/pins").at("/pins/1");
        assertThat(first.path("note").asText()).isEqualTo("<b>INC-7</b>");
        assertThat(first.path("service").asText()).isEqualTo("shop");
        assertThat(first.path("operation").asText()).isEqualTo("GET /cart");
        assertThat(first.path("startUnixMs").asLong()).isEqualTo(second * 1000);
        assertThat(first.path("pinnedBy").asText()).isEqualTo("anonymous");
        for (Path file : pinFiles()) {
            assertThat(TracesData.parseFrom(Files.readAllBytes(file)).toString()).contains("serve");
        }
    }

    @Test
    @FullSuite
    void aPinIsWholeAlthoughLookupsAreLimited() throws Exception {
        start();
        for (int span = 1; span <= 30; span++) {
            send(TRACE, span, 0, SERVER, "GET /cart");
        }
        stop();
        start("overrides: {defaults: {global: {max_bytes_per_trace: 1000}}}");
        List<String> limited = spanNames("");
        expect(pin(api, TRACE, ""), 200);
        assertThat(spanNames("")).hasSameSizeAs(limited).hasSizeLessThan(30);

        dropAllButPins();
        assertThat(spanNames("")).hasSize(30);
    }

    @Test
    @FullSuite
    void mcpReturnsAPinnedTrace() throws Exception {
        start();
        sendAndPin(TRACE, "GET /cart");
        dropAllButPins();
        stop();
        start("query_frontend: {mcp_server: {enabled: true}}");
        String call =
                """
                {"jsonrpc": "2.0", "id": 1, "method": "tools/call",
                 "params": {"name": "get-trace", "arguments": {"trace_id": "%s"}}}
                """
                        .formatted(TRACE);
        expect(
                PinnedTraces.send(
                        api, "POST", "/api/mcp", call, "Content-Type", "application/json"),
                200,
                "GET /cart");
    }

    @Test
    void theCommandAsksBeforeItDeletesTheLastCopy() throws Exception {
        start();
        send(TRACE, 10, 0, SERVER, "GET /cart");
        assertThat(run("pin").out()).contains("no pins");
        assertThat(run("pin", TRACE).code()).isZero();
        assertThat(run("pin", TRACE, "--remove").out()).contains("unpinned");
        assertThat(run("pin", TRACE, "--note", "INC-7 \u001b[31m").code()).isZero();
        assertThat(run("pin", TRACE, "--note", "INC-8").code()).isZero();
        assertThat(run("pin").out())
                .containsOnlyOnce(TRACE)
                .contains("shop", "GET /cart", "by anonymous: INC-7", "by anonymous: INC-8")
                .doesNotContain("\u001b");

        dropAllButPins();
        expect(unpin(api, TRACE), 409, "last copy", "force=true");
        assertThat(run("pin", TRACE, "--remove").err()).contains("last copy", "--yes");
        try (TempoApiClient declining =
                new TempoApiClient(tempo.http("").toString(), Duration.ofMinutes(1))) {
            assertThatThrownBy(() ->
                            declining.delete(new ApiRequest("api", "pins", TRACE), () -> false))
                    .hasMessage("nothing was deleted");
        }
        assertThat(spanNames("")).hasSize(1);
        assertThat(run("pin", TRACE, "--remove", "--yes").code()).isZero();
        assertThat(spanNames("")).isEmpty();
        assertThat(pinFiles()).isEmpty();
        assertThat(run("pin", TRACE, "--remove").err()).contains("is not pinned");
        assertThat(run("pin", "--remove").code()).isEqualTo(2);
    }

    @Test
    void withoutTokensARemoteClientDeletesTheLastCopyOnlyIfRedactionsAreOpen() throws Exception {
        String[] remote = {"X-Forwarded-For", "192.0.2.7"};
        start();
        sendAndPin(TRACE, "GET /cart");
        expect(unpin(api, TRACE + "?force=true", remote), 200);
        expect(pin(api, TRACE, "", remote), 200);
        sendAndPin(OTHER, "GET /cart");

        dropAllButPins("redaction_enabled: false");
        expect(unpin(api, TRACE, remote), 403, "last copy", "auth.tokens_file");
        expect(unpin(api, TRACE + "?force=true", remote), 403, "last copy");
        assertThat(spanNames("")).hasSize(1);
        expect(unpin(api, OTHER + "?force=true"), 200);

        dropAllButPins("redaction_enabled: true");
        expect(unpin(api, TRACE, remote), 409, "force=true");
        expect(unpin(api, TRACE + "?force=true", remote), 200);
        assertThat(pinFiles()).isEmpty();
    }

    @Test
    void withTokensOnlyTheRoleAdminDeletesTheLastCopy() throws Exception {
        String tokens =
                """
                tokens:
                  - {name: reader, sha256: '%s', tenants: ['*'], roles: [read]}
                  - {name: admin, sha256: '%s', tenants: ['*'], roles: [admin]}
                """
                        .formatted(
                                Hashing.sha256().hashString("reader", UTF_8),
                                Hashing.sha256().hashString("admin", UTF_8));
        start();
        sendAndPin(TRACE, "GET /cart");
        dropAllButPins(
                "redaction_enabled: false",
                "auth: {tokens_file: '%s'}"
                        .formatted(Files.writeString(folder.resolve("t"), tokens)),
                "overrides: {defaults: {pins: {allow_read_role: true}}}");
        String forced = TRACE + "?force=true";

        expect(
                unpin(api, forced, "Authorization", "Bearer reader"),
                403,
                "last copy",
                "role admin");
        assertThat(pinFiles()).hasSize(1);
        expect(unpin(api, forced, "Authorization", "Bearer admin", "Via", "1.1 proxy"), 200);
        assertThat(pinFiles()).isEmpty();
    }

    @Test
    void invalidRequestsPinNothing() throws Exception {
        start();
        send(TRACE, 10, 0, SERVER, "GET /cart");
        expect(pin(api, OTHER, ""), 404, "there is no trace");
        expect(pin(api, "xyz", ""), 400, "hex");
        expect(pin(api, TRACE, "{"), 400, "the text ends early");
        expect(pin(api, TRACE, "{\"notes\": \"a\"}"), 400, "expected");
        expect(pin(api, TRACE, "{\"note\": \"%s\"}".formatted("a".repeat(1001))), 400, "1000");
        expect(pin(api, TRACE, "", "Origin", "https://other.example"), 403, "other origins");
        expect(pin(api, TRACE, "", "User-Agent", "Grafana/12.3.0"), 403, "Grafana");
        assertThat(pinFiles()).isEmpty();
    }

    @Test
    @FullSuite
    void aRefusalAtALimitSaysWhatToUnpin() throws Exception {
        start("overrides: {defaults: {pins: {max_pins: 1}}}");
        sendAndPin(TRACE, "GET /cart");
        send(OTHER, 10, 0, SERVER, "GET /cart");
        expect(pin(api, OTHER, ""), 422, "pins.max_pins", TRACE);
        long bytes = Files.size(pinFiles().getFirst());

        stop();
        start("overrides: {defaults: {pins: {max_bytes: %dB}}}".formatted(bytes * 3 / 2));
        expect(pin(api, OTHER, ""), 422, "pins.max_bytes", TRACE);
        assertThat(pinFiles()).hasSize(1);

        stop();
        start("overrides: {defaults: {pins: {max_pins: 0}}}");
        expect(pin(api, OTHER, ""), 422, "turned off");
        expect(unpin(api, TRACE), 200);
    }

    @Test
    void theRoleReadPinsOnlyWhereTheOverridesAllowIt() throws Exception {
        String tokens =
                """
                tokens:
                  - {name: ada, sha256: '%s', tenants: [shop, blog], roles: [write, read]}
                """
                        .formatted(Hashing.sha256().hashString("secret", UTF_8));
        start(
                "multitenancy_enabled: true",
                "auth: {tokens_file: '%s'}"
                        .formatted(Files.writeString(folder.resolve("t"), tokens)),
                "overrides: {per_tenant_override_config: '%s'}"
                        .formatted(
                                Files.writeString(
                                        folder.resolve("o"),
                                        "overrides: {blog: {pins: {allow_read_role: true}}}")));
        String[] shop = {"Authorization", "Bearer secret", "X-Scope-OrgID", "shop"};
        String[] blog = {"Authorization", "Bearer secret", "X-Scope-OrgID", "blog"};
        send(TRACE, 10, 0, SERVER, "GET /cart", shop);
        send(TRACE, 10, 0, SERVER, "GET /post", blog);

        expect(pin(api, TRACE, "", shop), 403, "token ada does not have the role admin");
        expect(pin(api, TRACE, "", blog), 200, "\"pinnedBy\":\"ada\"");
        assertThat(api.json("/api/pins", shop).path("pins")).isEmpty();
        assertThat(api.get("/api/traces/" + TRACE, shop).body()).doesNotContain("GET /post");
        expect(unpin(api, TRACE, shop), 403, "admin");
        expect(unpin(api, TRACE, blog), 200);
    }

    @Test
    @FullSuite
    void aRedactionRemovesFromBlocksWhatItFindsInAPin() throws Exception {
        start();
        sendAndPin(TRACE, "GET /secret");
        sendAndPin(OTHER, "GET /cart");
        dropAllButPins();
        send(TRACE, 11, 10, CLIENT, "later");
        String query = "{ name = `GET /secret` }";

        assertThat(run("redact", query, "--dry-run").out()).contains("(1 found)");
        assertThat(run("redact", query, "--end", "1h", "--yes", "--wait").code()).isEqualTo(1);
        assertThat(pinFiles()).hasSize(2);
        assertThat(run("redact", query, "--yes", "--wait").code()).isZero();
        assertThat(spanNames("")).isEmpty();
        assertThat(pinFiles()).singleElement().asString().contains(OTHER);
    }

    @Test
    @FullSuite
    void aDamagedPinIsReportedAndBlocksARedactionUntilItIsUnpinned() throws Exception {
        start();
        sendAndPin(TRACE, "GET /cart");
        send(OTHER, 10, 0, SERVER, "GET /secret");
        Path file = pinFiles().stream().collect(MoreCollectors.onlyElement());
        byte[] content = Files.readAllBytes(file);
        content[content.length - 5] ^= 1;
        Files.write(file, content);

        assertThat(api.get("/api/v2/traces/" + TRACE).headers().firstValue("x-tempo-partial"))
                .hasValueSatisfying(text -> assertThat(text).contains("checksum"));
        expect(pin(api, TRACE, ""), 503, "spans may be missing");
        Files.writeString(file, "damaged");
        assertThat(run("pin").code()).isEqualTo(3);
        assertThat(run("pin").out()).contains(TRACE);

        Outcome redaction = run("redact", "{ name = `GET /secret` }", "--yes", "--wait");
        assertThat(redaction.err()).contains(TRACE, "unpin");
        assertThat(api.get("/api/traces/" + OTHER).statusCode()).isEqualTo(404);
        expect(pin(api, OTHER, ""), 409, "redaction");
        expect(unpin(api, TRACE + "?force=true"), 200);
        Eventually.passes(
                "the redaction continues",
                () -> assertThat(run("redact").out()).contains("no query finds them"));
    }
}
