package io.tempo.querier.frontend;

import com.google.common.collect.LinkedListMultimap;
import com.google.common.collect.ListMultimap;

import io.opentelemetry.proto.trace.v1.TracesData;
import io.tempo.core.block.BlockMeta;
import io.tempo.core.census.Census;
import io.tempo.core.census.StratumMember;
import io.tempo.core.columns.Bounds;
import io.tempo.core.model.TenantId;
import io.tempo.core.model.TraceId;
import io.tempo.core.model.TraceIds;
import io.tempo.core.search.SearchRequest;
import io.tempo.core.search.TopTraces;
import io.tempo.core.search.TraceMatch;
import io.tempo.core.search.TracePosition;
import io.tempo.core.split.Place;
import io.tempo.querier.job.CensusTask;
import io.tempo.querier.job.Job;
import io.tempo.querier.job.PlaceShare;
import io.tempo.querier.job.PlannedJob;
import io.tempo.querier.job.Scope;
import io.tempo.querier.job.SearchTask;
import io.tempo.querier.job.SeriesTask;
import io.tempo.querier.job.SpanFilter;
import io.tempo.querier.job.Task;
import io.tempo.querier.job.TraceSubset;

import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.stream.Stream;

/**
 * The queries behind one answer of the diagnosis or the map. They share one view of the data, one
 * place in the queue and one time limit. Calls block, and fail as those of {@link QueryFrontend}
 * do. For one thread.
 */
public final class PageQueries {

    /** About what a span takes in a block. */
    private static final long SPAN_BYTES = 80;

    /** So few traces share no pages of their blocks, so small jobs read them side by side. */
    private static final int FEW_TRACES = 500;

    /**
     * Few enough that each block keeps the traces that it gives a job; see {@code SampledPlace}.
     */
    private static final int FEW_TRACES_PER_JOB = 64;

    private static final long SECOND = 1_000_000_000;

    private final QuerySession session;
    private final TraceLookup lookup;
    private List<PlaceShare> places;

    /** Makes an answer. It is called again if a block is deleted meanwhile. */
    @FunctionalInterface
    public interface Page<T> {
        T answer(PageQueries queries) throws InterruptedException;
    }

    PageQueries(QuerySession session, TraceLookup lookup) {
        this.session = session;
        this.lookup = lookup;
    }

    /**
     * The bytes of the blocks, and of this process' spans in memory, within some unix nanoseconds.
     */
    public long storedBytes(Bounds times) throws InterruptedException {
        return within(times).stream()
                .mapToLong(
                        share ->
                                share.place() instanceof Scope.Live live
                                        ? SPAN_BYTES * live.part().spanCount()
                                        : share.place().block().map(BlockMeta::size).orElse(0L))
                .sum();
    }

    private List<PlaceShare> within(Bounds times) throws InterruptedException {
        return places().stream()
                .filter(one -> one.times().min() <= times.max() && one.times().max() >= times.min())
                .toList();
    }

    private List<PlaceShare> places() throws InterruptedException {
        if (places == null) {
            places = SplitPlanner.listPlaces(session, 0);
        }
        return places;
    }

    /** Takes a census. */
    public Census census(CensusTask task) throws InterruptedException {
        return census(
                task, task.needsWholeTraces() ? scansAndJoins(task) : oneJobForEachPlace(task));
    }

    /** Takes the census of some traces, each joined from its parts. */
    public Census census(CensusTask task, Collection<StratumMember> traces)
            throws InterruptedException {
        return census(task, joins(task, traces, TraceSubset.Copies.FIRST));
    }

    private Census census(CensusTask task, List<PlannedJob> jobs) throws InterruptedException {
        Census all = new Census(task.plan());
        Merger merger =
                (_, result) -> {
                    all.add(task.answerOf(result).census());
                    session.hold(all.memoryBytes());
                };
        session.run(task, jobs, merger, _ -> {});
        return all;
    }

    private List<PlannedJob> scansAndJoins(CensusTask task) throws InterruptedException {
        List<PlannedJob> scans = session.scans(task);
        SplitTraces split = new SplitTraces(session, task);
        split.findAll();
        return Stream.concat(split.joins().stream(), scans.stream().flatMap(split::without))
                .toList();
    }

    /** An index has one census for all row groups of its block. */
    private List<PlannedJob> oneJobForEachPlace(CensusTask task) throws InterruptedException {
        List<PlannedJob> jobs = new ArrayList<>();
        for (PlaceShare one : within(new Bounds(task.startNanos(), task.endNanos()))) {
            String name =
                    one.place() instanceof Scope.Partitions some
                            ? some.name()
                            : one.key().toString();
            Job job = new Job(one.tenant(), task, one.place());
            jobs.add(new PlannedJob(job, name, one.times().min(), one.times().max()));
        }
        jobs.sort(PlannedJob.NEWEST_FIRST);
        return jobs;
    }

