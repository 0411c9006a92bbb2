package io.tempo.distributor;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.rpc.Status;
import com.linecorp.armeria.client.WebClient;
import com.linecorp.armeria.common.AggregatedHttpResponse;
import com.linecorp.armeria.common.MediaType;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;

/**
 * Paths, time-outs and keep-alive. A time-out without effect leaves a test waiting, and failing.
 */
@Timeout(value = 300, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class ReceiverOptionsTest {

    private static final String HTTP = "otlp.protocols.http";
    private static final String HTTP2_START = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\0\0\0\4\0\0\0\0\0";

    /** Below the default {@code write_timeout}, which must not pass for the configured one. */
    private static final int SILENCE_MILLIS = 25_000;

    private static final int SETTINGS = 4;
    private static final int PING = 6;

    private static TestReceivers otlp(String protocol, String options) throws IOException {
        return new TestReceivers(
                "distributor: {receivers: {otlp: {protocols: {%s: {endpoint: '127.0.0.1:0', %s}}}}}"
                        .formatted(protocol, options));
    }

    /** Everything that the server sends until it closes the connection. */
    private static byte[] untilClosed(String protocol, String options, String sent)
            throws IOException {
        try (TestReceivers receivers = otlp(protocol, options);
                Socket socket =
                        new Socket(
                                InetAddress.getLoopbackAddress(),
                                receivers.port("otlp.protocols." + protocol))) {
            socket.getOutputStream().write(sent.getBytes(StandardCharsets.ISO_8859_1));
            socket.setSoTimeout(SILENCE_MILLIS);
            return socket.getInputStream().readAllBytes();
        }
    }

    private static String post(int length, String body) {
        return "POST /v1/traces HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/json\r\n"
                + ("Content-Length: " + length + "\r\n\r\n" + body);
    }

    @Test
    void thePathCanBeChangedAndOtherSignalsAreExplained() throws Exception {
        try (TestReceivers receivers = otlp("http", "traces_url_path: otlp/spans")) {
            assertThat(post(receivers, "/otlp/spans").status().code()).isEqualTo(200);
            assertThat(post(receivers, "/v1/traces").status().code()).isEqualTo(404);
            assertThat(post(receivers, "/").contentUtf8()).contains("spans at /otlp/spans");
            AggregatedHttpResponse logs = post(receivers, "/v1/logs");
            assertThat(logs.status().code()).isEqualTo(404);
            assertThat(Status.parseFrom(logs.content().array()).getMessage())
                    .contains("OTEL_LOGS_EXPORTER=none", "distributor.exceptions_from_logs");
            assertThat(receivers.sink.spans()).isEqualTo(1);
        }
    }

    private static AggregatedHttpResponse post(TestReceivers receivers, String path) {
        return WebClient.of("http://127.0.0.1:" + receivers.port(HTTP))
                .blocking()
                .prepare()
                .post(path)
                .content(MediaType.X_PROTOBUF, Requests.of(1).toByteArray())
                .execute();
    }

    @ParameterizedTest
    @ValueSource(strings = {"read_timeout: 100ms", "write_timeout: 100ms"})
    void anUnfinishedRequestTimesOut(String option) throws IOException {
        byte[] answer =
                untilClosed("http", option + ", keep_alives_enabled: false", post(100, "{"));
        assertThat(new String(answer, StandardCharsets.UTF_8)).startsWith("HTTP/1.1 408");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "idle_timeout: 1s",
                "idle_timeout: 1s, keepalive: {}",
                "idle_timeout: 0s, keepalive: {idle_timeout: 1s}",
                "keep_alives_enabled: false"
            })
    void aConnectionIsClosedAfterItsRequest(String option) throws IOException {
        assertThat(new String(untilClosed("http", option, post(2, "{}")), StandardCharsets.UTF_8))
                .startsWith("HTTP/1.1 200");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "max_connection_idle: 1s",
                "max_connection_age: 1s, max_connection_age_grace: 100ms"
            })
    void aGrpcConnectionIsClosed(String parameters) throws IOException {
        String options =
                "max_concurrent_streams: 77, keepalive: {server_parameters: {" + parameters + "}}";
        byte[] answer = untilClosed("grpc", options, HTTP2_START);
        assertThat(frameTypes(answer)).startsWith(SETTINGS);
        assertThat(answer)
                .as("SETTINGS_MAX_CONCURRENT_STREAMS")
                .containsSequence(0, 3, 0, 0, 0, 77);
    }

    @Test
    void aClientThatAnswersNoPingIsDisconnected() throws IOException {
        String options = "keepalive: {server_parameters: {time: 1s, timeout: 5s}}";
        assertThat(frameTypes(untilClosed("grpc", options, HTTP2_START))).contains(PING);
    }

    private static List<Integer> frameTypes(byte[] frames) {
        List<Integer> types = new ArrayList<>();
        for (int at = 0; at < frames.length; at += 9 + (ByteBuffer.wrap(frames).getInt(at) >>> 8)) {
            types.add((int) frames[at + 3]);
        }
        return types;
    }
}
