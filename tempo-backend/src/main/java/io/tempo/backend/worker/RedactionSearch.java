package io.tempo.backend.worker;

import io.tempo.backend.job.BlockJob;
import io.tempo.core.block.BlockMeta;
import io.tempo.core.block.BlockReader;
import io.tempo.core.block.merge.DropFilter;
import io.tempo.core.columns.SpanColumns;
import io.tempo.core.columns.SpanColumnsBuilder;
import io.tempo.core.columns.SpanCopier;
import io.tempo.core.columns.SpanTable;
import io.tempo.core.columns.TraceTable;
import io.tempo.core.columns.TraceTable.NumberField;
import io.tempo.core.model.TraceId;
import io.tempo.core.storage.blocks.BlockStore;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;

/**
 * Finds the matching traces of a block as searches do: a trace with a matching part is assembled
 * from all blocks and must match as a whole. For one thread.
 */
final class RedactionSearch {

    /** Spans that are assembled before they are evaluated. */
    private static final int MOST_SPANS = 100_000;

    private final BlockStore store;
    private final DropFilter filter;
    private final List<BlockMeta> others;
    private final List<TraceId> found = new ArrayList<>();
    private SpanColumnsBuilder together = new SpanColumnsBuilder();

    /**
     * Creates a search.
     *
     * @param filter matches the traces
     * @param others blocks that may have other parts of them
     */
    RedactionSearch(BlockStore store, DropFilter filter, List<BlockMeta> others) {
        this.store = store;
        this.filter = filter;
        this.others = others;
    }

    /**
     * The ids of the traces.
     *
     * @throws InterruptedIOException if the thread is interrupted
     */
    List<TraceId> in(BlockReader block) throws IOException {
        for (int group = 0; group < block.rowGroupCount(); group++) {
            TraceTable table = block.table(group);
            BitSet matching = filter.dropped(table);
            for (int t = matching.nextSetBit(0); t >= 0; t = matching.nextSetBit(t + 1)) {
                if (Thread.interrupted()) {
                    throw new InterruptedIOException("a search for traces was interrupted");
                }
                TraceId id = table.traceId(t);
                long start = table.numbers(NumberField.TRACE_START)[t];
                long end = start + table.numbers(NumberField.TRACE_DURATION)[t];
                List<SpanColumns> elsewhere = elsewhere(id, start, end);
                if (elsewhere.isEmpty()) {
                    found.add(id);
                } else {
                    add(block.findTrace(id));
                    elsewhere.forEach(this::add);
                }
                if (together.spanCount() >= MOST_SPANS) {
                    judge();
                }
            }
        }
        judge();
        return found;
    }

    private List<SpanColumns> elsewhere(TraceId id, long startNanos, long endNanos)
            throws IOException {
        Instant start = Instant.ofEpochSecond(0, startNanos);
        Instant end = Instant.ofEpochSecond(0, endNanos);
        List<SpanColumns> parts = new ArrayList<>();
        for (BlockMeta other : others) {
            if (BlockJob.isNear(other, start, end) && store.mayContain(other, id)) {
                SpanColumns part = store.open(other).findTrace(id);
                if (part != null) {
                    parts.add(part);
                }
            }
        }
        return parts;
    }

    private void add(SpanColumns part) {
        SpanCopier copier = new SpanCopier(part, together);
        for (int span = 0; span < part.spanCount; span++) {
            copier.copy(span);
        }
    }

    private void judge() throws IOException {
        if (together.spanCount() == 0) {
            return;
        }
        SpanTable table = new SpanTable(together.columns());
        filter.dropped(table).stream().forEach(trace -> found.add(table.traceId(trace)));
        together = new SpanColumnsBuilder();
    }
}
