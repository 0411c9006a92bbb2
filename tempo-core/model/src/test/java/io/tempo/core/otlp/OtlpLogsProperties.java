package io.tempo.core.otlp;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;

import io.opentelemetry.proto.logs.v1.LogRecord;
import io.opentelemetry.proto.logs.v1.LogsData;
import io.opentelemetry.proto.logs.v1.ResourceLogs;
import io.opentelemetry.proto.logs.v1.ScopeLogs;
import io.opentelemetry.proto.trace.v1.ResourceSpans;
import io.opentelemetry.proto.trace.v1.ScopeSpans;
import io.opentelemetry.proto.trace.v1.Span;
import io.opentelemetry.proto.trace.v1.TracesData;

import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Random;

/** Requests of logs are converted without loss, and damaged ones are refused clearly. */
class OtlpLogsProperties {

    private static final long NOW = 99;
    private static final List<String> KEYS =
            List.of("exception.type", "exception.message", "exception.stacktrace");
    private static final String JSON =
            """
            {"resourceLogs": [{"resource": {"attributes": []}, "scopeLogs": [{"logRecords": [{
              "timeUnixNano": "5", "flags": 1, "body": {"stringValue": "failed"},
              "traceId": "5b8efff798038103d269b633813fc60c", "spanId": "eee19b7ec3c1b174",
              "attributes": [{"key": "exception.type", "value": {"stringValue": "E"}}]}]}]}]}
            """;

    @Property(tries = 300)
    void eachRecordIsKeptOrCounted(@ForAll long seed) throws Exception {
        LogsData logs = anyLogs(new Random(seed));
        List<List<Object>> expected = new ArrayList<>();
        Map<OtlpLogs.Drop, Integer> dropped = new EnumMap<>(OtlpLogs.Drop.class);
        for (ResourceLogs resource : logs.getResourceLogsList()) {
            for (ScopeLogs scope : resource.getScopeLogsList()) {
                for (LogRecord log : scope.getLogRecordsList()) {
                    List<String> texts =
                            KEYS.stream()
                                    .map(key -> KeyValues.text(log.getAttributesList(), key))
                                    .toList();
                    if ((texts.get(0) + texts.get(1)).isEmpty()) {
                        dropped.merge(OtlpLogs.Drop.NO_EXCEPTION, 1, Integer::sum);
                    } else if (log.getTraceId().size() != 16 || log.getSpanId().size() != 8) {
                        dropped.merge(OtlpLogs.Drop.NO_SPAN, 1, Integer::sum);
                    } else if (log.getFlags() != 0 && log.getFlags() % 2 == 0) {
                        dropped.merge(OtlpLogs.Drop.NOT_SAMPLED, 1, Integer::sum);
                    } else if (log.getSeverityNumberValue() >= 1
                            && log.getSeverityNumberValue() <= 8) {
                        dropped.merge(OtlpLogs.Drop.LOW_SEVERITY, 1, Integer::sum);
                    } else {
                        expected.add(
                                List.of(
                                        resource.getResource(),
                                        scope.getScope(),
                                        log.getTraceId(),
                                        log.getSpanId(),
                                        log.getTimeUnixNano() == 0 ? NOW : log.getTimeUnixNano(),
                                        texts));
                    }
                }
            }
        }

        byte[] body = logs.toByteArray();
        OtlpLogs.Converted converted = OtlpLogs.ofProtobuf(body, body.length, NOW);

        assertThat(describe(TracesData.parseFrom(converted.spans()))).isEqualTo(expected);
        assertThat(converted.dropped()).isEqualTo(dropped);
    }

    @Example
    void pinosErrorAndALevelWithoutANumberAreRead() throws Exception {
        String record =
                JSON.replace("\"flags\": 1", "\"severityText\": \"Warning\"")
                        .replace(
                                "{\"key\": \"exception.type\", \"value\": {\"stringValue\":"
                                        + " \"E\"}}",
                                """
                                {"key": "err", "value": {"kvlistValue": {"values": [
                                  {"key": "type", "value": {"stringValue": "RangeError"}},
                                  {"key": "message", "value": {"stringValue": "no stock"}},
                                  {"key": "stack", "value": {"stringValue": "at reserve"}}]}}}
                                """);
        byte[] body = record.getBytes(StandardCharsets.UTF_8);

        TracesData spans = TracesData.parseFrom(OtlpLogs.ofJson(body, body.length, NOW).spans());

        assertThat(describe(spans).getFirst().getLast())
                .isEqualTo(List.of("RangeError", "no stock", "at reserve"));
        Span.Event event = spans.getResourceSpans(0).getScopeSpans(0).getSpans(0).getEvents(0);
        assertThat(event.getAttributesList().getLast().getValue().getIntValue()).isEqualTo(13);
    }

