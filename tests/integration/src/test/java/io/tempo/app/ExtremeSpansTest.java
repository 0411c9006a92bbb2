package io.tempo.app;

import static org.assertj.core.api.Assertions.assertThat;

import io.tempo.app.ExtremeSpans.Request;
import io.tempo.core.testing.ChildJvm;
import io.tempo.core.testing.FixedPorts;
import io.tempo.core.testing.FullSuite;
import io.tempo.core.testing.Seeds;
import io.tempo.integration.MainProcess;
import io.tempo.integration.TempoClient;
import io.tempo.integration.TestTempo;

import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/**
 * A server with a small heap ingests, flushes, merges, indexes and queries {@link ExtremeSpans}.
 * Each step ends with exact counts or a clear refusal, and the heap never fills. Only huge traces
 * may be refused.
 */
@Tag("slow")
@FullSuite
@Timeout(900)
final class ExtremeSpansTest {

    private static final int HEAP_MEGABYTES = 256;

    /** Of each of the two batches that are sent. */
    private static final int BATCH_BYTES = (HEAP_MEGABYTES << 20) / 32;

    private static final String METRICS = "/api/metrics/query_range?maxSeries=10&q=";

    /** Queries that visit every key, name or value. */
    private static final List<String> QUERIES =
            List.of(
                    "/api/v2/search/tags?q=",
                    "/api/v2/search/tags?q=" + TestTempo.encode("{ kind = server }"),
                    "/api/v2/search/tag/name/values?q=",
                    "/api/v2/search/tag/span.items/values?q=",
                    "/api/search?q=" + TestTempo.encode("{ words(\"absent\") }"),
                    "/api/search?q=" + TestTempo.encode("{ words(\"1\") }"),
                    "/api/query/suggest?q=" + TestTempo.encode("{ span.absent = 1 }"),
                    METRICS + TestTempo.encode("{ } | rate() by (name, resource.service.name)"),
                    METRICS + TestTempo.encode("{ } | compare({ kind = server })"),
                    "/api/requests?q=",
                    "/api/errors?q=",
                    "/api/map?q=",
                    "/api/incidents?q=",
                    "/api/changes?q=");

    private final int apiPort = FixedPorts.next();
    private final int otlpPort = FixedPorts.next();
    @AutoClose private final TempoClient client = new TempoClient(apiPort, otlpPort);
    private final List<Request> acknowledged = new ArrayList<>();

    @TempDir Path folder;

    static LongStream seeds() {
        long first = Seeds.ofRun();
        // Neighbouring items are alike, and ten steps of seven still reach each of them. The
        // default seeds draw keys and span names, in traces that may not be refused.
        return LongStream.iterate(first, seed -> seed + 7)
                .limit(Integer.getInteger("extreme.seeds", 2));
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void countsAreExactAndTheHeapNeverFills(long seed) throws Exception {
        ExtremeSpans spans = new ExtremeSpans(seed);
        try (ChildJvm tempo = start()) {
            try {
                client.awaitReady(tempo);
                send(tempo, spans);
                check();
                tempo.passes("the spans are flushed", () -> assertThat(files(".wal")).isEmpty());
                send(tempo, spans);
                tempo.passes("the blocks are merged and indexed", this::checkAtRest);
                check();
                assertThat(tempo.output()).doesNotContain("OutOfMemoryError", "level=error");
                assertThat(client.get("/metrics").body())
                        .contains("tempo_memory_breaker_trips_total 0.0");
            } catch (AssertionError | IOException e) {
                throw new AssertionError(
                        "seed %d (%s) fails; repeat it with -Dtest.seed=%1$d: %s"
                                .formatted(seed, spans, e.getMessage()),
                        e);
            }
        }
    }

    /** Retries while the server pushes back, as an exporter does. */
    private void send(ChildJvm tempo, ExtremeSpans spans) {
        for (Request request : spans.next(BATCH_BYTES)) {
            tempo.passes(
                    "the request is accepted or refused for good",
                    () -> {
                        HttpResponse<String> response =
                                client.post("/v1/traces", TempoClient.OTLP, request.body());
                        assertThat(response.statusCode()).as(response.body()).isIn(200, 413);
                        // A refusal, also one with 200, says why.
                        if (response.statusCode() == 200 && !response.body().contains("memory")) {
                            acknowledged.add(request);
                        }
                    });
            if (!spans.hasHugeTraces()) {
                assertThat(acknowledged.contains(request)).as("the request is accepted").isTrue();
            }
        }
    }

    private void check() throws IOException, InterruptedException {
        assertThat(client.count("{ }"))
                .isEqualTo(acknowledged.stream().mapToLong(Request::spans).sum());
        if (acknowledged.isEmpty()) {
            return;
        }
        for (Request request : List.of(acknowledged.getFirst(), acknowledged.getLast())) {
            assertThat(client.count(request.filter())).as(request.filter()).isOne();
        }
        String trace = "/api/v2/traces/" + acknowledged.getLast().lastTrace() + "?";
        for (String query : Stream.concat(QUERIES.stream(), Stream.of(trace)).toList()) {
            HttpResponse<String> response = client.get(query + "&since=15m");
            if (response.statusCode() != 200) {
                assertThat(response.statusCode())
                        .as("%s: %s", query, response.body())
                        .isEqualTo(422);
                assertThat(response.body()).as(query).contains("memory");
            }
        }
    }

    private void checkAtRest() throws IOException, InterruptedException {
        assertThat(files(".wal")).isEmpty();
        if (!acknowledged.isEmpty()) {
            String metrics = client.get("/metrics").body();
            assertThat(metrics).contains("tempo_memory_reserved_bytes{use=\"backend\"} 0.0");
            assertThat(metrics).containsPattern("jobs_completed_total\\S*COMPACTION\\S* [1-9]");
        }
    }

    private List<Path> files(String suffix) throws IOException {
        try (Stream<Path> files = Files.walk(folder)) {
            return files.filter(file -> file.toString().endsWith(suffix)).toList();
        } catch (UncheckedIOException e) {
            throw new AssertionError("a folder was deleted meanwhile", e);
        }
    }

    private ChildJvm start() throws IOException {
        String yaml =
                """
                server: {http_listen_port: %d, grpc_listen_port: 0, http_server_write_timeout: 8m}
                distributor: {receivers: {otlp: {protocols: {http: {endpoint: "localhost:%d"}}}}}
                storage: {trace: {backend: local, local: {path: '%s'}, blocklist_poll: 1s}}
                live_store:
                  wal: {path: '%s'}
                  max_block_duration: 3s
                  max_trace_idle: 200ms
                  flush_check_period: 100ms
                backend_scheduler:
                  maintenance_interval: 1s
                  provider:
                    compaction:
                      min_cycle_interval: 1s
                      max_input_blocks: 4
                      compaction: {compaction_window: 24h}
                backend_worker: {backoff: {max_period: 1s}}
                overrides: {defaults: {metrics_generator: {processors: [span-metrics, service-graphs]}}}
                """
                        .formatted(
                                apiPort,
                                otlpPort,
                                folder.resolve("blocks"),
                                folder.resolve("live"));
        return MainProcess.command(
                        "-config.file=" + Files.writeString(folder.resolve("tempo.yaml"), yaml))
                .options(
                        "-Xmx%dm".formatted(HEAP_MEGABYTES),
                        "-Xmn%dm".formatted(HEAP_MEGABYTES / 8))
                .start(folder.resolve("output.log"));
    }
}
