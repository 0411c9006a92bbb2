package io.tempo.backend.job;

import io.tempo.core.block.BlockMeta;
import io.tempo.core.block.merge.DropFilter;
import io.tempo.core.columns.TraceTable;
import io.tempo.core.columns.TraceTable.NumberField;
import io.tempo.core.model.TraceId;
import io.tempo.core.search.MatchingTraces;
import io.tempo.core.traceql.Pipeline;
import io.tempo.core.traceql.Query;
import io.tempo.core.traceql.TraceQl;
import io.tempo.core.traceql.TraceQlException;

import java.time.Instant;
import java.util.BitSet;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * Traces that are to go: those with some ids, or those that a query finds. Immutable.
 *
 * @param traceIds empty if there is a query
 * @param query TraceQL that finds spans; null if there are ids
 * @param from only traces that end then or later; null for no limit
 * @param to only traces that begin then or earlier; null for no limit
 */
public record TraceSelector(List<TraceId> traceIds, String query, Instant from, Instant to)
        implements TraceChoice {

    /** More ids have to come in several selectors. */
    public static final int MOST_TRACE_IDS = 10_000;

    /**
     * Checks all but the query.
     *
     * @throws IllegalArgumentException saying what is wrong
     */
    public TraceSelector {
        traceIds = List.copyOf(traceIds);
        if (traceIds.isEmpty() == (query == null)) {
            throw new IllegalArgumentException(
                    "expected either trace ids or a query, got "
                            + (query == null ? "neither" : "both"));
        }
        if (traceIds.size() > MOST_TRACE_IDS) {
            throw new IllegalArgumentException(
                    "%d trace ids are too many at once: at most %d"
                            .formatted(traceIds.size(), MOST_TRACE_IDS));
        }
        if (from != null && to != null && to.isBefore(from)) {
            throw new IllegalArgumentException("it ends at " + to + ", before it begins: " + from);
        }
    }

    /**
     * Checks the query, if there is one. Another version may have accepted what this one does not.
     *
     * @throws IllegalArgumentException saying what is wrong with it
     */
    public void checkQuery() {
        if (query != null) {
            parse(query);
        }
    }

    /**
     * Parses a query that finds spans.
     *
     * @throws IllegalArgumentException saying what is wrong with it
     */
    static Query parse(String query) {
        Query parsed;
        try {
            parsed = TraceQl.parseAndValidate(query);
        } catch (TraceQlException e) {
            throw new IllegalArgumentException("the query " + e.getMessage(), e);
        }
        if (!(parsed.body() instanceof Pipeline)) {
            throw new IllegalArgumentException("the query computes metrics and finds no traces");
        }
        return parsed;
    }

    /** Whether a block may have such traces, by its times. */
    public boolean mayBeIn(BlockMeta block) {
        return (from == null || !block.endTime().isBefore(from))
                && (to == null || !block.startTime().isAfter(to));
    }

    @Override
    public DropFilter filter(Lists lists) {
        long start = from == null ? 0 : nanos(from);
        long end = to == null ? Long.MAX_VALUE : nanos(to);
        if (query != null) {
            MatchingTraces matching = MatchingTraces.of(parse(query)).between(start, end);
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
