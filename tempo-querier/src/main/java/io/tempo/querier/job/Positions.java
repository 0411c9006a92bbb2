package io.tempo.querier.job;

import com.google.protobuf.ByteString;

import io.tempo.core.jobs.PositionMessage;
import io.tempo.core.model.TraceId;
import io.tempo.core.search.TracePosition;

/** Positions of traces as messages, for jobs and for the tokens of pages. */
public final class Positions {

    private Positions() {}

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
        if (message.getTrace().size() != TraceId.BYTES) {
            throw new IllegalArgumentException(
                    "a trace id has " + TraceId.BYTES + " bytes, got " + message.getTrace().size());
        }
        return new TracePosition(
                TraceId.fromBytes(message.getTrace().toByteArray(), 0),
                message.getStartNanos(),
                message.getDurationNanos());
    }
}
