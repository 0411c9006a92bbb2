package io.tempo.querier.facts.plan;

import io.tempo.querier.facts.ReportNumbers;
import io.tempo.querier.plan.Coverage;

import java.util.Optional;

/**
 * The kinds of {@link Coverage} that only plans of the diagnosis have, besides {@link BlockSample}.
 */
public sealed interface FactCoverage extends Coverage {

    /**
     * Only the sums that indexes store are read.
     *
     * @param fromDayFiles whether a day file has answered for any block; the others get a job
     */
    record Precomputed(boolean fromDayFiles) implements FactCoverage {
        @Override
        public String label() {
            return fromDayFiles ? "sums of day files" : "sums of blocks";
        }
    }

    /** The same share, between 0 and 1, of each block's traces is read. */
    record FirstRows(double share) implements FactCoverage {
        @Override
        public String label() {
            return "share of each block";
        }

        @Override
        public Optional<String> warning() {
            return Optional.of(
                    "The time range has too many traces to read them all. Figures that are marked"
                            + " are estimated from %s of them, and rare ones may be missing."
                                    .formatted(ReportNumbers.percent(share))
                            + " Choose a shorter time to see all.");
        }
    }
}
