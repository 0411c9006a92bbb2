package io.tempo.distributor;

import com.linecorp.armeria.common.MediaType;

import io.opentelemetry.proto.collector.trace.v1.ExportTracePartialSuccess;
import io.opentelemetry.proto.collector.trace.v1.ExportTraceServiceResponse;
import io.tempo.core.server.RawUnaryGrpcService;
import io.tempo.core.server.RequestException;
import io.tempo.distributor.format.OtlpAssembler;

/**
 * The wire format OTLP/protobuf, over HTTP and gRPC. Errors over HTTP are a {@code
 * google.rpc.Status}.
 */
final class OtlpProtobufFormat implements WireFormat {

    static final MediaType TYPE = MediaType.create("application", "x-protobuf");

    /** A full success: a response with an empty {@code partial_success}. */
    private static final Answer ALL = new Answer(200, TYPE, new byte[] {0x0A, 0x00});

    @Override
    public OtlpRequest toOtlp(byte[] body, int length, OtlpAssembler.Memory memory) {
        return new OtlpRequest(body, length);
    }

    @Override
    public Answer accepted(Receipt receipt) {
        if (receipt.equals(Receipt.ALL)) {
            return ALL;
        }
        ExportTraceServiceResponse response =
                ExportTraceServiceResponse.newBuilder()
                        .setPartialSuccess(
                                ExportTracePartialSuccess.newBuilder()
                                        .setRejectedSpans(receipt.rejectedSpans())
                                        .setErrorMessage(receipt.message()))
                        .build();
        return new Answer(200, TYPE, response.toByteArray());
    }

    @Override
    public Answer refused(RequestException refusal) {
        return new Answer(
                refusal.httpStatus(), TYPE, RawUnaryGrpcService.status(refusal).toByteArray());
    }
}
