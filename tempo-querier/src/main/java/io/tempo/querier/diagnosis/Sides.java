package io.tempo.querier.diagnosis;

import io.tempo.querier.frontend.SampleExtent;

/**
 * Two selections that are compared. A trace that both select counts only as current, so a baseline
 * that contains the current selection is "the rest".
 */
record Sides(TraceSource source, Selection current, Selection baseline) {

    record Samples(Sample current, Sample baseline) {}

    /** Both sides, narrowed as by {@link Selection#spans(String, String)}. */
    Sides spans(String filter, String stages) {
        return new Sides(source, current.spans(filter, stages), baseline.spans(filter, stages));
    }

    /** Draws from the current side as requested, and likewise from the baseline. */
    Samples draw(Sample.Request own) throws InterruptedException {
        Sample.Request before = own.of(baseline);
        Both<Sample> both =
                Both.atOnce(() -> Sample.draw(source, own), () -> Sample.draw(source, before));
        Sample now = both.first();
        Sample all = both.second();
        if (!current.overlaps(baseline) || all.traces().stream().allMatch(now.lacks())) {
            return new Samples(now, all.where(now.lacks()));
        }
        if (all.dataShare() > now.dataShare()) {
            all = Sample.draw(source, before.from(new SampleExtent(0, now.dataShare(), 0)));
        }
        return new Samples(now, all.without(now));
    }
}
