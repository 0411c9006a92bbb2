package io.tempo.querier.job;

import io.tempo.core.columns.TableWithoutLogs;
import io.tempo.core.columns.TraceTable;
import io.tempo.core.index.search.IndexPredicate;
import io.tempo.core.index.search.IndexPredicates;
import io.tempo.core.model.TraceId;
import io.tempo.core.model.TraceIds;
import io.tempo.core.search.SearchExecutor;
import io.tempo.core.search.SearchRequest;
import io.tempo.core.search.TagSearch;
import io.tempo.core.search.TopTraces;
import io.tempo.core.search.TraceOrder;
import io.tempo.core.search.TracePosition;
import io.tempo.core.search.TraceSearch;
import io.tempo.core.traceql.Pipeline;
import io.tempo.core.traceql.Query;
import io.tempo.core.traceql.SpanRelations;
import io.tempo.core.traceql.TraceQl;
import io.tempo.core.traceql.engine.SearchStats;

import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.LongPredicate;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * The task of a search. It finds the matching traces that come first in the search's order: the
 * newest, or the order that the query's hint {@code order} asks for. Immutable.
 */
public final class SearchTask implements Task.OfTables<Answer.Traces> {

    private static final Predicate<TraceId> ANY_TRACE = _ -> true;

    private final Question question;
    private final Limits limits;
    private final TraceSearch search;
    private final TraceOrder order;
    private final Optional<Long> scanLimit;
    private final boolean usesIndex;
    private final boolean canFail;
    private final boolean needsWholeTraces;
    private final LongPredicate durations;
    private final Supplier<List<Pipeline>> fragmentFilters;

    /** The condition for index jobs, computed lazily because only the query-frontend needs it. */
    private final Supplier<IndexPredicate> condition;

    private final long since;
    private final Predicate<TraceId> wanted;
    private final Optional<TracePosition> after;
    private final int positionsFrom;

    /** The criteria that traces must match. */
    public sealed interface Question {

        /** A TraceQL query. */
        record TraceQlQuery(String text) implements Question {}

        /**
         * Tags that must be there, and how long the trace is.
         *
         * @param minNanos 0 for no limit
         * @param maxNanos 0 for no limit
         */
        record Tags(Map<String, String> tags, long minNanos, long maxNanos) implements Question {}
    }

    /**
     * The time range of a search, and the limits on its result.
     *
     * @param startNanos first nanosecond of the window; unix time
     * @param endNanos last nanosecond of the window
     * @param traces the most traces
     * @param spansPerSpanSet the most spans of a span set; 0 for all
     * @param maxBytes memory that an answer may take
     */
    public record Limits(
            long startNanos, long endNanos, int traces, int spansPerSpanSet, long maxBytes) {}

    /**
     * Creates the task of a search.
     *
     * @throws io.tempo.core.traceql.TraceQlException if the query is invalid, or is not a search
     */
    public SearchTask(Question question, Limits limits) {
        this(question, limits, 0, ANY_TRACE, Optional.empty(), 0);
    }

    private SearchTask(
            Question question,
            Limits limits,
            long since,
            Predicate<TraceId> wanted,
            Optional<TracePosition> after,
            int positionsFrom) {
        this.positionsFrom = positionsFrom;
        this.after = after;
        this.since = since;
        this.wanted = wanted;
        this.question = Objects.requireNonNull(question);
        this.limits = Objects.requireNonNull(limits);
        switch (question) {
            case Question.TraceQlQuery text -> {
                Query query = TraceQl.parseAndValidate(text.text());
                this.search = SearchExecutor.of(query, positionsFrom);
                this.order = TraceOrder.of(query.hints());
                this.usesIndex = query.hints().usesIndex();
                this.scanLimit = query.hints().scanLimit();
                this.canFail = query.body() instanceof Pipeline all && IndexPredicates.canFail(all);
                this.condition = () -> IndexPredicates.of(query);
                this.needsWholeTraces = SpanRelations.needsWholeTraces(query);
                this.fragmentFilters = () -> SpanRelations.fragmentFilters(query);
                this.durations = SpanRelations.traceDurations(query);
            }
            case Question.Tags tags -> {
                TagSearch byTags = new TagSearch(tags.tags(), tags.minNanos(), tags.maxNanos());
                this.search = byTags;
                this.usesIndex = true;
                this.scanLimit = Optional.empty();
                this.canFail = false;
                this.needsWholeTraces =
                        tags.tags().size() > 1 || tags.minNanos() > 0 || tags.maxNanos() > 0;
                this.fragmentFilters = () -> tags.tags().isEmpty() ? List.of() : byTags.filters();
                this.durations = nanos -> nanos >= tags.minNanos();
                this.condition =
                        () ->
                                IndexPredicates.allOf(
                                        byTags.filters().stream().map(IndexPredicates::of).toList());
                this.order = TraceOrder.NEWEST;
            }
        }
    }

