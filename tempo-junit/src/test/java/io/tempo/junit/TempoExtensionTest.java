package io.tempo.junit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/** Against the packaged server. The example project covers {@link TempoExtension#create}. */
final class TempoExtensionTest {

    private static final Path JAR = Path.of("../tempo-app/target/tempo.jar");
    private static final HttpClient HTTP = HttpClient.newHttpClient();
    private static final long START_NANOS =
            TimeUnit.MILLISECONDS.toNanos(System.currentTimeMillis());

    private static ChildServer server;
    private static TempoExtension tempo;

    @BeforeAll
    static void start() throws IOException {
        assumeTrue(Files.exists(JAR), "the jar is not built yet");
        server = new ChildServer(JAR.toString(), false);
        TempoConnection running = server.awaitReady();
        tempo = TempoExtension.connect(running.api(), running.otlpHttp(), running.otlpGrpc());
    }

    @AfterAll
    static void stop() {
        if (server != null) {
            server.stop();
            assertThatThrownBy(() -> tempo.traces("{ }")).hasMessageContaining("is unreachable");
        }
    }

    @BeforeEach
    void beginTest() {
        tempo.beforeEach(null);
    }

    /** Span n of a trace begins after n ms, lasts 10 ms, and is a child of span n - 1. */
    private static void send(int trace, int span, String name, String fields) {
        send(START_NANOS + span * 1_000_000L, trace, span, span - 1, name, fields);
    }

    private static void send(
            long start, int trace, int span, int parent, String name, String fields) {
        String json =
                """
                {"resourceSpans":[{
                  "resource":{"attributes":[{"key":"service.name","value":{"stringValue":"shop"}}]},
                  "scopeSpans":[{"spans":[{"traceId":"%032x","spanId":"%016x","parentSpanId":"%s",
                    "name":"%s","startTimeUnixNano":"%d","endTimeUnixNano":"%d"%s}]}]}]}
                """
                        .formatted(
                                trace,
                                span,
                                parent == 0 ? "" : "%016x".formatted(parent),
                                name,
                                start,
                                start + 10_000_000,
                                fields);
        HttpRequest request =
                HttpRequest.newBuilder(URI.create(tempo.otlpHttpEndpoint()))
                        .header("Content-Type", "application/json")
                        .POST(HttpRequest.BodyPublishers.ofString(json))
                        .build();
        HttpResponse<String> response =
                HTTP.sendAsync(request, HttpResponse.BodyHandlers.ofString()).join();
        assertThat(response.statusCode()).as(response.body()).isEqualTo(200);
    }

    private static TraceAssert now(String query) {
        return tempo.assertThat(query).within(Duration.ZERO);
    }

    @Test
    void waitsForSpansAndReturnsRecords() {
        TraceAssert charged =
                tempo.assertThat("{ name = \"charge\" }").within(Duration.ofMinutes(2));
        String fields =
                """
                ,"kind":3,"status":{"code":2,"message":"declined"},
                "events":[{"name":"retry","timeUnixNano":"%d"}],
                "attributes":[{"key":"n","value":{"intValue":"0"}},
                  {"key":"x","value":{"doubleValue":1.5}},{"key":"ok","value":{"boolValue":false}},
                  {"key":"list","value":{"arrayValue":{"values":[{"stringValue":"ä\\n"}]}}}]
                """
                        .formatted(START_NANOS + 5_000_000);
        CompletableFuture<Void> sent =
                CompletableFuture.runAsync(
                        () -> send(1, 2, "charge", fields),
                        CompletableFuture.delayedExecutor(300, TimeUnit.MILLISECONDS));
        List<Trace> traces = charged.hasTraces(1);
        sent.join();
        Instant start = Instant.ofEpochSecond(0, START_NANOS);
        Span expected =
                new Span(
                        "0000000000000002",
                        "0000000000000001",
                        "charge",
                        "client",
                        "error",
                        "declined",
                        start.plusMillis(2),
                        Duration.ofMillis(10),
                        Map.of("n", 0L, "x", 1.5, "ok", false, "list", List.of("ä\n")),
                        Map.of("service.name", "shop"),
                        List.of(new Span.Event("retry", start.plusMillis(5), Map.of())));
        assertThat(traces).containsExactly(new Trace("%032x".formatted(1), List.of(expected)));
    }

