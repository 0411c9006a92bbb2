package io.tempo.distributor;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.linecorp.armeria.common.MediaType;

import io.grpc.Status;
import io.tempo.core.otlp.OtlpException;
import io.tempo.core.otlp.OtlpJson;
import io.tempo.core.server.RequestException;
import io.tempo.distributor.format.OtlpAssembler;

import java.nio.charset.StandardCharsets;
import java.time.Duration;

/** The wire format OTLP/JSON. Errors are a {@code google.rpc.Status} in JSON. */
final class OtlpJsonFormat implements WireFormat {

    @Override
    public OtlpRequest toOtlp(byte[] body, int length, OtlpAssembler.Memory memory)
            throws RequestException {
        try {
            byte[] converted = OtlpJson.toProtobuf(body, 0, length);
            return new OtlpRequest(converted, converted.length);
        } catch (OtlpException e) {
            throw new RequestException(Status.Code.INVALID_ARGUMENT, e.getMessage());
        }
    }

    @Override
    public Answer accepted(Receipt receipt) {
        ObjectNode answer = JsonNodeFactory.instance.objectNode();
        ObjectNode partial = answer.putObject("partialSuccess");
        if (receipt.rejectedSpans() > 0) {
            partial.put("rejectedSpans", Integer.toString(receipt.rejectedSpans()));
        }
        if (!receipt.message().isEmpty()) {
            partial.put("errorMessage", receipt.message());
        }
        return answer(200, answer);
    }

    @Override
    public Answer refused(RequestException refusal) {
        ObjectNode status =
                JsonNodeFactory.instance
                        .objectNode()
                        .put("code", refusal.code().value())
                        .put("message", refusal.getMessage());
        Duration delay = refusal.retryAfter();
        if (delay != null) {
            status.putArray("details")
                    .addObject()
                    .put("@type", "type.googleapis.com/google.rpc.RetryInfo")
                    .put("retryDelay", seconds(delay));
        }
        return answer(refusal.httpStatus(), status);
    }

    private static Answer answer(int httpStatus, ObjectNode body) {
        return new Answer(
                httpStatus, MediaType.JSON, body.toString().getBytes(StandardCharsets.UTF_8));
    }

    private static String seconds(Duration delay) {
        return delay.toNanosPart() == 0 ? delay.toSeconds() + "s" : delay.toNanos() / 1e9 + "s";
    }
}
