package io.tempo.querier.facts.plan;

import io.tempo.core.counts.CountKey;

import java.util.function.Predicate;

/**
 * How many blocks the diagnosis reads if it samples blocks. Each query on the sample costs a job
 * for each block, so callers with many queries choose fewer blocks; {@link ReadBudget} has the
 * usual limits.
 *
 * @param blocks the most blocks that are counted
 * @param neighbours the most further blocks that are read to complete split traces
 * @param isForced whether to sample even a range that is short enough to be read completely
 * @param focus the errors whose blocks are preferred when the sample is drawn
 * @param needed the errors that the caller counts; if they are few, one block for each may suffice
 */
public record SampleLimit(
        int blocks,
        int neighbours,
        boolean isForced,
        Predicate<CountKey> focus,
        Predicate<CountKey> needed) {

    SampleLimit(int blocks, int neighbours, boolean isForced, Predicate<CountKey> focus) {
        this(blocks, neighbours, isForced, focus, _ -> false);
    }

    /** Returns this limit for a range that is sampled however short it is. */
    public SampleLimit forced() {
        return new SampleLimit(blocks, neighbours, true, focus, needed);
    }

    /** Returns the limit for reading only the traces with errors, which is cheaper. */
    SampleLimit ofErrors() {
        return isForced
                ? this
                : new SampleLimit(blocks * 3 / 2, neighbours * 3 / 2, false, focus, needed);
    }

    /** Returns this limit with other errors that the sample should have first. */
    public SampleLimit focusedOn(Predicate<CountKey> errors) {
        return new SampleLimit(blocks, neighbours, isForced, errors, needed);
    }

    /** Returns this limit for a caller that counts only some errors. */
    public SampleLimit needing(Predicate<CountKey> errors) {
        return new SampleLimit(blocks, neighbours, isForced, focus, errors);
    }

    /** Returns this limit with twice as many neighbours as counted blocks. */
    public SampleLimit withNeighbours() {
        return new SampleLimit(blocks, 2 * blocks, isForced, focus, needed);
    }
}
