package io.tempo.distributor;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.protobuf.ByteString;
import com.linecorp.armeria.client.Clients;
import com.linecorp.armeria.client.WebClient;
import com.linecorp.armeria.client.grpc.protocol.UnaryGrpcClient;
import com.linecorp.armeria.common.AggregatedHttpResponse;
import com.linecorp.armeria.common.MediaType;

import io.opentelemetry.proto.logs.v1.LogRecord;
import io.opentelemetry.proto.logs.v1.LogsData;
import io.tempo.core.model.TenantId;
import io.tempo.core.testing.Eventually;

import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.nio.charset.StandardCharsets;

/** OTLP receivers keep the exceptions in logs, and count all other records. */
class LogsReceiverTest {

    private static final String YAML =
            """
            distributor:
              exceptions_from_logs: %s
              receivers:
                otlp:
                  protocols: {http: {endpoint: "127.0.0.1:0"}, grpc: {endpoint: "127.0.0.1:0"}}
            """;

    private static final String EXCEPTION =
            """
            "attributes": [{"key": "exception.type", "value": {"stringValue": "E"}}]
            """;

    private static final String IDS =
            """
            "traceId": "5b8efff798038103d269b633813fc60c", "spanId": "eee19b7ec3c1b174"
            """;

    private static final String JSON =
            """
            {"resourceLogs": [{"scopeLogs": [{"logRecords": [
              {"severityNumber": "SEVERITY_NUMBER_INFO", "body": {"stringValue": "started"}},
              {%1$s}, {%1$s, %2$s, "flags": 0}, {%1$s, %2$s}]}]}]}
            """
                    .formatted(EXCEPTION, IDS);

    @AutoClose private final TestReceivers receivers = new TestReceivers(YAML.formatted(true));

    LogsReceiverTest() throws IOException {}

    @Test
    void droppedRecordsAreCountedAndGetAFullSuccess() {
        AggregatedHttpResponse answer = postJson(receivers, JSON);

        assertThat(answer.status().code()).isEqualTo(200);
        assertThat(answer.contentUtf8()).isEqualTo("{}");
        assertThat(receivers.sink.spans()).isEqualTo(1);
        JsonNode status = receivers.distributor.status();
        assertThat(status.path("receivedSpans").asInt()).isZero();
        assertThat(status.at("/logRecords/kept").asInt()).isEqualTo(1);
        assertThat(status.at("/logRecords/dropped").toString())
                .isEqualTo("{\"noException\":1,\"noSpan\":1,\"notSampled\":1,\"lowSeverity\":0}");
        assertThat(receivers.count("tempo_distributor_log_records_total")).isEqualTo(4);
    }

    @Test
    void theStatusShowsThatAServiceSendsLogsAlthoughNoneIsKept() {
        postJson(
                receivers,
                """
                {"resourceLogs": [{
                  "resource": {"attributes": [{"key": "service.name", "value": {"stringValue": "web"}}]},
                  "scopeLogs": [{"logRecords": [{"body": {"stringValue": "started"}}]}]}]}
                """);

        JsonNode service = receivers.distributor.status().at("/services/0");
        assertThat(service.path("service").asText()).isEqualTo("web");
        assertThat(service.has("lastLogs")).isTrue();
    }

    @Test
    void httpAndGrpcGiveTheSameSpanForARecord() {
        LogsData.Builder logs = LogsData.newBuilder();
        LogRecord.Builder log =
                logs.addResourceLogsBuilder()
                        .addScopeLogsBuilder()
                        .addLogRecordsBuilder()
                        .setObservedTimeUnixNano(5)
                        .setFlags(1)
                        .setTraceId(ByteString.copyFromUtf8("sixteen bytes id"))
                        .setSpanId(ByteString.copyFromUtf8("one span"));
        log.addAttributesBuilder().setKey("exception.type").getValueBuilder().setStringValue("E");
        byte[] body = logs.build().toByteArray();

        assertThat(post(receivers, MediaType.X_PROTOBUF, body).content().isEmpty()).isTrue();
        String grpc = "gproto+h2c://127.0.0.1:" + receivers.port("otlp.protocols.grpc");
        assertThat(
                        Clients.newClient(grpc, UnaryGrpcClient.class)
                                .execute(
                                        "/opentelemetry.proto.collector.logs.v1.LogsService/Export",
                                        body)
                                .join())
                .isEmpty();

        assertThat(receivers.sink.spans()).isEqualTo(2);
        assertThat(receivers.sink.pushes.getFirst().batch().body())
                .isEqualTo(receivers.sink.pushes.getLast().batch().body());
    }

    @Test
    void aMalformedRequestIsRefusedWithItsPlace() {
        AggregatedHttpResponse answer = postJson(receivers, JSON.replace("eee19b", ""));

        assertThat(answer.status().code()).isEqualTo(400);
        assertThat(answer.contentUtf8()).contains("logRecords/2/spanId", "expected 16 hex digits");
        assertThat(postJson(receivers, "{\"resourceSpans\": []}").contentUtf8())
                .contains("Expected resourceLogs");
        assertThat(receivers.distributor.status().at("/logRecords/refusedRequests").asInt())
                .isEqualTo(2);
    }

    @Test
    void onlyKeptRecordsCountTowardsTheRateLimit() {
        receivers.limits = new IngestionLimits(1, 10, true, 2048, 1);

        assertThat(postJson(receivers, JSON.replace("exception.", "")).status().code())
                .isEqualTo(200);
        assertThat(postJson(receivers, JSON).contentUtf8()).contains("RATE_LIMITED");
        assertThat(receivers.distributor.status().at("/logRecords/refused").asInt()).isEqualTo(1);
    }

    @Test
    void recordsUseUpNeitherTheRateNorTheMemoryOfSpans() {
        receivers.limits = new IngestionLimits(0, 1_000, true, 2048, 1);
        Eventually.until(
                "records reach their limit",
                () -> postJson(receivers, JSON).status().code() == 429);
        assertThat(receivers.distributor.allowance(TenantId.SINGLE_TENANT)).isEqualTo(1_000);

        assertThat(receivers.budget.tryAcquire(receivers.budget.limit() * 2 / 3)).isTrue();
        assertThat(postJson(receivers, JSON).contentUtf8()).contains("reserved for spans");
    }

    @Test
    void withoutTheKeyTheRefusalNamesIt() throws IOException {
        try (TestReceivers off = new TestReceivers(YAML.formatted(false))) {
            assertThat(postJson(off, JSON).status().code()).isEqualTo(404);
            assertThat(off.distributor.status().at("/logRecords/lastRefusal").asText())
                    .contains("distributor.exceptions_from_logs");
        }
    }

    private static AggregatedHttpResponse postJson(TestReceivers to, String json) {
        return post(to, MediaType.JSON, json.getBytes(StandardCharsets.UTF_8));
    }

    private static AggregatedHttpResponse post(TestReceivers to, MediaType type, byte[] body) {
        return WebClient.of("http://127.0.0.1:" + to.port("otlp.protocols.http"))
                .blocking()
                .prepare()
                .post("/v1/logs")
                .content(type, body)
                .execute();
    }
}
