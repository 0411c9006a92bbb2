package io.tempo.core.block.merge;

import io.tempo.core.block.BlockSchema;
import io.tempo.core.columns.ByteStrings;
import io.tempo.core.parquet.LeafData;
import io.tempo.core.parquet.RowMerger;
import io.tempo.core.parquet.RowSource;

import java.util.Arrays;
import java.util.BitSet;

/**
 * The recomputed columns of joined traces: trace-level columns, service statistics, and the
 * position of each span in the tree. Not thread-safe.
 */
final class JoinedTraceColumns implements RowSource {

    private final BlockSchema schema;
    private final int rows;
    private final LeafData[] leaves;

    JoinedTraceColumns(BlockSchema schema, int rows) {
        this.schema = schema;
        this.rows = rows;
        this.leaves = new LeafData[schema.parquet().leaves().size()];
    }

    /** Returns how the fragments of a trace are joined: their resources are concatenated. */
    static RowMerger.Joining joining(BlockSchema schema) {
        BitSet computed = new BitSet();
        int[] tree = {
            schema.spanNestedSetParent,
            schema.spanNestedSetLeft,
            schema.spanNestedSetRight,
            schema.spanChildCount
        };
        for (int leaf : tree) {
            if (leaf >= 0) {
                computed.set(leaf);
            }
        }
        return new RowMerger.Joining(schema.resourceServiceName, computed);
    }

    /** Sets a column of one text for each trace. */
    void once(int leaf, byte[][] texts) {
        leaves[leaf] =
                new LeafData(
                        rows, null, null, rows, ordinals(rows), ByteStrings.copyOf(texts), null);
    }

    /** Sets a column of one number for each trace. */
    void once(int leaf, long[] numbers) {
        leaves[leaf] = new LeafData(rows, null, null, rows, null, null, numbers);
    }

    /**
     * Sets the columns of the services.
     *
     * @param count how many each trace has
     */
    void list(int[] count, byte[][] names, long[] spans, long[] errors) {
        int entries = 0;
        for (int services : count) {
            entries += Math.max(1, services);
        }
        byte[] repetition = new byte[entries];
        byte[] definition = new byte[entries];
        int entry = 0;
        for (int services : count) {
            int end = entry + Math.max(1, services);
            Arrays.fill(repetition, entry + 1, end, (byte) 1);
            Arrays.fill(definition, entry, end, (byte) Math.min(1, services));
            entry = end;
        }
        int n = names.length;
        ByteStrings strings = ByteStrings.copyOf(names);
        leaves[schema.serviceStatsName] =
                new LeafData(entries, repetition, definition, n, ordinals(n), strings, null);
        leaves[schema.serviceStatsSpanCount] =
                new LeafData(entries, repetition, definition, n, null, null, spans);
        leaves[schema.serviceStatsErrorCount] =
                new LeafData(entries, repetition, definition, n, null, null, errors);
    }

    /** Sets a column of one number for each span; ignored if the version has no such column. */
    void values(int leaf, int[] numbers) {
        if (leaf >= 0) {
            int n = numbers.length;
            long[] wide = new long[n];
            for (int i = 0; i < n; i++) {
                wide[i] = numbers[i];
            }
            leaves[leaf] = new LeafData(n, null, null, n, null, null, wide);
        }
    }

    private static int[] ordinals(int count) {
        int[] ordinals = new int[count];
        for (int i = 0; i < count; i++) {
            ordinals[i] = i;
        }
        return ordinals;
    }

    @Override
    public int rows() {
        return rows;
    }

    @Override
    public boolean mayHaveValues(int leaf) {
        return leaves[leaf] != null;
    }

    @Override
    public boolean hasDistinctStrings(int leaf) {
        return false;
    }

    @Override
    public LeafData read(int leaf) {
        return leaves[leaf];
    }
}
