package io.tempo.querier.job;

import com.google.protobuf.ByteString;

import io.tempo.core.jobs.PositionMessage;
import io.tempo.core.model.TraceId;
import io.tempo.core.search.TracePosition;

/**
 * Converts two kinds of value to and from protobuf: trace ids, and the position of a trace in a
 * search's sort order. Jobs and page tokens contain these values.
 */
public final class PositionCodec {

    private PositionCodec() {}

    /** A position as a message. */
    public static PositionMessage encode(TracePosition position) {
        return PositionMessage.newBuilder()
                .setTrace(ByteString.copyFrom(position.traceId().toBytes()))
                .setStartNanos(position.startNanos())
                .setDurationNanos(position.durationNanos())
                .build();
    }

    /**
     * The position of a message.
     *
     * @throws IllegalArgumentException if it has no trace id
     */
    public static TracePosition decode(PositionMessage message) {
        return new TracePosition(
                id(message.getTrace()), message.getStartNanos(), message.getDurationNanos());
    }

    /** The trace id in a message; throws as {@link #decode}. */
    public static TraceId id(ByteString bytes) {
        if (bytes.size() != TraceId.BYTES) {
            throw new IllegalArgumentException(
                    "a trace id has " + TraceId.BYTES + " bytes, got " + bytes.size());
        }
        return TraceId.fromBytes(bytes.toByteArray(), 0);
    }
}
