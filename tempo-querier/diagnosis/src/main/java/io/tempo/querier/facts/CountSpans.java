package io.tempo.querier.facts;

import com.google.common.collect.Iterables;

import io.tempo.core.counts.CountSpec;
import io.tempo.core.facts.BoundarySpan;
import io.tempo.core.facts.SpanCounter;
import io.tempo.core.facts.SpanDimensions;
import io.tempo.core.facts.SpanFacts;
import io.tempo.core.facts.TraceFacts;
import io.tempo.core.model.SpanOutcome;
import io.tempo.querier.facts.join.SharedIdCalls;
import io.tempo.querier.facts.scan.FactSource;
import io.tempo.querier.facts.scan.KeyBloomFilter;
import io.tempo.querier.facts.scan.ReadWindow;
import io.tempo.querier.facts.scan.SelectedTraces;

import java.io.IOException;
import java.util.BitSet;
import java.util.EnumSet;
import java.util.List;

/**
 * A query that counts the spans of the selected traces in up to two ways. It counts them by
 * operation, unless {@code spec} asks for no counts. If {@code withCalls} is set, it also counts
 * the calls between services. A caller's and a callee's span may be stored in different blocks, so
 * the query returns the spans that may form such a pair, for the query-frontend to match up.
 *
 * @param parents the spans that may have a child in another block; see {@link OrphanSpans#parents}
 * @param withSharedIds the traces in which any span may belong to such a pair, so that all their
 *     spans are returned; see {@link SharedIdCalls} and {@link
 *     io.tempo.querier.facts.join.JoinedCalls}
 */
public record CountSpans(
        SelectedTraces selectedTraces,
        CountSpec spec,
        boolean withCalls,
        KeyBloomFilter parents,
        KeyBloomFilter withSharedIds,
        Shortcut shortcut)
        implements FactQuery {
    /** The work that a job may save. The order is that of the message. */
    public enum Shortcut {
        NONE,
        /**
         * Only the calls of all traces are wanted, so a job on a whole block may read its rollup.
         */
        ROLLUPS,
        /** No counts are wanted, so a job may skip the traces that are not split. */
        ONLY_BOUNDARY_SPANS,
        /** As {@link #ROLLUPS}, but a block without a usable rollup may count nothing at all. */
        ONLY_ROLLUP
    }

    /** Counts only the calls and requests with errors, in all traces of a row group. */
    public void addErrors(FactSource source, FactResult.Builder answer) throws IOException {
        TraceFacts traces = source.traces();
        BitSet rows = new BitSet();
        traces.rowsWithErrors().stream()
                .filter(row -> window().has(traces, row))
                .forEach(rows::set);
        FactResult.Builder all = new FactResult.Builder();
        count(source, traces, rows, 1, false, all);
        answer.calls.add(all.calls, group -> group.call().outcome() == SpanOutcome.OK ? 0 : 1);
    }

    @Override
    public ReadWindow window() {
        return selectedTraces.window();
    }

    @Override
    public void answer(FactSource source, FactResult.Builder answer) throws IOException {
        SelectedTraces.Rows rows = selectedTraces.select(source);
        double weight = 1 / window().share();
        boolean withBoundarySpans = withCalls && !parents.isEmpty();
        // Two passes decompress every chunk twice. But span ids are read only for split traces.
        if (selectedTraces.splitWeight() == 1 && !withBoundarySpans) {
            rows.whole().or(rows.fragments());
            rows.fragments().clear();
        }
        if (shortcut != Shortcut.ONLY_BOUNDARY_SPANS) {
            count(source, rows.traces(), rows.whole(), weight, false, answer);
        }
        count(
                source,
                rows.traces(),
                rows.fragments(),
                weight * selectedTraces.splitWeight(),
                withBoundarySpans,
                answer);
    }

    private void count(
            FactSource source,
            TraceFacts traces,
            BitSet rows,
            double weight,
            boolean withBoundarySpans,
            FactResult.Builder answer)
            throws IOException {
        if (rows.isEmpty()) {
            return;
        }
        SpanCounter operations =
                spec.kinds().isEmpty()
                        ? null
                        : new SpanCounter(answer.countTable(spec), traces, weight);
        CallCounts.Counter calls =
                withCalls && shortcut != Shortcut.ONLY_BOUNDARY_SPANS
                        ? answer.calls.counter(traces, weight)
                        : null;
        EnumSet<SpanFacts.Page> pages = EnumSet.of(SpanFacts.Page.COUNTS);
        if (withBoundarySpans) {
            pages.add(SpanFacts.Page.IDS);
            if (!withSharedIds.isEmpty()) {
                pages.add(SpanFacts.Page.TREES);
            }
        }
        source.readSpans(
                rows,
                pages,
                (row, chunk, from, to) -> {
                    long first = traces.second(row);
                    for (int span = from; span < to; span++) {
                        int type = chunk.type(span);
                        long second = first + chunk.second(span);
                        int duration = chunk.duration(span);
                        if (operations != null) {
                            operations.add(type, second, duration);
                        }
                        if (calls != null && spec.covers(second)) {
                            calls.add(type, duration);
                        }
                    }
                    if (withBoundarySpans) {
                        addBoundarySpans(
                                traces,
                                row,
                                traces.hash(row) + source.salt(),
                                chunk,
                                from,
                                to,
                                answer);
                    }
                });
        if (operations != null) {
            operations.flush();
        }
    }

    private void addBoundarySpans(
            TraceFacts traces,
            int row,
            long key,
            SpanFacts chunk,
            int from,
            int to,
            FactResult.Builder answer) {
        answer.fragments.copyWithoutErrors(traces, row);
        boolean wantsAll = withSharedIds.mayHave(key);
        List<BoundarySpan> orphans = traces.boundarySpans(row);
        for (int span = from; span < to; span++) {
            SpanDimensions type = traces.spanType(chunk.type(span));
            if (wantsAll
                    || parents.mayHave(OrphanSpans.keyOf(key, chunk.id(span)))
                    || (type.request() != null
                            && Iterables.any(
                                    orphans, one -> type.mayBeRequestWithin(one.type())))) {
                int parent = wantsAll ? Math.max(-1, chunk.parent(span) - from) : -1;
                answer.fragments.add(BoundarySpan.ofParent(traces, row, chunk, span, parent));
            }
        }
    }
}
