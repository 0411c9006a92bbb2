package io.tempo.querier.frontend.split;

import io.tempo.core.model.TraceId;
import io.tempo.core.model.TraceIds;
import io.tempo.core.split.SourceId;
import io.tempo.querier.job.Job;
import io.tempo.querier.job.JobScope;
import io.tempo.querier.job.PlannedJob;
import io.tempo.querier.job.SourceSlice;

import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Avoids joining split traces that cannot match a search. While queriers scan, they test each
 * fragment of a split trace against parts of the query ({@code FragmentPrefilter}). This class
 * collects the fragments that failed. If all fragments of a trace failed the same test, the trace
 * is removed from the jobs that join split traces. Only the thread that runs the query may use this
 * class.
 */
public final class NonMatchingFragments {
    private final Map<Key, Failing> known = new HashMap<>();
    private int tests;

    private record Key(SourceId source, int test) {}

    /** Some of the split traces of a source, by their indexes. */
    private record Failing(TraceIds split, BitSet indexes) {
        boolean contains(TraceId id) {
            return split.contains(id) && indexes.get(split.indexOf(id));
        }
    }

    /** Records which fragments a scan has found to fail each test. */
    public void add(Job scan, List<TraceIds> failing) {
        tests = Math.max(tests, failing.size());
        if (!(scan.scope() instanceof JobScope.Source source)) {
            return;
        }
        for (int test = 0; test < failing.size(); test++) {
            Failing fragments =
                    known.computeIfAbsent(
                            new Key(source.id(scan.tenant()), test),
                            _ -> new Failing(scan.subset().without(), new BitSet()));
            failing.get(test).stream()
                    .mapToInt(fragments.split::indexOf)
                    .filter(index -> index >= 0)
                    .forEach(fragments.indexes::set);
        }
    }

    /**
     * A job that joins traces, without those of which all fragments fail a test; empty if none is
     * left.
     */
    public Optional<PlannedJob> narrow(PlannedJob join) {
        Job.Scan job = (Job.Scan) join.job();
        List<SourceSlice> shares = ((JobScope.Shares) job.scope()).shares();
        for (int test = 0; test < tests; test++) {
            shares = passing(shares, test);
        }
        return shares.isEmpty()
                ? Optional.empty()
                : Optional.of(JoinPlanner.jobOn(job.task(), shares, SourceSlice.timesOf(shares)));
    }

    /** Forgets all fragments. */
    public void clear() {
        known.clear();
    }

    private List<SourceSlice> passing(List<SourceSlice> shares, int test) {
        List<TraceIds> bySource = new ArrayList<>();
        for (SourceSlice share : shares) {
            Failing fragments = known.get(new Key(share.id(), test));
            bySource.add(share.traces().filter(id -> fragments == null || !fragments.contains(id)));
        }
        TraceIds any = TraceIds.union(bySource);
        return shares.stream()
                .map(share -> share.with(share.traces().intersection(any)))
                .filter(share -> !share.traces().isEmpty())
                .toList();
    }
}
