package io.tempo.distributor;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.linecorp.armeria.common.MediaType;

import io.grpc.Status;
import io.opentelemetry.proto.collector.logs.v1.ExportLogsServiceResponse;
import io.tempo.core.otlp.OtlpException;
import io.tempo.core.otlp.OtlpLogs;
import io.tempo.core.server.RequestException;
import io.tempo.distributor.format.OtlpAssembler;

import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * The wire format of OTLP logs, whose exceptions become spans. SDKs warn of a partial success, so
 * records that are dropped by design get a full success. Only exceptions that a limit has refused
 * are reported.
 */
enum OtlpLogsFormat implements WireFormat {
    PROTOBUF,
    JSON;

    @Override
    public OtlpRequest toOtlp(byte[] body, int length, OtlpAssembler.Memory memory)
            throws RequestException {
        long now = TimeUnit.MILLISECONDS.toNanos(System.currentTimeMillis());
        OtlpLogs.Converted logs;
        try {
            logs =
                    this == JSON
                            ? OtlpLogs.ofJson(body, length, now)
                            : OtlpLogs.ofProtobuf(body, length, now);
        } catch (OtlpException e) {
            throw new RequestException(
                    Status.Code.INVALID_ARGUMENT,
                    "the request is not a valid export of OTLP logs: " + e.getMessage());
        }
        memory.acquire(logs.spans().length);
        return new OtlpRequest(
                logs.spans(), logs.spans().length, List.of(), logs.dropped(), logs.services());
    }

    @Override
    public Answer accepted(Receipt receipt) {
        if (this == JSON) {
            ObjectNode answer = JsonNodeFactory.instance.objectNode();
            if (receipt.rejectedSpans() > 0) {
                answer.putObject("partialSuccess")
                        .put("rejectedLogRecords", Integer.toString(receipt.rejectedSpans()))
                        .put("errorMessage", receipt.message());
            }
            return new Answer(
                    200, MediaType.JSON, answer.toString().getBytes(StandardCharsets.UTF_8));
        }
        ExportLogsServiceResponse.Builder answer = ExportLogsServiceResponse.newBuilder();
        if (receipt.rejectedSpans() > 0) {
            answer.getPartialSuccessBuilder()
                    .setRejectedLogRecords(receipt.rejectedSpans())
                    .setErrorMessage(receipt.message());
        }
        return new Answer(200, OtlpProtobufFormat.TYPE, answer.build().toByteArray());
    }

    @Override
    public Answer refused(RequestException refusal) {
        return (this == JSON ? new OtlpJsonFormat() : new OtlpProtobufFormat()).refused(refusal);
    }
}
