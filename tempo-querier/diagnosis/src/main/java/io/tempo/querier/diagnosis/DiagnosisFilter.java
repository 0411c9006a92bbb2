package io.tempo.querier.diagnosis;

import static java.util.stream.Collectors.joining;

import io.tempo.core.cause.DetailsHint;
import io.tempo.core.columns.Bounds;
import io.tempo.core.counts.CountKey;
import io.tempo.core.counts.CountSpec;
import io.tempo.core.index.search.IndexPredicate;
import io.tempo.core.index.search.IndexPredicates;
import io.tempo.core.traceql.Pipeline;
import io.tempo.core.traceql.Position;
import io.tempo.core.traceql.Query;
import io.tempo.core.traceql.SpanRelations;
import io.tempo.core.traceql.SpansetExpression.SpansetOperation;
import io.tempo.core.traceql.SpansetOperator;
import io.tempo.core.traceql.Stage;
import io.tempo.core.traceql.TraceQl;
import io.tempo.core.traceql.TraceQlException;
import io.tempo.core.traceql.metrics.TimeAxis;
import io.tempo.querier.facts.plan.FactRequest;
import io.tempo.querier.facts.plan.SampleLimit;
import io.tempo.querier.facts.scan.ReadWindow;

import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.StringJoiner;
import java.util.concurrent.TimeUnit;

/**
 * A TraceQL filter and a time range, which together select the traces of a diagnosis.
 *
 * @param query a TraceQL search
 * @param startSeconds the first second of the range, in Unix time
 * @param endSeconds the last second of the range, inclusive
 */
public record DiagnosisFilter(String query, long startSeconds, long endSeconds) {

    private static final String ALL = "{ }";
    private static final String CANONICAL_ALL = TraceQl.parse(ALL).body().text();