    /**
     * The first traces of which a part matches, without reading what a list would show of them.
     *
     * @param search needs no whole traces
     */
    public List<TracePosition> positions(SearchTask search) throws InterruptedException {
        SearchTask task = search.withPositionsFrom(1);
        int limit = task.limits().traces();
        SearchRequest window =
                new SearchRequest(task.startNanos(), task.endNanos(), 0, () -> false);
        TopTraces top = new TopTraces(task.order(), limit, () -> 0, Long.MAX_VALUE);
        SearchTask ofAnyTime = task.atAnyTime();
        List<PlannedJob> overflown = new ArrayList<>();
        Merger merge =
                (job, result) -> {
                    List<TraceMatch> found = task.answerOf(result).traces();
                    if (job.job().task().equals(ofAnyTime) && found.size() >= limit) {
                        overflown.add(job.with(task));
                        return;
                    }
                    for (TraceMatch match : found) {
                        if (window.overlaps(match.startNanos(), match.durationNanos())) {
                            top.add(TraceMatch.at(TracePosition.of(match)));
                        }
                    }
                };
        // The result for a whole block serves both sides of a comparison, and later pages.
        List<PlannedJob> jobs = new ArrayList<>(session.scans(task));
        if (task.isCacheable()) {
            jobs.replaceAll(
                    job -> job.job().scope().block().isPresent() ? job.with(ofAnyTime) : job);
        }
        session.runInOrder(jobs, merge);
        session.runInOrder(List.copyOf(overflown), merge);
        return top.results().stream().map(TracePosition::of).toList();
    }

    /** The given traces that a search finds, each joined from its parts. */
    public List<TraceMatch> search(
            SearchTask task, Collection<StratumMember> traces, TraceSubset.Copies copies)
            throws InterruptedException {
        TopTraces top =
                new TopTraces(task.order(), task.limits().traces(), () -> 0, Long.MAX_VALUE);
        Merger merger = new SearchMerger(task, top, session.sources());
        session.run(task, joins(task, traces, copies), merger, _ -> {});
        return top.results();
    }

    /** The series of some traces, each joined from its parts. */
    public MetricsAnswer metrics(
            SeriesTask task, Collection<StratumMember> traces, TraceSubset.Copies copies)
            throws InterruptedException {
        return new SeriesMerger(session, task, 0).answer(joins(task, traces, copies));
    }

    /** Nothing says where the other parts of a trace are, so all places near it are asked. */
    private List<PlannedJob> joins(
            Task.OfTables<?> task, Collection<StratumMember> traces, TraceSubset.Copies copies)
            throws InterruptedException {
        Map<TraceId, Long> seconds = new HashMap<>();
        traces.forEach(one -> seconds.put(one.trace(), one.second()));
        TraceIds all = TraceIds.of(seconds.keySet());
        LongSummaryStatistics times =
                traces.stream().mapToLong(StratumMember::second).summaryStatistics();
        long first = times.getMin();
        long last = times.getMax();
        ListMultimap<TenantId, PlaceShare> shares = LinkedListMultimap.create();
        for (PlaceShare place : places()) {
            if (isNear(place, first, first) && isNear(place, last, last)) {
                shares.put(place.tenant(), place.with(all));
            } else if (isNear(place, first, last)) {
                TraceIds near = all.filter(id -> isNear(place, seconds.get(id), seconds.get(id)));
                shares.put(place.tenant(), place.with(near));
            }
        }
        boolean areFew = copies == TraceSubset.Copies.FIRST && all.size() <= FEW_TRACES;
        int tracesPerJob = areFew ? FEW_TRACES_PER_JOB : JoinPlanner.TRACES_PER_JOB;
        return shares.asMap().values().stream()
                .flatMap(ofTenant -> JoinPlanner.plan(task, ofTenant, tracesPerJob).stream())
                .map(job -> job.with(TraceSubset.ALL.from(copies)))
                .toList();
    }

    private static boolean isNear(PlaceShare place, long fromSecond, long toSecond) {
        return Place.areNear(place.times(), new Bounds(fromSecond * SECOND, toSecond * SECOND));
    }

    /** The series of a metrics query. */
    public MetricsAnswer metrics(SeriesTask task) throws InterruptedException {
        return new SeriesMerger(session, task, 0).answer(PartialAnswers.unwanted());
    }

    /** The traces that match, in the order of the search. */
    public List<TraceMatch> search(SearchTask task) throws InterruptedException {
        return new SearchRun(session, task, SearchPage.FIRST, PartialAnswers.unwanted())
                .run(false)
                .traces();
    }

    /** A trace; of one that exceeds the limit of the query, the oldest spans. */
    public TracesData trace(TraceQuery query) throws InterruptedException {
        return lookup.find(session, query, SpanFilter.ALL).trace();
    }

    /** The most memory that the answer of one query may take. */
    public long maxAnswerBytes() {
        return session.maxBytes();
    }

    /** The encoded size of the largest trace that one answer can hold. */
    public long maxWholeTraceBytes() {
        return TraceLookup.maxWholeBytes(maxAnswerBytes());
    }

    /** What the queries so far could not read. */
    public List<String> unreadable() {
        return session.work().unreadable();
    }
}
