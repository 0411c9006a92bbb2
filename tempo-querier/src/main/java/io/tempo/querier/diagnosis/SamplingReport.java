package io.tempo.querier.diagnosis;

import com.google.common.collect.Maps;

import io.tempo.core.census.Census;
import io.tempo.core.census.CensusPlan;
import io.tempo.core.census.Stratum.Kind;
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
        CensusPlan plan = selection.plan(selection.seconds(), Map.of(Kind.TRACE, 0, Kind.ENTRY, 0));
        var query = Optional.of(selection.query()).filter(_ -> !selection.isEverything());
        Census census = source.census(plan, query);
        int traces = (int) Math.min(TRACES, census.count(Kind.TRACE));
        var sampled = Maps.filterKeys(census.of(Kind.ENTRY), one -> one.adjustedCount() > 1);
        long weighted = sampled.values().stream().mapToLong(Tally::count).sum();
        return new SamplingReport(
                traces, Math.ceilDiv(traces * weighted, Math.max(1, census.count(Kind.ENTRY))));
    }
}