    /**
     * Returns the filter for a query as a user wrote it. A blank query selects all traces. Query
     * hints are dropped.
     *
     * @throws TraceQlException if the text is not a valid search
     */
    public static DiagnosisFilter of(String text, long startSeconds, long endSeconds) {
        if (text.isBlank()) {
            return new DiagnosisFilter(ALL, startSeconds, endSeconds);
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
        boolean isAll = body.equals(CANONICAL_ALL);
        return new DiagnosisFilter(isAll ? ALL : body, startSeconds, endSeconds);
    }

    /**
     * Returns a query for the spans in the selected traces that pass a filter, such as <code>
     * { status = error }</code>.
     */
    public DiagnosisFilter spans(String filter) {
        return spans(filter, "");
    }

    /**
     * Returns a query that finds the spans that pass {@code filter} anywhere in the selected
     * traces, and then applies more pipeline stages to them.
     *
     * @param stages "", or stages that each begin with {@code |}
     */
    public DiagnosisFilter spans(String filter, String stages) {
        List<Stage> own = ((Pipeline) TraceQl.parse(query).body()).stages();
        StringJoiner spans = new StringJoiner(" | ", "", stages);
        List<Stage> leading = own.stream().takeWhile(DiagnosisFilter::keepsWholeTraces).toList();
        leading.stream()
                .map(Stage::text)
                .filter(stage -> !stage.equals(CANONICAL_ALL))
                .forEach(spans::add);
        if (leading.size() < own.size()) {
            String rest =
                    own.stream().skip(leading.size()).map(Stage::text).collect(joining(" | "));
            spans.add("((%s) && %s)".formatted(rest, filter));
        }
        return withQuery(spans.add(filter).toString());
    }

    /**
     * Returns a query that applies a filter and more stages only to the spans that this filter's
     * query keeps.
     */
    public DiagnosisFilter keptSpans(String filter, String stages) {
        return withQuery((isEverything() ? "" : query + " | ") + filter + stages);
    }

    /** Whether a stage keeps all spans of the traces that it finds, as that of typed words does. */
    private static boolean keepsWholeTraces(Stage stage) {
        return stage.text().equals(CANONICAL_ALL)
                || excludesTraces(stage)
                || (stage instanceof SpansetOperation both
                        && both.operator() == SpansetOperator.AND
                        && both.right().text().equals(CANONICAL_ALL));
    }

    /** Whether a stage is that of a typed negation, which keeps all spans of the other traces. */
    private static boolean excludesTraces(Stage stage) {
        return stage instanceof SpansetOperation outer
                && outer.operator() == SpansetOperator.NOT_CHILD
                && outer.left() instanceof SpansetOperation unwanted
                && unwanted.right().text().equals(CANONICAL_ALL)
                && outer.right() instanceof SpansetOperation inner
                && inner.left().text().equals(unwanted.text());
    }

    /**
     * Selects all traces in a time range, widened by {@link ReadWindow#marginSeconds} at both ends
     * so that it includes the earlier and later spans of its traces.
     */
    public static DiagnosisFilter around(ReadWindow window) {
        return new DiagnosisFilter(
                ALL,
                Math.max(0, window.startSecond() - window.marginSeconds()),
                Math.min(CountSpec.MAX_SECOND, window.endSecond() + window.marginSeconds()));
    }

    /**
     * Returns this filter with the query hint that adds each trace's outcome and errors to the
     * search result. Nothing can be appended to the resulting query.
     */
    public DiagnosisFilter with(DetailsHint details) {
        return withQuery(query + " with (" + details.text() + ")");
    }

    /** Returns a filter with another query and the same time range. */
    public DiagnosisFilter withQuery(String other) {
        return new DiagnosisFilter(other, startSeconds, endSeconds);
    }

    /** Returns a filter with the same query and another time range, in Unix seconds. */
    public DiagnosisFilter during(long start, long end) {
        return new DiagnosisFilter(query, start, end);
    }

    /**
     * Returns a time axis for a metrics query that covers this time range in steps of {@code
     * stepSeconds}.
     */
    public TimeAxis axis(long stepSeconds) {
        long step = TimeUnit.SECONDS.toNanos(stepSeconds);
        long end = nanos().min() + step * Math.ceilDiv(seconds(), stepSeconds);
        return new TimeAxis(nanos().min(), end, step, true);
    }

    /** Returns a time axis for a metrics query that has one interval for the whole time range. */
    public TimeAxis instant() {
        return TimeAxis.instant(nanos().min(), nanos().max() + 1);
    }

    /** Returns the filter of all traces in the same time range. */
    public DiagnosisFilter everything() {
        return new DiagnosisFilter(ALL, startSeconds, endSeconds);
    }

    /** Returns whether the query selects all traces. */
    public boolean isEverything() {
        return query.equals(ALL);
    }

    /**
     * Returns whether the query can be tested on each block by itself, even for a trace that is
     * stored in several. This holds for {@code {a}}, which needs one matching span anywhere. It
     * does not hold for {@code {a} >> {b}}, whose two spans may lie in different blocks.
     */
    public boolean isDecidedByFragments() {
        return SpanRelations.isDecidedByFragments(TraceQl.parseAndValidate(query));
    }

    /**
     * Returns simpler queries that can be tested on each block by itself, to narrow down the traces
     * that may match. For {@code {a} >> {b}}, these are {@code {a}} and {@code {b}}: a matching
     * trace must pass each of them in some block.
     */
    public List<String> ofFragments() {
        List<Pipeline> filters = SpanRelations.fragmentFilters(TraceQl.parseAndValidate(query));
        return filters.isEmpty() ? List.of(ALL) : filters.stream().map(Pipeline::text).toList();
    }

    /**
     * Returns a condition that indexes can test, so that blocks can be skipped. Every trace that
     * the query matches has spans in at least one block that meets the condition.
     */
    private IndexPredicate ofSomeFragment() {
        String filter = isDecidedByFragments() ? query : ofFragments().getFirst();
        return IndexPredicates.of(TraceQl.parseAndValidate(filter));
    }

    /** Returns all traces of the time range, without a margin. */
    public ReadWindow window() {
        return ReadWindow.of(startSeconds, endSeconds);
    }

    /** Returns the request to read the facts of these traces. */
    public FactRequest request(SampleLimit limit) {
        return isEverything()
                ? new FactRequest(window(), Optional.empty(), false, limit)
                : new FactRequest(
                        window(), Optional.of(ofSomeFragment()), !isDecidedByFragments(), limit);
    }

    /** Returns the first and the last nanosecond of the time range. */
    public Bounds nanos() {
        return new Bounds(
                TimeUnit.SECONDS.toNanos(startSeconds),
                TimeUnit.SECONDS.toNanos(endSeconds + 1) - 1);
    }

    /**
     * Returns the spec for counting traces, requests, errors or spans in this time range, in steps
     * of {@code stepSeconds}.
     */
    public CountSpec countSpec(long stepSeconds, CountKey.Kind... kinds) {
        return new CountSpec(startSeconds, endSeconds, stepSeconds, Set.of(kinds));
    }

    /** Returns a filter with the same query for the {@code seconds} just before this time range. */
    public DiagnosisFilter before(long seconds) {
        return during(Math.max(0, startSeconds - seconds), Math.max(0, startSeconds - 1));
    }

    /** Returns the length of the time range in seconds; at least 1. */
    public long seconds() {
        return Math.max(1, endSeconds - startSeconds);
    }

    /** Returns whether the two time ranges share more than a boundary. */
    public boolean overlaps(DiagnosisFilter other) {
        return startSeconds < other.endSeconds && other.startSeconds < endSeconds;
    }
}
