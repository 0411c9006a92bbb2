package io.tempo.app;

import static org.assertj.core.api.Assertions.assertThat;

import io.tempo.core.load.RequestSource;
import io.tempo.core.load.TrafficPattern;
import io.tempo.core.search.Caveats;
import io.tempo.core.testing.ChildJvm;
import io.tempo.core.testing.FixedPorts;
import io.tempo.core.testing.FullSuite;
import io.tempo.core.testing.S3TestServer;
import io.tempo.integration.MainProcess;
import io.tempo.integration.TempoClient;
import io.tempo.integration.TestTempo;

import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * A process with a small heap, over a bucket and with tenants, gets more queries than it can do.
 */
@Isolated
@Timeout(600)
@FullSuite
final class QueryOverloadTest {

    private static final String TENANT = "X-Scope-OrgID";
    private static final List<String> TENANTS = List.of("a", "b");
    private static final int CLIENTS = 24;
    private static final int STORED_REQUESTS = 1_500;

    /** Far more than an answer takes, and less than the time-outs of the server and the test. */
    private static final int HANG_MINUTES = 5;

    private static final String METRICS = "/api/metrics/query_range?step=60&q=";
    private static final String COMPARE =
            METRICS + TestTempo.encode("{} | compare({ status = error }, 10) with (index=false)");

    private static final List<String> QUERIES =
            List.of(
                    COMPARE,
                    METRICS + TestTempo.encode("{} | count_over_time() by (span.url.full)"),
                    METRICS
                            + TestTempo.encode(
                                    "{} | histogram_over_time(duration) by"
                                            + " (resource.k8s.pod.name)"),
                    "/api/search?limit=2000&spss=100&q="
                            + TestTempo.encode("{} | select(span.url.full, span.db.query.text)"),
                    "/api/search?q=" + TestTempo.encode("{ words(\"u-4711 orders\") }"),
                    "/api/v2/search/tag/span.url.full/values?q="
                            + TestTempo.encode("{ kind = server }"),
                    "/api/errors?q=",
                    "/api/changes?q=");

    private final long start = Instant.now().minusSeconds(60).getEpochSecond();

    private final String range = "&start=" + (start - 600) + "&end=" + (start + 600);
    private final Map<String, Long> acknowledged = new HashMap<>();
    private final RequestSource requests = TrafficPattern.FLEET.requests(1);
    private final int apiPort = FixedPorts.next();
    private final int otlpPort = FixedPorts.next();
    private long sent;

    @AutoClose private final TempoClient client = new TempoClient(apiPort, otlpPort);

    @Test
    void ingestGoesOnAndAtLeastHalfOfTheQueriesAreAnswered(@TempDir Path folder) throws Exception {
        try (ChildJvm tempo = start(folder);
                ExecutorService clients = Executors.newVirtualThreadPerTaskExecutor()) {
            client.awaitReady(tempo);
            while (sent < STORED_REQUESTS) {
                push("a", 50);
            }
            List<Future<HttpResponse<String>>> answers = new ArrayList<>();
            for (int i = 0; i < CLIENTS; i++) {
                String query = QUERIES.get(i % QUERIES.size()) + range;
                String tenant = i % 5 == 0 ? "b" : "a";
                answers.add(clients.submit(() -> client.get(query, TENANT, tenant)));
            }
            int answered = 0;
            for (Future<HttpResponse<String>> future : answers) {
                push("b", 10);
                assertThat(client.get("/ready").statusCode()).isEqualTo(200);
                HttpResponse<String> answer = await(future, tempo);
                Caveats caveats =
                        Caveats.ofHeaders(name -> answer.headers().firstValue(name).orElse(null));
                assertThat(caveats.partial()).isEmpty();
                if (answer.statusCode() == 200) {
                    answered++;
                } else {
                    assertThat(answer.statusCode()).as(answer.body()).isIn(422, 429);
                    assertThat(answer.body()).contains("memory");
                }
            }

            assertThat(answered).as("answered queries").isGreaterThanOrEqualTo(CLIENTS / 2);

            tempo.passes("queries hold nothing, and the backend has caught up", this::checkIdle);
            assertThat(client.json(COMPARE + range, TENANT, "a").path("series")).isNotEmpty();
            for (String tenant : TENANTS) {
                String count = "/api/metrics/query?q=" + TestTempo.encode("{} | count_over_time()");
                assertThat(
                                client.json(count + range, TENANT, tenant)
                                        .at("/series/0/value")
                                        .asLong())
                        .isEqualTo(acknowledged.get(tenant));
            }
            assertThat(tempo.terminate()).isZero();
            assertThat(tempo.output()).doesNotContain("OutOfMemoryError");
        }
    }

