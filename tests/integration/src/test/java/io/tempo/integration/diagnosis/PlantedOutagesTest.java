package io.tempo.integration.diagnosis;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.protobuf.ByteString;

import io.opentelemetry.proto.collector.trace.v1.ExportTraceServiceRequest;
import io.opentelemetry.proto.trace.v1.ResourceSpans;
import io.opentelemetry.proto.trace.v1.Span;
import io.opentelemetry.proto.trace.v1.Status;
import io.tempo.core.model.TraceId;
import io.tempo.core.testing.FullSuite;
import io.tempo.core.testing.Seeds;
import io.tempo.integration.TempoClient;
import io.tempo.integration.TestTempo;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Plants outages of random size, time, service and kind of trace id beside a frequent error, in
 * more data than a sample reads, and of which a quarter is split between blocks. Errors, Changes
 * and the map must show each, and nothing else.
 */
@FullSuite
class PlantedOutagesTest {

    private static final int HOUR = 3600;
    private static final int REQUESTS = 24_000;
    private static final int BATCH = 500;
    private static final int PADDING_BYTES = 3500;
    private static final int SERVICES = 8;
    private static final String ALWAYS_FAILING = "ads";

    /** Stands for the start in trace ids. Their hash picks the sample, which must not vary. */
    private static final long START_IN_IDS = 1_800_000_000;

    private final long seed = Long.getLong("seed", Seeds.ofRun());
    private final Random random = new Random(seed);

    /** Each run has the same position within the hour, and so within the steps of a chart. */
    private final long start = (Instant.now().getEpochSecond() / HOUR - 2) * HOUR - 1234;

    private final ExportTraceServiceRequest.Builder request =
            ExportTraceServiceRequest.newBuilder();

    /** Answers that are sent after the blocks of their calls were cut. */
    private final ExportTraceServiceRequest.Builder late = ExportTraceServiceRequest.newBuilder();

    private enum Ids {
        RANDOM,
        THINNED,
        TIME_FIRST,
        SHORT
    }

    private record Service(String name, Ids ids) {}

    @Test
    void everyOutageIsOnEveryPage(@TempDir Path data) throws Exception {
        List<Service> services =
                IntStream.range(0, SERVICES)
                        .mapToObj(i ->
                                new Service("service" + i, Ids.values()[i % Ids.values().length]))
                        .collect(Collectors.toCollection(ArrayList::new));
        Collections.shuffle(services, random);
        try (TestTempo tempo =
                        TestTempo.start(
                                data,
                                "live_store: {max_block_bytes: 8000000, max_trace_idle: 1ms,"
                                        + " max_trace_live: 1ms, wal: {path: '%s'}}"
                                                .formatted(data.resolve("live")),
                                "overrides: {defaults: {ingestion: {rate_limit_bytes: 500000000,"
                                    + " burst_size_bytes: 500000000, max_traces_per_user: 0}}}");
                TempoClient client = tempo.client()) {
            Map<String, Integer> failures = new HashMap<>();
            for (int i = 0; i < REQUESTS; i++) {
                boolean fails = i % 3 == 0;
                // Each service has half the requests of the one before.
                Service service =
                        services.get(
                                Math.min(
                                        SERVICES - 1,
                                        Integer.numberOfTrailingZeros(random.nextInt())));
                add(
                        fails ? new Service(ALWAYS_FAILING, Ids.RANDOM) : service,
                        start - HOUR + 2L * HOUR * i / REQUESTS,
                        fails);
                if (random.nextInt(4) == 0) {
                    int answer = request.getResourceSpansCount() - 1;
                    late.addResourceSpans(request.getResourceSpans(answer));
                    request.removeResourceSpans(answer);
                }
                if ((i + 1) % BATCH == 0) {
                    send(tempo);
                }
            }
            tempo.send(TempoClient.OTLP, late.build().toByteArray());
            failures.put(ALWAYS_FAILING, REQUESTS / 6);
            assertShown(client, failures);

            for (Service service : services.reversed()) {
                // Too few to be a change of traffic, even of the rarest service.
                int size =
                        25
                                + random.nextInt(
                                        Math.min(
                                                BATCH,
                                                (REQUESTS / 6) >> services.indexOf(service)));
                int seconds = 1 + random.nextInt(300);
                long from = start + random.nextInt(HOUR - seconds);
                for (int i = 0; i < size; i++) {
                    add(service, from + random.nextInt(seconds), true);
                }
                send(tempo);
                failures.put(service.name(), size);
                assertShown(client, failures);
            }
        }
    }

