package io.tempo.querier.diagnosis.population;

import com.google.common.collect.Lists;
import com.google.common.collect.Range;
import com.google.common.collect.RangeSet;
import com.google.common.collect.TreeRangeSet;

import io.tempo.core.block.BlockIdentity;
import io.tempo.core.block.BlockMeta;
import io.tempo.core.index.tracerows.PackedColumns;
import io.tempo.core.model.TraceIds;
import io.tempo.core.split.FragmentSource;
import io.tempo.querier.diagnosis.Selection;
import io.tempo.querier.diagnosis.count.ListOrphans;
import io.tempo.querier.diagnosis.count.OrphanSpans;
import io.tempo.querier.diagnosis.count.RowsQuery;
import io.tempo.querier.diagnosis.count.RowsResult;
import io.tempo.querier.diagnosis.count.TraceRange;
import io.tempo.querier.frontend.SharedJoins;
import io.tempo.querier.job.Scope;
import io.tempo.querier.job.SourceFragments;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.function.Predicate;
import java.util.stream.IntStream;

/**
 * The places that have the rows of a time range, and the traces that are split among them. It does
 * not depend on a filter, unless the range is too large to be read whole. For one thread.
 */
public final class CountedRange {
    private static final long SECOND = 1_000_000_000;

    /**
     * How far from the range the parts of its traces are looked for, in seconds: the first of these
     * that adds no more than {@link #NEAR_TRACES}, or else the last.
     */
    private static final List<Long> REACHES =
            List.of(FragmentSource.REACH.toSeconds(), 900L, 240L, 60L);

    private static final long NEAR_TRACES = 300_000;

    /** The sample of a range that is too large has this part of the limit. */
    private static final int SAMPLE_PART = 5;

    /** A range with more traces is large: each one that is read costs pages of many columns. */
    private static final long SMALL_TRACES = 200_000;

    /** What a join takes for each orphan, with the other parts of its trace. */
    private static final long BYTES_PER_ORPHAN = 120;

    /** A request may need the joins of two ranges, and of their calls. */
    private static final int JOINS_PER_REQUEST = 3;

    /**
     * Each job is told of all orphans in three filters, which must fit a message between
     * components.
     */
    private static final long MAX_ORPHANS = 1_200_000;

    private final DiagnosisSession session;
    private final List<SourceFragments> sources;
    private final TraceRange planned;
    private Listed listed;
    private JoinedSplitTraces joined;

    /** The orphans of an extent, whose share is as large as their memory allows. */
    record Listed(TraceRange extent, OrphanSpans orphans) {}

    private CountedRange(
            DiagnosisSession session, List<SourceFragments> sources, TraceRange planned) {
        this.session = session;
        this.sources = sources;
        this.planned = planned;
    }

    /** The range of a selection. */
    static CountedRange of(DiagnosisSession session, Selection selection)
            throws InterruptedException {
        List<SourceFragments> all = session.queries().sources();
        TraceRange extent =
                new TraceRange(selection.startSeconds(), selection.endSeconds(), 0, 1, false);
        long reach = REACHES.getLast();
        for (long longer : REACHES.reversed()) {
            reach =
                    traces(all, extent, longer) - traces(all, extent, 0) <= NEAR_TRACES
                            ? longer
                            : reach;
        }
        List<SourceFragments> sources = near(all, extent, reach);
        long limit = session.limits().traces() / (selection.isEverything() ? 1 : 2);
        if (!selection.isEverything() && traces(sources, extent, 0) > limit) {
            sources = nearMatches(session, sources, selection, reach);
        }
        double traces = traces(sources, extent, 0);
        double share =
                traces <= limit ? 1 : (double) session.limits().traces() / SAMPLE_PART / traces;
        return session.shared(
                new CountedRange(
                        session,
                        sources,
                        new TraceRange(
                                extent.startSecond(), extent.endSecond(), reach, share, false)));
    }

    /** The places that the indexes do not exclude for a filter, and their neighbours. */
    private static List<SourceFragments> nearMatches(
            DiagnosisSession session,
            List<SourceFragments> sources,
            Selection selection,
            long reach)
            throws InterruptedException {
        Predicate<SourceFragments> mayMatch =
                session.queries().mayMeet(sources, selection.ofSomeFragment());
        RangeSet<Long> times = TreeRangeSet.create();
        sources.stream().filter(mayMatch).forEach(source -> times.add(secondsOf(source, reach)));
        return sources.stream().filter(source -> times.intersects(secondsOf(source, 0))).toList();
    }