    /**
     * Returns a copy that finds only traces that have received spans since a moment. The reader of
     * recent data applies this, with {@link io.tempo.core.recent.RecentView#since}.
     *
     * @param moment 0 for all traces
     */
    public SearchTask since(long moment) {
        return new SearchTask(question, limits, moment, wanted, after, positionsFrom);
    }

    /** Returns a copy that searches only among some traces. */
    public SearchTask among(Predicate<TraceId> traces) {
        return new SearchTask(question, limits, since, traces, after, positionsFrom);
    }

    /**
     * Returns a copy for which a row group in a bucket with at least this many matches returns only
     * their {@linkplain io.tempo.core.search.TraceMatch#at positions}; 0 for never.
     */
    public SearchTask withPositionsFrom(int matches) {
        return matches == positionsFrom ? this : new SearchTask(question, limits, since, wanted, after, matches);
    }

    /** See {@link #withPositionsFrom}. */
    public int positionsFrom() {
        return positionsFrom;
    }

    /**
     * Returns a copy for a later page.
     *
     * @param position only traces and fragments that come after it are found
     * @param more traces beyond the limit, in place of those that earlier pages had
     */
    public SearchTask after(Optional<TracePosition> position, int more) {
        if (position.equals(after) && more == 0) {
            return this;
        }
        Limits wider =
                new Limits(
                        limits.startNanos,
                        limits.endNanos,
                        Math.clamp((long) limits.traces + more, 1, Integer.MAX_VALUE),
                        limits.spansPerSpanSet,
                        limits.maxBytes);
        return new SearchTask(question, wider, since, wanted, position, positionsFrom);
    }

    /** See {@link #after(Optional, int)}; empty for the first page. */
    public Optional<TracePosition> after() {
        return after;
    }

    /** See {@link #since(long)}; 0 for all traces. */
    public long since() {
        return since;
    }

    public Question question() {
        return question;
    }

    public Limits limits() {
        return limits;
    }

    

    /** About how many stored traces one request may scan; empty for no limit. */
    public Optional<Long> scanLimit() {
        return scanLimit;
    }

    /** Whether it chooses what to scan by the longest trace of each row group. */
    public boolean needsDurations() {
        return order == TraceOrder.LONGEST && scanLimit.isPresent();
    }

    public TraceOrder order() {
        return order;
    }

    @Override
    public boolean usesIndex() {
        return usesIndex;
    }

    @Override
    public boolean isCacheable() {
        return usesIndex && since == 0 && wanted.equals(ANY_TRACE);
    }

    @Override
    public IndexPredicate condition() {
        return condition.get();
    }

    @Override
    public boolean canFail() {
        return canFail;
    }

    @Override
    public boolean needsWholeTraces() {
        return needsWholeTraces;
    }

    @Override
    public List<Pipeline> fragmentFilters() {
        return fragmentFilters.get();
    }

    @Override
    public long startNanos() {
        return limits.startNanos();
    }

    @Override
    public long endNanos() {
        return limits.endNanos();
    }

    @Override
    public TaskKey key() {
        return TaskKey.of("search", question, limits.traces(), limits.spansPerSpanSet(), after, positionsFrom);
    }

    @Override
    public TableVisitor<Answer.Traces> begin(JobControl control, Supplier<TraceIds> skipped) {
        SearchRequest request =
                new SearchRequest(
                        limits.startNanos(),
                        limits.endNanos(),
                        limits.spansPerSpanSet(),
                        control::isCancelled);
        TopTraces top =
                new TopTraces(
                        order,
                        limits.traces(),
                        control::floorNanos,
                        limits.maxBytes(),
                        wanted.and(id -> !skipped.get().contains(id)),
                        after);
        top.reportMemoryTo(control::hold);
        return new TableVisitor<>() {
            @Override
            public boolean wants(TraceId id, long startNanos, long durationNanos) {
                return durations.test(durationNanos) && top.mayEnter(id, startNanos, durationNanos);
            }

            @Override
            public boolean mayGainFrom(TraceTable table) {
                return ranksHighEnough(table) && search.mayMatch(table, request);
            }

            @Override
            public boolean readAhead(TraceTable table, boolean isSelected) {
                return ranksHighEnough(table)
                        && search.readAhead(table, request, isSelected ? limits.traces() : 0);
            }

            @Override
            public void visit(TraceTable table, SearchStats stats) {
                if (ranksHighEnough(table)) {
                    search.evaluate(table, request, top, stats);
                }
            }

            private boolean ranksHighEnough(TraceTable table) {
                return top.mayGainFrom(TableWithoutLogs.of(table));
            }

            @Override
            public boolean needsAttributes() {
                return search.readsAllAttributes();
            }

            @Override
            public boolean isPast(long endNanos) {
                return !top.mayGainFrom(endNanos);
            }

            @Override
            public Answer.Traces answer() {
                return new Answer.Traces(top.parts(), 0, List.of());
            }
        };
    }
}
