package io.tempo.app;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.google.protobuf.ByteString;

import io.opentelemetry.proto.collector.trace.v1.ExportTraceServiceRequest;
import io.opentelemetry.proto.common.v1.AnyValue;
import io.opentelemetry.proto.common.v1.KeyValue;
import io.opentelemetry.proto.trace.v1.ResourceSpans;
import io.opentelemetry.proto.trace.v1.ScopeSpans;
import io.opentelemetry.proto.trace.v1.Span;
import io.tempo.core.testing.ChildJvm;
import io.tempo.core.testing.Eventually;
import io.tempo.core.testing.FixedPorts;
import io.tempo.core.testing.FullSuite;
import io.tempo.core.testing.SharedBroker;
import io.tempo.integration.MainProcess;
import io.tempo.integration.TempoClient;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;

import java.io.IOException;
import java.net.http.HttpResponse;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;

/**
 * Without multitenancy, only memory slows senders. They send more than the heap of 512 MiB, as fast
 * as they can, and retry what is refused.
 */
@FullSuite
@Isolated
final class IngestOverloadTest {

    /** Together, their requests exceed the memory for request bodies. */
    private static final int SENDERS = 100;

    /** Each has about 2 MB. */
    private static final int REQUESTS = 3 * SENDERS;

    private static final int TRACES = 1_000;
    private static final int SPANS = 2 * TRACES;

    private record Component(ChildJvm process, int apiPort, int otlpPort) {
        TempoClient client() {
            return new TempoClient(apiPort, otlpPort);
        }
    }

    private final Map<String, Component> components = new LinkedHashMap<>();
    private final int frontendPort = FixedPorts.next();
    private final long startNanos = System.currentTimeMillis() * 1_000_000;
    private final AtomicInteger refusals = new AtomicInteger();

    @TempDir private Path folder;

    @AfterEach
    void stop() {
        components.values().forEach(component -> component.process().close());
    }

    @Test
    void monolithicModeStaysUpAndKeepsEveryAcknowledgedSpan() throws Exception {
        start(
                "all",
                "overrides: {defaults: {metrics_generator: {processors: [service-graphs,"
                        + " span-metrics]}}}");
        overload("all");
        assertEachSpanCountsOnce("all");
        assertAllAreUp();
    }

    @Test
    void microservicesStayUpAndKeepEveryAcknowledgedSpan() throws Exception {
        String yaml =
                """
                ingest: {kafka: {address: "%s", topic: overload, consumer_group: overload, auto_create_topic_default_partitions: 2}}
                block_builder: {consume_cycle_duration: 15s, wal: {path: "%s/block-builder"}}
                querier: {frontend_worker: {frontend_address: "localhost:%d"}}
                """
                        .formatted(SharedBroker.get().address(), folder, frontendPort);
        start("distributor", yaml);
        overload("distributor");
        // A backlog reaches them as fast as they read, however slow the senders were.
        for (String target : List.of("live-store", "block-builder", "query-frontend", "querier")) {
            start(target, yaml);
        }
        assertEachSpanCountsOnce("query-frontend");
        Eventually.passes(
                "all traces are in stored blocks",
                () -> assertThat(storedTraces()).isGreaterThanOrEqualTo((long) REQUESTS * TRACES));
        assertAllAreUp();
    }

    private void start(String target, String more) throws IOException {
        int api = FixedPorts.next();
        int otlp = FixedPorts.next();
        int grpc = target.equals("query-frontend") ? frontendPort : FixedPorts.next();
        String yaml =
                """
                target: %2$s
                server: {http_listen_address: localhost, http_listen_port: %3$d, http_server_write_timeout: 5m,
                  grpc_listen_address: localhost, grpc_listen_port: %4$d}
                distributor: {receivers: {otlp: {protocols: {http: {endpoint: "localhost:%5$d"}}}}}
                storage: {trace: {backend: local, local: {path: "%1$s/blocks"}, blocklist_poll: 5s}}
                live_store: {wal: {path: "%1$s/live"}, shutdown_marker_dir: "%1$s/markers", ring: {instance_id: overload-0}}
                """
                        .formatted(folder, target, api, grpc, otlp);
        Path file = Files.writeString(folder.resolve(target + ".yaml"), yaml + more);
        ChildJvm process =
                MainProcess.command("-config.file=" + file)
                        // The launcher gives the young generation an eighth.
                        .options("-Xmx512m", "-XX:MaxNewSize=64m")
                        .start(folder.resolve(target + ".log"));
        components.put(target, new Component(process, api, otlp));
    }

