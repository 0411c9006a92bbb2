package io.tempo.querier.diagnosis;

import io.tempo.core.cause.DetailsHint;

/**
 * Whether traces were sampled before they were stored.
 *
 * @param traces those that were examined, drawn at random
 * @param withThreshold of these, the ones with a span whose trace state has a sampling threshold
 *     above zero; 1 if only traces outside of the sample have one
 */
public record SamplingReport(int traces, long withThreshold) {

    private static final int SAMPLE_SIZE = 100;

    /** Searches for the traces. */
    public static SamplingReport of(TraceSource source, Selection selection)
            throws InterruptedException {
        Sample sample =
                Sample.draw(
                        source,
                        new Sample.Request(selection, DetailsHint.SAMPLING, SAMPLE_SIZE, 1));
        long found =
                sample.traces().stream()
                        .filter(trace -> trace.details().adjustedCount() > 1)
                        .count();
        // The more a service is thinned, the less likely it is in the sample. The weighted count
        // comes first, so that spans that arrive meanwhile cannot make it the larger one.
        if (found == 0
                && sample.size().sampled()
                && spans(source, selection, true) > spans(source, selection, false)) {
            found = 1;
        }
        return new SamplingReport(sample.traces().size(), found);
    }

    private static double spans(TraceSource source, Selection selection, boolean weighted)
            throws InterruptedException {
        return SpanCounts.overTime(
                source, selection.everything(), "true", weighted, selection.seconds())[0];
    }
}
