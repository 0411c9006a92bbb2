package io.tempo.querier.diagnosis;

import io.tempo.core.cause.DetailsHint;

/**
 * Whether traces were sampled before they were stored.
 *
 * @param traces those that were examined, drawn at random
 * @param withThreshold of these, the ones with a span whose trace state has a sampling threshold
 *     above zero
 */
public record SamplingReport(int traces, long withThreshold) {

    private static final int SAMPLE_SIZE = 100;

    /** Searches for the traces. */
    public static SamplingReport of(TraceSource source, Selection selection)
            throws InterruptedException {
        Sample sample =
                Sample.ofSomeData(
                        source,
                        new Sample.Request(selection, DetailsHint.SAMPLING, SAMPLE_SIZE, 1),
                        1);
        return new SamplingReport(
                sample.traces().size(),
                sample.traces().stream()
                        .filter(trace -> trace.details().adjustedCount() > 1)
                        .count());
    }
}
