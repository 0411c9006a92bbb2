package io.tempo.querier.diagnosis.traces;

import io.tempo.core.counts.CountKey;

import java.util.function.Predicate;

/**
 * How many blocks a {@link FilteredTraces} reads if it samples blocks. A block costs a job in each
 * pass over the population, so callers with several populations or many passes choose fewer.
 *
 * @param blocks the most blocks that are counted
 * @param neighbours the most further blocks that are read to complete split traces
 * @param isForced whether to sample even a range that is short enough to be read completely
 * @param focus the errors that the sample should have before all others
 */
public record SampleLimit(int blocks, int neighbours, boolean isForced, Predicate<CountKey> focus) {
    /** For a request that reads one population. */
    public static final SampleLimit DEFAULT = new SampleLimit(16, 32, false, _ -> false);

    /** For each side of a comparison. */
    public static final SampleLimit COMPARED = new SampleLimit(8, 16, false, _ -> false);

    /** Returns this limit for a range that is sampled however short it is. */
    public SampleLimit forced() {
        return new SampleLimit(blocks, neighbours, true, focus);
    }

    /** Returns the limit for reading only the traces with errors, which is cheaper. */
    SampleLimit ofErrors() {
        return isForced ? this : new SampleLimit(blocks * 3 / 2, neighbours * 3 / 2, false, focus);
    }
}
