package io.tempo.distributor;

import com.linecorp.armeria.common.MediaType;

import io.tempo.core.server.RequestException;
import io.tempo.distributor.format.OtlpAssembler;
import io.tempo.distributor.format.SpanDecoder;

import java.nio.charset.StandardCharsets;

/**
 * A wire format of Zipkin or Jaeger, which is converted to OTLP. Their clients expect 202 for
 * success, and errors as plain text.
 *
 * @param explains whether a success may have a text that says which spans were discarded. Over gRPC
 *     it must be an empty message.
 */
record ZipkinOrJaegerFormat(SpanDecoder decoder, boolean explains) implements WireFormat {

    @Override
    public OtlpRequest toOtlp(byte[] body, int length, OtlpAssembler.Memory memory)
            throws RequestException {
        OtlpAssembler request = new OtlpAssembler(memory);
        decoder.decode(body, length, request);
        request.requireValidSpan();
        byte[] bytes = request.toByteArray();
        return new OtlpRequest(bytes, bytes.length, request.discarded().stream().toList());
    }

    @Override
    public Answer accepted(Receipt receipt) {
        return text(202, explains ? receipt.message() : "");
    }

    @Override
    public Answer refused(RequestException refusal) {
        return text(refusal.httpStatus(), refusal.getMessage() + "\n");
    }

    private static Answer text(int status, String text) {
        return new Answer(
                status, MediaType.PLAIN_TEXT_UTF_8, text.getBytes(StandardCharsets.UTF_8));
    }
}
