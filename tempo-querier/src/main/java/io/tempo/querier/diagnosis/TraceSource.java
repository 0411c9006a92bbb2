package io.tempo.querier.diagnosis;

import com.google.common.collect.Lists;

import io.opentelemetry.proto.trace.v1.TracesData;
import io.tempo.core.census.Census;
import io.tempo.core.census.CensusPlan;
import io.tempo.core.census.StratumMember;
import io.tempo.core.columns.Bounds;
import io.tempo.core.model.TraceId;
import io.tempo.core.search.TraceMatch;
import io.tempo.core.traceql.metrics.MetricsRequest;
import io.tempo.core.traceql.metrics.TimeAxis;
import io.tempo.querier.frontend.MetricsAnswer;
import io.tempo.querier.frontend.PageQueries;
import io.tempo.querier.frontend.TraceQuery;
import io.tempo.querier.job.CensusTask;
import io.tempo.querier.job.SearchTask;
import io.tempo.querier.job.SeriesTask;
import io.tempo.querier.job.TraceSubset.Copies;

import java.time.Instant;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * The traces that one caller may read, as they were at one moment. Calls block, and fail as those
 * of the frontend do. For one thread.
 *
 * @param now the time at which the question was asked
 * @param smallBytes up to so much data is scanned, with all joins
 */
public record TraceSource(PageQueries queries, Instant now, long smallBytes) {

    /** A request holds the answers of all its searches until it ends. */
    private static final int SEARCHES_PER_REQUEST = 4;

    private static final long MAX_EXAMPLE_BYTES = 4 << 20;

    /** A little more than a match without spans counts for in an answer. */
    private static final long POSITION_BYTES = 500;

    private static final int MAX_FOUND = 20_000;

    /** So much is scanned in a fraction of a second. */
    private static final long SMALL_BYTES = 32 << 20;

    private static final int LARGE_FACTOR = 4;
    private static final int SCAN_FACTOR = 8;

    /** Stands in for the size of the recent data of other processes. */
    private static final long LEAST_TRACE_BYTES = 600;

    public TraceSource(PageQueries queries, Instant now) {
        this(queries, now, SMALL_BYTES);
    }

    /** Whether the time of a selection, which has so many traces, has little data. */
    boolean isSmall(Selection range, long traces) throws InterruptedException {
        return Math.max(LEAST_TRACE_BYTES * traces, queries.storedBytes(range.nanos()))
                <= smallBytes;
    }

    /** Whether the time of a selection has too much data to join all its split traces. */
    boolean isLarge(Selection range) throws InterruptedException {
        return queries.storedBytes(range.nanos()) > LARGE_FACTOR * smallBytes;
    }

    /** Whether a scan of the time of a selection takes at most a small part of the time limit. */
    boolean canScan(Selection range) throws InterruptedException {
        return queries.storedBytes(range.nanos()) <= SCAN_FACTOR * smallBytes;
    }

    /** The largest limit for {@link #find} that the memory allows. */
    int maxFound() {
        long fitting = queries.maxAnswerBytes() / SEARCHES_PER_REQUEST / POSITION_BYTES;
        return Math.clamp(fitting, Population.EXAMINED_TRACES + 1, MAX_FOUND);
    }

    /** Up to so many traces of which a part matches a selection, by ascending lot. */
    List<StratumMember> find(Selection selection, int limit) throws InterruptedException {
        return queries.positions(task(selection.byLot(Optional.empty()), limit, 1)).stream()
                .map(one -> StratumMember.of(one.traceId(), one.startNanos()))
                .toList();
    }

    /**
     * The given traces that a selection has, in the same order, without a join. If it relates
     * spans, they only have the spans that it needs.
     */
    List<StratumMember> mayMatch(List<StratumMember> traces, Selection selection)
            throws InterruptedException {
        List<StratumMember> left = traces;
        for (Selection filter : selection.ofParts()) {
            Set<TraceId> matching = new HashSet<>();
            for (List<StratumMember> some : Lists.partition(left, maxFound())) {
                Set<TraceId> ids =
                        some.stream().map(StratumMember::trace).collect(Collectors.toSet());
                queries.positions(task(filter.byLot(Optional.empty()), 1, 1).only(ids))
                        .forEach(one -> matching.add(one.traceId()));
            }
            left = left.stream().filter(one -> matching.contains(one.trace())).toList();
        }
        return left;
    }

    /** Takes the census of those of some traces that a query finds. */
    Census census(CensusPlan plan, String query, Collection<StratumMember> traces)
            throws InterruptedException {
        return queries.census(new CensusTask(plan, Optional.of(query)), traces);
    }

    /** Takes a census, as {@link CensusTask} does. */
    Census census(CensusPlan plan, Optional<String> query) throws InterruptedException {
        return queries.census(new CensusTask(plan, query));
    }

    /** The first traces of a search, each with one span of each span set. */
    public List<TraceMatch> search(Selection search, int traces) throws InterruptedException {
        return queries.search(task(search, traces, 1));
    }

    /** Runs a search on some traces, with up to so many spans of each span set; 0 for all. */
    List<TraceMatch> search(
            Selection search, int spans, Collection<StratumMember> traces, Copies copies)
            throws InterruptedException {
        return traces.isEmpty()
                ? List.of()
                : queries.search(task(search, traces.size(), spans), traces, copies);
    }

    /** Runs a metrics query. */
    public MetricsAnswer metrics(String query, TimeAxis axis) throws InterruptedException {
        return queries.metrics(task(query, axis));
    }

    /** Runs a metrics query on some traces. */
    MetricsAnswer metrics(
            String query, TimeAxis axis, Collection<StratumMember> traces, Copies copies)
            throws InterruptedException {
        return queries.metrics(task(query, axis), traces, copies);
    }

    /** A trace in the time range of a selection; of a large one, its oldest spans. */
    public TracesData trace(TraceId id, Selection range) throws InterruptedException {
        long most =
                Math.min(MAX_EXAMPLE_BYTES, queries.maxWholeTraceBytes() / SEARCHES_PER_REQUEST);
        Bounds nanos = range.nanos();
        return queries.trace(
                new TraceQuery(id, TraceQuery.Where.EVERYWHERE, nanos.min(), nanos.max(), most));
    }

    /** What could not be read so far. */
    public List<String> unreadable() {
        return queries.unreadable();
    }

    private SeriesTask task(String query, TimeAxis axis) {
        return new SeriesTask(
                query,
                new MetricsRequest(axis, axis.intervals() == 1, 0, queries.maxAnswerBytes()));
    }

    private SearchTask task(Selection search, int traces, int spans) {
        Bounds nanos = search.nanos();
        long maxBytes = queries.maxAnswerBytes() / SEARCHES_PER_REQUEST;
        return new SearchTask(
                new SearchTask.Question.TraceQlQuery(search.query()),
                new SearchTask.Limits(nanos.min(), nanos.max(), traces, spans, maxBytes));
    }
}
