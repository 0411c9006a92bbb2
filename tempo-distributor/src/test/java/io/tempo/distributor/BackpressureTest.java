package io.tempo.distributor;

import static org.assertj.core.api.Assertions.assertThat;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.linecorp.armeria.client.WebClient;
import com.linecorp.armeria.common.AggregatedHttpResponse;
import com.linecorp.armeria.common.HttpMethod;
import com.linecorp.armeria.common.RequestHeaders;

import io.tempo.core.model.TenantId;
import io.tempo.core.testing.Eventually;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/** What the clients of each protocol see of a limit that clears within seconds. */
final class BackpressureTest {

    private static final String DISCARDED = "tempo_discarded_spans_total";
    private static final byte[] ZIPKIN_SPAN = "[{\"traceId\":\"a\",\"id\":\"b\"}]".getBytes(UTF_8);

    private TestReceivers receivers;

    @BeforeEach
    void start() throws IOException {
        receivers =
                new TestReceivers(
                        """
                        multitenancy_enabled: true
                        distributor:
                          receivers:
                            otlp: {protocols: {http: {endpoint: "127.0.0.1:0"}}}
                            zipkin: {endpoint: "127.0.0.1:0"}
                        """);
        receivers.sink.throttled = Set.of(new TenantId("busy"));
    }

    @AfterEach
    void stop() {
        receivers.close();
    }

    private CompletableFuture<AggregatedHttpResponse> post(
            String receiver, String path, String type, String tenant, byte[] body) {
        return WebClient.of("h2c://127.0.0.1:" + receivers.port(receiver))
                .execute(
                        RequestHeaders.of(
                                HttpMethod.POST,
                                path,
                                "content-type",
                                type,
                                "x-scope-orgid",
                                tenant),
                        body)
                .aggregate();
    }

    private AggregatedHttpResponse otlp(String tenant, int spans) {
        return post(
                        "otlp.protocols.http",
                        "/v1/traces",
                        "application/x-protobuf",
                        tenant,
                        Requests.of(spans).toByteArray())
                .join();
    }

    private CompletableFuture<AggregatedHttpResponse> zipkin(String tenant) {
        return post("zipkin", "/api/v2/spans", "application/json", tenant, ZIPKIN_SPAN);
    }

    @Test
    void anOtlpClientIsToldWhenToRetry() {
        AggregatedHttpResponse response = otlp("busy", 3);

        assertThat(response.status().code()).isEqualTo(503);
        assertThat(response.headers().get("retry-after")).isEqualTo("4");
        assertThat(receivers.count(DISCARDED, "reason", "live_traces_exceeded", "tenant", "busy"))
                .isEqualTo(3);
    }

    @Test
    void aZipkinRequestWaitsAndDelaysNoOtherTenant() {
        CompletableFuture<AggregatedHttpResponse> waiting = zipkin("busy");
        Eventually.until("it is tried again", () -> receivers.sink.refusals.get() > 1);
        assertThat(zipkin("quiet").join().status().code()).isEqualTo(202);

        receivers.sink.throttled = Set.of();

        assertThat(waiting.join().status().code()).isEqualTo(202);
        assertThat(receivers.sink.spans()).isEqualTo(2);
        assertThat(receivers.count("tempo_distributor_spans_received_total")).isEqualTo(2);
        assertThat(receivers.count(DISCARDED) + receivers.count("tempo_receiver_refused_spans"))
                .isZero();
    }

    @Test
    void aZipkinRequestWaitsForTheRateLimitAlthoughRetryInfoIsOff() {
        receivers.limits = new IngestionLimits(200, 20, false, 2048, 1);

        for (int request = 0; request < 3; request++) {
            assertThat(zipkin("quiet").join().status().code()).isEqualTo(202);
        }
    }

    @Test
    void aRequestLargerThanTheBurstPassesAndIsPaidOffAfterwards() {
        int bytes = Requests.of(1_000).getSerializedSize();
        receivers.limits = new IngestionLimits(bytes / 30, bytes / 10, true, 2048, 1);

        assertThat(otlp("quiet", 1).status().code()).isEqualTo(200);
        assertThat(otlp("quiet", 1_000).status().code()).isEqualTo(200);
        assertThat(receivers.distributor.allowance(new TenantId("quiet"))).isNegative();
        assertThat(otlp("quiet", 2_000).status().code())
                .as("it would take too long to pay off")
                .isEqualTo(413);
    }
}
