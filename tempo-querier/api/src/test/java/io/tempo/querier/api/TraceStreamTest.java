package io.tempo.querier.api;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.util.JsonFormat;
import com.linecorp.armeria.server.Server;
import com.linecorp.armeria.server.ServerBuilder;

import io.opentelemetry.proto.trace.v1.ResourceSpans;
import io.opentelemetry.proto.trace.v1.Span;
import io.opentelemetry.proto.trace.v1.TracesData;
import io.tempo.core.columns.LogRecordSpans;
import io.tempo.core.otlp.TraceCombiner;
import io.tempo.core.tempopb.PartialStatus;
import io.tempo.core.tempopb.TraceByIDResponse;
import io.tempo.core.testing.Eventually;
import io.tempo.core.testing.TestServers;
import io.tempo.core.testing.TestSpans;
import io.tempo.core.testing.Traces;
import io.tempo.querier.Querier;
import io.tempo.querier.TestQueriers;
import io.tempo.querier.api.request.QueryLimits;
import io.tempo.querier.frontend.FrontendKit;
import io.tempo.querier.frontend.LargeTraces;
import io.tempo.querier.frontend.queue.LocalWorkers;
import io.tempo.querier.job.Task;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import java.io.IOException;
import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.time.Clock;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CancellationException;

/** Traces by id that are several times larger than the memory for answers. */
@Timeout(300)
final class TraceStreamTest {

    private static final int SPANS = 2_000;
    private static final String V1 = "/api/traces/" + LargeTraces.id(0).toHex();
    private static final String V2 = "/api/v2/traces/" + LargeTraces.id(0).toHex();
    private static final String PROTOBUF = "application/protobuf";

    private final HttpClient client = HttpClient.newHttpClient();
    private FrontendKit kit;
    private LocalWorkers workers;
    private QueryApi api;
    private Server server;
    private volatile long maxBytesPerTrace;
    private volatile boolean laterPagesFail;

    @BeforeEach
    void start() throws Exception {
        kit = new FrontendKit(2L * SPANS * LargeTraces.BYTES_PER_SPAN);
        LargeTraces.storeHalves(kit, 1, SPANS);
        Querier querier = TestQueriers.of(kit.store);
        workers =
                new LocalWorkers(
                        kit.queue,
                        (job, control) -> {
                            Span begin = ((Task.ReadTrace) job.task()).begin();
                            if (laterPagesFail && !begin.equals(TraceCombiner.BEGINNING)) {
                                throw new CancellationException("stopped for the test");
                            }
                            return querier.run(job, control);
                        },
                        2,
                        2,
                        0);
        api =
                new QueryApi(
                        kit.frontend,
                        kit.config,
                        tenant ->
                                new QueryLimits(
                                        Duration.ZERO,
                                        Duration.ZERO,
                                        maxBytesPerTrace,
                                        0,
                                        100,
                                        false,
                                        false),
                        Clock.systemUTC());
        ServerBuilder builder = TestServers.builder().requestTimeout(Duration.ofMinutes(1));
        api.register(builder, "");
        server = builder.build();
        server.start().join();
    }

    @AfterEach
    void stop() {
        Eventually.value("no memory is held", kit.answers::used, used -> used == 0);
        client.close();
        server.stop().join();
        api.close();
        kit.queue.close();
        workers.close();
    }

    private byte[] get(String path, String accept) throws IOException, InterruptedException {
        URI uri = URI.create("http://127.0.0.1:" + server.activeLocalPort() + path);
        HttpResponse<byte[]> response =
                client.send(
                        HttpRequest.newBuilder(uri).header("Accept", accept).build(),
                        HttpResponse.BodyHandlers.ofByteArray());
        assertThat(response.statusCode()).isEqualTo(200);
        return response.body();
    }

    private String json(String path) throws Exception {
        return new String(get(path, "application/json"), StandardCharsets.UTF_8);
    }

    private static TracesData sorted(List<ResourceSpans> resources) {
        return LargeTraces.sorted(TracesData.newBuilder().addAllResourceSpans(resources).build());
    }

    @Test
    void largeTraceIsCompleteInBothApiVersionsAndFormats() throws Exception {
        TraceByIDResponse v2 = TraceByIDResponse.parseFrom(get(V2, PROTOBUF));
        TraceByIDResponse.Builder v2Json = TraceByIDResponse.newBuilder();
        JsonFormat.parser().merge(json(V2), v2Json);
        TracesData.Builder v1Json = TracesData.newBuilder();
        JsonFormat.parser().merge(json(V1).replaceFirst("batches", "resourceSpans"), v1Json);

        assertThat(v2.getStatus()).isEqualTo(PartialStatus.COMPLETE);
        assertThat(sorted(v2.getTrace().getResourceSpansList()))
                .isEqualTo(LargeTraces.whole(0, SPANS));
        assertThat(v2Json.build()).isEqualTo(v2);
        assertThat(v1Json.build()).isEqualTo(TracesData.parseFrom(get(V1, PROTOBUF)));
        assertThat(v1Json.getResourceSpansList()).isEqualTo(v2.getTrace().getResourceSpansList());
    }