    /** Waits for an answer. If it does not come, the failure shows what the server is doing. */
    private HttpResponse<String> await(Future<HttpResponse<String>> answer, ChildJvm tempo)
            throws Exception {
        try {
            return answer.get(HANG_MINUTES, TimeUnit.MINUTES);
        } catch (TimeoutException e) {
            String threads = tempo.threads();
            // Otherwise the end of the test would wait for the other clients.
            tempo.kill();
            throw new AssertionError("a query hangs in " + tempo + "\n" + threads, e);
        }
    }

    /** Sends several of the fleet's small requests as one. */
    private void push(String tenant, int count) throws Exception {
        ByteArrayOutputStream body = new ByteArrayOutputStream();
        for (int i = 0; i < count; i++) {
            body.writeBytes(requests.request(sent++, TimeUnit.SECONDS.toNanos(start)));
            acknowledged.merge(tenant, (long) requests.spanCount(), Long::sum);
        }
        assertThat(client.send(body.toByteArray(), TENANT, tenant)).isEqualTo(200);
    }

    private void checkIdle() throws Exception {
        String metrics = client.get("/metrics").body();
        for (String use : List.of("answers", "results", "jobs", "backend")) {
            assertThat(metrics).contains("tempo_memory_reserved_bytes{use=\"" + use + "\"} 0.0");
        }
        assertThat(metrics)
                .containsPattern("tempodb_compaction_blocks_total\\S* [1-9]")
                .containsPattern("index_files_written_total\\S*block\\S* [1-9]");
    }

    private ChildJvm start(Path folder) throws IOException {
        S3TestServer s3 = S3TestServer.shared();
        String yaml =
                """
                multitenancy_enabled: true
                server:
                  http_listen_address: localhost
                  http_listen_port: %d
                  http_server_write_timeout: 8m
                  grpc_listen_address: localhost
                  grpc_listen_port: 0
                distributor: {receivers: {otlp: {protocols: {http: {endpoint: "localhost:%d"}}}}}
                storage: {trace: {backend: s3, s3: %s, blocklist_poll: 2s}}
                live_store:
                  wal: {path: '%s'}
                  max_block_duration: 2s
                  max_block_bytes: 15000000
                  max_trace_idle: 200ms
                  flush_check_period: 100ms
                backend_scheduler:
                  provider: {compaction: {min_cycle_interval: 1s, compaction: {compaction_window: 20s}}}
                backend_worker: {backoff: {max_period: 1s}}
                overrides: {defaults: {ingestion: {rate_limit_bytes: 1000000000, burst_size_bytes: 1000000000}}}
                """
                        .formatted(
                                apiPort,
                                otlpPort,
                                S3TestServer.yaml(s3.port(), s3.newBucket()),
                                folder.resolve("live"));
        return MainProcess.command(
                        "-config.file=" + Files.writeString(folder.resolve("tempo.yaml"), yaml))
                .options("-Xmx192m", "-Xmn24m", "-XX:ActiveProcessorCount=8")
                // The launcher gives a server with such a heap this collector.
                .options("-XX:-UseSerialGC", "-XX:+UseParallelGC")
                .options("-XX:-UseAdaptiveSizePolicy", "-XX:SurvivorRatio=6")
                .options("-XX:MaxTenuringThreshold=1")
                .start(folder.resolve("output.log"));
    }
}
