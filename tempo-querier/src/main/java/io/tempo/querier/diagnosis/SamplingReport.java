package io.tempo.querier.diagnosis;

import com.google.common.collect.Maps;

import io.tempo.core.census.Census;
import io.tempo.core.census.Stratum;
import io.tempo.core.census.Tally;

import java.util.Map;
import java.util.Optional;

/**
 * Whether traces were sampled before they were stored.
 *
 * @param traces 100, or all if they are fewer
 * @param withThreshold so many of these have a sampling threshold above zero in their trace state,
 *     by the share of such requests; at least 1 if any service has one
 */
public record SamplingReport(int traces, long withThreshold) {

    private static final int TRACES = 100;

    /** Counts the traces. */
    public static SamplingReport of(TraceSource source, Selection selection)
            throws InterruptedException {
        Census census =
                source.census(
                        selection.plan(
                                selection.seconds(),
                                Map.of(Stratum.Kind.TRACE, 0, Stratum.Kind.ENTRY, 0)),
                        Optional.of(selection.query()).filter(_ -> !selection.isEverything()));
        int traces = (int) Math.min(TRACES, count(census.of(Stratum.Kind.TRACE)));
        Map<Stratum, Tally> entries = census.of(Stratum.Kind.ENTRY);
        long weighted = count(Maps.filterKeys(entries, stratum -> stratum.adjustedCount() > 1));
        return new SamplingReport(
                traces, Math.ceilDiv(traces * weighted, Math.max(1, count(entries))));
    }

    private static long count(Map<Stratum, Tally> strata) {
        return strata.values().stream().mapToLong(Tally::count).sum();
    }
}