    private void assertShown(TempoClient client, Map<String, Integer> failures) throws Exception {
        String range = "?attributes=false&start=" + start + "&end=" + (start + HOUR);
        assertThat(failedBy("service", client.json("/api/errors" + range).path("groups")))
                .as("errors, seed %d", seed)
                .isEqualTo(failures);
        assertThat(failedBy("to", client.json("/api/map" + range).path("edges")))
                .as("map, seed %d", seed)
                .isEqualTo(failures);
        assertThat(client.json("/api/changes" + range).path("findings"))
                .as("changes, seed %d", seed)
                .map(finding ->
                        finding.path("service").asText() + " " + finding.path("kind").asText())
                .containsExactlyInAnyOrderElementsOf(
                        failures.keySet().stream()
                                .filter(name -> !name.equals(ALWAYS_FAILING))
                                .map(name -> name + " errors")
                                .toList());
    }

    private static Map<String, Integer> failedBy(String field, JsonNode rows) {
        return rows.valueStream()
                .filter(row -> row.path("failed").asInt() > 0)
                .collect(
                        Collectors.toMap(
                                row -> row.path(field).asText().replace("service:", ""),
                                row -> row.path("failed").asInt()));
    }

    private void send(TestTempo tempo) throws Exception {
        tempo.send(TempoClient.OTLP, request.build().toByteArray());
        request.clear();
    }

    /** A call and its answer. Only the caller sets the status. */
    private void add(Service service, long second, boolean fails) {
        long high =
                switch (service.ids()) {
                    case RANDOM -> random.nextLong();
                    case THINNED -> random.nextLong() / 10;
                    case TIME_FIRST ->
                            (START_IN_IDS + second - start) << 32 | random.nextInt(1 << 30);
                    case SHORT -> 0;
                };
        ByteString trace = ByteString.copyFrom(new TraceId(high, random.nextLong()).toBytes());
        Span.Builder call =
                span("web", trace, second)
                        .setName("call " + service.name())
                        .setKind(Span.SpanKind.SPAN_KIND_CLIENT);
        call.getStatusBuilder()
                .setCode(
                        fails
                                ? Status.StatusCode.STATUS_CODE_ERROR
                                : Status.StatusCode.STATUS_CODE_UNSET);
        call.addEventsBuilder()
                .addAttributesBuilder()
                .setKey("padding")
                .getValueBuilder()
                .setBytesValue(bytes(PADDING_BYTES));
        span(service.name(), trace, second)
                .setName("serve")
                .setKind(Span.SpanKind.SPAN_KIND_SERVER)
                .setParentSpanId(call.getSpanId())
                .addAttributesBuilder()
                .setKey("http.response.status_code")
                .getValueBuilder()
                .setIntValue(fails ? 500 : 200);
    }

    private Span.Builder span(String service, ByteString trace, long second) {
        ResourceSpans.Builder resource = request.addResourceSpansBuilder();
        resource.getResourceBuilder()
                .addAttributesBuilder()
                .setKey("service.name")
                .getValueBuilder()
                .setStringValue(service);
        long nanos = TimeUnit.SECONDS.toNanos(second) + 1;
        return resource.addScopeSpansBuilder()
                .addSpansBuilder()
                .setTraceId(trace)
                .setSpanId(bytes(Long.BYTES))
                .setStartTimeUnixNano(nanos)
                .setEndTimeUnixNano(nanos + 1_000_000);
    }

    private ByteString bytes(int count) {
        byte[] bytes = new byte[count];
        random.nextBytes(bytes);
        return ByteString.copyFrom(bytes);
    }
}
