package io.tempo.querier.diagnosis;

import io.tempo.core.cause.DetailsHint;
import io.tempo.core.columns.Bounds;
import io.tempo.core.counts.CountPlan;
import io.tempo.core.counts.Stratum;
import io.tempo.core.index.search.Condition;
import io.tempo.core.index.search.Conditions;
import io.tempo.core.traceql.Pipeline;
import io.tempo.core.traceql.Position;
import io.tempo.core.traceql.Query;
import io.tempo.core.traceql.SpanRelations;
import io.tempo.core.traceql.TraceQl;
import io.tempo.core.traceql.TraceQlException;
import io.tempo.core.traceql.metrics.TimeAxis;
import io.tempo.querier.diagnosis.count.TraceRange;

import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * The traces that a query finds in a time range.
 *
 * @param query a TraceQL search
 * @param startSeconds first second; unix time
 * @param endSeconds last second
 */
public record Selection(String query, long startSeconds, long endSeconds) {

    private static final String ALL = "{ }";

    /**
     * The selection of a query as a user wrote it; a blank one selects all traces. Its hints are
     * left out.
     *
     * @throws TraceQlException if it is not a valid search
     */
    public static Selection of(String text, long startSeconds, long endSeconds) {
        if (text.isBlank()) {
            return new Selection(ALL, startSeconds, endSeconds);
        }
        Query query = TraceQl.parseAndValidate(text);
        if (query.isMetrics()) {
            Position start = query.body().at();
            throw new TraceQlException(
                    TraceQlException.Kind.VALIDATION,
                    start,
                    "expected a query that selects traces, got a metrics query");
        }
        String body = query.body().text();
        boolean isAll = body.equals(TraceQl.parse(ALL).body().text());
        return new Selection(isAll ? ALL : body, startSeconds, endSeconds);
    }

    /** The spans that pass a filter, such as <code>{ status = error }</code>, in these traces. */
    public Selection spans(String filter) {
        return spans(filter, "");
    }

    /**
     * The same with more stages. No stage may follow an operator between pipelines, so the spans of
     * a query that has stages of its own stay in the result.
     *
     * @param stages "", or each after a {@code |}
     * @throws TraceQlException if the query cannot be an operand
     */
    public Selection spans(String filter, String stages) {
        if (isEverything()) {
            return withQuery(filter + stages);
        }
        for (String form : List.of("((%1$s) && %2$s) | %2$s%3$s", "(%s) && (%s%s)")) {
            String spans = form.formatted(query, filter, stages);
            if (parses(spans)) {
                return withQuery(spans);
            }
        }
        throw new TraceQlException(
                TraceQlException.Kind.UNSUPPORTED,
                new Position(1, 1, 1),
                "this query cannot be combined with another: write it as one pipeline, such as"
                        + " { … } | count() > 1");
    }

    /** Likewise among the spans that the query itself keeps, if a stage can follow it. */
    public Selection keptSpans(String filter, String stages) {
        String piped = query + " | " + filter + stages;
        return parses(piped) ? withQuery(piped) : spans(filter, stages);
    }

    /** The TraceQL condition that any of those of some things holds; not for none. */
    public static <T> String anyOf(Collection<T> things, Function<T, String> condition) {
        return things.stream()
                .map(condition)
                .distinct()
                .collect(Collectors.joining(") || (", "((", "))"));
    }

    private static boolean parses(String query) {
        try {
            TraceQl.parse(query);
            return true;
        } catch (TraceQlException e) {
            return false;
        }
    }

    /** All traces in and near the time of an extent. */
    public static Selection around(TraceRange extent) {
        return new Selection(
                ALL,
                Math.max(0, extent.startSecond() - extent.reachSeconds()),
                Math.min(CountPlan.MAX_SECOND, extent.endSecond() + extent.reachSeconds()));
    }

    /** The selection as a search with details; nothing can be added to that. */
    public Selection with(DetailsHint details) {
        return withQuery(query + " with (" + details.text() + ")");
    }

    /** Another query in the same time. */
    public Selection withQuery(String other) {
        return new Selection(other, startSeconds, endSeconds);
    }

    /** The same query from one second to another. */
    public Selection during(long start, long end) {
        return new Selection(query, start, end);
    }

    /** An axis with the steps of its census. */
    public TimeAxis axis(long stepSeconds) {
        long step = TimeUnit.SECONDS.toNanos(stepSeconds);
        long end = nanos().min() + step * Math.ceilDiv(seconds(), stepSeconds);
        return new TimeAxis(nanos().min(), end, step, true);
    }

    /** An axis with one interval for its whole time. */
    public TimeAxis instant() {
        return TimeAxis.instant(nanos().min(), nanos().max() + 1);
    }

    /** All traces in the same time. */
    public Selection everything() {
        return new Selection(ALL, startSeconds, endSeconds);
    }

    /** Whether the query selects all traces. */
    public boolean isEverything() {
        return query.equals(ALL);
    }

    /** Whether it selects a trace exactly if it selects one of its parts. */
    public boolean isDecidedByFragments() {
        return SpanRelations.isDecidedByParts(TraceQl.parseAndValidate(query));
    }

    /** At least one query, each of which finds some part of each of its traces. */
    public List<String> ofFragments() {
        List<Pipeline> filters = SpanRelations.partFilters(TraceQl.parseAndValidate(query));
        return filters.isEmpty() ? List.of(ALL) : filters.stream().map(Pipeline::text).toList();
    }

    /** What the block of some part of each of its traces meets. */
    public Condition ofSomeFragment() {
        String filter = isDecidedByFragments() ? query : ofFragments().getFirst();
        return Conditions.of(TraceQl.parseAndValidate(filter));
    }

    /** Its first and last nanosecond. */
    public Bounds nanos() {
        return new Bounds(
                TimeUnit.SECONDS.toNanos(startSeconds),
                TimeUnit.SECONDS.toNanos(endSeconds + 1) - 1);
    }

    /** The plan that counts some kinds in its time. */
    public CountPlan plan(long stepSeconds, Stratum.Kind... kinds) {
        return new CountPlan(startSeconds, endSeconds, stepSeconds, Set.of(kinds));
    }

    /** The same query in so many seconds before this time. */
    public Selection before(long seconds) {
        return during(Math.max(0, startSeconds - seconds), Math.max(0, startSeconds - 1));
    }

    /** The length of the time range; at least 1. */
    public long seconds() {
        return Math.max(1, endSeconds - startSeconds);
    }

    /** Whether a metrics function can follow {@link #spans}. */
    public boolean canBeCounted() {
        return parses("((" + query + ") && { }) | { } | count_over_time()");
    }

    /** Whether the time ranges share more than a boundary. */
    public boolean overlaps(Selection other) {
        return startSeconds < other.endSeconds && other.startSeconds < endSeconds;
    }
}
