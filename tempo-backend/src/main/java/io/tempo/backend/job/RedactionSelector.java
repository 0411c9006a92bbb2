package io.tempo.backend.job;

import io.opentelemetry.proto.trace.v1.TracesData;
import io.tempo.core.block.BlockMeta;
import io.tempo.core.block.merge.DropFilter;
import io.tempo.core.columns.Bounds;
import io.tempo.core.columns.SpanTable;
import io.tempo.core.columns.TraceTable;
import io.tempo.core.columns.TraceTable.NumberField;
import io.tempo.core.model.TraceId;
import io.tempo.core.otlp.OtlpColumnAppender;
import io.tempo.core.search.MatchingTraces;
import io.tempo.core.split.FragmentSource;
import io.tempo.core.traceql.Pipeline;
import io.tempo.core.traceql.Query;
import io.tempo.core.traceql.SpanRelations;
import io.tempo.core.traceql.TraceQl;
import io.tempo.core.traceql.TraceQlException;
import io.tempo.core.traceql.engine.TraceQlEvaluationException;

import java.io.IOException;
import java.time.Instant;
import java.util.BitSet;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * Selects the traces that a redaction deletes, by their IDs or by a query. Immutable.
 *
 * @param traceIds empty if there is a query
 * @param query TraceQL that finds spans; null if there are ids
 * @param from only traces that end then or later; null for no limit
 * @param to only traces that begin then or earlier; null for no limit
 * @param keepLaterSpans whether to keep the spans of these traces that are stored after queries
 *     have stopped finding them. Only the scheduler reads it
 */
public record RedactionSelector(
        List<TraceId> traceIds, String query, Instant from, Instant to, boolean keepLaterSpans)
        implements JobTraceFilter {

    /** The limit of ids in one selector. */
    public static final int MAX_TRACE_IDS = 10_000;

    /**
     * Validates everything except the query.
     *
     * @throws IllegalArgumentException if the selector is invalid
     */
    public RedactionSelector {
        traceIds = List.copyOf(traceIds);
        if (traceIds.isEmpty() == (query == null)) {
            throw new IllegalArgumentException(
                    "expected either trace ids or a query, got "
                            + (query == null ? "neither" : "both"));
        }
        if (traceIds.size() > MAX_TRACE_IDS) {
            throw new IllegalArgumentException(
                    "too many trace ids: found %d, the limit is %d"
                            .formatted(traceIds.size(), MAX_TRACE_IDS));
        }
        if (from != null && to != null && to.isBefore(from)) {
            throw new IllegalArgumentException("end is " + to + ", which is before start: " + from);
        }
    }

    /** A selector that also takes later spans of its traces, until the redaction is done. */
    public RedactionSelector(List<TraceId> traceIds, String query, Instant from, Instant to) {
        this(traceIds, query, from, to, false);
    }

    /**
     * Validates the query, if there is one. Another version may have accepted it.
     *
     * @throws IllegalArgumentException if it is invalid
     */
    public void checkQuery() {
        if (query != null) {
            parse(query);
        }
    }

    /**
     * Parses a query that finds spans.
     *
     * @throws IllegalArgumentException if it is invalid or a metrics query
     */
    static Query parse(String query) {
        Query parsed;
        try {
            parsed = TraceQl.parseAndValidate(query);
            if (!parsed.isMetrics()) {
                MatchingTraces.checkForDeletion(parsed);
            }
        } catch (TraceQlException e) {
            throw new IllegalArgumentException("the query: " + e.getMessage(), e);
        }
        if (!(parsed.body() instanceof Pipeline)) {
            throw new IllegalArgumentException("the query computes metrics and finds no traces");
        }
        return parsed;
    }

    /** Whether the traces must be searched for, because an id alone does not select them. */
    public boolean needsSearch() {
        return query != null || hasTimeRange();
    }

    /** Whether a trace can match although none of its fragments does, or the other way round. */
    public boolean needsWholeTraces() {
        return hasTimeRange() || relatesSpans();
    }

    /**
     * Whether a part of a trace may match although the whole trace does not, as with {@code count()
     * < 3}. Such a trace must not be removed while a fragment of it is unreadable.
     */
    public boolean relatesSpans() {
        return query != null && SpanRelations.needsWholeTraces(parse(query));
    }

    /** Returns a copy of this selector that excludes the traces that begin after a time. */
    public RedactionSelector until(Instant time) {
        Instant end = from != null && from.isAfter(time) ? from : time;
        return to != null && to.isBefore(end)
                ? this
                : new RedactionSelector(traceIds, query, from, end, keepLaterSpans);
    }

    /**
     * Whether this selects a trace that is given with all its spans.
     *
     * @throws IOException if the spans are malformed
     * @throws TraceQlEvaluationException if the query cannot be evaluated on them
     */
    public boolean selects(TracesData trace) throws IOException {
        SpanTable table = new SpanTable(OtlpColumnAppender.columnsOf(trace.toByteArray()));
        return table.traceCount() > 0 && !filter(_ -> List.of()).dropped(table).isEmpty();
    }

    private boolean hasTimeRange() {
        return from != null || to != null;
    }

    @Override
    public boolean readsAllAttributes() {
        return query != null && MatchingTraces.of(parse(query)).readsAllAttributes();
    }

    /**
     * Whether a block must be searched. The time range may lie between two fragments of a trace.
     */
    public boolean isNear(BlockMeta block) {
        return FragmentSource.areNear(FragmentSource.timesOf(block), times());
    }

    private Bounds times() {
        return new Bounds(from == null ? 0 : nanos(from), to == null ? Long.MAX_VALUE : nanos(to));
    }

    /** Whether a block may have such traces, by its times. */
    public boolean mayBeIn(BlockMeta block) {
        return (from == null || !block.endTime().isBefore(from))
                && (to == null || !block.startTime().isAfter(to));
    }

    @Override
    public DropFilter filter(Lists lists) {
        long start = times().min();
        long end = times().max();
        if (query != null) {
            MatchingTraces matching = MatchingTraces.forRedaction(parse(query)).between(start, end);
            return matching::in;
        }
        Set<TraceId> ids = new HashSet<>(traceIds);
        return table -> withIds(table, ids, start, end);
    }

    private static long nanos(Instant time) {
        return Math.addExact(
                Math.multiplyExact(time.getEpochSecond(), 1_000_000_000L), time.getNano());
    }

    static BitSet withIds(TraceTable table, Set<TraceId> ids, long start, long end) {
        BitSet found = new BitSet();
        for (int trace = 0; trace < table.traceCount(); trace++) {
            if (ids.contains(table.traceId(trace))) {
                long began = table.numbers(NumberField.TRACE_START)[trace];
                long ended = began + table.numbers(NumberField.TRACE_DURATION)[trace];
                found.set(trace, began <= end && ended >= start);
            }
        }
        return found;
    }
}
