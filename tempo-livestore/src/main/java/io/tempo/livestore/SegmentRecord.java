package io.tempo.livestore;

import io.tempo.core.otlp.SpanBatch;

import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.UUID;

/**
 * The records of a segment's log; their bodies are encoded OTLP requests.
 *
 * <p>Details of a {@link Pushed} record: time of arrival (i64, unix ms), limit of attribute bytes
 * (u32), number of spans left out (u32), each of them (u32). Of a {@link Carried} record: the
 * segment that its traces come from (16), the first and the last arrival there (2 × i64, unix ms).
 */
sealed interface SegmentRecord {

    byte PUSHED = 1;
    byte CARRIED = 2;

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

    /** Its body: a request with the spans of these ascending ordinals. */
    static ByteBuffer pushedBody(SpanBatch batch, int[] spans) {
        return spans.length == batch.spanCount()
                ? ByteBuffer.wrap(batch.body(), batch.requestOffset(), batch.wireBytes())
                : ByteBuffer.wrap(batch.encode(spans));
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
