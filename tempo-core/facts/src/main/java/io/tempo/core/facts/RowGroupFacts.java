package io.tempo.core.facts;

import io.tempo.core.index.file.Cacheable;
import io.tempo.core.parquet.ReadThrottle;

import java.io.IOException;
import java.util.BitSet;
import java.util.Set;

/**
 * The facts of each trace, error and span in one row group of a block, or in about ten seconds of
 * the spans in memory. The facts of spans are divided into chunks, which are read on demand.
 * Thread-safe.
 */
public interface RowGroupFacts extends Cacheable {
    /** Receives the {@link SpanFacts} of one trace. */
    @FunctionalInterface
    interface SpanVisitor {
        /**
         * Receives the trace in row {@code trace}, whose spans are the rows from {@code from} to
         * before {@code to} in {@code chunk}.
         */
        void visit(int trace, SpanFacts chunk, int from, int to);
    }

    /** Receives the requested chunks of {@link SpanFacts}, in ascending order. */
    @FunctionalInterface
    interface ChunkVisitor {
        void visit(int number, SpanFacts chunk);
    }

    TraceFacts traces();

    /**
     * Returns the row of the first trace in each chunk of spans, followed by the number of traces.
     * Callers must not modify the array.
     */
    int[] chunkStarts();

    /**
     * Reads the given groups of columns of the given chunks of spans, and passes each chunk to the
     * visitor.
     *
     * @throws IOException if the index is missing or damaged
     */
    void read(BitSet chunks, Set<SpanFacts.Page> pages, ReadThrottle gate, ChunkVisitor visitor)
            throws IOException;

    /**
     * Reads the given groups of span columns for the wanted traces, and passes each trace's spans
     * to the visitor, in the order of the traces.
     *
     * @throws IOException if the index is missing or damaged
     */
    default void readSpans(
            BitSet wanted, Set<SpanFacts.Page> pages, ReadThrottle gate, SpanVisitor visitor)
            throws IOException {
        int[] starts = chunkStarts();
        BitSet chunks = new BitSet();
        for (int chunk = 0, next = wanted.nextSetBit(0); next >= 0; chunk++) {
            if (next < starts[chunk + 1]) {
                chunks.set(chunk);
                next = wanted.nextSetBit(starts[chunk + 1]);
            }
        }
        TraceFacts traces = traces();
        read(
                chunks,
                pages,
                gate,
                (number, chunk) -> {
                    for (int trace = starts[number], from = 0;
                            trace < starts[number + 1];
                            trace++) {
                        int to = from + traces.spanCount(trace);
                        if (wanted.get(trace)) {
                            visitor.visit(trace, chunk, from, to);
                        }
                        from = to;
                    }
                });
    }
}
