package io.tempo.app;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.protobuf.ByteString;
import com.google.protobuf.CodedOutputStream;

import io.opentelemetry.proto.common.v1.KeyValue;
import io.opentelemetry.proto.trace.v1.ResourceSpans;
import io.opentelemetry.proto.trace.v1.Span;
import io.opentelemetry.proto.trace.v1.TracesData;
import io.tempo.core.model.TraceId;
import io.tempo.core.testing.Golden;
import io.tempo.core.testing.Traces;
import io.tempo.integration.TempoClient;
import io.tempo.integration.TestTempo;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** {@code tempo analyse}, and the batches in which it and {@code tempo export} fetch traces. */
class AnalyseCommandTest {

    private static final int TRACES = 1500;
    private static final KeyValue PROMPT = Traces.attribute("prompt", "secret ".repeat(100));
    private static final KeyValue ARGUMENTS =
            Traces.attribute("process.command_args", "secret ".repeat(30));

    @TempDir private Path folder;
    private final long startNanos = TimeUnit.SECONDS.toNanos(Instant.now().getEpochSecond() - 60);

    private Span.Builder span(int trace, long id, long parent, String name) {
        Span.Builder span =
                Span.newBuilder()
                        .setTraceId(ByteString.copyFrom(new TraceId(0, trace).toBytes()))
                        .setSpanId(Traces.spanId(id))
                        .setName(name)
                        .setStartTimeUnixNano(startNanos + trace)
                        .setEndTimeUnixNano(startNanos + trace + 1000);
        span.getStatusBuilder();
        return parent == 0 ? span : span.setParentSpanId(Traces.spanId(parent));
    }

    /** Three spans of "web" share a resource. Every fourth span of "model" lacks its parent. */
    private TracesData trace(int id) {
        ResourceSpans.Builder web = resource("web");
        web.getResourceBuilder().addAttributes(ARGUMENTS);
        web.getScopeSpansBuilder(0)
                .addSpans(span(id, 1, 0, "GET /"))
                .addSpans(span(id, 2, 1, "render"))
                .addSpans(span(id, 3, 1, "render"));
        ResourceSpans.Builder model = resource("model");
        model.getScopeSpansBuilder(0)
                .addSpans(
                        span(id, 4, id % 4 == 0 ? 99 : 1, "chat " + id % 10).addAttributes(PROMPT));
        return TracesData.newBuilder().addResourceSpans(web).addResourceSpans(model).build();
    }

    private static ResourceSpans.Builder resource(String service) {
        ResourceSpans.Builder resource = ResourceSpans.newBuilder();
        resource.getResourceBuilder().addAttributes(Traces.attribute("service.name", service));
        resource.addScopeSpansBuilder().getScopeBuilder();
        return resource;
    }

    private void sendAll(TestTempo tempo) throws Exception {
        TracesData.Builder all = TracesData.newBuilder();
        IntStream.rangeClosed(1, TRACES).forEach(id -> all.mergeFrom(trace(id)));
        tempo.send(TempoClient.OTLP, all.build().toByteArray());
    }

    @Test
    void aServerAndItsStorageGiveTheTrueShares() throws Exception {
        try (TestTempo tempo = TestTempo.start(folder)) {
            sendAll(tempo);
            check("--url=http://localhost:" + tempo.httpPort());
        }
        check("--storage.trace.local.path=" + folder.resolve("blocks"));
    }

