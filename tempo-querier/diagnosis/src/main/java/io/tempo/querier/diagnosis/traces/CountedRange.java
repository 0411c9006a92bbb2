package io.tempo.querier.diagnosis.traces;

import com.google.common.collect.Lists;
import com.google.common.collect.Range;
import com.google.common.collect.RangeSet;
import com.google.common.collect.TreeRangeSet;

import io.tempo.core.block.BlockIdentity;
import io.tempo.core.block.BlockMeta;
import io.tempo.core.model.TraceIds;
import io.tempo.core.split.FragmentSource;
import io.tempo.querier.diagnosis.DiagnosisFilter;
import io.tempo.querier.facts.FactQuery;
import io.tempo.querier.facts.FactResult;
import io.tempo.querier.facts.FindSplitTraces;
import io.tempo.querier.facts.JoinQuery;
import io.tempo.querier.facts.JoinResult;
import io.tempo.querier.facts.ListOrphans;
import io.tempo.querier.facts.OrphanSpans;
import io.tempo.querier.facts.join.JoinedTrace;
import io.tempo.querier.facts.scan.ReadWindow;
import io.tempo.querier.frontend.DiagnosisQueries;
import io.tempo.querier.frontend.SourceTimes;
import io.tempo.querier.frontend.split.SharedJoins;
import io.tempo.querier.job.BlockSize;
import io.tempo.querier.job.Scope;
import io.tempo.querier.job.SourceSlice;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * The data that a diagnosis reads for a time range: the blocks and the recent data that hold its
 * traces, and a list of the traces that are spread over several of these. Diagnoses with different
 * filters can share it. Only if the time range is too large to be read completely does the filter
 * narrow down the blocks. Of a {@linkplain #isLong long} range, only a {@link BlockSample} is read.
 * Not thread-safe.
 */
public final class CountedRange {
    /**
     * A trace in the time range may have further spans just outside it. These are the margins, in
     * seconds, within which such spans may be looked for. The longest margin that adds at most
     * {@link #NEAR_TRACES} traces to read is used, or else the shortest.
     */
    private static final List<Long> REACHES =
            List.of(FragmentSource.REACH.toSeconds(), 900L, 240L, 60L);

    private static final long NEAR_TRACES = 300_000;

    /**
     * If a range has more traces than {@link DiagnosisSession.Limits#traces} allows, only a sample
     * is read. Its size is that limit divided by this number.
     */
    private static final int SAMPLE_DIVISOR = 5;

    /**
     * A range with up to this many traces counts as small. In a larger one, each trace whose spans
     * are read costs pages of many columns.
     */
    private static final long SMALL_TRACES = 200_000;

    /**
     * The estimated memory for putting together traces that are stored in several blocks, for each
     * span whose parent is in another block.
     */
    private static final long BYTES_PER_ORPHAN = 120;

    /** What such a span adds if its trace has errors, whose rows have messages and types. */
    private static final long BYTES_PER_FAILING_ORPHAN = 360;

    /**
     * How often one request may have to put together traces from several blocks: for the current
     * time range, for the baseline, and once more to count calls. Each time gets an equal share of
     * the memory.
     */
    private static final int JOINS_PER_REQUEST = 3;

    /**
     * The most spans with a parent in another block that one query follows up. Each job receives
     * all of them in three Bloom filters, which must fit in one message between components.
     */
    private static final long MAX_ORPHANS = 1_200_000;

    /**
     * A range with too many traces is read from the first traces of each block if it has at most
     * this many blocks, and otherwise from a sample of its blocks.
     */
    private static final int MAX_BLOCKS = 40;

    /**
     * Errors are cheaper to read, so they are counted in all blocks of a range with up to this
     * many.
     */
    private static final int MAX_BLOCKS_OF_ERRORS = 80;

    private final DiagnosisSession session;
    private final List<SourceSlice> sources;
    private final ReadWindow planned;

    /** Null if all blocks are read. */
    private final Sampled sampled;

    private final JoinGroups groups;
    private Listed listed;
    private JoinedSplitTraces joined;
    private final Map<Object, Double> weights = new HashMap<>();

    /**
     * The spans whose parent is not in the same block, which mark the traces that may be stored in
     * several blocks. {@code extent} tells which traces were examined. It covers a smaller share
     * than was planned if the spans of all traces would not fit in memory. {@code byGroup} has
     * those of each of several {@link JoinGroups}, and is empty if there is only one.
     */
    record Listed(ReadWindow extent, OrphanSpans orphans, List<OrphanSpans> byGroup) {

        long memoryBytes() {
            return orphans.memoryBytes()
                    + byGroup.stream().mapToLong(OrphanSpans::memoryBytes).sum();
        }
    }

    private record Sampled(BlockSampler sampler, SampleLimit limit, BlockSample sample) {}

    private CountedRange(DiagnosisSession session, List<SourceSlice> sources, ReadWindow planned) {
        this(session, sources, planned, JoinGroups.ONE);
    }

    private CountedRange(
            DiagnosisSession session,
            List<SourceSlice> sources,
            ReadWindow planned,
            JoinGroups groups) {
        this.groups = groups;
        this.session = session;
        this.sources = sources;
        this.planned = planned;
        this.sampled = null;
    }

    private CountedRange(DiagnosisSession session, Sampled sampled, ReadWindow planned) {
        this.session = session;
        this.sources =
                Stream.concat(
                                sampled.sample.counted().stream(),
                                sampled.sample.neighbours().stream())
                        .toList();
        this.planned = planned;
        this.sampled = sampled;
        this.groups = JoinGroups.ONE;
    }

    /**
     * Finds the blocks and the recent data for the time range of a selection, and decides which
     * share of their traces to read.
     */
    static CountedRange of(
            DiagnosisSession session, DiagnosisFilter selection, SampleLimit sampleLimit)
            throws InterruptedException {
        List<SourceSlice> all = session.queries().sources();
        ReadWindow extent =
                new ReadWindow(selection.startSeconds(), selection.endSeconds(), 0, 1, false);
        long reach = reachOf(all, extent);
        List<SourceSlice> sources = near(all, extent, reach);
        long limit = session.limits().traces() / (selection.isEverything() ? 1 : 2);
        SourceTimes times = session.queries().times();
        boolean isLong = sampleLimit.isForced() || isLong(times, sources, extent, limit);
        Predicate<SourceSlice> mayMatch = _ -> true;
        if (!selection.isEverything()
                && (isLong || tracesIn(times, sources, extent, limit) > limit)) {
            mayMatch = session.queries().mayMeet(sources, selection.ofSomeFragment());
            sources = nearMatches(sources, mayMatch, reach);
        }
        // If the indexes leave few blocks of a long range, these are read completely.
        long few = (long) ((double) limit * sampleLimit.blocks() / SampleLimit.DEFAULT.blocks());
        if (sampleLimit.isForced() || (isLong && sizeIn(times, sources, extent, few) > few)) {
            ReadWindow time =
                    new ReadWindow(extent.startSecond(), extent.endSecond(), reach, 1, false);
            List<SourceSlice> candidates =
                    near(sources, extent, 0).stream()
                            .filter(source -> tracesOf(source) > 0)
                            .filter(mayMatch)
                            .toList();
            BlockSampler sampler = new BlockSampler(session, time, sources, candidates);
            BlockSample sample = sampler.draw(sampleLimit, false);
            return new CountedRange(
                    session,
                    new Sampled(sampler, sampleLimit, sample),
                    time.withShare(shareOfFirstRowGroups(sample.counted())));
        }
        double traces = tracesIn(times, sources, extent, limit);
        double share =
                traces <= limit ? 1 : (double) session.limits().traces() / SAMPLE_DIVISOR / traces;
        ReadWindow planned =
                new ReadWindow(extent.startSecond(), extent.endSecond(), reach, share, false);
        // A filter that relates spans is decided with the fragments of all split traces.
        JoinGroups groups =
                selection.isEverything() || selection.isDecidedByFragments()
                        ? JoinGroups.of(session, sources, planned)
                        : JoinGroups.ONE;
        return session.shared(new CountedRange(session, sources, planned, groups));
    }

    /** Returns the one of {@link #REACHES} that applies to a time range. */
    static long reachOf(List<SourceSlice> all, ReadWindow extent) {
        long reach = REACHES.getLast();
        for (long longer : REACHES.reversed()) {
            reach =
                    traces(all, extent, longer) - traces(all, extent, 0) <= NEAR_TRACES
                            ? longer
                            : reach;
        }
        return reach;
    }

    /**
     * Returns whether a range has more than {@code limit} traces, in so many blocks that a job for
     * each would take too long.
     */
    static boolean isLong(
            SourceTimes times, List<SourceSlice> sources, ReadWindow extent, long limit)
            throws InterruptedException {
        return near(sources, extent, 0).stream().filter(CountedRange::isBlock).count() > MAX_BLOCKS
                && sizeIn(times, sources, extent, limit) > limit;
    }

    /** Estimates the traces in a range, well enough to compare them with a limit. */
    static double tracesIn(
            SourceTimes times, List<SourceSlice> sources, ReadWindow extent, long limit)
            throws InterruptedException {
        return times.sizeIn(sources, secondsOf(extent), CountedRange::tracesOf, limit);
    }

    /** As {@link #tracesIn}, but large traces count as several. */
    private static double sizeIn(
            SourceTimes times, List<SourceSlice> sources, ReadWindow extent, long limit)
            throws InterruptedException {
        return times.sizeIn(sources, secondsOf(extent), CountedRange::sizeOf, limit);
    }

    private static double sizeOf(SourceSlice source) {
        return source.source().block().map(BlockSize::inTraces).orElse(tracesOf(source));
    }

    private static Range<Long> secondsOf(ReadWindow extent) {
        return Range.closed(extent.startSecond(), extent.endSecond());
    }

    static boolean isBlock(SourceSlice source) {
        return source.source().block().isPresent();
    }

    /** Returns a share of the traces that each of the blocks has in its first row group. */
    private static double shareOfFirstRowGroups(List<SourceSlice> blocks) {
        int groups = blocks.stream().mapToInt(CountedRange::rowGroupsOf).max().orElse(1);
        return groups <= 1 ? 1 : 0.9 / groups;
    }

    private static int rowGroupsOf(SourceSlice source) {
        return source.source().block().map(BlockMeta::totalRecords).orElse(1);
    }

    /**
     * Returns the blocks and other sources that may match the filter according to their indexes,
     * and the sources within {@code reach} seconds of those.
     */
    private static List<SourceSlice> nearMatches(
            List<SourceSlice> sources, Predicate<SourceSlice> mayMatch, long reach) {
        RangeSet<Long> times = TreeRangeSet.create();
        sources.stream().filter(mayMatch).forEach(source -> times.add(secondsOf(source, reach)));
        return sources.stream().filter(source -> times.intersects(secondsOf(source, 0))).toList();
    }

    static Range<Long> secondsOf(SourceSlice source, long margin) {
        Range<Long> bounds = SourceTimes.boundsOf(source);
        return Range.closed(bounds.lowerEndpoint() - margin, bounds.upperEndpoint() + margin);
    }

    /**
     * Returns the blocks and other sources that have spans within {@code margin} seconds of a
     * range.
     */
    static List<SourceSlice> near(List<SourceSlice> sources, ReadWindow extent, long margin) {
        return sources.stream().filter(source -> shareIn(source, extent, margin) > 0).toList();
    }

    /**
     * Returns the share of the time covered by a block or another source that lies within {@code
     * margin} seconds of a range.
     */
    private static double shareIn(SourceSlice source, ReadWindow extent, long margin) {
        Range<Long> own = secondsOf(source, 0);
        long from = Math.max(own.lowerEndpoint(), extent.startSecond() - margin);
        long to = Math.min(own.upperEndpoint(), extent.endSecond() + margin);
        return Math.max(0, to - from + 1.0) / (own.upperEndpoint() - own.lowerEndpoint() + 1.0);
    }

    /**
     * Guesses from their bounds how many traces the given blocks and other sources have within
     * {@code margin} seconds of a range. A stray span makes that far too few, so it may only choose
     * between ways to count. Results are scaled by {@link SourceTimes}.
     */
    static double traces(List<SourceSlice> sources, ReadWindow extent, long margin) {
        return sources.stream()
                .mapToDouble(one -> shareIn(one, extent, margin) * tracesOf(one))
                .sum();
    }

    static long tracesOf(SourceSlice source) {
        return source.source() instanceof Scope.Live live
                ? live.part().traceCount()
                : source.source().block().map(BlockMeta::totalObjects).orElse(0L);
    }

    /**
     * Returns a range over the same time that reads only traces with errors, and each only in the
     * row groups in which it has errors. That is much cheaper, so it can read all of them even if
     * this range reads only a share of each block. Of a long range, it reads more blocks.
     */
    CountedRange ofErrors() {
        ReadWindow extent =
                new ReadWindow(
                        planned.startSecond(),
                        planned.endSecond(),
                        planned.reachSeconds(),
                        1,
                        true);
        if (sampled == null) {
            return session.shared(new CountedRange(session, sources, extent));
        }
        if (!sampled.limit.isForced() && sampled.sampler.sources().size() <= MAX_BLOCKS_OF_ERRORS) {
            return session.shared(new CountedRange(session, sampled.sampler.sources(), extent));
        }
        BlockSample sample = sampled.sampler.draw(sampled.limit.ofErrors(), true);
        return new CountedRange(
                session, new Sampled(sampled.sampler, sampled.limit, sample), extent);
    }

    /** Returns the traces to read; {@link #listed} may find that fewer can be joined. */
    ReadWindow planned() {
        return planned;
    }

    /** Returns whether only a sample of the blocks is read. */
    public boolean isSampled() {
        return sampled != null;
    }

    /** Returns the sample of a range that {@link #isSampled}. */
    BlockSample sample() {
        return sampled.sample;
    }

    /** Returns the limit for sampling another time range in the same request. */
    SampleLimit sampleLimit() {
        return sampled == null ? SampleLimit.DEFAULT : sampled.limit;
    }

    /**
     * Returns the factor for what is counted in a source, given by its key. It is 1 unless blocks
     * are sampled, and 0 for a block that is read only to complete split traces.
     */
    public double weightOf(Object source) {
        return sampled == null ? 1 : weights.computeIfAbsent(source, sampled.sample::weightOf);
    }

    /** Returns the factor for a split trace, which counts in only one of its sources. */
    double weightOf(JoinedTrace trace) {
        return sampled == null ? 1 : weightOf(trace.countedSource());
    }

    /**
     * Returns a cheap sample of a time range: a few row groups, spread evenly over the time, with
     * about {@code traces} traces in all. Traces that are stored in several blocks are not put
     * together.
     */
    static CountedRange sketchOf(DiagnosisSession session, DiagnosisFilter time, long traces)
            throws InterruptedException {
        ReadWindow extent = new ReadWindow(time.startSeconds(), time.endSeconds(), 0, 1, false);
        List<SourceSlice> some = new ArrayList<>();
        long left = traces;
        for (SourceSlice scope :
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
        range.listed = new Listed(extent, OrphanSpans.of(List.of()), List.of());
        return range;
    }

    /** Returns a key that is equal for ranges that read the same traces from the same blocks. */
    Object identity() {
        return List.of(
                planned, groups, Lists.transform(sources, SourceSlice::key).stream().toList());
    }

    /**
     * Returns whether the range has at most {@link #SMALL_TRACES} traces, so that reading the spans
     * of any of them is cheap.
     */
    boolean isSmall() {
        return sampled == null && traces(sources, planned, 0) <= SMALL_TRACES;
    }

    /** As {@link #isSmall}, but large traces count as several. */
    boolean hasFewBytes() {
        return sampled == null
                && sources.stream().mapToDouble(one -> shareIn(one, planned, 0) * sizeOf(one)).sum()
                        <= SMALL_TRACES;
    }

    /**
     * Returns whether the longest of the margins in {@link #REACHES} is used when a trace's spans
     * are looked for outside the time range. An ordinary search uses that margin too.
     */
    boolean hasFullReach() {
        return planned.reachSeconds() == REACHES.getFirst();
    }

    /**
     * Returns the row groups in the time of {@code extent}, each to be read by a job of its own.
     *
     * @param withNeighbours whether to include row groups just outside the time, which may hold
     *     further spans of its traces
     */
    public List<SourceSlice> rowGroups(ReadWindow extent, boolean withNeighbours) {
        List<SourceSlice> read =
                sampled == null || withNeighbours ? sources : sampled.sample.counted();
        return rowGroups(near(read, extent, withNeighbours ? extent.reachSeconds() : 0), extent);
    }

    private static List<SourceSlice> rowGroups(List<SourceSlice> sources, ReadWindow extent) {
        List<SourceSlice> scopes = new ArrayList<>();
        for (SourceSlice source : sources) {
            int groups = rowGroupsOf(source);
            // The traces with errors are so few that one job reads those of a whole block.
            if (groups <= 1 || isRowGroup(source.source()) || extent.onlyErrors()) {
                scopes.add(source);
                continue;
            }
            // A sample consists of the first traces of a block, so only its first row groups are
            // read. Add 10%, since row groups differ a little in size.
            double share = Math.min(1, 1.1 * extent.share());
            for (int group = 0; group < share * groups; group++) {
                // Leave the last range open: metadata from another writer may list fewer row groups
                // than the file has.
                int end = group == groups - 1 ? Integer.MAX_VALUE : group + 1;
                Scope scope =
                        source.source() instanceof Scope.LocalBlock local
                                ? new Scope.LocalBlock(local.part(), group, end)
                                : new Scope.StoredBlock(source.stored().orElseThrow(), group, end);
                scopes.add(new SourceSlice(source.tenant(), scope, source.times(), TraceIds.NONE));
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

    /**
     * Orders blocks or row groups so that every prefix of the list is spread evenly over their
     * time.
     */
    static List<SourceSlice> spread(List<SourceSlice> scopes) {
        List<SourceSlice> byTime =
                scopes.stream()
                        .sorted(Comparator.comparingLong(one -> -one.times().max()))
                        .toList();
        return IntStream.range(0, byTime.size())
                .boxed()
                .sorted((a, b) -> Integer.compareUnsigned(Integer.reverse(a), Integer.reverse(b)))
                .map(byTime::get)
                .toList();
    }

    /**
     * Runs a query on all {@link #rowGroups} in its time range, and passes the result of each job
     * to {@code answers}.
     */
    public void ask(
            FactQuery query, boolean withNeighbours, BiConsumer<SourceSlice, FactResult> answers)
            throws InterruptedException {
        ask(query, rowGroups(query.extent(), withNeighbours), answers);
    }

    /**
     * Runs a query on some of the {@link #rowGroups}. Each gets only the split traces of its group.
     */
    void ask(FactQuery query, List<SourceSlice> scopes, BiConsumer<SourceSlice, FactResult> answers)
            throws InterruptedException {
        List<FactQuery> byGroup =
                listed == null
                        ? List.of()
                        : listed.byGroup.stream().map(group -> group.narrow(query)).toList();
        session.queries()
                .ask(
                        scope -> byGroup.isEmpty() ? query : byGroup.get(groups.groupOf(scope)),
                        scopes,
                        answers);
    }

    /** Returns whether queriers join the split traces, so that {@link #joined} has only a few. */
    boolean isJoinedInQueriers() {
        return groups.areSeveral();
    }

    /**
     * Runs a job for each group on the row groups in and near {@code extent}. The orphans must have
     * been {@link #listed}.
     *
     * @param queries gives the query of a group from its orphans; empty if it needs no job
     * @param results takes each result with the row groups of its job
     */
    <R extends JoinResult> void join(
            ReadWindow extent,
            Function<OrphanSpans, Optional<JoinQuery<R>>> queries,
            BiConsumer<List<SourceSlice>, R> results)
            throws InterruptedException {
        List<List<SourceSlice>> scopes = groups.divide(rowGroups(extent, true));
        List<DiagnosisQueries.Join<R>> joins = new ArrayList<>();
        for (int group = 0; group < listed.byGroup.size(); group++) {
            List<SourceSlice> own = scopes.get(group);
            queries.apply(listed.byGroup.get(group))
                    .filter(_ -> !own.isEmpty())
                    .ifPresent(
                            query ->
                                    joins.add(
                                            new DiagnosisQueries.Join<>(
                                                    query,
                                                    own,
                                                    result -> results.accept(own, result))));
        }
        session.queries().join(joins);
    }

    /**
     * Returns the spans whose parent is not in the same block, which identify the traces that may
     * be stored in several blocks. If they do not fit in memory, it retries with a smaller share of
     * the traces.
     */
    Listed listed() throws InterruptedException {
        long fitting =
                Math.min(
                        MAX_ORPHANS,
                        session.queries().maxJoinBytes() / JOINS_PER_REQUEST / BYTES_PER_ORPHAN);
        boolean withRoots = isSmall() && !planned.onlyErrors();
        for (ReadWindow extent = planned; listed == null; withRoots = false) {
            ListOrphans query = new ListOrphans(extent, withRoots);
            double excess =
                    groups.areSeveral() ? listInQueriers(query, fitting) : listHere(query, fitting);
            if (listed != null) {
                session.keepJoin(listed.memoryBytes());
            } else if (!withRoots) {
                extent = extent.withShare(0.9 * extent.share() / excess);
            }
        }
        return listed;
    }

    /** Sets {@link #listed} if the orphans fit, and returns their ratio to those that fit. */
    private double listHere(ListOrphans query, long fitting) throws InterruptedException {
        JoinQuery.Reducer<FindSplitTraces.Result> reducer =
                new FindSplitTraces(query, fitting).begin();
        long[] bytes = {0};
        long[] failing = {0};
        ask(
                query,
                true,
                (_, answer) -> {
                    failing[0] += ListOrphans.countFailing(answer.list());
                    session.holdJoin(bytes[0] += reducer.add(0, 0, answer));
                });
        FindSplitTraces.Result found = reducer.finish();
        long needed = BYTES_PER_ORPHAN * found.rows() + BYTES_PER_FAILING_ORPHAN * failing[0];
        double excess =
                Math.max(
                        (double) found.rows() / (double) fitting,
                        (double) (JOINS_PER_REQUEST * needed)
                                / (double) session.queries().maxJoinBytes());
        listed =
                excess > 1
                        ? null
                        : new Listed(query.extent(), found.orphans().orElseThrow(), List.of());
        return excess;
    }

    /** As {@link #listHere}. Only Bloom filters and keys stay here, so more orphans fit in all. */
    private double listInQueriers(ListOrphans query, long fittingHere) throws InterruptedException {
        // A job's message also has the keys of the traces that pass the filter.
        long perGroup = Math.min(fittingHere, MAX_ORPHANS / 2);
        long inAll =
                session.queries().maxJoinBytes() / JOINS_PER_REQUEST / FindSplitTraces.ROW_BYTES;
        OrphanSpans[] byGroup = new OrphanSpans[groups.count()];
        Arrays.fill(byGroup, OrphanSpans.of(List.of()));
        LongSummaryStatistics rows = new LongSummaryStatistics();
        List<DiagnosisQueries.Join<FindSplitTraces.Result>> joins = new ArrayList<>();
        for (List<SourceSlice> scopes : groups.divide(rowGroups(query.extent(), true))) {
            Consumer<FindSplitTraces.Result> result =
                    found -> {
                        rows.accept(found.rows());
                        if (found.orphans().isPresent() && rows.getSum() <= inAll) {
                            byGroup[groups.groupOf(scopes.getFirst())] = found.orphans().get();
                        }
                    };
            if (!scopes.isEmpty()) {
                joins.add(
                        new DiagnosisQueries.Join<>(
                                new FindSplitTraces(query, perGroup), scopes, result));
            }
        }
        session.queries().join(joins);
        if (rows.getMax() <= perGroup && rows.getSum() <= inAll) {
            listed =
                    new Listed(
                            query.extent(),
                            OrphanSpans.ofGroups(List.of(byGroup)),
                            List.of(byGroup));
        }
        return Math.max(
                (double) rows.getMax() / (double) perGroup,
                (double) rows.getSum() / (double) inAll);
    }

    /**
     * Returns the traces that may be stored in several blocks, and puts them together on first use.
     * The result is shared with other requests if the range has only blocks, which cannot change,
     * or if the session allows sharing.
     */
    JoinedSplitTraces joined() throws InterruptedException {
        if (joined == null) {
            SharedJoins.Joining<JoinedSplitTraces> joining =
                    () -> JoinedSplitTraces.read(session, this);
            joined =
                    listed == null && sharesJoin()
                            ? session.queries()
                                    .joins()
                                    .get(
                                            List.of(
                                                    identity(),
                                                    isSmall(),
                                                    hasFewBytes(),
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

    /** Returns whether other requests for the same time range get the same {@link #joined}. */
    boolean sharesJoin() {
        return session.sharesJoins() || sources.stream().allMatch(CountedRange::isBlock);
    }

    /**
     * Returns a part of the cache key under which {@link #joined} shares its result between
     * requests. It has the identity of each block, and an empty element for recent data. The
     * sources' keys alone would not do: recent data keeps its key when it is written as a block,
     * and may have gained spans by then.
     */
    private List<Optional<BlockIdentity>> blockIdentities() {
        return sources.stream().map(one -> one.source().block().map(BlockMeta::identity)).toList();
    }
}
