package io.tempo.querier.diagnosis;

/**
 * Two selections that are compared. A trace that both select counts only as current, so a baseline
 * that contains the current selection is "the rest".
 */
record Sides(TraceSource source, SideRequests now, SideRequests before, CountedCalls counts) {

    /** Counts both selections, and draws their samples. */
    static Sides of(TraceSource source, Selection current, Selection baseline)
            throws InterruptedException {
        Population ofCurrent = SideRequests.count(source, current);
        Population ofBaseline = SideRequests.count(source, baseline);
        Allocation changed = Allocation.between(ofCurrent, ofBaseline);
        SideRequests now = SideRequests.of(ofCurrent.with(changed));
        SideRequests before = SideRequests.of(ofBaseline.with(changed)).without(now);
        return new Sides(source, now, before, new CountedCalls(now, before));
    }

    Selection current() {
        return now.population().selection();
    }

    Selection baseline() {
        return before.population().selection();
    }
}
