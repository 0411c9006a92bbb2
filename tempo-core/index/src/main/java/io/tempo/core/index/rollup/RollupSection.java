package io.tempo.core.index.rollup;

import static io.tempo.core.index.rollup.RollupLayer.HALF_MINUTE_SKETCHES;
import static io.tempo.core.index.rollup.RollupLayer.HOUR_SKETCHES;
import static io.tempo.core.index.rollup.RollupLayer.SECOND_COUNTS;
import static io.tempo.core.index.rollup.RollupLayer.SECOND_SKETCHES;
import static io.tempo.core.index.rollup.RollupLayer.STEP_COUNTS;
import static io.tempo.core.index.rollup.RollupLayer.STEP_HISTOGRAMS;
import static io.tempo.core.index.rollup.RollupLayer.STEP_SKETCHES;
import static io.tempo.core.index.rollup.RollupView.CALLS;
import static io.tempo.core.index.rollup.RollupView.INNER;
import static io.tempo.core.index.rollup.RollupView.LINKS;
import static io.tempo.core.index.rollup.RollupView.OPEN_REQUESTS;
import static io.tempo.core.index.rollup.RollupView.OPERATIONS;
import static io.tempo.core.index.rollup.RollupView.REQUESTS;
import static io.tempo.core.index.rollup.RollupView.ROOTS;
import static io.tempo.core.index.rollup.RollupView.TRACES;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/** Identifies one page of a rollup: the counts, exemplars or totals of one tier of a view. */
sealed interface RollupSection {

    RollupView view();

    int tier();

    /** The length-prefixed {@link GroupCounts} of each group. */
    record OfCounts(RollupView view, int tier, RollupLayer layer) implements RollupSection {}

    /** The {@link ExemplarCandidate}s for exemplars. */
    record OfExemplars(RollupView view, int tier) implements RollupSection {}

    /** The {@link DurationTotals} of each group and hour. */
    record OfTotals(RollupView view, int tier) implements RollupSection {}

    /** The sections for the first screens of the web UI and of Traces Drilldown. */
    List<RollupSection> BASIC = basic();

    /**
     * The sections for other step sizes and unaligned ranges, and those that only speed up queries.
     */
    List<RollupSection> FINE = fine();

    /**
     * All sections in stored order, which is also their priority for the size budget. Append new
     * ones, since files of other releases may have fewer or more.
     */
    List<RollupSection> ALL = Stream.concat(BASIC.stream(), FINE.stream()).toList();

    /** Whether {@code section} can be derived from {@code source}. */
    static boolean follows(RollupSection section, RollupSection source) {
        return (section instanceof OfCounts coarser && source instanceof OfCounts finer)
                ? finer.view == coarser.view
                        && finer.tier == coarser.tier
                        && finer.layer.covers(coarser.layer)
                : section.equals(source);
    }

    private static List<RollupSection> basic() {
        List<RollupSection> all = new ArrayList<>();
        add(all, TRACES, 0, STEP_COUNTS, STEP_HISTOGRAMS, SECOND_SKETCHES);
        add(all, OPERATIONS, ROOTS, SECOND_SKETCHES, SECOND_COUNTS, STEP_SKETCHES);
        add(all, OPERATIONS, ROOTS, HOUR_SKETCHES, STEP_HISTOGRAMS, STEP_COUNTS);
        all.add(new OfExemplars(OPERATIONS, ROOTS));
        add(all, LINKS, 0, SECOND_COUNTS, STEP_COUNTS);
        add(all, OPEN_REQUESTS, 0, SECOND_COUNTS, STEP_COUNTS);
        add(all, OPERATIONS, REQUESTS, STEP_COUNTS);
        add(all, OPERATIONS, INNER, STEP_COUNTS);
        all.add(new OfExemplars(OPERATIONS, REQUESTS));
        all.add(new OfExemplars(OPERATIONS, INNER));
        for (RollupLayer layer : List.of(HOUR_SKETCHES, STEP_HISTOGRAMS)) {
            add(all, OPERATIONS, REQUESTS, layer);
            add(all, OPERATIONS, INNER, layer);
        }
        add(all, CALLS, 0, HOUR_SKETCHES);
        for (int tier = ROOTS; tier <= INNER; tier++) {
            all.add(new OfTotals(OPERATIONS, tier));
        }
        return List.copyOf(all);
    }

    private static List<RollupSection> fine() {
        List<RollupSection> all = new ArrayList<>();
        add(all, TRACES, 0, SECOND_COUNTS, HOUR_SKETCHES);
        add(all, OPERATIONS, REQUESTS, SECOND_COUNTS);
        add(all, OPERATIONS, INNER, SECOND_COUNTS);
        add(all, CALLS, 0, SECOND_SKETCHES);
        add(all, OPERATIONS, REQUESTS, SECOND_SKETCHES, HALF_MINUTE_SKETCHES, STEP_SKETCHES);
        add(all, OPERATIONS, ROOTS, HALF_MINUTE_SKETCHES);
        add(all, OPERATIONS, INNER, STEP_SKETCHES, HALF_MINUTE_SKETCHES, SECOND_SKETCHES);
        for (int tier = ROOTS; tier <= INNER; tier++) {
            add(all, OPERATIONS, tier, RollupLayer.HOUR_HISTOGRAMS);
        }
        return List.copyOf(all);
    }

    private static void add(
            List<RollupSection> all, RollupView view, int tier, RollupLayer... layers) {
        for (RollupLayer layer : layers) {
            all.add(new OfCounts(view, tier, layer));
        }
    }
}
