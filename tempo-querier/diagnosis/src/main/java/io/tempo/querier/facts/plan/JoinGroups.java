package io.tempo.querier.facts.plan;

import io.tempo.core.model.HashRange;
import io.tempo.core.split.SourceId;
import io.tempo.querier.job.SourceSlice;
import io.tempo.querier.plan.JoinStrategy;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.IntStream;

/**
 * Divides the sources of a time range into groups that share no trace, because their hash ranges
 * are disjoint. A querier joins the split traces of each group, and each job gets only the Bloom
 * filters that identify its own group's split traces. Immutable.
 *
 * <p>The query-frontend joins instead if the sources form only one group. That happens in
 * monolithic mode, and whenever a block has no hash range, as is the case for blocks that Tempo
 * wrote. The query-frontend also does the join if the query covers several tenants, has a filter
 * that relates spans, reads a sample of blocks, or reads only errors.
 *
 * @param count the number of groups, at least two, which are numbered from 0
 */
public record JoinGroups(int count, Map<SourceId, Integer> bySource) implements JoinStrategy {

    private record Interval(HashRange range, int source) {}

    /**
     * Returns up to {@code most} groups, or a join in the frontend if there is only one. Each
     * source has at least one range.
     */
    static JoinStrategy of(
            List<SourceSlice> sources, Function<SourceSlice, List<HashRange>> ranges, int most) {
        List<Interval> intervals = new ArrayList<>();
        for (int source = 0; source < sources.size(); source++) {
            for (HashRange range : ranges.apply(sources.get(source))) {
                intervals.add(new Interval(range, source));
            }
        }
        if (intervals.stream().map(one -> one.range.seed()).distinct().count() > 1) {
            return Simple.IN_FRONTEND;
        }
        intervals.sort(Comparator.comparingLong(one -> one.range.min()));
        int[] parents = connect(intervals, sources.size());
        Map<Integer, Integer> components = new HashMap<>();
        intervals.forEach(
                one -> components.putIfAbsent(root(parents, one.source), components.size()));
        int count = Math.min(most, components.size());
        if (count < 2) {
            return Simple.IN_FRONTEND;
        }
        Map<SourceId, Integer> bySource = new HashMap<>();
        for (int source = 0; source < sources.size(); source++) {
            long component = components.get(root(parents, source));
            bySource.put(sources.get(source).id(), (int) (component * count / components.size()));
        }
        return new JoinGroups(count, bySource);
    }

    /** Groups stored blocks or their row groups; see {@link #of}. */
    public static JoinStrategy ofBlocks(List<SourceSlice> blocks, int most) {
        return of(blocks, block -> List.of(block.hashRange()), most);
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

    /** Returns the group of a source or of one of its row groups. */
    public int groupOf(SourceSlice source) {
        return bySource.get(source.id());
    }

    /** Returns sources or their row groups by group, in their order. */
    public List<List<SourceSlice>> divide(List<SourceSlice> scopes) {
        List<List<SourceSlice>> groups = new ArrayList<>();
        IntStream.range(0, count).forEach(_ -> groups.add(new ArrayList<>()));
        scopes.forEach(scope -> groups.get(groupOf(scope)).add(scope));
        return groups;
    }
}
