package io.tempo.distributor;

import static io.tempo.distributor.format.OtlpAssembler.Memory.UNLIMITED;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.InvalidProtocolBufferException;

import io.grpc.Status;
import io.opentelemetry.proto.collector.trace.v1.ExportTraceServiceRequest;
import io.opentelemetry.proto.collector.trace.v1.ExportTraceServiceResponse;
import io.tempo.core.server.RequestException;

import org.junit.jupiter.api.Test;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Arrays;

/** Requests and answers of the same meaning in each format. */
final class WireFormatTest {

    private final RequestException refusal =
            new RequestException(
                    Status.Code.RESOURCE_EXHAUSTED, "too much", Duration.ofMillis(1500));

    private final WireFormat protobuf = new OtlpProtobufFormat();
    private final WireFormat json = new OtlpJsonFormat();

    private static String text(WireFormat.Answer answer) {
        return new String(answer.body(), StandardCharsets.UTF_8);
    }

    @Test
    void protobufBodiesAreNotCopied() throws RequestException {
        byte[] body = new byte[100];
        WireFormat.OtlpRequest request = protobuf.toOtlp(body, 40, UNLIMITED);
        assertThat(request.bytes()).isSameAs(body);
        assertThat(request.length()).isEqualTo(40);
    }

    @Test
    void jsonBecomesProtobufUpToTheLengthOfTheBody() throws Exception {
        String text = "{\"resourceSpans\":[{\"schemaUrl\":\"u\"}]}";
        WireFormat.OtlpRequest request =
                json.toOtlp(
                        (text + "garbage").getBytes(StandardCharsets.UTF_8),
                        text.length(),
                        UNLIMITED);
        var message =
                ExportTraceServiceRequest.parseFrom(
                        Arrays.copyOf(request.bytes(), request.length()));
        assertThat(message.getResourceSpans(0).getSchemaUrl()).isEqualTo("u");
        assertThatThrownBy(() -> json.toOtlp("[".getBytes(StandardCharsets.UTF_8), 1, UNLIMITED))
                .isInstanceOfSatisfying(
                        RequestException.class,
                        e -> assertThat(e.code()).isEqualTo(Status.Code.INVALID_ARGUMENT));
    }

    @Test
    void answersSayWhatWasLeftOut() throws InvalidProtocolBufferException {
        Receipt some = new Receipt(2, "no trace id");
        var partial =
                ExportTraceServiceResponse.parseFrom(protobuf.accepted(some).body())
                        .getPartialSuccess();
        assertThat(partial.getRejectedSpans()).isEqualTo(2);
        assertThat(partial.getErrorMessage()).isEqualTo("no trace id");
        assertThat(text(json.accepted(some)))
                .isEqualTo(
                        "{\"partialSuccess\":{\"rejectedSpans\":\"2\",\"errorMessage\":\"no trace"
                                + " id\"}}");
        assertThat(protobuf.accepted(Receipt.ALL).body()).containsExactly(0x0A, 0);
        assertThat(text(json.accepted(Receipt.ALL))).isEqualTo("{\"partialSuccess\":{}}");
    }

    @Test
    void refusalsSayWhyAndWhenToTryAgain() throws InvalidProtocolBufferException {
        WireFormat.Answer binary = protobuf.refused(refusal);
        assertThat(binary.httpStatus()).isEqualTo(429);
        var status = com.google.rpc.Status.parseFrom(binary.body());
        assertThat(status.getCode()).isEqualTo(8);
        assertThat(status.getDetails(0).unpack(com.google.rpc.RetryInfo.class).getRetryDelay())
                .isEqualTo(
                        com.google.protobuf.Duration.newBuilder()
                                .setSeconds(1)
                                .setNanos(500_000_000)
                                .build());
        assertThat(json.refused(refusal).httpStatus()).isEqualTo(429);
        assertThat(text(json.refused(refusal)))
                .startsWith("{\"code\":8,\"message\":\"too much\"")
                .contains("\"retryDelay\":\"1.5s\"");
    }
}
