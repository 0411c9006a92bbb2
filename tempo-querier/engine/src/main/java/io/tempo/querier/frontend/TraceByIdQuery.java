package io.tempo.querier.frontend;

import io.opentelemetry.proto.trace.v1.Span;
import io.tempo.core.model.TraceId;
import io.tempo.core.otlp.TraceCombiner;

/**
 * The parameters of a lookup of one trace by its ID.
 *
 * @param startNanos only blocks that end at or after this are looked into; recent data always is
 * @param endNanos only blocks that start at or before this are looked into
 * @param maxBytes how large the trace may become without its log records; beyond it is cut. 0: no
 *     limit
 * @param begin older spans were in earlier pages; {@link TraceCombiner#BEGINNING} for the first
 */
public record TraceByIdQuery(
        TraceId id,
        Where where,
        long startNanos,
        long endNanos,
        long maxBytes,
        Span begin,
        boolean usesIndex) {

    /** Creates a lookup of the trace's first page. */
    public TraceByIdQuery(TraceId id, Where where, long startNanos, long endNanos, long maxBytes) {
        this(id, where, startNanos, endNanos, maxBytes, TraceCombiner.BEGINNING, true);
    }

    /** Returns a copy that does or does not use indexes. */
    public TraceByIdQuery withIndex(boolean uses) {
        return new TraceByIdQuery(id, where, startNanos, endNanos, maxBytes, begin, uses);
    }

    /** Returns a copy with another size limit. */
    public TraceByIdQuery withMaxBytes(long bytes) {
        return new TraceByIdQuery(id, where, startNanos, endNanos, bytes, begin, usesIndex);
    }

    /** The question for the rest, after a page of so many bytes. */
    TraceByIdQuery from(Span next, long pageBytes) {
        long left = maxBytes == 0 ? 0 : maxBytes - pageBytes;
        return new TraceByIdQuery(id, where, startNanos, endNanos, left, next, usesIndex);
    }

    /** The kinds of data in which to look for the trace. */
    public enum Where {
        /** Recent data, blocks, and pins of any time. */
        WITH_PINS,

        /** Recent data and blocks, which are all that searches and the diagnosis see. */
        EVERYWHERE,
        RECENT_ONLY,
        BLOCKS_ONLY
    }
}
