package io.tempo.integration;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;
import static org.assertj.core.api.Assertions.withinPercentage;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.common.collect.Lists;
import com.google.protobuf.ByteString;

import io.opentelemetry.proto.collector.trace.v1.ExportTraceServiceRequest;
import io.opentelemetry.proto.trace.v1.ResourceSpans;
import io.opentelemetry.proto.trace.v1.Span;
import io.opentelemetry.proto.trace.v1.Span.SpanKind;
import io.opentelemetry.proto.trace.v1.Status;
import io.tempo.core.testing.Eventually;

import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.List;
import java.util.Random;

/**
 * What the diagnosis must say in every mode, about orders of which half get their last span only
 * when the others are in blocks.
 */
public final class SplitOrders {

    public static final String LIMITS =
            "overrides: {defaults: {ingestion: {max_traces_per_user: 0}}}";

    /** So many that their block gets an index at once. */
    private static final int VISITS = 54_000;

    private static final int ORDERS = 4_000;
    private static final int SOLD_OUT = 400;
    private static final long SECOND = 1_000_000_000;

    private final Random random;
    private final long start;
    private final long end;
    private final List<Span> web = new ArrayList<>();
    private final List<Span> stock = new ArrayList<>();
    private final List<Span> late = new ArrayList<>();

    /** Too early for the searches of other tests, which cover half an hour. */
    public SplitOrders() {
        this(Instant.now().getEpochSecond() - 3600, 1);
    }

    /** The orders of the minute from {@code start}, and a few in the minutes beside it. */
    public SplitOrders(long start, long seed) {
        this.random = new Random(seed);
        this.start = start;
        this.end = start + 59;
        for (int i = 0; i < VISITS; i++) {
            web.add(root("GET /", start, i, VISITS).build());
        }
        for (int i = 0; i < ORDERS; i++) {
            boolean isSoldOut = i % (2 * ORDERS / SOLD_OUT) < 2;
            order(start, i, i == 3 ? "books differ" : isSoldOut ? "sold out" : "");
        }
        for (int i = 0; i < ORDERS; i += 10) {
            order(start - 60, i, "");
            order(end + 1, i, "");
        }
    }

    private Span.Builder root(String name, long minute, int number, int count) {
        long nanos = minute * SECOND + 1000 + number * 60L * SECOND / count;
        Span.Builder root =
                Span.newBuilder()
                        .setTraceId(bytes(16))
                        .setSpanId(bytes(8))
                        .setName(name)
                        .setKind(SpanKind.SPAN_KIND_SERVER)
                        .setStartTimeUnixNano(nanos)
                        .setEndTimeUnixNano(nanos + 1_000_000);
        // Only blocks of a megabyte get an index at once.
        root.addAttributesBuilder().setKey("session").getValueBuilder().setBytesValue(bytes(64));
        return root;
    }

    private void order(long minute, int number, String error) {
        Span.Builder root = root("POST /order", minute, number, ORDERS);
        if (!error.isEmpty()) {
            root.getStatusBuilder().setCode(Status.StatusCode.STATUS_CODE_ERROR);
        }
        Span.Builder call = child(root, "GET", SpanKind.SPAN_KIND_CLIENT);
        call.addAttributesBuilder()
                .setKey("server.address")
                .getValueBuilder()
                .setStringValue("stock");
        Span.Builder answer = child(call, "reserve", SpanKind.SPAN_KIND_SERVER);
        answer.getStatusBuilder().setMessage(error);
        web.add(root.build());
        web.add(call.build());
        (number % 2 == 1 ? late : stock).add(answer.build());
    }

    private Span.Builder child(Span.Builder parent, String name, SpanKind kind) {
        return parent.clone()
                .clearAttributes()
                .setParentSpanId(parent.getSpanId())
                .setSpanId(bytes(8))
                .setName(name)
                .setKind(kind);
    }

    private ByteString bytes(int count) {
        byte[] bytes = new byte[count];
        random.nextBytes(bytes);
        return ByteString.copyFrom(bytes);
    }

    /** Sends the spans, and checks the diagnosis with the late ones in memory and in blocks. */
    public void check(TempoClient receiver, TempoClient frontend) throws Exception {
        send(receiver, "stock", stock);
        send(receiver, "web", web);
        awaitInBlocks(frontend, web);
        assertThat(page(frontend, "requests").path("requests").asInt()).isEqualTo(VISITS + ORDERS);

        send(receiver, "stock", late);
        Eventually.passes("all spans have arrived", () -> checkSpans(frontend));
        checkPages(frontend);
        awaitInBlocks(frontend, late);
        checkPages(frontend);
    }

    /**
     * All spans as OTLP requests of about 100 on average. Each late span comes a quarter of the
     * requests after its trace.
     */
    public List<byte[]> requests() {
        int steps = 200;
        List<byte[]> requests = new ArrayList<>();
        List<Span> mixed = new ArrayList<>(web);
        mixed.sort(Comparator.comparingLong(Span::getStartTimeUnixNano));
        for (int step = 0; step < steps + steps / 4; step++) {
            requests.add(request("web", share(mixed, step, steps)));
            requests.add(request("stock", share(stock, step, steps)));
            requests.add(request("stock", share(late, step - steps / 4, steps)));
        }
        return requests;
    }

