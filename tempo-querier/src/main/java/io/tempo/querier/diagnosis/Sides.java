package io.tempo.querier.diagnosis;

import io.tempo.core.search.DetailsHint;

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

    /**
     * Draws up to so many traces of each side, with up to so many spans each, from at most a share
     * of the data.
     */
    Samples draw(DetailsHint details, int size, int spans, double maxDataShare)
            throws InterruptedException {
        Sample now =
                Sample.ofSomeData(
                        source, new Sample.Request(current, details, size, spans), maxDataShare);
        Sample.Request before = new Sample.Request(baseline, details, size, spans);
        Sample all = Sample.ofSomeData(source, before, maxDataShare);
        if (!current.overlaps(baseline) || all.traces().stream().allMatch(now.lacks())) {
            return new Samples(now, all.where(now.lacks()));
        }
        if (all.dataShare() > now.dataShare()) {
            all = Sample.ofSomeData(source, before, now.dataShare());
        }
        return new Samples(now, all.without(now));
    }
}
