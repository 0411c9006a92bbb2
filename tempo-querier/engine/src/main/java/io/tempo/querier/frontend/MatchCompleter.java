package io.tempo.querier.frontend;

import com.google.common.collect.HashMultiset;
import com.google.common.collect.Multiset;

import io.tempo.core.block.BlockMeta;
import io.tempo.core.columns.Bounds;
import io.tempo.core.index.IndexStore;
import io.tempo.core.model.HashRange;
import io.tempo.core.model.TenantId;
import io.tempo.core.model.TraceId;
import io.tempo.core.model.TraceIds;
import io.tempo.core.search.TopTraces;
import io.tempo.core.search.TraceMatch;
import io.tempo.core.search.TraceOrder;
import io.tempo.core.search.TracePosition;
import io.tempo.core.split.FragmentSource;
import io.tempo.core.split.SourceId;
import io.tempo.querier.frontend.split.FragmentChainLookup;
import io.tempo.querier.frontend.split.JoinPlanner;
import io.tempo.querier.job.SearchTask;
import io.tempo.querier.job.SourceSlice;
import io.tempo.querier.job.Task;
import io.tempo.querier.job.TraceLocation;
import io.tempo.querier.sources.TenantSources;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/**
 * Completes the few traces that a search has found. It looks them up in all sources, and evaluates
 * again those that have several fragments, so that the result describes whole traces.
 */
final class MatchCompleter {

    /**
     * Fragments of a trace are looked for in blocks that end or begin no further than this from
     * what is known of it.
     */
    private static final long REACH_NANOS = FragmentSource.REACH.toNanos();

    /** Traces that are looked for at a time. */
    private static final int BATCH = 64;

    /** And if they are close in time, so that few more blocks are asked for each. */
    private static final int CLOSE_BATCH = 1024;

    /** A longer trace has a span with a wrong clock, and no fragments in the years between. */
    private static final long MAX_PLAUSIBLE_NANOS = TimeUnit.DAYS.toNanos(30);

    private static final int RANGE_BITS = 8;

    private final QuerySession session;
    private final SearchTask task;
    private final Optional<TracePosition> earlier;

    /**
     * Creates a completer that also finds the fragments, however distant, that pages up to {@code
     * earlier} may have had.
     */
    MatchCompleter(QuerySession session, SearchTask task, Optional<TracePosition> earlier) {
        this.earlier = earlier;
        this.session = session;
        this.task = task;
    }

    /**
     * The matches of those traces that are split: none if the whole trace does not match, several
     * if its fragments are far apart.
     *
     * @param joinsRecent whether live-stores have joined their own fragments already
     */
    Map<TraceId, List<TraceMatch>> of(List<TopTraces.Kept> found, boolean joinsRecent)
            throws InterruptedException {
        // Traces that are close in time are looked for in the same blocks.
        List<TraceMatch> matches =
                found.stream()
                        .map(MatchCompleter::withAllTimes)
                        .sorted(TraceOrder.NEWEST.comparator())
                        .toList();
        Map<TraceId, List<TraceMatch>> whole = new HashMap<>();
        Map<SourceSlice, TraceIds> byPlace = new LinkedHashMap<>();
        for (int from = 0; from < matches.size(); ) {
            List<TraceMatch> some = batch(matches.subList(from, matches.size()));
            from += some.size();
            List<TenantSources> near = near(some);
            Map<SourceSlice, List<TraceId>> ofBatch = new LinkedHashMap<>();
            for (var trace : split(some, near).entrySet()) {
                Set<SourceSlice> places = trace.getValue();
                if (places.size() > 1 || !joinsRecent) {
                    whole.put(trace.getKey(), new ArrayList<>());
                    for (SourceSlice place : places) {
                        ofBatch.computeIfAbsent(place, _ -> new ArrayList<>()).add(trace.getKey());
                    }
                }
            }
            for (SourceSlice share : withChains(ofBatch, near)) {
                byPlace.merge(share.with(TraceIds.NONE), share.traces(), (a, b) -> a.union(b));
            }
        }
        List<SourceSlice> shares = new ArrayList<>();
        byPlace.forEach((place, ids) -> shares.add(place.with(ids)));
        SearchTask all = task.after(Optional.empty(), whole.size());
        session.runInOrder(
                JoinPlanner.plan(all, shares),
                (_, result) -> {
                    for (TraceMatch match : all.answerOf(result).traces()) {
                        whole.get(match.traceId()).add(match);
                    }
                });
        return whole;
    }

