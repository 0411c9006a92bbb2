package io.tempo.core.split;

import io.tempo.core.model.TraceId;
import io.tempo.core.model.TraceIds;
import io.tempo.core.parquet.ReadGate;
import io.tempo.core.storage.blocks.BlockStore;
import io.tempo.core.storage.blocks.PossibleDuplicate;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.util.List;
import java.util.concurrent.CancellationException;
import java.util.function.BooleanSupplier;

/**
 * The result of comparing a {@link PossibleDuplicate} with its originals. Two spans are the same if
 * a merge would keep only one of them: they have the same ids, kind and content.
 *
 * @param traces the block's traces of which the originals have every span
 * @param hasOthers whether other traces of the block may have some duplicate spans
 */
public record DuplicateTraces(TraceIds traces, boolean hasOthers) {
    /** The id of a shared trace in one block, and its counts of spans. */
    private static final int FRAGMENT_BYTES = 24;

    /**
     * Compares the blocks. Reads all their trace ids, and the traces that they share.
     *
     * @param maxTraceBytes heap bytes that one trace may take, and the shared ids too. A larger
     *     trace is not a duplicate, and further ids count as {@link #hasOthers}
     * @throws InterruptedIOException if the thread is interrupted
     * @throws IOException if a block cannot be read
     */
    public static DuplicateTraces find(
            BlockStore store, PossibleDuplicate candidate, long maxTraceBytes) throws IOException {
        List<FragmentSource> sources =
                candidate.blocks().stream().map(block -> FragmentSource.of(store, block)).toList();
        BooleanSupplier interrupted = Thread.currentThread()::isInterrupted;
        try {
            SplitFinder.Found found =
                    SplitFinder.find(
                            sources, 1, maxTraceBytes / FRAGMENT_BYTES, ReadGate.OPEN, interrupted);
            if (!found.failures().isEmpty()) {
                Exception first = found.failures().getFirst();
                throw new IOException(
                        "looking for duplicates failed: " + first.getMessage(), first);
            }
            List<TraceBatches.Share> all = TraceBatches.shares(sources, found.bySource());
            TraceIds shared = all.getFirst().traces();
            SpanCounter counter = new SpanCounter(shared, maxTraceBytes, interrupted);
            return of(
                    shared,
                    counter.count(all.subList(0, 1)),
                    counter.count(all.subList(1, all.size())),
                    counter.count(all),
                    found.isCut());
        } catch (CancellationException e) {
            throw new InterruptedIOException(e.getMessage());
        }
    }

    private static DuplicateTraces of(
            TraceIds shared, int[] own, int[] original, int[] joined, boolean isCut) {
        TraceIds.Builder duplicates = new TraceIds.Builder();
        boolean hasOthers = isCut;
        for (int i = 0; i < shared.size(); i++) {
            if (joined[i] > 0 && joined[i] == original[i]) {
                duplicates.add(shared.get(i));
            } else {
                hasOthers |= joined[i] == 0 || joined[i] < own[i] + original[i];
            }
        }
        return new DuplicateTraces(duplicates.build(), hasOthers);
    }

    private record SpanCounter(TraceIds traces, long maxTraceBytes, BooleanSupplier cancelled) {

        /** The number of distinct spans of each trace in some blocks; 0 if it is too large. */
        int[] count(List<TraceBatches.Share> shares) throws IOException {
            int[] spans = new int[traces.size()];
            TraceBatches.Visitor visitor =
                    new TraceBatches.Visitor() {
                        @Override
                        public boolean needsAttributes() {
                            return true;
                        }

                        @Override
                        public void visit(JoinedTable batch, long bytes) {
                            int[] start = batch.traceSpanStart();
                            for (int trace = 0; trace < batch.traceCount(); trace++) {
                                int index = traces.indexOf(batch.traceId(trace));
                                if (index >= 0) {
                                    spans[index] = start[trace + 1] - start[trace];
                                }
                            }
                        }

                        @Override
                        public void tooLarge(TraceId trace) {}
                    };
            new TraceBatches(shares, maxTraceBytes, cancelled).forEach(visitor);
            return spans;
        }
    }
}
