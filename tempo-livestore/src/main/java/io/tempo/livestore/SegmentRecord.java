package io.tempo.livestore;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.WireFormat;

import io.tempo.core.ingest.RequestPart;
import io.tempo.core.otlp.Fingerprint;
import io.tempo.core.otlp.ProtoWriter;
import io.tempo.core.otlp.SpanBatch;

import java.io.IOException;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.UUID;

/**
 * The records of a segment's log; their bodies are encoded OTLP requests.
 *
 * <p>Details of a {@link Pushed} record: time of arrival (i64, unix ms), limit of attribute bytes
 * (u32), number of spans left out (u32), each of them (u32). Of a {@link Carried} record: the
 * segment that its traces come from (16), the first and the last arrival there (2 × i64, unix ms).
 *
 * <p>A body that is not the request itself begins with the protobuf field {@value #PART_FIELD}, which
 * holds its {@link RequestPart}. Earlier versions skip it as an unknown field.
 */
sealed interface SegmentRecord {

    byte PUSHED = 1;
    byte CARRIED = 2;

    int PART_FIELD = 2047;

    /** The tag and the length of that field, at most. */
    int PART_FIELD_BYTES = 7;

    /**
     * A request.
     *
     * @param maxAttributeBytes what attributes were cut to
     * @param refusedSpans ordinals among the spans of the request that were left out, ascending
     */
    record Pushed(long arrivalMillis, int maxAttributeBytes, int[] refusedSpans)
            implements SegmentRecord {}

    /** Traces that were taken over from another segment. Only versions up to 0.5 write these. */
    record Carried(UUID from, long firstArrivalMillis, long lastArrivalMillis)
            implements SegmentRecord {}

    /** The details of a {@link Pushed} record that leaves out no span. */
    static byte[] pushedDetails(long arrivalMillis, int maxAttributeBytes) {
        return ByteBuffer.allocate(16).putLong(arrivalMillis).putInt(maxAttributeBytes).array();
    }

    /**
     * Its body: a request with the spans of these ascending ordinals.
     *
     * @param batch the request of {@code part}, or a copy with marker spans
     */
    static ByteBuffer pushedBody(SpanBatch batch, int[] spans, RequestPart part) {
        if (part.spans().isEmpty() && spans.length == batch.spanCount()) {
            return ByteBuffer.wrap(batch.body(), batch.requestOffset(), batch.wireBytes());
        }
        byte[] ordinals = part.toBytes();
        ProtoWriter body = new ProtoWriter(PART_FIELD_BYTES + ordinals.length + batch.encodedBytes(spans));
        body.bytes(PART_FIELD, ordinals);
        batch.encode(spans, body);
        return ByteBuffer.wrap(body.array(), 0, body.size());
    }

    /** Which spans of which request a {@link Pushed} record has; empty if that is not known. */
    static Optional<RequestPart> part(Pushed record, byte[] body) {
        if (record.refusedSpans().length > 0) {
            return Optional.empty();
        }
        try {
            CodedInputStream in = CodedInputStream.newInstance(body);
            return Optional.of(
                    in.readTag() == (PART_FIELD << 3 | WireFormat.WIRETYPE_LENGTH_DELIMITED)
                            ? RequestPart.read(in.readByteBuffer())
                            : RequestPart.whole(Fingerprint.of(body, 0, body.length)));
        } catch (IOException | BufferUnderflowException e) {
            return Optional.empty();
        }
    }

    /** Reads a record; null if its type is unknown or its details are not what they should be. */
    static SegmentRecord parse(byte type, byte[] details) {
        ByteBuffer in = ByteBuffer.wrap(details);
        try {
            return switch (type) {
                case PUSHED -> {
                    long arrival = in.getLong();
                    int maxAttributeBytes = in.getInt();
                    int refused = in.getInt();
                    if (refused < 0 || refused != in.remaining() / 4) {
                        yield null;
                    }
                    int[] spans = new int[refused];
                    in.asIntBuffer().get(spans);
                    yield new Pushed(arrival, maxAttributeBytes, spans);
                }
                case CARRIED ->
                        new Carried(
                                new UUID(in.getLong(), in.getLong()), in.getLong(), in.getLong());
                default -> null;
            };
        } catch (BufferUnderflowException e) {
            return null;
        }
    }
}
