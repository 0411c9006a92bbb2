package io.tempo.core.parquet;

import io.tempo.core.parquet.schema.Leaf;
import io.tempo.core.parquet.schema.ParquetSchema;

import java.io.IOException;
import java.util.BitSet;
import java.util.List;

/**
 * Writes rows of several sources in another order, leaf by leaf: no row is ever assembled. Levels
 * of leaves that repeat together are merged once; values are copied run by run, and texts stay ids,
 * which are translated once for each distinct text.
 *
 * <p>A row may be joined of parts. Then the elements of one repeated node are those of all parts,
 * one after the other; everything that is not below that node, and some leaves that are, come from
 * a source of their own.
 *
 * <p>Only one leaf is in memory at a time, from all sources and merged. Not thread-safe.
 */
public final class RowMerger {

    private final ParquetSchema schema;
    private final List<ColumnOptions> options;
    private final Joining joining;
    private final LeafGroup[] groups;
    private final MergedValueBuffer values = new MergedValueBuffer();

    /**
     * Describes how several source rows are joined into one.
     *
     * @param leaf a leaf of the node whose elements are joined, of which every element has a value
     * @param computed leaves below that node whose values the source of joined rows has; every
     *     element of their groups has one
     */
    public record Joining(int leaf, BitSet computed) {}

    /**
     * @param schema the schema of all sources and of the output file
     * @param options how the file's leaves are written
     * @param joining how rows are joined; null if none are
     */
    public RowMerger(ParquetSchema schema, List<ColumnOptions> options, Joining joining) {
        this.schema = schema;
        this.options = options;
        this.joining = joining;
        this.groups = LeafGroup.of(schema, joining == null ? new BitSet() : joining.computed);
    }

    /**
     * Writes a row group.
     *
     * @param order at least one row
     * @param joined a row for each joined one, in their order; of leaves below the node that is
     *     joined it is asked only for the values of those that are computed. Null if there are no
     *     joined rows
     * @throws SourceException if a source cannot be read
     * @throws IOException if the file cannot be written
     */
    public void write(
            ParquetWriter out, List<? extends RowSource> sources, RowOrder order, RowSource joined)
            throws IOException {
        if (order.joinedRows() != (joined == null ? 0 : joined.rows())
                || (joined != null && joining == null)) {
            throw new IllegalArgumentException(
                    "joined rows and their source must be given together");
        }
        RowGroupMerger merge =
                new RowGroupMerger(
                        schema, options, groups, values, sources, order, joining, joined);
        out.beginRowGroup(order.rows());
        for (Leaf leaf : schema.leaves()) {
            merge.write(leaf, out);
        }
        out.endRowGroup();
    }

    /** Thrown if a source cannot be read. */
    public static final class SourceException extends IOException {

        private static final long serialVersionUID = 1L;

        private final int source;

        /** Creates the exception for the source at a position in the list. */
        public SourceException(int source, IOException cause) {
            super(cause.getMessage(), cause);
            this.source = source;
        }

        /** Position among the sources. */
        public int source() {
            return source;
        }

        @Override
        public synchronized IOException getCause() {
            return (IOException) super.getCause();
        }
    }
}
