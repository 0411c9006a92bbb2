package io.tempo.core.block.merge;

import io.tempo.core.block.BlockSchema;
import io.tempo.core.block.RowGroupWriter;
import io.tempo.core.block.SortedTraces;
import io.tempo.core.parquet.LeafData;
import io.tempo.core.parquet.RowSource;

import java.util.Arrays;

/** Presents traces in memory as Parquet rows for a merge. Not thread-safe. */
final class InMemoryRowSource implements RowSource {

    private final int rows;
    private final RowGroupWriter writer;

    InMemoryRowSource(SortedTraces traces, BlockSchema schema) {
        rows = traces.count();
        writer =
                new RowGroupWriter(
                        traces.columns, traces.layout, traces.sets(), traces.summaries(), schema);
        writer.begin(0, rows);
    }

    @Override
    public int rows() {
        return rows;
    }

    @Override
    public boolean mayHaveValues(int leaf) {
        return true;
    }

    @Override
    public boolean hasDistinctStrings(int leaf) {
        return true;
    }

    @Override
    public LeafData read(int leaf) {
        LeafData data = writer.leaf(leaf);
        if (data.strings() == null || data.ids() != null) {
            return data;
        }
        int[] ids = new int[data.valueCount()];
        Arrays.setAll(ids, i -> i);
        return new LeafData(
                data.entries(),
                data.repetition(),
                data.definition(),
                data.valueCount(),
                ids,
                data.strings(),
                null);
    }
}
