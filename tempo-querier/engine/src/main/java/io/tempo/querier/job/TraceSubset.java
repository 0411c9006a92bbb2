package io.tempo.querier.job;

import io.tempo.core.model.TraceIds;

/**
 * Says how a scan treats the split traces in its data.
 *
 * @param without the split traces that the scan leaves out, because another job evaluates them
 *     whole
 * @param joinsRecent whether a live-store joins the fragments that it holds of each trace that is
 *     not in {@code without}
 */
public record TraceSubset(TraceIds without, boolean joinsRecent) {
    /** Each fragment of each trace. */
    public static final TraceSubset ALL = new TraceSubset(TraceIds.NONE, false);
}
