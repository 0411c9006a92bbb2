package io.tempo.querier.job;

import io.tempo.core.model.TraceIds;

/**
 * Which traces of its scope a scan judges.
 *
 * @param without split traces, which another job judges as a whole
 * @param joinsRecent whether a live-store joins the parts that it has of any other trace
 * @param copies whether a join reads the copies in the samples of blocks
 */
public record TraceSubset(TraceIds without, boolean joinsRecent, Copies copies) {

    /** Each part of each trace. */
    public static final TraceSubset ALL = new TraceSubset(TraceIds.NONE, false, Copies.IGNORED);

    /** What the sample of a block is read for. A block without one is read itself. */
    public enum Copies {
        IGNORED,
        /** The block is read for the traces that its sample lacks. */
        FIRST,
        /** The parts that the sample lacks are left out. */
        ONLY
    }

    public TraceSubset from(Copies read) {
        return new TraceSubset(without, joinsRecent, read);
    }
}
