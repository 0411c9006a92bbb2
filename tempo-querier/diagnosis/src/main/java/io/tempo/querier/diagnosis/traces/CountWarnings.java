package io.tempo.querier.diagnosis.traces;

import io.tempo.core.counts.CountTable;
import io.tempo.core.search.Caveats;
import io.tempo.querier.facts.ReportNumbers;
import io.tempo.querier.facts.TraceCounts;
import io.tempo.querier.facts.scan.SelectedTraces;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * The warnings about what {@link FilteredTraces} has counted so far. Whatever has not been counted
 * is null.
 *
 * @param coverage the warnings that say which traces were read
 */
record CountWarnings(
        FilteredTraces traces,
        List<String> coverage,
        SelectedTraces selected,
        TraceCounts counts,
        CountTable operations) {

    private static final String THRESHOLDS =
            "These traces were sampled before they were stored. Counts and shares are estimates for"
                    + " all requests, by the weights of their spans.";

    List<String> list() throws InterruptedException {
        List<String> estimated = new ArrayList<>(coverage);
        List<String> limited = new ArrayList<>();
        if (selected != null && selected.splitWeight() > 1) {
            estimated.add(
                    "The query relates spans, and was tested on only %s of the traces that are stored"
                                    .formatted(ReportNumbers.percent(1 / selected.splitWeight()))
                            + " in several blocks. The figures are estimates, and rare errors may"
                            + " be missing. Choose a shorter time to see all.");
        }
        if (traces.mergesRareErrors()) {
            limited.add(
                    "There are thousands of different errors, so rare ones are counted together."
                            + " Counts that are marked may be too low, and a group of their size"
                            + " may be missing. Choose a shorter time or one service to see more.");
        }
        duplicates().ifPresent(estimated::add);
        if (isWeighted()) {
            estimated.add(THRESHOLDS);
        }
        return traces.session().warnings(new Caveats(List.of(), limited, estimated));
    }

    private Optional<String> duplicates() throws InterruptedException {
        Optional<String> known =
                traces.session().queries().duplicatesWarning(traces.filter().nanos());
        if (known.isPresent() || !traces.checksRepeats() || traces.repeats() == 0) {
            return known;
        }
        return Optional.of(
                "Some spans of this time were sent twice, or their traces have several roots (%s). They may count twice until their blocks are compacted."
                        .formatted(ReportNumbers.count(traces.repeats(), "case")));
    }

    /** Returns whether any of the traces counted so far was sampled before it was stored. */
    private boolean isWeighted() throws InterruptedException {
        boolean ofSpans =
                operations != null
                        && hasThresholds(
                                operations,
                                traces.filter().isEverything() ? 1 : selected.weightOfSplit());
        return ofSpans
                || (counts != null
                        && (hasThresholds(counts.countTable(), selected.weightOfSplit())
                                || (traces.isExact() && counts.errors().isWeighted())));
    }

    /**
     * Returns whether any of the counted traces was sampled by an SDK or a collector before it was
     * stored. {@code read} is the weight that every count has anyway, such as 5 if the diagnosis
     * reads only a fifth of the stored traces. Any higher weight must come from earlier sampling.
     */
    private static boolean hasThresholds(CountTable countTable, double read) {
        return countTable.tallies().keySet().stream()
                .anyMatch(one -> one.adjustedCount() > 1.001 * read);
    }
}
