package io.tempo.querier.diagnosis.traces;

import io.tempo.core.model.HashRange;
import io.tempo.querier.facts.scan.ReadWindow;
import io.tempo.querier.frontend.DiagnosisQueries;
import io.tempo.querier.job.JobFeature;
import io.tempo.querier.job.SourceSlice;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.IntStream;

/**
 * Divides the sources of a time range into groups that share no trace, by their hash ranges. A
 * querier joins the split traces of each group. There is only one group if the time range has few
 * traces, or if a source covers all hashes, as in monolithic mode; the query-frontend then joins
 * them itself. Immutable.
 *
 * @param count the number of groups, which are numbered from 0
 * @param bySource the group of each source, by its key; empty if there is only one group
 */
record JoinGroups(int count, Map<Object, Integer> bySource) {

    static final JoinGroups ONE = new JoinGroups(1, Map.of());

    private record Interval(HashRange range, int source) {}

    /** Returns the groups of the sources that are read for {@code extent}. */
    static JoinGroups of(DiagnosisSession session, List<SourceSlice> sources, ReadWindow extent)
            throws InterruptedException {
        DiagnosisQueries queries = session.queries();
        double traces =
                extent.share() * CountedRange.traces(sources, extent, extent.reachSeconds());
        int wanted =
                (int) Math.min(sources.size(), traces / (double) session.limits().tracesPerJoin());
        List<SourceSlice> blocks =
                sources.stream().filter(one -> one.stored().isPresent()).toList();
        // Live-stores are asked for their ranges only if that can help.
        if (wanted < 2
                || sources.stream().anyMatch(one -> one.source().isOfView())
                || !queries.queriersSupport(JobFeature.RANGE_JOINS)
                || of(blocks, block -> List.of(block.hashRange()), wanted).count == 1) {
            return ONE;
        }
        Map<Object, List<HashRange>> ofRecent = queries.recentHashRanges();
        return of(
                sources, one -> ofRecent.getOrDefault(one.key(), List.of(one.hashRange())), wanted);
    }

    /** Returns up to {@code most} groups; each source has at least one range. */
    static JoinGroups of(
            List<SourceSlice> sources, Function<SourceSlice, List<HashRange>> ranges, int most) {
        List<Interval> intervals = new ArrayList<>();
        for (int source = 0; source < sources.size(); source++) {
            for (HashRange range : ranges.apply(sources.get(source))) {
                intervals.add(new Interval(range, source));
            }
        }
        if (intervals.stream().map(one -> one.range.seed()).distinct().count() > 1) {
            return ONE;
        }
        intervals.sort(Comparator.comparingLong(one -> one.range.min()));
        int[] parents = connect(intervals, sources.size());
        Map<Integer, Integer> components = new HashMap<>();
        intervals.forEach(
                one -> components.putIfAbsent(root(parents, one.source), components.size()));
        int count = Math.min(most, components.size());
        if (count < 2) {
            return ONE;
        }
        Map<Object, Integer> bySource = new HashMap<>();
        for (int source = 0; source < sources.size(); source++) {
            long component = components.get(root(parents, source));
            bySource.put(sources.get(source).key(), (int) (component * count / components.size()));
        }
        return new JoinGroups(count, bySource);
    }

    /** Unites the sources whose sorted intervals overlap, and returns the parent of each. */
    private static int[] connect(List<Interval> intervals, int sources) {
        int[] parents = IntStream.range(0, sources).toArray();
        Interval furthest = null;
        for (Interval next : intervals) {
            if (furthest != null && next.range.overlaps(furthest.range)) {
                parents[root(parents, next.source)] = root(parents, furthest.source);
            }
            furthest =
                    furthest == null || next.range.max() > furthest.range.max() ? next : furthest;
        }
        return parents;
    }

    private static int root(int[] parents, int source) {
        while (parents[source] != source) {
            parents[source] = parents[parents[source]];
            source = parents[source];
        }
        return source;
    }

    /** Returns whether queriers join the split traces. */
    boolean areSeveral() {
        return count > 1;
    }

    /** Returns the group of a source or of one of its row groups. */
    int groupOf(SourceSlice source) {
        return areSeveral() ? bySource.get(source.key()) : 0;
    }

    /** Returns sources or their row groups by group, in their order. */
    List<List<SourceSlice>> divide(List<SourceSlice> scopes) {
        List<List<SourceSlice>> groups = new ArrayList<>();
        IntStream.range(0, count).forEach(_ -> groups.add(new ArrayList<>()));
        scopes.forEach(scope -> groups.get(groupOf(scope)).add(scope));
        return groups;
    }
}
