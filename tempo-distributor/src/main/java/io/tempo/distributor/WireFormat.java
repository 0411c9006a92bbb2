package io.tempo.distributor;

import com.linecorp.armeria.common.MediaType;

import io.tempo.core.otlp.OtlpLogs;
import io.tempo.core.otlp.SpanRejection;
import io.tempo.core.server.RequestException;
import io.tempo.distributor.format.OtlpAssembler;

import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * The encoding of a client's requests and of their answers. Receivers and the distributor see OTLP
 * protobuf, a {@link Receipt} and a {@link RequestException}; everything else about a format is in
 * its implementation. Thread-safe.
 */
interface WireFormat {

    /**
     * Converts a request to an encoded {@code ExportTraceServiceRequest}. Formats that are OTLP
     * protobuf already return the same array: bodies are not copied.
     *
     * @param body uncompressed; its first {@code length} bytes
     * @param memory is charged for a conversion that can be larger than the body
     * @throws RequestException INVALID_ARGUMENT if the body is not of this format
     */
    OtlpRequest toOtlp(byte[] body, int length, OtlpAssembler.Memory memory)
            throws RequestException;

    /** Answers a request of which all spans were stored, or some. */
    Answer accepted(Receipt receipt);

    /**
     * Answers a request of which nothing was stored. Over HTTP only: gRPC has a refusal of its own,
     * and {@code Retry-After} is the receiver's.
     */
    Answer refused(RequestException refusal);

    /**
     * An encoded {@code ExportTraceServiceRequest}: the first {@code length} bytes.
     *
     * @param discarded spans that the conversion left out
     * @param droppedRecords for a request of logs, the records that did not become a span
     * @param loggingServices for a request of logs, the names of its services
     */
    record OtlpRequest(
            byte[] bytes,
            int length,
            List<SpanRejection> discarded,
            Map<OtlpLogs.Drop, Integer> droppedRecords,
            Set<String> loggingServices) {

        OtlpRequest(byte[] bytes, int length, List<SpanRejection> discarded) {
            this(bytes, length, discarded, Map.of(), Set.of());
        }

        OtlpRequest(byte[] bytes, int length) {
            this(bytes, length, List.of());
        }
    }

    /**
     * An encoded response to a client.
     *
     * @param httpStatus unused over gRPC, as is {@code type}
     */
    record Answer(int httpStatus, MediaType type, byte[] body) {}
}
