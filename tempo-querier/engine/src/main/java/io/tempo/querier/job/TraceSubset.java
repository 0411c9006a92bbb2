package io.tempo.querier.job;

import io.tempo.core.model.TraceIds;

/**
 * Which traces of its scope a scan judges.
 *
 * @param without split traces, which another job judges as a whole
 * @param joinsRecent whether a live-store joins the fragments that it has of any other trace
 */
public record TraceSubset(TraceIds without, boolean joinsRecent) {
    /** Each fragment of each trace. */
    public static final TraceSubset ALL = new TraceSubset(TraceIds.NONE, false);
}
