package io.tempo.core.block;

import io.tempo.core.block.BlockSchema.AttributeLeaf;
import io.tempo.core.block.BlockSchema.AttributeLeaves;

import java.util.List;

/**
 * The average size and memory of a span in a stored row group, estimated from the footer.
 * Immutable.
 *
 * @param sizePerSpan in the units of {@link RowGroupSizes}
 * @param memoryPerSpan heap bytes that it takes to merge a span
 */
public record RowGroupSizeEstimate(double sizePerSpan, double memoryPerSpan) {

    /**
     * The copies of a column in memory: as it was read, merged, and with the levels of its
     * neighbours.
     */
    private static final int COPIES = 3;

    /**
     * The memory factor of assembled spans, which lie in arrays that grow by doubling, and have
     * arrays for their order.
     */
    private static final int ASSEMBLED_COPIES = 2;

    /**
     * Estimates a row group from its footer alone.
     *
     * @param assembled whether its spans are assembled to be written to other columns, so that all
     *     of their columns are in memory at once
     * @param leastSize of the whole row group, for its {@linkplain RowGroupNameCounter.OfMerge
     *     names}
     */
    public static RowGroupSizeEstimate of(
            RowRange range, int[] spansOfRows, boolean assembled, double leastSize) {
        long spans = 0;
        for (int row : spansOfRows) {
            spans += row;
        }
        long largest = 0;
        long all = 0;
        for (int leaf = 0; leaf < range.schema.parquet().leaves().size(); leaf++) {
            long bytes = range.file.decodedBytes(range.rowGroup, leaf);
            largest = Math.max(largest, bytes);
            all += range.mayHaveValues(leaf) ? bytes : 0;
        }
        long memory = COPIES * largest + (assembled ? ASSEMBLED_COPIES * all : 0);
        double each = Math.max(1, spans);
        return new RowGroupSizeEstimate(
                Math.max((double) size(range, spans), leastSize) / each, memory / each);
    }

    private static long size(RowRange range, long spans) {
        BlockSchema schema = range.schema;
        boolean v5 = schema.version() == BlockVersion.VPARQUET5;
        long attributes =
                values(range, schema.resourceAttributes, schema.resourceDedicated)
                        + values(range, schema.scopeAttributes, List.of())
                        + values(range, schema.spanAttributes, schema.spanDedicated)
                        + values(range, schema.resourceFixed)
                        + values(range, schema.spanFixed);
        long events = values(range, schema.eventName);
        return range.rows() * (v5 ? 23L : 7)
                + values(range, schema.resourceServiceName) * (v5 ? 31L : 10)
                + values(range, schema.scopeName) * (v5 ? 6L : 2)
                + spans * (v5 ? 61 : 14)
                + attributes * RowGroupSizes.ATTRIBUTE
                + events * (v5 ? 14 : 4)
                + values(range, schema.eventAttributes, schema.eventDedicated)
                        * (v5 ? RowGroupSizes.ATTRIBUTE : 4)
                + values(range, schema.linkSpanId) * (v5 ? 29L : 0);
    }

    private static long values(
            RowRange range, AttributeLeaves generic, List<AttributeLeaf> dedicated) {
        return values(range, generic.key()) + values(range, dedicated);
    }

    private static long values(RowRange range, List<AttributeLeaf> columns) {
        long values = 0;
        for (AttributeLeaf column : columns) {
            values += values(range, column.leaf());
        }
        return values;
    }

    private static long values(RowRange range, int leaf) {
        return leaf < 0 ? 0 : range.file.values(range.rowGroup, leaf);
    }

    public double size(int spans) {
        return sizePerSpan * spans;
    }

    public double memoryBytes(int spans) {
        return memoryPerSpan * spans;
    }
}
