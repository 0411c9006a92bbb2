package io.tempo.querier.frontend;

import com.google.common.collect.ArrayListMultimap;
import com.google.common.collect.LinkedListMultimap;
import com.google.common.collect.ListMultimap;
import com.google.common.collect.Multimaps;

import io.opentelemetry.proto.trace.v1.TracesData;
import io.tempo.core.columns.Bounds;
import io.tempo.core.model.TenantId;
import io.tempo.core.model.TraceId;
import io.tempo.core.model.TraceIds;
import io.tempo.core.search.Caveats;
import io.tempo.core.search.TopTraces;
import io.tempo.core.search.TraceMatch;
import io.tempo.core.split.SourceId;
import io.tempo.querier.frontend.split.JoinPlanner;
import io.tempo.querier.frontend.split.SharedJoinCache;
import io.tempo.querier.job.PlannedJob;
import io.tempo.querier.job.SearchTask;
import io.tempo.querier.job.SeriesTask;
import io.tempo.querier.job.SourceSlice;
import io.tempo.querier.job.SpanFilter;
import io.tempo.querier.job.Task;

import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Runs the queries that one report needs, such as a report of the diagnosis. They share one
 * snapshot of the data, one place in the queue and one time limit. Calls block, and throw the same
 * exceptions as those of {@link QueryFrontend}. Not thread-safe.
 */
public final class Subqueries {

    private final QuerySession session;
    private final TraceLookup lookup;
    private final SharedJoinCache joins;

    /** Computes a report. It is called again if a block is deleted meanwhile. */
    @FunctionalInterface
    public interface Answering<T> {
        T answer(Subqueries queries) throws InterruptedException;
    }

    /** A trace, and the keys of the sources that have its fragments. */
    public record Located(TraceId id, List<SourceId> sources) {}

    Subqueries(QuerySession session, TraceLookup lookup, SharedJoinCache joins) {
        this.session = session;
        this.lookup = lookup;
        this.joins = joins;
    }

    /** Returns the session, through which a plugin runs its own jobs. */
    public QuerySession session() {
        return session;
    }

    /**
     * The warning for a result that joins no traces, if spans of its time range, in unix
     * nanoseconds, may be stored twice.
     */
    public Optional<String> duplicatesWarning(Bounds times) throws InterruptedException {
        return session.duplicatesWarning(times);
    }

    /** The joins that the requests of a UI page share. */
    public SharedJoinCache joins() {
        return joins;
    }

    /** Returns how many jobs have had a result so far, including cached ones. */
    public int jobs() {
        return session.mergedJobs();
    }

    /**
     * Reserves memory for the report's current size.
     *
     * @throws io.tempo.core.search.AnswerTooLargeException if no answer may take so much
     */
    public void hold(long bytes) {
        session.hold(bytes);
    }

    /** Reserves memory for the report's joins of split traces, up to {@link #maxJoinBytes}. */
    public void holdJoins(long bytes) {
        session.holdPlan(bytes);
    }

    /** The most memory for the joins of one answer of the diagnosis. */
    public long maxJoinBytes() {
        return session.maxPlanBytes();
    }

    /** The given traces that a search finds, each joined from its fragments. */
    public List<TraceMatch> search(SearchTask task, Collection<Located> traces)
            throws InterruptedException {
        TopTraces top =
                new TopTraces(task.order(), task.limits().traces(), () -> 0, Long.MAX_VALUE);
        ResultMerger merger = (_, result) -> task.answerOf(result).traces().forEach(top::add);
        session.run(task, jobsOn(task, traces), merger);
        return top.results();
    }

    /** The series of some traces, each joined from its fragments. */
    public MetricsAnswer metrics(SeriesTask task, Collection<Located> traces)
            throws InterruptedException {
        return new SeriesMerger(session, task, 0).answer(jobsOn(task, traces));
    }

    /**
     * The sources with some keys. If one has been merged or moved since, all sources may have its
     * spans.
     */
    public List<SourceSlice> sourcesOf(Collection<SourceId> keys) throws InterruptedException {
        Set<SourceId> wanted = Set.copyOf(keys);
        List<SourceSlice> found =
                session.slices().stream().filter(one -> wanted.contains(one.id())).toList();
        return found.size() == wanted.size() ? found : session.slices();
    }

    private List<PlannedJob> jobsOn(Task.OfTables<?> task, Collection<Located> traces)
            throws InterruptedException {
        Map<SourceId, SourceSlice> byKey = new LinkedHashMap<>();
        ListMultimap<SourceId, TraceId> ids = ArrayListMultimap.create();
        for (var some : Multimaps.index(traces, Located::sources).asMap().entrySet()) {
            for (SourceSlice source : sourcesOf(some.getKey())) {
                byKey.put(source.id(), source);
                some.getValue().forEach(trace -> ids.put(source.id(), trace.id));
            }
        }
        ListMultimap<TenantId, SourceSlice> shares = LinkedListMultimap.create();
        byKey.forEach((key, source) ->
                shares.put(source.tenant(), source.with(TraceIds.of(ids.get(key)))));

        return shares.asMap().values().stream()
                .flatMap(ofTenant -> JoinPlanner.plan(task, ofTenant).stream())
                .toList();
    }

    /** The series of a metrics query. */
    public MetricsAnswer metrics(SeriesTask task) throws InterruptedException {
        return new SeriesMerger(session, task, 0).answer(PartialResultListener.unwanted());
    }

    /** The traces that match, in the order of the search. */
    public List<TraceMatch> search(SearchTask task) throws InterruptedException {
        return new SearchRun(session, task, SearchPage.FIRST, PartialResultListener.unwanted())
                .run(false)
                .traces();
    }

    /** Looks up a trace. If it exceeds the query's limit, only its oldest spans are returned. */
    public TracesData trace(TraceByIdQuery query) throws InterruptedException {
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

    /** Returns messages about the data that the queries so far could not read. */
    public List<String> unreadable() {
        return session.work().caveats().missing();
    }

    /** Reports to the caller why the response is limited or estimated. */
    public void note(Caveats caveats) {
        session.note(caveats);
    }
}
