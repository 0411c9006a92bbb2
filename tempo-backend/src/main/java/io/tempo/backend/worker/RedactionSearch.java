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

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/**
 * Finds the matching traces of a block as searches do: a trace with a matching part is assembled
 * from all blocks and must match as a whole. If it is too large for that, the matching part
 * decides. For one thread.
 */
final class RedactionSearch {

    private static final Logger LOG = LoggerFactory.getLogger(RedactionSearch.class);

    /** Memory of the traces that are assembled before they are evaluated together. */
    private static final long BATCH_BYTES = 16 << 20;

    /** No further part of a trace is added beyond this much memory. */
    private static final long MOST_BYTES = 80 << 20;

    private final BlockStore store;
    private final DropFilter filter;
    private final List<BlockMeta> others;
    private final Set<TraceId> found = new LinkedHashSet<>();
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
                if (!assemble(block, id, start, end)) {
                    found.add(id);
                }
                if (together.memoryBytes() >= BATCH_BYTES) {
                    judge();
                }
            }
        }
        judge();
        return List.copyOf(found);
    }

    /** Adds all parts of a trace; false if no other block has one, or if they are too large. */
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
            if (together.memoryBytes() > MOST_BYTES) {
                LOG.warn(
                        "a trace of tenant {} is too large to evaluate a redaction's query on all"
                                + " its spans; it counts as a match because its part in block {}"
                                + " matches",
                        block.meta().tenantId(),
                        block.meta().blockId());
                return false;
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
