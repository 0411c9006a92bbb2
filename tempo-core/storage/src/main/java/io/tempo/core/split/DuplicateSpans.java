package io.tempo.core.split;

import io.tempo.core.block.BlockReader;
import io.tempo.core.columns.TraceTable;
import io.tempo.core.model.TraceId;
import io.tempo.core.model.TraceIds;
import io.tempo.core.parquet.ReadThrottle;
import io.tempo.core.storage.blocks.BlockStore;
import io.tempo.core.storage.blocks.PossiblyDuplicateBlock;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.concurrent.CancellationException;

/**
 * Finds the spans of a {@link PossiblyDuplicateBlock} that its originals have too. Two spans are
 * the same if a merge would keep only one of them: they have the same ids, kind and content.
 *
 * <p>Traces are compared range by range of their ids, so the memory does not grow with the size of
 * the blocks. Not thread-safe.
 */
public final class DuplicateSpans {

    /** A range of ids ends with the trace that takes it above this many spans of the block. */
    private static final int RANGE_SPANS = 32_768;

    private final List<Original> originals;
    private final long maxBytes;
    private final boolean comparesLargeTraces;

    private DuplicateSpans(
            BlockStore store,
            PossiblyDuplicateBlock candidate,
            long maxBytes,
            boolean comparesLargeTraces) {
        this.originals =
                candidate.originals().stream()
                        .map(block -> new Original(FragmentSource.of(store, block)))
                        .toList();
        this.maxBytes = maxBytes;
        this.comparesLargeTraces = comparesLargeTraces;
    }

    /**
     * Prepares a comparison; reads nothing.
     *
     * @param maxBytes heap bytes for the originals' traces. A larger trace is compared with one
     *     original at a time
     */
    public static DuplicateSpans of(
            BlockStore store, PossiblyDuplicateBlock candidate, long maxBytes) {
        return new DuplicateSpans(store, candidate, maxBytes, true);
    }

    /**
     * Whether the originals have every span of the block; false if a trace takes more than {@link
     * SplitTraceBatches#MAX_BYTES}.
     *
     * @throws IOException as {@link #in}
     */
    public static boolean areAll(BlockStore store, PossiblyDuplicateBlock candidate)
            throws IOException {
        DuplicateSpans spans =
                new DuplicateSpans(store, candidate, SplitTraceBatches.MAX_BYTES, false);
        BlockReader reader = store.open(candidate.block());
        try {
            for (int group = 0; group < reader.rowGroupCount(); group++) {
                TraceTable table = reader.table(group);
                if (spans.in(table).cardinality() < table.spanCount()) {
                    return false;
                }
            }
            return true;
        } catch (UncheckedIOException e) {
            throw e.getCause();
        }
    }

    /**
     * The duplicate spans of a table, by their index in it.
     *
     * @param table traces of the block, ascending by id
     * @throws InterruptedIOException if the thread is interrupted
     * @throws IOException if a block cannot be read
     */
    public BitSet in(TraceTable table) throws IOException {
        BitSet duplicates = new BitSet();
        if (table.traceCount() == 0) {
            return duplicates;
        }
        try {
            TraceIds ids = JoinedTable.idsOf(table);
            List<SplitTraceBatches.Share> shares = new ArrayList<>();
            for (Original original : originals) {
                shares.add(new SplitTraceBatches.Share(original.source, original.among(ids)));
            }
            int[] start = table.traceSpanStart();
            int from = 0;
            for (int to = 1; to <= ids.size(); to++) {
                if (to == ids.size() || start[to] - start[from] > RANGE_SPANS) {
                    List<SplitTraceBatches.Share> range =
                            between(shares, ids.get(from), ids.get(to - 1));
                    new SplitTraceBatches(range, maxBytes, Thread.currentThread()::isInterrupted)
                            .forEach(new Comparison(table, ids, range, duplicates));
                    from = to;
                }
            }
            return duplicates;
        } catch (CancellationException e) {
            throw new InterruptedIOException(e.getMessage());
        } catch (UncheckedIOException e) {
            throw e.getCause();
        }
    }

    private static List<SplitTraceBatches.Share> between(
            List<SplitTraceBatches.Share> shares, TraceId first, TraceId last) {
        return shares.stream()
                .map(all ->
                        new SplitTraceBatches.Share(
                                all.source(), all.traces().between(first, last)))
                .toList();
    }

    /** An original block, with the first and last IDs of the runs that were read so far. */
    private static final class Original {
        private record Run(TraceId first, TraceId last) {}

        final FragmentSource source;
        private final List<Run> runs = new ArrayList<>();

        Original(FragmentSource source) {
            this.source = source;
        }

        /**
         * Works like {@link FragmentSource#among}, but does not read the runs of other IDs again.
         */
        TraceIds among(TraceIds wanted) throws IOException {
            List<TraceIds> found = new ArrayList<>();
            int count = source.runs();
            for (int i = 0; i < count; i++) {
                TraceIds ids = null;
                if (i == runs.size()) {
                    ids = source.ids(i);
                    runs.add(ids.isEmpty() ? null : new Run(ids.get(0), ids.last()));
                }
                Run run = runs.get(i);
                if (run == null) {
                    continue;
                }
                TraceIds near = wanted.between(run.first, run.last);
                if (!near.isEmpty()) {
                    found.add(near.intersection(ids == null ? source.ids(i) : ids));
                }
                if (run.last.compareTo(wanted.last()) >= 0) {
                    break;
                }
            }
            return TraceIds.union(found);
        }
    }

    /** Compares batches of the originals' traces with a table of the block. */
    private final class Comparison implements SplitTraceBatches.Visitor {
        private final TraceTable table;
        private final TraceIds ids;
        private final List<SplitTraceBatches.Share> shares;
        private final BitSet duplicates;

        Comparison(
                TraceTable table,
                TraceIds ids,
                List<SplitTraceBatches.Share> shares,
                BitSet duplicates) {
            this.table = table;
            this.ids = ids;
            this.shares = shares;
            this.duplicates = duplicates;
        }

        @Override
        public boolean needsAttributes() {
            return true;
        }

        @Override
        public void visit(JoinedTable batch, long bytes) {
            int[] rows = JoinedTable.idsOf(batch).stream().mapToInt(ids::indexOf).toArray();
            JoinedTable all = batch.followedBy(table.select(rows));
            BitSet repeats = RepeatedSpans.in(all);
            int[] start = table.traceSpanStart();
            int[] joinedStart = all.traceSpanStart();
            for (int trace = 0; trace < rows.length; trace++) {
                // The block's spans are the last of each joined trace.
                int end = start[rows[trace] + 1];
                int shift = joinedStart[trace + 1] - end;
                for (int span = start[rows[trace]]; span < end; span++) {
                    if (repeats.get(span + shift)) {
                        duplicates.set(span);
                    }
                }
            }
        }

        @Override
        public void tooLarge(TraceId trace) throws IOException {
            TraceIds id = TraceIds.of(List.of(trace));
            for (SplitTraceBatches.Share share : shares) {
                if (comparesLargeTraces && share.traces().contains(trace)) {
                    List<TraceTable> fragment =
                            share.source().fragments(id, ReadThrottle.OPEN).orElseThrow();
                    visit(new JoinedTable(fragment), 0);
                }
            }
        }
    }
}
