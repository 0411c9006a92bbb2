package io.tempo.querier.frontend;

import io.tempo.core.model.TraceId;
import io.tempo.core.model.TraceIds;
import io.tempo.querier.job.Job;
import io.tempo.querier.job.PlaceShare;
import io.tempo.querier.job.PlannedJob;
import io.tempo.querier.job.Scope;

import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** What scans have found out about parts of split traces; see {@link Answer.Traces#failing}. */
final class FailingParts {
    private final Map<Key, Failing> known = new HashMap<>();
    private int tests;

    private record Key(Object place, int test) {}

    /** Some of the split traces of a place, by their indexes. */
    private record Failing(TraceIds split, BitSet indexes) {
        boolean contains(TraceId id) {
            return split.contains(id) && indexes.get(split.indexOf(id));
        }
    }

    void add(Job scan, List<TraceIds> failing) {
        tests = Math.max(tests, failing.size());
        for (int test = 0; test < failing.size(); test++) {
            Failing parts =
                    known.computeIfAbsent(
                            new Key(PlaceShare.keyOf(scan.tenant(), scan.scope()), test),
                            _ -> new Failing(scan.subset().without(), new BitSet()));
            failing.get(test).stream()
                    .mapToInt(parts.split::indexOf)
                    .filter(index -> index >= 0)
                    .forEach(parts.indexes::set);
        }
    }

    /**
     * A job that joins traces, without those of which all parts fail a test; empty if none is left.
     */
    Optional<PlannedJob> narrow(PlannedJob join) {
        List<PlaceShare> shares = ((Scope.Shares) join.job().scope()).shares();
        for (int test = 0; test < tests; test++) {
            shares = passing(shares, test);
        }
        return shares.isEmpty()
                ? Optional.empty()
                : Optional.of(
                        JoinPlanner.jobOn(join.job().task(), shares, PlaceShare.timesOf(shares)));
    }

    private List<PlaceShare> passing(List<PlaceShare> shares, int test) {
        List<TraceIds> byPlace = new ArrayList<>();
        for (PlaceShare share : shares) {
            Failing parts = known.get(new Key(share.key(), test));
            byPlace.add(share.traces().filter(id -> parts == null || !parts.contains(id)));
        }
        TraceIds any = TraceIds.union(byPlace);
        return shares.stream()
                .map(share -> share.with(share.traces().intersection(any)))
                .filter(share -> !share.traces().isEmpty())
                .toList();
    }
}