    @Test
    void spansWithOneStartAndSpansLargerThanAPageComeOnce() throws Exception {
        TracesData.Builder trace = LargeTraces.half(1, SPANS, 0).toBuilder();
        List<Span.Builder> spans =
                trace.getResourceSpansBuilder(0).getScopeSpansBuilder(0).getSpansBuilderList();
        spans.forEach(span -> span.setStartTimeUnixNano(spans.getFirst().getStartTimeUnixNano()));
        spans.get(0).addAttributes(Traces.attribute("prompt", "p".repeat(600_000)));
        spans.get(500).addAttributes(Traces.attribute("prompt", "q".repeat(600_000)));
        kit.store(new UUID(4, 0), Traces.columns(trace.build().toByteArray()));

        byte[] body = get("/api/traces/" + LargeTraces.id(1).toHex(), PROTOBUF);

        assertThat(LargeTraces.sorted(TracesData.parseFrom(body)))
                .isEqualTo(LargeTraces.sorted(trace.build()));
    }

    @Test
    void theTenantsLimitCountsForAllPagesTogether() throws Exception {
        maxBytesPerTrace = 1_200_000;

        TraceByIDResponse v2 = TraceByIDResponse.parseFrom(get(V2, PROTOBUF));

        assertThat(v2.getTrace().getSerializedSize()).isBetween(1_190_000, 1_202_000);
        assertThat(v2.getMessage()).contains("1200000 bytes", "max_bytes_per_trace");
    }

    @Test
    void failureDuringStreamingAbortsTheResponse() throws Exception {
        laterPagesFail = true;

        TraceByIDResponse v2 = TraceByIDResponse.parseFrom(get(V2, PROTOBUF));

        assertThat(v2.getStatus()).isEqualTo(PartialStatus.PARTIAL);
        assertThat(v2.getMessage()).contains("newer spans of the trace could not be read");
        assertThatThrownBy(() -> get(V1, PROTOBUF)).isInstanceOf(IOException.class);
    }

    @Test
    void traceTooLargeForMemoryNamesTheStreamingRoute() throws Exception {
        String withRelatives = V2 + "?keep_hierarchy=true&q=%7Bname%3D%22large%22%7D";

        TraceByIDResponse v2 = TraceByIDResponse.parseFrom(get(withRelatives, PROTOBUF));

        assertThat(v2.getTrace().getResourceSpansList()).isNotEmpty();
        assertThat(v2.getMessage()).contains("only the oldest", V2);
    }

    @Test
    void aLogRecordIsAnEventOfItsSpanInAnotherBlock() throws Exception {
        TestSpans spans = new TestSpans();
        spans.begin(77, 1, 0).name("GET /").status(2, "").time(1_000, 1_000).end();
        spans.begin(77, 2, 1).name("SELECT").time(1_000, 10).end();
        TestSpans records = new TestSpans();
        for (long parent : List.of(1L, 9L)) {
            records.begin(77, 10 + parent, parent)
                    .name(LogRecordSpans.SPAN_NAME)
                    .status(LogRecordSpans.STATUS, "")
                    .time(1_500, 0)
                    .event(0, "exception", Map.of("exception.type", "E" + parent))
                    .end();
        }
        kit.store(new UUID(7, 1), spans.columns());
        kit.store(new UUID(7, 2), records.columns());

        assertThat(shown("")).containsExactly("GET / 1", "SELECT 0");
        assertThat(shown("q=" + encoded("{ status = error }"))).containsExactly("GET / 1");
        assertThat(shown("q=" + encoded("{ status = ok }"))).isEmpty();
        assertThat(shown("keep_hierarchy=true&q=" + encoded("{ name = `SELECT` }")))
                .containsExactly("GET / 1", "SELECT 0");
        assertThat(shown("q=" + encoded("{ event.exception.type = `E9` }")))
                .containsExactly("tempo.logged_exception 1");
        assertThat(shown("log_records=spans"))
                .containsExactly(
                        "GET / 0",
                        "SELECT 0",
                        "tempo.logged_exception 1",
                        "tempo.logged_exception 1");
    }

    @Test
    void logRecordsDoNotCountTowardsTheTenantsLimit() throws Exception {
        maxBytesPerTrace = 2_000;
        TestSpans spans = new TestSpans();
        spans.begin(77, 1, 0).name("import").time(1_000, 9_000).end();
        spans.begin(77, 2, 1).name("commit").time(9_000, 10).end();
        TestSpans records = new TestSpans();
        // More than one job returns at a time.
        for (int row = 0; row < 300; row++) {
            records.begin(77, 10 + row, 1)
                    .name(LogRecordSpans.SPAN_NAME)
                    .status(LogRecordSpans.STATUS, "")
                    .time(2_000 + row, 0)
                    .event(0, "exception", Map.of("exception.message", "x".repeat(1_000)))
                    .end();
        }
        kit.store(new UUID(7, 1), spans.columns());
        kit.store(new UUID(7, 2), records.columns());

        assertThat(shown("")).containsExactly("commit 0", "import 300");
        assertThat(shown("q=" + encoded("{ name = `commit` }"))).containsExactly("commit 0");
        assertThat(json("/api/v2/traces/4d")).doesNotContain("max_bytes_per_trace");
    }

    private static String encoded(String text) {
        return URLEncoder.encode(text, StandardCharsets.UTF_8);
    }

    /** The name and the number of events of each span. */
    private List<String> shown(String parameters) throws Exception {
        return TraceByIDResponse.parseFrom(get("/api/v2/traces/4d?" + parameters, PROTOBUF))
                .getTrace()
                .getResourceSpansList()
                .stream()
                .flatMap(resource -> resource.getScopeSpansList().stream())
                .flatMap(scope -> scope.getSpansList().stream())
                .map(span -> span.getName() + " " + span.getEventsCount())
                .sorted()
                .toList();
    }
}