    private static Range<Long> secondsOf(SourceFragments source, long margin) {
        long first = source.times().min() / SECOND;
        return Range.closed(
                first - margin, Math.max(first, source.times().max() / SECOND) + margin);
    }

    /** The places that have spans within so many seconds of an extent. */
    static List<SourceFragments> near(
            List<SourceFragments> sources, TraceRange extent, long margin) {
        return sources.stream().filter(source -> shareIn(source, extent, margin) > 0).toList();
    }

    /** The share of the time of a place that lies within so many seconds of an extent. */
    private static double shareIn(SourceFragments source, TraceRange extent, long margin) {
        Range<Long> own = secondsOf(source, 0);
        long from = Math.max(own.lowerEndpoint(), extent.startSecond() - margin);
        long to = Math.min(own.upperEndpoint(), extent.endSecond() + margin);
        return Math.max(0, to - from + 1.0) / (own.upperEndpoint() - own.lowerEndpoint() + 1.0);
    }

    /** About how many traces blocks have within so many seconds of an extent. */
    static double traces(List<SourceFragments> sources, TraceRange extent, long margin) {
        return sources.stream()
                .mapToDouble(one -> shareIn(one, extent, margin) * tracesOf(one))
                .sum();
    }

    private static long tracesOf(SourceFragments source) {
        return source.source() instanceof Scope.Live live
                ? live.part().traceCount()
                : source.source().block().map(BlockMeta::totalObjects).orElse(0L);
    }

    /** The same time, with only the parts that have errors, and as many of these as fit. */
    CountedRange ofErrors() {
        return session.shared(
                new CountedRange(
                        session,
                        sources,
                        new TraceRange(
                                planned.startSecond(),
                                planned.endSecond(),
                                planned.reachSeconds(),
                                1,
                                true)));
    }

    /**
     * A few row groups of a time, spread evenly over it, with about so many traces. Split traces
     * are not joined.
     */
    static CountedRange sketchOf(DiagnosisSession session, Selection time, long traces)
            throws InterruptedException {
        TraceRange extent = new TraceRange(time.startSeconds(), time.endSeconds(), 0, 1, false);
        List<SourceFragments> some = new ArrayList<>();
        long left = traces;
        for (SourceFragments scope :
                spread(rowGroups(near(session.queries().sources(), extent, 0), extent))) {
            if (left > 0) {
                some.add(scope);
                left -=
                        tracesOf(scope)
                                / Math.max(
                                        1,
                                        scope.source()
                                                .block()
                                                .map(BlockMeta::totalRecords)
                                                .orElse(1));
            }
        }
        CountedRange range = new CountedRange(session, some, extent);
        range.listed = new Listed(extent, OrphanSpans.of(List.of()));
        return range;
    }

    /** Equal for ranges that read the same rows. */
    Object identity() {
        return List.of(planned, Lists.transform(sources, SourceFragments::key).stream().toList());
    }

    /** Whether it has so few traces that reading any of them is cheap. */
    boolean isSmall() {
        return traces(sources, planned, 0) <= SMALL_TRACES;
    }

    /** Whether the parts of its traces are looked for as far as a query would. */
    boolean hasFullReach() {
        return planned.reachSeconds() == REACHES.getFirst();
    }

    /**
     * The row groups in or near the time of an extent, each for a job of its own.
     *
     * @param withNeighbours whether those count that can only have other parts of its traces
     */
    public List<SourceFragments> rowGroups(TraceRange extent, boolean withNeighbours) {
        return rowGroups(near(sources, extent, withNeighbours ? extent.reachSeconds() : 0), extent);
    }

