package io.tempo.app.export;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.collect.Range;
import com.google.protobuf.ByteString;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;

import io.opentelemetry.proto.trace.v1.ResourceSpans;
import io.opentelemetry.proto.trace.v1.ScopeSpans;
import io.opentelemetry.proto.trace.v1.Span;
import io.tempo.app.client.TempoApiClient;
import io.tempo.app.terminal.CommandFailedException;
import io.tempo.app.terminal.CommandWarnings;
import io.tempo.core.columns.SpanColumns;
import io.tempo.core.columns.TraceLayout;
import io.tempo.core.model.TraceId;
import io.tempo.core.otlp.TruncationMarks;
import io.tempo.core.tempopb.PartialStatus;
import io.tempo.core.tempopb.Trace;
import io.tempo.core.tempopb.TraceByIDResponse;
import io.tempo.core.traceql.TraceQl;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Random;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Each trace is exported whole and once, also from a server without pages, such as Tempo. */
class ServerTraceSourceTest {

    private static final long SECOND = 1_000_000_000;
    private static final Range<Instant> RANGE =
            Range.closedOpen(Instant.ofEpochSecond(100), Instant.ofEpochSecond(160));

    private record Stored(TraceId id, long startNanos, long durationMs) {}

    private final List<Stored> stored = new ArrayList<>();
    private final StringWriter warnings = new StringWriter();
    private final CommandWarnings notices = new CommandWarnings(new PrintWriter(warnings));
    private final Comparator<Stored> order =
            Comparator.comparingLong(Stored::startNanos).reversed().thenComparing(Stored::id);
    private String message = "";

    /** A server without the route takes "batch" for an invalid ID. */
    private int batchStatus = 400;

    private HttpServer server;

    @BeforeEach
    void start() throws IOException {
        server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        server.createContext("/api/search", this::search);
        server.createContext("/api/v2/traces/", this::trace);
        server.createContext("/api/v2/traces/batch", this::refuseBatch);
        server.start();
    }

    @AfterEach
    void stop() {
        server.stop(0);
    }

    private void search(HttpExchange exchange) throws IOException {
        String query = exchange.getRequestURI().getQuery();
        long from = parameter(query, "start") * SECOND;
        long to = (parameter(query, "end") + 1) * SECOND;
        StringBuilder json = new StringBuilder("{\"traces\":[");
        stored.stream()
                .filter(trace -> trace.startNanos < to)
                .filter(trace -> trace.startNanos + trace.durationMs * 1_000_000 >= from)
                .sorted(order)
                .limit(parameter(query, "limit"))
                .forEach(trace ->
                        json.append(json.charAt(json.length() - 1) == '[' ? "" : ",")
                                .append(
                                        "{\"traceID\":\"%s\",\"durationMs\":%d,\"startTimeUnixNano\":\"%d\"}"
                                                .formatted(
                                                        trace.id.toTrimmedHex(),
                                                        trace.durationMs,
                                                        trace.startNanos)));
        answer(exchange, json.append("]}").toString().getBytes(StandardCharsets.UTF_8));
    }

    private void refuseBatch(HttpExchange exchange) throws IOException {
        exchange.sendResponseHeaders(batchStatus, -1);
        exchange.close();
    }

    private static long parameter(String query, String name) {
        Matcher matcher = Pattern.compile("(?:^|&)" + name + "=([0-9]+)").matcher(query);
        assertThat(matcher.find()).as(name + " in " + query).isTrue();
        return Long.parseLong(matcher.group(1));
    }

    private void trace(HttpExchange exchange) throws IOException {
        String path = exchange.getRequestURI().getPath();
        TraceId id = TraceId.fromHex(path.substring(path.lastIndexOf('/') + 1));
        Span span =
                Span.newBuilder()
                        .setTraceId(ByteString.copyFrom(id.toBytes()))
                        .setSpanId(ByteString.copyFrom(new byte[] {1, 2, 3, 4, 5, 6, 7, 8}))
                        .build();
        Trace trace =
                Trace.newBuilder()
                        .addResourceSpans(
                                ResourceSpans.newBuilder()
                                        .addScopeSpans(ScopeSpans.newBuilder().addSpans(span)))
                        .build();
        answer(
                exchange,
                TraceByIDResponse.newBuilder()
                        .setTrace(trace)
                        .setStatus(
                                message.isEmpty() ? PartialStatus.COMPLETE : PartialStatus.PARTIAL)
                        .setMessage(message)
                        .build()
                        .toByteArray());
    }

