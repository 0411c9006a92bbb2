package io.tempo.querier.frontend;

import io.tempo.core.block.BlockMeta;
import io.tempo.core.columns.SpanTable;
import io.tempo.core.model.TraceId;
import io.tempo.core.otlp.TraceCombiner;
import io.tempo.core.search.TraceMatch;
import io.tempo.core.search.TraceOrder;
import io.tempo.core.traceql.engine.SearchStats;
import io.tempo.querier.job.Answer;
import io.tempo.querier.job.JobControl;
import io.tempo.querier.job.SearchTask;
import io.tempo.querier.job.SpanFilter;
import io.tempo.querier.job.TableVisitor;

import java.util.ArrayList;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;

/**
 * Puts those traces of a search's answer together that lie in more than one place, and asks them
 * again: what is said of a trace holds for the whole trace, and does not depend on which of its
 * parts was looked at first.
 */
final class WholeTraces {

    /**
     * Parts of a trace are looked for in blocks that end or begin no further than this from what is
     * known of it.
     */
    private static final long REACH_NANOS = TimeUnit.HOURS.toNanos(1);

    /** Traces that are looked for at a time. */
    private static final int BATCH = 64;

    /** And if they are close in time, so that few more blocks are asked for each. */
    private static final int CLOSE_BATCH = 1024;

    /** Bytes of memory for one of an encoded trace while it is decoded and made into columns. */
    private static final long MEMORY_FACTOR = 8;

    private final QuerySession session;
    private final TraceLookup lookup;
    private final SearchTask task;
    private final Optional<EarlierPages> earlier;

    /** With {@code earlier}, the traces that these pages had are left out. */
    WholeTraces(
            QuerySession session,
            TraceLookup lookup,
            SearchTask task,
            Optional<EarlierPages> earlier) {
        this.earlier = earlier;
        this.session = session;
        this.lookup = lookup;
        this.task = task;
    }

    /** The matches that come first in the search's order, those of split traces made anew. */
    List<TraceMatch> of(List<TraceMatch> found) throws InterruptedException {
        return all(found).stream().limit(task.limits().traces()).toList();
    }

    /** As {@link #of}, without the search's limit. */
    List<TraceMatch> all(List<TraceMatch> found) throws InterruptedException {
        // Traces that are close in time are looked for in the same blocks.
        List<TraceMatch> matches = found.stream().sorted(TraceOrder.NEWEST.comparator()).toList();
        long matchBytes = matches.stream().mapToLong(TraceMatch::memoryBytes).sum();
        List<TraceMatch> traces = new ArrayList<>();
        for (int from = 0; from < matches.size(); ) {
            List<TraceMatch> some = batch(matches.subList(from, matches.size()));
            from += some.size();
            Map<TraceId, List<TraceShard>> split = split(some);
            Set<TraceId> repeated = earlier.isPresent() ? earlier.get().had(split) : Set.of();
            for (TraceMatch match : some) {
                List<TraceShard> shards = split.get(match.traceId());
                if (shards == null) {
                    traces.add(match);
                } else if (!repeated.contains(match.traceId())) {
                    traces.addAll(whole(match, shards, matchBytes));
                }
            }
        }
        traces.sort(task.order().comparator());
        return traces;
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

    private Map<TraceId, List<TraceShard>> split(List<TraceMatch> matches)
            throws InterruptedException {
        List<TraceId> ids = matches.stream().map(TraceMatch::traceId).toList();
        List<TraceLookup.Places> near = near(matches);
        int nearBlocks = blocks(near);
        if (task.usesIndex() && mayBeSplit(near)) {
            near = lookup.narrowed(session, ids, near);
        }
        if (!mayBeSplit(near)) {
            return Map.of();
        }
        // Asking the one block that the needles have left takes several reads, recent data none.
        if (nearBlocks > 1 && blocks(near) == 1 && !lookup.isRecent(session, ids, near)) {
            return Map.of();
        }
        return lookup.split(session, ids, near);
    }

    private static boolean mayBeSplit(List<TraceLookup.Places> places) {
        return places.stream().mapToLong(TraceLookup.Places::mostParts).sum() > 1;
    }

    private static int blocks(List<TraceLookup.Places> places) {
        return places.stream().mapToInt(each -> each.blocks().size()).sum();
    }

    private List<TraceLookup.Places> near(List<TraceMatch> matches) {
        long from = Long.MAX_VALUE;
        long to = Long.MIN_VALUE;
        for (TraceMatch match : matches) {
            from = Math.min(from, match.startNanos());
            to = Math.max(to, match.startNanos() + match.durationNanos());
        }
        long earliest = from - REACH_NANOS;
        long latest = to + REACH_NANOS;
        List<TraceLookup.Places> near = new ArrayList<>();
        for (Sources sources : session.sources()) {
            List<BlockMeta> blocks =
                    sources.blocks().stream()
                            .filter(meta -> meta.overlaps(earliest, latest) || isCovered(meta))
                            .toList();
            near.add(
                    new TraceLookup.Places(
                            sources, sources.recent(), sources.partitions(), blocks));
        }
        return near;
    }

    private boolean isCovered(BlockMeta block) {
        return earlier.isPresent() && earlier.get().mayCover(block);
    }

    /**
     * The whole trace's match; none if the whole does not match. One trace is in memory at a time;
     * one that is too large for that keeps the match that a part of it had.
     */
    private List<TraceMatch> whole(TraceMatch match, List<TraceShard> shards, long matchBytes)
            throws InterruptedException {
        long maxBytes = Math.max(1, (session.maxBytes() - matchBytes) / MEMORY_FACTOR);
        TraceCombiner found = new TraceCombiner(maxBytes);
        lookup.read(
                session,
                new TraceQuery(
                        match.traceId(),
                        TraceQuery.Where.EVERYWHERE,
                        Long.MIN_VALUE,
                        Long.MAX_VALUE,
                        maxBytes),
                SpanFilter.ALL,
                shards,
                found,
                bytes ->
                        session.hold(
                                Math.min(session.maxBytes(), matchBytes + MEMORY_FACTOR * bytes)));
        if (found.partial()) {
            session.lacks(
                    "trace "
                            + match.traceId().toHex()
                            + " is too large to be assembled: its result covers only some of its spans");
            return List.of(match);
        }
        var spans = TraceColumns.of(found.result());
        TableVisitor<Answer.Traces> visitor = task.begin(new Unhurried());
        visitor.visit(new SpanTable(spans), new SearchStats());
        return visitor.answer().traces();
    }

    /** Asks for the whole trace, whatever else was found. */
    private final class Unhurried implements JobControl {

        @Override
        public boolean isCancelled() {
            return session.query().isAbandoned();
        }

        @Override
        public long floorNanos() {
            return 0;
        }
    }
}