    @Test
    void aTestSeesOnlyItsOwnSpansEvenWithinATrace() {
        send(2, 1, "earlier", "");
        send(3, 1, "earlier", "");
        beginTest();
        assertThat(tempo.traces("{ }")).isEmpty();
        send(3, 2, "later", "");
        now("{ name = \"earlier\" }").hasNoTraces();
        now("{ } | count() > 1").hasNoTraces();
        now("{ } >> { }").hasNoTraces();
        assertThat(now("{ name = \"later\" }").hasTraces().get(0).spans())
                .extracting(Span::name)
                .containsExactly("later");
        beginTest();
        assertThat(tempo.traces("{ }")).isEmpty();
    }

    @Test
    void aFailureShowsTheConditionsAndTheNearestTrace() {
        send(4, 1, "checkout", "");
        send(4, 2, "insert", ",\"status\":{\"code\":2}");
        send(5, 9, "other", "");
        String query = "{ name = \"checkout\" } >> { status = error && name = \"select\" }";
        assertThatThrownBy(() -> now(query).hasTraces(1))
                .isInstanceOf(AssertionError.class)
                .hasMessageStartingWith("Expected 1 trace but found 0 after ")
                .hasMessageEndingWith(
                        """
                          { name = "checkout" } >> { status = error && name = "select" }
                        2 traces arrived during this test.
                          { name = "checkout" } matched 1 trace
                          { status = error } matched 1 trace
                          { name = "select" } matched NOTHING: found "other", "checkout", "insert"
                          { status = error && name = "select" } matched NOTHING
                        Nearest trace 00000000000000000000000000000004
                        |======================  |     10.0 ms  shop: checkout
                        |  ======================|     10.0 ms    shop: insert [error]\
                        """);
        assertThatThrownBy(() -> now("{ }").hasTraces(1))
                .hasMessageContainingAll("but found 2", "shop: other", "shop: checkout");
        assertThatThrownBy(() -> now("{ status = error }").hasNoTraces())
                .hasMessageContainingAll("Expected no traces but found 1 after ", "shop: insert");
    }

    @Test
    void aLateTraceOfTheTestBeforeIsLeftOut() {
        long start = ChronoUnit.NANOS.between(Instant.EPOCH, Instant.now());
        while (System.currentTimeMillis() <= start / 1_000_000) {
            Thread.onSpinWait();
        }
        beginTest();
        send(start, 6, 1, 0, "late", "");
        assertThatThrownBy(() -> now("{ }").hasTraces(1))
                .hasMessageContaining("Left out: 1 trace that began before this test");
    }

    @Test
    void aGuardWithTheWrongKeyFailsAndValuesAreShown() {
        send(7, 1, "cart", ",\"attributes\":[{\"key\":\"code\",\"value\":{\"intValue\":\"500\"}}]");
        for (int span = 2; span < 14; span++) {
            send(
                    START_NANOS,
                    7,
                    span,
                    1,
                    "select",
                    ",\"attributes\":[{\"key\":\"db.system\",\"value\":{\"stringValue\":\"h2\"}}]");
        }
        assertThatThrownBy(() -> now("{ span.db.system.name != nil } | count() > 10").hasNoTraces())
                .hasMessageContaining("no key db.system.name, but db.system");
        now("{ span.db.system.name != nil || span.db.system != nil } | count() > 20").hasNoTraces();
        now("{ span.password != nil }").hasNoTraces();
        assertThatThrownBy(() -> now("{ span.code = 200 }").hasTraces(1))
                .hasMessageContainingAll("matched NOTHING: found 500", "shop: select (12 times)");
    }

    @Test
    void foldersOfKilledJvmsAreDeleted(@TempDir Path temporary) throws IOException {
        Path abandoned = Files.createDirectories(temporary.resolve("tempo-junit-2000000000-1/wal"));
        Path inUse =
                Files.createDirectory(
                        temporary.resolve("tempo-junit-" + ProcessHandle.current().pid() + "-2"));
        ChildServer.deleteAbandoned(inUse);
        assertThat(abandoned.getParent()).doesNotExist();
        assertThat(inUse).exists();
    }

    @Test
    void aFailureSaysThatNothingArrived() {
        assertThatThrownBy(() -> now("{ }").hasTraces()).hasMessageContaining("No spans arrived");
    }

    @Test
    void aWrongQueryFailsAtOnce() {
        assertThatThrownBy(() -> tempo.assertThat("{ duration > }"))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContainingAll("{ duration > }", "expected a value");
    }

    @Test
    void aFailedStartShowsTheOutput(@TempDir Path folder) throws IOException {
        Path broken = Files.writeString(folder.resolve("broken.jar"), "no jar");
        assertThatThrownBy(new ChildServer(broken.toString(), false)::awaitReady)
                .hasMessageContainingAll("Tempo did not start", "corrupt jarfile");
    }
}