    /** A trace that lasts from the start of its earliest fragment to the end of its best one. */
    private static TraceMatch withAllTimes(TopTraces.Kept trace) {
        TraceMatch all = trace.merged();
        return all.withDuration(trace.best().startNanos() - all.startNanos() + all.durationNanos());
    }

    /** The first matches, which are looked for together: each batch costs a round of jobs. */
    private static List<TraceMatch> batch(List<TraceMatch> matches) {
        List<TraceMatch> many = matches.subList(0, Math.min(matches.size(), CLOSE_BATCH));
        LongSummaryStatistics starts =
                many.stream().mapToLong(TraceMatch::startNanos).summaryStatistics();
        return starts.getMax() - starts.getMin() <= REACH_NANOS
                ? many
                : matches.subList(0, Math.min(matches.size(), BATCH));
    }

    /** The sources of those traces that have more than one fragment. */
    private Map<TraceId, Set<SourceSlice>> split(List<TraceMatch> matches, List<TenantSources> near)
            throws InterruptedException {
        List<TraceId> ids = matches.stream().map(TraceMatch::traceId).toList();
        List<TenantSources> left =
                task.usesIndex() && mayBeSplit(near) ? narrowed(ids, near) : near;
        if (!mayBeSplit(left)) {
            return Map.of();
        }
        // Asking the one block that the value index has left takes several reads, recent data none.
        if (blocks(near) > 1 && blocks(left) == 1) {
            List<TenantSources> recent =
                    left.stream().map(some -> some.withBlocks(List.of())).toList();
            if (placesOf(ids, recent, 1).isEmpty()) {
                return Map.of();
            }
        }
        return placesOf(ids, left, 2);
    }

    /**
     * Sources without the blocks whose value index has none of some traces, if asking them takes
     * fewer reads than the blocks' bloom filters: one for each trace and day.
     */
    private List<TenantSources> narrowed(List<TraceId> ids, List<TenantSources> places)
            throws InterruptedException {
        List<TenantSources> narrowed = new ArrayList<>();
        for (TenantSources some : places) {
            long days = some.blocks().stream().map(IndexStore::dayOf).distinct().count();
            narrowed.add(
                    days * ids.size() <= some.blocks().size() + 1
                            ? some.withBlocks(session.selector().withTraces(some.blocks(), ids))
                            : some);
        }
        return narrowed;
    }

    /** Asks sources for traces; leaves out those of which they have fewer fragments than wanted. */
    private Map<TraceId, Set<SourceSlice>> placesOf(
            List<TraceId> ids, List<TenantSources> asked, int leastParts)
            throws InterruptedException {
        Map<TraceId, Set<SourceSlice>> places = new LinkedHashMap<>();
        // Several fragments that a live-store has may be going to be one block.
        Multiset<TraceId> parts = HashMultiset.create();
        Task.FindTraces find = new Task.FindTraces(ids);
        List<TraceLookupShard> shards = TraceLookupShard.of(asked, session.config());
        session.runInOrder(
                shards.stream()
                        .map(shard -> shard.job(task.usesIndex() ? shard.find(ids) : find))
                        .toList(),
                (job, result) -> {
                    for (TraceLocation part : find.answerOf(result).places()) {
                        parts.add(part.id());
                        places.computeIfAbsent(part.id(), _ -> new LinkedHashSet<>())
                                .addAll(TraceLookupShard.of(job).placesOf(part.block()).toList());
                    }
                });
        places.keySet().removeIf(id -> parts.count(id) < leastParts);
        return places;
    }

