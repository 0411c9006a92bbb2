package io.tempo.core.load;

/**
 * Generates a numbered sequence of OTLP export requests. A request depends only on the source's
 * seed, its number and its time, so several threads with a source each can share one sequence. No
 * two spans of a sequence have the same trace ID and span ID. Not thread-safe.
 */
public interface RequestSource {

    /**
     * An encoded ExportTraceServiceRequest.
     *
     * @param number which request of the sequence, from 0
     * @param nowNanos unix nanoseconds; spans start between ten minutes before and two seconds
     *     after it
     */
    byte[] request(long number, long nowNanos);

    /** Spans of the request that was made last. */
    int spanCount();
}
