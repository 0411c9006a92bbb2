package io.tempo.querier.frontend.split;

import io.tempo.core.model.HashRange;
import io.tempo.core.model.TraceIds;
import io.tempo.core.split.FragmentChains;
import io.tempo.core.split.FragmentSource;
import io.tempo.core.split.SourceId;
import io.tempo.querier.job.JobScope;
import io.tempo.querier.job.PlannedJob;
import io.tempo.querier.job.SourceSlice;
import io.tempo.querier.job.Task;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Finds the remaining fragments of some traces. It runs jobs on the sources that are close in time
 * to a known fragment, and repeats that for each new fragment; see {@link FragmentChains}.
 */
public final class FragmentChainLookup {

    private FragmentChainLookup() {}

    /**
     * Returns the further fragments, by source.
     *
     * @param fragments the fragments whose neighbouring sources may not all have been searched
     * @param searched the {@linkplain SourceSlice#id ids} of the sources that were
     * @param range has the hashes of all these traces
     * @param usesRanges whether blocks are asked only for the traces in their hash range
     */
    public static List<SourceSlice> follow(
            SplitContext context,
            List<SourceSlice> fragments,
            Stream<SourceSlice> sources,
            Set<SourceId> searched,
            HashRange range,
            boolean usesRanges)
            throws InterruptedException {
        List<SourceSlice> found = new ArrayList<>();
        if (fragments.isEmpty()) {
            return found;
        }
        Task.FindSplit lookup = Task.FindSplit.lookupIn(range);
        FragmentChains<SourceSlice> chains =
                new FragmentChains<>(
                        sources.filter(source -> !usesRanges || source.hashRange().overlaps(range))
                                .filter(source -> !searched.contains(source.id()))
                                .toList(),
                        SourceSlice::times,
                        FragmentSource::areNeighbours);
        fragments.forEach(fragment -> chains.add(fragment.with(TraceIds.NONE), fragment.traces()));
        for (var lookups = chains.next(); !lookups.isEmpty(); lookups = chains.next()) {
            List<PlannedJob> jobs = new ArrayList<>();
            for (SourceSlice source : lookups.keySet()) {
                TraceIds possible =
                        (usesRanges ? source.hashRange() : HashRange.ALL)
                                .select(lookups.get(source));
                if (!possible.isEmpty()) {
                    List<SourceSlice> asked = List.of(source.with(possible));
                    jobs.add(JoinPlanner.jobOn(lookup, asked, source.times()));
                }
            }
            context.runInOrder(
                    jobs,
                    (job, result) -> {
                        SourceSlice asked =
                                ((JobScope.Shares) job.job().scope()).shares().getFirst();
                        List<TraceIds> traces = lookup.answerOf(result).bySource();
                        chains.add(asked.with(TraceIds.NONE), TraceIds.union(traces));
                    });
        }
        chains.fragments().forEach((source, traces) -> found.add(source.with(traces)));
        found.removeIf(fragment -> searched.contains(fragment.id()));
        return found;
    }
}