    private static void answer(HttpExchange exchange, byte[] body) throws IOException {
        exchange.sendResponseHeaders(200, body.length);
        exchange.getResponseBody().write(body);
        exchange.close();
    }

    private List<TraceId> export(int page) throws IOException, CommandFailedException {
        List<TraceId> exported = new ArrayList<>();
        TraceOutput output =
                new TraceOutput() {
                    @Override
                    public void write(SpanColumns columns, TraceLayout layout) {
                        for (int trace = 0; trace < layout.traceCount; trace++) {
                            exported.add(columns.traceId(layout.traces[trace]));
                        }
                    }

                    @Override
                    public void finish() {}

                    @Override
                    public void close() {}
                };
        String address = "http://localhost:" + server.getAddress().getPort();
        try (TempoApiClient api = new TempoApiClient(address, Duration.ofMinutes(1))) {
            new ServerTraceSource(api, TraceQl.parse("{ }"), RANGE, page, notices).read(output);
        }
        return exported;
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3, 4, 5, 6})
    void everyTraceComesOnce(long seed) throws Exception {
        Random random = new Random(seed);
        batchStatus = List.of(400, 422, 500).get((int) (seed % 3));
        long seconds = 1L + random.nextInt(60);
        for (int i = 0; i < 70; i++) {
            stored.add(
                    new Stored(
                            new TraceId(random.nextLong(), random.nextLong()),
                            100 * SECOND + random.nextLong(seconds * SECOND),
                            random.nextInt(10) == 0 ? random.nextInt(20_000) : random.nextInt(50)));
        }
        assertThat(export(1 + random.nextInt(20)))
                .containsExactlyInAnyOrderElementsOf(stored.stream().map(Stored::id).toList());
    }

    @Test
    void saysThatATraceIsNotWhole() throws Exception {
        stored.add(new Stored(new TraceId(0, 1), 120 * SECOND, 5));
        message = TruncationMarks.SPANS_DISCARDED;
        assertThat(export(10)).hasSize(1);
        assertThat(notices.isPartial()).as("no export can have those spans").isFalse();
        message += "; too large";
        assertThat(export(10)).hasSize(1);
        assertThat(notices.isPartial()).isTrue();
        assertThat(warnings.toString()).contains("01 is incomplete: ", "too large");
    }

    @Test
    void aLargeTraceGetsAllTheMemoryOrIsNamed() throws Exception {
        message = "x".repeat(1000);
        List<TraceId> ids = List.of(new TraceId(0, 1), new TraceId(0, 2), new TraceId(0, 3));
        TraceSizeAnalyser output = new TraceSizeAnalyser();
        try (TempoApiClient api =
                new TempoApiClient(
                        "http://localhost:" + server.getAddress().getPort(),
                        Duration.ofMinutes(1))) {
            new ServerTraceFetcher(api, ids, notices, 2000).read(output);

            assertThat(output.analysis(1).sample().traces()).isEqualTo(ids.size());
            assertThatThrownBy(() -> new ServerTraceFetcher(api, ids, notices, 1000).read(output))
                    .hasMessageStartingWith("trace " + ids.getFirst().toHex())
                    .hasMessageContaining("does not fit");
        }
    }

    @Test
    void aServerThatIgnoresTheRandomOrderGivesNoSample() {
        for (int i = 1; i <= 20; i++) {
            stored.add(new Stored(new TraceId(0, i), (100L + i) * SECOND, 5));
        }
        try (TempoApiClient api =
                new TempoApiClient(
                        "http://localhost:" + server.getAddress().getPort(),
                        Duration.ofMinutes(1))) {
            ServerTraceSource traces =
                    new ServerTraceSource(api, TraceQl.parse("{ }"), RANGE, notices);

            assertThatThrownBy(() -> traces.readSample(10, new TraceSizeAnalyser()))
                    .hasMessageContaining("cannot draw a uniform sample");
        }
    }
}