    private void check(String source) throws IOException {
        long modelBytes = 0;
        long allBytes = 0;
        for (int id = 1; id <= TRACES; id++) {
            modelBytes += contentBytes(trace(id).getResourceSpans(1));
            allBytes +=
                    trace(id).getResourceSpansList().stream()
                            .mapToLong(AnalyseCommandTest::contentBytes)
                            .sum();
        }
        JsonNode all = Golden.parse(analyse(source, "--json"));
        assertThat(all.path("sample"))
                .hasToString(
                        "{\"traces\":%d,\"spans\":%d,\"bytes\":%d,\"share\":1.0}"
                                .formatted(TRACES, 4 * TRACES, allBytes));
        assertThat(all.at("/services/0"))
                .hasToString(
                        "{\"service\":\"model\",\"bytes\":%d,\"share\":%s,\"spans\":%d,\"keys\":2,\"names\":10,\"orphanShare\":0.25}"
                                .formatted(
                                        modelBytes,
                                        (double) modelBytes / (double) allBytes,
                                        TRACES));
        assertThat(all.at("/services/1/orphanShare").asDouble()).isZero();
        assertThat(all.at("/spanNames/0/name").asText()).isEqualTo("render");
        assertThat(all.at("/attributes/0/key").asText()).isEqualTo("span.prompt");
        assertThat(all.at("/attributes/1/key").asText()).isEqualTo("resource.process.command_args");
        assertThat(all.at("/attributes/1/bytes").asLong())
                .isEqualTo((long) TRACES * CodedOutputStream.computeMessageSize(1, ARGUMENTS));

        JsonNode sample = Golden.parse(analyse(source, "--json", "--traces=400")).path("sample");
        assertThat(sample.path("traces").asInt()).isBetween(340, 460);
        assertThat(sample.path("traces").asInt() / sample.path("share").asDouble())
                .isBetween(0.85 * TRACES, 1.15 * TRACES);
        assertThat(analyse(source, "--traces=400", "--rows=3"))
                .startsWith("a sample of ")
                .contains("span.prompt", "and 9 more")
                .doesNotContain("secret");
    }

    private static long contentBytes(ResourceSpans resource) {
        return CodedOutputStream.computeMessageSize(1, resource.getResource())
                + (long) resource.getScopeSpans(0).getSerializedSize();
    }

    private static String analyse(String... arguments) {
        Outcome outcome =
                Outcome.of(
                        Stream.concat(Stream.of("analyse"), Stream.of(arguments))
                                .toArray(String[]::new));
        assertThat(outcome.err()).isEmpty();
        assertThat(outcome.code()).isZero();
        return outcome.out();
    }

    @Test
    void aBatchHasTheSpansOfSingleLookups() throws Exception {
        try (TestTempo tempo = TestTempo.start(folder)) {
            sendAll(tempo);
            assertThat(
                            tempo.client()
                                    .http()
                                    .send(
                                            tempo.client()
                                                    .request("/api/pins/2")
                                                    .POST(BodyPublishers.noBody())
                                                    .build(),
                                            BodyHandlers.ofString())
                                    .statusCode())
                    .isEqualTo(200);
        }
        try (TestTempo tempo = TestTempo.start(folder)) {
            ResourceSpans.Builder late = resource("mail");
            late.getScopeSpansBuilder(0).addSpans(span(1, 5, 1, "send"));
            tempo.send(
                    TempoClient.OTLP,
                    TracesData.newBuilder().addResourceSpans(late).build().toByteArray());
            List<JsonNode> single = new ArrayList<>();
            for (String id : List.of("1", "2", "3")) {
                single.addAll(tempo.client().json("/api/v2/traces/" + id).findValues("spanId"));
            }

            HttpResponse<String> batch =
                    batch(tempo, "{\"traceIds\": [\"3\", \"1\", \"2\", \"01\", \"abcdef\"]}");

            assertThat(Golden.parse(batch.body()).findValues("spanId"))
                    .hasSize(13)
                    .containsExactlyInAnyOrderElementsOf(single);
            for (String wrong :
                    List.of(
                            "",
                            "{\"traceIds\": []}",
                            "{\"traceIds\": [1]}",
                            "{\"traceIds\": [\"x\"]}")) {
                assertThat(batch(tempo, wrong).statusCode()).as(wrong).isEqualTo(400);
            }
        }
        try (TestTempo tempo =
                TestTempo.start(
                        folder, "overrides: {defaults: {global: {max_bytes_per_trace: 500}}}")) {
            assertThat(batch(tempo, "{\"traceIds\": [\"3\", \"4\"]}").statusCode()).isEqualTo(422);
        }
    }

    private static HttpResponse<String> batch(TestTempo tempo, String body) throws Exception {
        return tempo.client()
                .http()
                .send(
                        tempo.client()
                                .request("/api/v2/traces/batch")
                                .POST(BodyPublishers.ofString(body))
                                .build(),
                        BodyHandlers.ofString());
    }
}