    private static List<SourceFragments> rowGroups(
            List<SourceFragments> sources, TraceRange extent) {
        List<SourceFragments> scopes = new ArrayList<>();
        for (SourceFragments source : sources) {
            int groups = source.source().block().map(BlockMeta::totalRecords).orElse(1);
            if (groups <= 1 || isRowGroup(source.source())) {
                scopes.add(source);
                continue;
            }
            // A sample has the first rows of a block, and row groups differ a little in size.
            double share = extent.onlyErrors() ? 1 : Math.min(1, 1.1 * extent.share());
            for (int group = 0; group < share * groups; group++) {
                // A meta of another writer may count fewer row groups than its file has.
                int end = group == groups - 1 ? Integer.MAX_VALUE : group + 1;
                Scope scope =
                        source.source() instanceof Scope.LocalBlock local
                                ? new Scope.LocalBlock(local.part(), group, end)
                                : new Scope.StoredBlock(source.stored().orElseThrow(), group, end);
                scopes.add(
                        new SourceFragments(source.tenant(), scope, source.times(), TraceIds.NONE));
            }
        }
        return scopes;
    }

    private static boolean isRowGroup(Scope scope) {
        return switch (scope) {
            case Scope.LocalBlock local -> local.fromRowGroup() > 0 || local.toRowGroup() == 1;
            case Scope.StoredBlock stored -> stored.fromRowGroup() > 0 || stored.toRowGroup() == 1;
            default -> false;
        };
    }

    /** Some places in an order of which each beginning is spread evenly over their time. */
    static List<SourceFragments> spread(List<SourceFragments> scopes) {
        List<SourceFragments> byTime =
                scopes.stream()
                        .sorted(Comparator.comparingLong(one -> -one.times().max()))
                        .toList();
        return IntStream.range(0, byTime.size())
                .boxed()
                .sorted((a, b) -> Integer.compareUnsigned(Integer.reverse(a), Integer.reverse(b)))
                .map(byTime::get)
                .toList();
    }

    /** Asks all row groups in the time of a question; see {@link #rowGroups}. */
    public void ask(
            RowsQuery question,
            boolean withNeighbours,
            BiConsumer<SourceFragments, RowsResult> answers)
            throws InterruptedException {
        session.queries().ask(question, rowGroups(question.extent(), withNeighbours), answers);
    }

    /** The traces that may be split. */
    Listed listed() throws InterruptedException {
        long fitting =
                Math.min(
                        MAX_ORPHANS,
                        session.queries().maxJoinBytes() / JOINS_PER_REQUEST / BYTES_PER_ORPHAN);
        boolean withRoots = isSmall() && !planned.onlyErrors();
        for (TraceRange extent = planned; listed == null; ) {
            List<PackedColumns> lists = new ArrayList<>();
            long[] orphans = {0};
            ask(
                    new ListOrphans(extent, withRoots),
                    true,
                    (_, answer) -> {
                        orphans[0] += answer.list().rows();
                        if (orphans[0] <= fitting) {
                            lists.add(answer.list());
                            session.holdJoin(orphans[0] * BYTES_PER_ORPHAN / 4);
                        }
                    });
            if (orphans[0] <= fitting) {
                listed = new Listed(extent, OrphanSpans.of(lists));
                session.keepJoin(listed.orphans.memoryBytes());
            }
            if (!withRoots) {
                extent =
                        extent.withShare(
                                0.9 * extent.share() * (double) fitting / (double) orphans[0]);
            }
            withRoots = false;
        }
        return listed;
    }

    /** These traces, put together. Other requests share them if nothing can have arrived since. */
    JoinedSplitTraces joined() throws InterruptedException {
        if (joined == null) {
            boolean areBlocks =
                    sources.stream().allMatch(source -> source.source().block().isPresent());
            SharedJoins.Joining<JoinedSplitTraces> joining =
                    () -> JoinedSplitTraces.read(session, this);
            joined =
                    listed == null && (areBlocks || session.sharesJoins())
                            ? session.queries()
                                    .joins()
                                    .get(
                                            List.of(
                                                    identity(),
                                                    session.limits(),
                                                    blockIdentities()),
                                            JoinedSplitTraces.class,
                                            joining,
                                            () -> session.unreadable().isEmpty())
                            : joining.join();
            listed = joined.listed();
            session.keepJoin(joined.memoryBytes());
        }
        return joined;
    }

    /** A place keeps its key when it becomes a block, which may have more spans. */
    private List<Optional<BlockIdentity>> blockIdentities() {
        return sources.stream().map(one -> one.source().block().map(BlockMeta::identity)).toList();
    }
}
