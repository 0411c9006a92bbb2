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

    /** Memory of the traces that are assembled before they are evaluated together. */
    private static final long BATCH_BYTES = 16 << 20;

    private final BlockStore store;
    private final DropFilter filter;
    private final List<BlockMeta> others;
    private final long maxBytes;
    private final List<TraceId> found = new ArrayList<>();
    private SpanColumnsBuilder together = new SpanColumnsBuilder();

    /** A trace cannot be judged, since its parts do not fit into memory together. */
    static final class TraceTooLargeException extends IOException {

        TraceTooLargeException(TraceId trace, long maxBytes) {
            super(
                    "the query needs all spans of trace %s, which take more than %d MiB; raise the backend-worker's heap (-Xmx), or redact this trace by its id"
                            .formatted(trace.toHex(), maxBytes >> 20));
        }
    }

    /**
     * Creates a search.
     *
     * @param filter matches the traces
     * @param others blocks that may have other parts of them
     * @param maxBytes memory of assembled traces, beyond which no further part is added
     */
    RedactionSearch(BlockStore store, DropFilter filter, List<BlockMeta> others, long maxBytes) {
        this.store = store;
        this.filter = filter;
        this.others = others;
        this.maxBytes = maxBytes;
    }

    /**
     * The ids of the traces.
     *
     * @throws TraceTooLargeException if a part matches, and the whole trace cannot be evaluated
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
                if (!assemble(block, id, start, end)) {
                    found.add(id);
                }
                if (together.memoryBytes() >= Math.min(BATCH_BYTES, maxBytes / 4)) {
                    judge();
                }
            }
        }
        judge();
        return found;
    }

    /** Adds all parts of a trace; false if no other block has one. */
    private boolean assemble(BlockReader block, TraceId id, long startNanos, long endNanos)
            throws IOException {
        Instant start = Instant.ofEpochSecond(0, startNanos);
        Instant end = Instant.ofEpochSecond(0, endNanos);
        List<BlockReader> elsewhere = new ArrayList<>();
        for (BlockMeta other : others) {
            if (BlockJob.isNear(other, start, end) && store.mayContain(other, id)) {
                BlockReader reader = store.open(other);
                if (reader.contains(id)) {
                    elsewhere.add(reader);
                }
            }
        }
        if (elsewhere.isEmpty()) {
            return false;
        }
        add(block.findTrace(id));
        for (BlockReader reader : elsewhere) {
            if (together.memoryBytes() > maxBytes) {
                throw new TraceTooLargeException(id, maxBytes);
            }
            add(reader.findTrace(id));
        }
        return true;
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
