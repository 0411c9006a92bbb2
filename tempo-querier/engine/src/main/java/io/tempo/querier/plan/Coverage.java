package io.tempo.querier.plan;

import io.tempo.querier.facts.ReportNumbers;

import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Optional;

/**
 * Says how much of its data a query reads. It determines how results are scaled, whether they are
 * marked as estimates, and which warning the response has. Immutable.
 */
public sealed interface Coverage
        permits Coverage.Complete,
                Coverage.Precomputed,
                Coverage.FirstRows,
                Coverage.Newest,
                Coverage.Subset,
                Coverage.SampledSpans,
                BlockSample,
                ScanSample {

    /** Returns what the response says about the data that was not read; empty if nothing. */
    default Optional<String> warning() {
        return Optional.empty();
    }

    /** Everything that can change the result is read. */
    enum Complete implements Coverage {
        ALL
    }

    /**
     * Only the sums that indexes store are read.
     *
     * @param fromDayFiles whether a day file has answered for any block; the others get a job
     */
    record Precomputed(boolean fromDayFiles) implements Coverage {}

    /** The same share, between 0 and 1, of each block's traces is read. */
    record FirstRows(double share) implements Coverage {
        @Override
        public Optional<String> warning() {
            return Optional.of(
                    "The time range has too many traces to read them all. Figures that are marked"
                            + " are estimated from %s of them, and rare ones may be missing."
                                    .formatted(ReportNumbers.percent(share))
                            + " Choose a shorter time to see all.");
        }
    }

    /** A search reads back to a Unix time in nanoseconds; its next page continues there. */
    record Newest(long floorNanos) implements Coverage {
        @Override
        public Optional<String> warning() {
            Instant time = Instant.ofEpochSecond(0, floorNanos).truncatedTo(ChronoUnit.SECONDS);
            return Optional.of("traces before " + time + " were not searched");
        }
    }

    /** Some sources are read, and their results are not scaled. */
    record Subset(Optional<String> warning) implements Coverage {}

    /**
     * Every source is read, but its job may count only some of the spans or traces. A hint asks for
     * that, or {@code compare()} has drawn a sample.
     */
    record SampledSpans() implements Coverage {}
}