    @Example
    void theSeverityNumberIsReadInJson() throws Exception {
        for (String debug : List.of("5", "\"8\"", "\"SEVERITY_NUMBER_TRACE2\"")) {
            assertThat(withSeverity(debug).dropped())
                    .as(debug)
                    .containsOnlyKeys(OtlpLogs.Drop.LOW_SEVERITY);
        }
        for (String warning : List.of("14", "\"SEVERITY_NUMBER_WARN2\"")) {
            TracesData spans = TracesData.parseFrom(withSeverity(warning).spans());
            Span.Event event = spans.getResourceSpans(0).getScopeSpans(0).getSpans(0).getEvents(0);
            assertThat(event.getAttributesList().getLast().getValue().getIntValue()).isEqualTo(14);
        }
    }

    private static OtlpLogs.Converted withSeverity(String number) throws OtlpException {
        byte[] body =
                JSON.replace("\"flags\": 1", "\"severityNumber\": " + number)
                        .getBytes(StandardCharsets.UTF_8);
        return OtlpLogs.ofJson(body, body.length, NOW);
    }

    private static List<List<Object>> describe(TracesData traces) {
        List<List<Object>> spans = new ArrayList<>();
        for (ResourceSpans resource : traces.getResourceSpansList()) {
            for (ScopeSpans scope : resource.getScopeSpansList()) {
                for (Span span : scope.getSpansList()) {
                    var attributes = span.getEvents(0).getAttributesList();
                    spans.add(
                            List.of(
                                    resource.getResource(),
                                    scope.getScope(),
                                    span.getTraceId(),
                                    span.getParentSpanId(),
                                    span.getStartTimeUnixNano(),
                                    KEYS.stream()
                                            .map(k -> KeyValues.text(attributes, k))
                                            .toList()));
                }
            }
        }
        return spans;
    }

    @Property(tries = 3000)
    void aDamagedRequestIsRefusedOrGivesValidSpans(@ForAll long seed) throws OtlpException {
        Random random = new Random(seed);
        boolean isJson = random.nextBoolean();
        byte[] body =
                isJson ? JSON.getBytes(StandardCharsets.UTF_8) : anyLogs(random).toByteArray();
        for (int left = random.nextInt(4); left > 0 && body.length > 0; left--) {
            body[random.nextInt(body.length)] =
                    (byte) random.nextInt(random.nextBoolean() ? 96 : 256);
        }
        if (random.nextInt(4) == 0) {
            body = Arrays.copyOf(body, random.nextInt(body.length + 1));
        }
        OtlpLogs.Converted converted;
        try {
            converted =
                    isJson
                            ? OtlpLogs.ofJson(body, body.length, NOW)
                            : OtlpLogs.ofProtobuf(body, body.length, NOW);
        } catch (OtlpException e) {
            assertThat(e).hasMessageMatching("(?s)(malformed OTLP|no OTLP log records).*");
            return;
        }
        assertThat(OtlpScanner.scan(converted.spans()).rejectedSpans()).isZero();
    }

    private static LogsData anyLogs(Random random) {
        LogsData.Builder logs = LogsData.newBuilder();
        for (int resources = random.nextInt(4); resources > 0; resources--) {
            ResourceLogs.Builder resource = logs.addResourceLogsBuilder();
            resource.getResourceBuilder().addAttributesBuilder().setKey("r" + resources);
            for (int scopes = random.nextInt(3); scopes > 0; scopes--) {
                ScopeLogs.Builder scope = resource.addScopeLogsBuilder();
                scope.getScopeBuilder().setName("logger " + scopes);
                for (int records = random.nextInt(6); records > 0; records--) {
                    scope.addLogRecords(anyRecord(random));
                }
            }
        }
        return logs.build();
    }

    private static LogRecord anyRecord(Random random) {
        LogRecord.Builder log =
                LogRecord.newBuilder()
                        .setTimeUnixNano(random.nextInt(5))
                        .setSeverityNumberValue(random.nextInt(25))
                        .setFlags(random.nextInt(4))
                        .setTraceId(anyId(random, 16))
                        .setSpanId(anyId(random, 8));
        log.getBodyBuilder().getArrayValueBuilder().addValuesBuilder().setIntValue(1);
        for (int attributes = random.nextInt(6); attributes > 0; attributes--) {
            int key = random.nextInt(KEYS.size() + 1);
            var value =
                    log.addAttributesBuilder()
                            .setKey(key < KEYS.size() ? KEYS.get(key) : "order")
                            .getValueBuilder();
            if (random.nextInt(8) == 0) {
                value.setIntValue(7);
            } else {
                value.setStringValue("é".repeat(random.nextInt(100)));
            }
        }
        return log.build();
    }

    private static ByteString anyId(Random random, int bytes) {
        byte[] id = new byte[random.nextInt(8) == 0 ? random.nextInt(bytes) : bytes];
        random.nextBytes(id);
        return ByteString.copyFrom(id);
    }
}