    private void overload(String receiver) throws Exception {
        assertAllAreUp();
        try (TempoClient client = components.get(receiver).client();
                ExecutorService senders = Executors.newFixedThreadPool(SENDERS)) {
            for (int first = 0; first < REQUESTS; first += SENDERS) {
                List<Callable<Void>> wave = new ArrayList<>();
                for (int number = first; number < first + SENDERS; number++) {
                    byte[] body = request(number);
                    wave.add(() -> send(client, body));
                }
                for (Future<Void> result : senders.invokeAll(wave)) {
                    result.get();
                }
            }
        }
        assertThat(refusals).as("refused requests").hasPositiveValue();
    }

    private void assertEachSpanCountsOnce(String frontend) {
        assertAllAreUp();
        try (TempoClient client = components.get(frontend).client()) {
            Eventually.passes(
                    "each span counts once",
                    () -> assertThat(client.wholeCount("{ }")).hasValue((long) REQUESTS * SPANS));
        }
    }

    private Void send(TempoClient client, byte[] body) throws IOException, InterruptedException {
        HttpResponse<String> response = client.post("/v1/traces", TempoClient.OTLP, body);
        while (response.statusCode() != 200) {
            assertThat(response.statusCode()).as(response.body()).isIn(429, 503);
            assertThat(response.body()).doesNotContain("RATE_LIMITED", "LIVE_TRACES_EXCEEDED");
            refusals.incrementAndGet();
            Thread.sleep(Duration.ofMillis(500)); // a client's backoff
            response = client.post("/v1/traces", TempoClient.OTLP, body);
        }
        return null;
    }

    /**
     * Traces of two spans, which all differ in a value of 500 bytes or, now and then, of 100 kB.
     */
    private byte[] request(int number) {
        ScopeSpans.Builder scope = ScopeSpans.newBuilder();
        for (int i = 0; i < SPANS; i++) {
            long id = (long) number * SPANS + i;
            String text = "%09d ".formatted(id).repeat(i % 200 == 0 ? 10_000 : 50);
            scope.addSpans(
                    Span.newBuilder()
                            .setTraceId(
                                    ByteString.copyFrom(
                                            ByteBuffer.allocate(16).putLong(8, id / 2 + 1).array()))
                            .setSpanId(
                                    ByteString.copyFrom(
                                            ByteBuffer.allocate(8).putLong(id + 1).array()))
                            .setName("work")
                            .setStartTimeUnixNano(startNanos + id)
                            .setEndTimeUnixNano(startNanos + id + 1_000)
                            .addAttributes(
                                    KeyValue.newBuilder()
                                            .setKey("text")
                                            .setValue(AnyValue.newBuilder().setStringValue(text))));
        }
        return ExportTraceServiceRequest.newBuilder()
                .addResourceSpans(ResourceSpans.newBuilder().addScopeSpans(scope))
                .build()
                .toByteArray();
    }

    private long storedTraces() throws IOException {
        long traces = 0;
        try (Stream<Path> files = Files.walk(folder.resolve("blocks"))) {
            for (Path meta : files.filter(file -> file.endsWith("meta.json")).toList()) {
                traces += new ObjectMapper().readTree(meta.toFile()).path("totalObjects").asLong();
            }
        }
        return traces;
    }

    private void assertAllAreUp() {
        for (Component component : components.values()) {
            try (TempoClient client = component.client()) {
                client.awaitReady(component.process());
            }
            assertThat(component.process().output()).doesNotContain("OutOfMemoryError");
        }
    }
}