    private static List<Span> share(List<Span> spans, int step, int steps) {
        return spans.subList(
                spans.size() * Math.clamp(step, 0, steps) / steps,
                spans.size() * Math.clamp(step + 1, 0, steps) / steps);
    }

    /** Checks that each span of the minute is counted once. */
    public void checkSpans(TempoClient frontend) throws IOException, InterruptedException {
        String spans =
                "/api/metrics/query?start=%d&end=%d&q=%s"
                        .formatted(start, end + 1, TestTempo.encode("{ } | count_over_time()"));
        assertThat(frontend.json(spans).at("/series/0/value").asInt())
                .as("spans")
                .isEqualTo(VISITS + 3 * ORDERS);
    }

    public void checkPages(TempoClient frontend) throws IOException, InterruptedException {
        int failed = SOLD_OUT + 1;
        JsonNode requests = page(frontend, "requests");
        assertThat(requests.path("requests").asInt()).isEqualTo(VISITS + ORDERS);
        assertThat(requests.path("failedRequests").asInt()).isEqualTo(failed);
        assertThat(requests.path("estimated")).isEmpty();

        JsonNode errors = page(frontend, "errors");
        assertThat(errors.path("estimated").asBoolean()).isFalse();
        assertThat(errors.path("failedRequests").asInt()).isEqualTo(failed);
        assertThat(errors.path("groups"))
                .extracting(
                        group -> group.path("service").asText(),
                        group -> group.path("message").asText(),
                        group -> group.path("failed").asInt())
                .containsExactlyInAnyOrder(
                        tuple("stock", "sold out", SOLD_OUT), tuple("stock", "books differ", 1));

        JsonNode map = page(frontend, "map");
        assertThat(map.path("edges"))
                .extracting(
                        edge -> edge.path("to").asText(),
                        edge -> edge.path("calls").asInt(),
                        edge -> edge.path("failed").asInt(),
                        edge -> edge.path("unanswered").asInt())
                .containsExactly(tuple("service:stock", ORDERS, failed, 0));
        assertThat(map.path("nodes"))
                .extracting(
                        node -> node.path("name").asText(),
                        node -> node.path("requests").asInt(),
                        node -> node.path("failed").asInt())
                .containsExactlyInAnyOrder(
                        tuple("web", VISITS + ORDERS, failed), tuple("stock", ORDERS, failed));

        JsonNode changes = page(frontend, "changes");
        assertThat(changes.at("/current/sample/total").asInt())
                .isCloseTo(VISITS + ORDERS, withinPercentage(1));
        assertThat(changes.at("/current/failedShare").asDouble())
                .isCloseTo((double) failed / (VISITS + ORDERS), withinPercentage(2));
        assertThat(changes.path("findings"))
                .filteredOn(finding -> finding.path("kind").asText().equals("errors"))
                .extracting(finding -> finding.path("service").asText())
                .containsExactly("stock");
        assertThat(changes.path("tree"))
                .filteredOn(node -> node.path("operation").asText().equals("POST /order"))
                .singleElement()
                .satisfies(root ->
                        assertThat(root.at("/current/errorShare").asDouble())
                                .isCloseTo((double) failed / ORDERS, withinPercentage(2)));
    }

    private JsonNode page(TempoClient frontend, String name)
            throws IOException, InterruptedException {
        return frontend.json(path(name));
    }

    private String path(String page) {
        return "/api/%s?start=%d&end=%d".formatted(page, start, end);
    }

    private static void send(TempoClient receiver, String service, List<Span> spans)
            throws IOException, InterruptedException {
        for (List<Span> some : Lists.partition(spans, 10_000)) {
            assertThat(receiver.send(request(service, some))).isEqualTo(200);
        }
    }

    private static byte[] request(String service, List<Span> spans) {
        ExportTraceServiceRequest.Builder request = ExportTraceServiceRequest.newBuilder();
        ResourceSpans.Builder resource = request.addResourceSpansBuilder();
        resource.getResourceBuilder()
                .addAttributesBuilder()
                .setKey("service.name")
                .getValueBuilder()
                .setStringValue(service);
        resource.addScopeSpansBuilder().addAllSpans(spans);
        return request.build().toByteArray();
    }

    /** Asks for enough of the last spans to reach each instance or partition. */
    private static void awaitInBlocks(TempoClient frontend, List<Span> spans) {
        for (Span span : spans.subList(spans.size() - 20, spans.size())) {
            String path =
                    "/api/v2/traces/%s?mode=blocks"
                            .formatted(HexFormat.of().formatHex(span.getTraceId().toByteArray()));
            Eventually.passes(
                    "a span is in a block",
                    () ->
                            assertThat(frontend.json(path).findValuesAsText("name"))
                                    .contains(span.getName()));
        }
    }
}