    /** The fragments that were found in the near sources, and those that follow from them. */
    private List<SourceSlice> withChains(
            Map<SourceSlice, List<TraceId>> found, List<TenantSources> near)
            throws InterruptedException {
        List<SourceSlice> parts = new ArrayList<>();
        found.forEach((place, ids) -> parts.add(place.with(TraceIds.of(ids))));
        Set<SourceId> searched = new HashSet<>();
        near.forEach(some -> some.blocks().forEach(block -> searched.add(placeOf(block).id())));
        parts.forEach(part -> searched.add(part.id()));
        // The times of a live-store's spans are not known here.
        List<SourceSlice> timed =
                parts.stream().filter(part -> part.source().partitionCount() == 0).toList();
        Stream<SourceSlice> blocks = session.blocks().stream().map(MatchCompleter::placeOf);
        parts.addAll(
                FragmentChainLookup.follow(
                        new SessionSplitContext(session),
                        timed,
                        blocks,
                        searched,
                        HashRange.ALL,
                        task.usesIndex()));
        return parts;
    }

    private static SourceSlice placeOf(BlockMeta block) {
        return SourceSlice.of(new TenantId(block.tenantId()), block);
    }

    /** A live-store may have any number of fragments of a trace, each other source one. */
    private static boolean mayBeSplit(List<TenantSources> places) {
        int recent = places.stream().mapToInt(each -> each.recent().size()).sum();
        return recent + blocks(places) > 1
                || places.stream().anyMatch(each -> !each.partitions().isEmpty());
    }

    private static int blocks(List<TenantSources> places) {
        return places.stream().mapToInt(each -> each.blocks().size()).sum();
    }

    private List<TenantSources> near(List<TraceMatch> matches) {
        List<Bounds> times = timesOf(matches);
        List<TenantSources> near = new ArrayList<>();
        for (TenantSources sources : session.sources()) {
            List<BlockMeta> blocks =
                    sources.blocks().stream()
                            .filter(meta -> isNear(meta, times) || isCovered(meta))
                            .filter(meta -> !task.usesIndex() || mayHaveAny(meta, matches))
                            // Blocks that share a job then have the same few traces in their range.
                            .sorted(
                                    Comparator.comparingLong(
                                            meta -> meta.hashRange().nearestPart(RANGE_BITS).min()))
                            .toList();
            near.add(sources.withBlocks(blocks));
        }
        return near;
    }

    private static boolean mayHaveAny(BlockMeta block, List<TraceMatch> matches) {
        return matches.stream().anyMatch(match -> block.hashRange().contains(match.traceId()));
    }

    /**
     * Returns the time ranges in which to look for fragments. For a trace that a wrong clock has
     * stretched, only its ends and the query's range count.
     */
    private List<Bounds> timesOf(List<TraceMatch> matches) {
        List<Bounds> ranges = new ArrayList<>();
        List<Bounds> ends = new ArrayList<>();
        for (TraceMatch match : matches) {
            long start = match.startNanos();
            long end = start + match.durationNanos();
            if (match.durationNanos() > MAX_PLAUSIBLE_NANOS) {
                ends.add(new Bounds(start, start));
                ends.add(new Bounds(end, end));
                start = Math.max(start, task.startNanos());
                end = Math.min(end, task.endNanos());
            }
            Bounds own = new Bounds(start, end);
            // The matches are ordered by time. The blocks between distant ones need not be asked.
            boolean isNearLast = !ranges.isEmpty() && FragmentSource.areNear(ranges.getLast(), own);
            ranges.add(isNearLast ? ranges.removeLast().union(own) : own);
        }
        return Stream.concat(ranges.stream(), ends.stream()).toList();
    }

    private static boolean isNear(BlockMeta block, List<Bounds> times) {
        Bounds own = FragmentSource.timesOf(block);
        return times.stream().anyMatch(some -> FragmentSource.areNear(own, some));
    }

    private boolean isCovered(BlockMeta block) {
        if (earlier.isEmpty()) {
            return false;
        }
        long from = task.order() == TraceOrder.NEWEST ? earlier.get().startNanos() : 0;
        Bounds covered = new Bounds(Math.max(from, task.startNanos()), task.endNanos());
        return FragmentSource.areNear(FragmentSource.timesOf(block), covered);
    }
}
