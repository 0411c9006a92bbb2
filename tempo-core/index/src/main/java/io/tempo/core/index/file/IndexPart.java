package io.tempo.core.index.file;

import io.tempo.core.block.BlockReader;
import io.tempo.core.columns.TableWithoutLogs;
import io.tempo.core.columns.TraceTable;
import io.tempo.core.model.AttributeScope;

import java.io.Closeable;
import java.io.IOException;
import java.util.List;
import java.util.Objects;
import java.util.Set;

/**
 * One kind of content of index files: how it is made from a block, and merged for a day. A part
 * that would exceed its memory or a sensible size leaves content out; it does not fail. Parts have
 * no state.
 */
public interface IndexPart {

    /** The most keys of one scope that are indexed in a row group. Queries scan for the others. */
    int MAX_KEYS = 20_000;

    /**
     * Begins the part for a finished block.
     *
     * @param memoryBytes heap that the builder may take, beside the columns of one row group
     */
    Builder builder(BlockReader block, long memoryBytes);

    /** Returns whether the index of a block must be rebuilt because it lacks this part. */
    default boolean requiresRebuildOf(IndexFile index) {
        return false;
    }

    /**
     * Writes the part of a day file.
     *
     * @param blocks indexes of single blocks; number {@code i} becomes member {@code i}
     */
    void merge(List<IndexFile> blocks, IndexWriter out, long memoryBytes) throws IOException;

    /**
     * As {@link #merge}, for a group of large blocks. Where the part leaves out what the blocks'
     * own indexes have, it must tell queries so.
     *
     * @param spareBytes what the file may still take; may be negative
     */
    default void mergeGroup(
            List<IndexFile> blocks, IndexWriter out, long memoryBytes, long spareBytes)
            throws IOException {
        merge(blocks, out, memoryBytes);
    }

    /**
     * Passes a row group to builders: first in slices, then whole, then one attribute at a time.
     *
     * @param sliceSpans a slice ends with the trace that reaches this number; the last one has up
     *     to twice as many
     */
    static void addRowGroup(
            List<Builder> builders, int rowGroup, TraceTable table, int sliceSpans, IndexWriter out)
            throws IOException {
        TraceTable spans = TableWithoutLogs.of(table);
        int[] firstSpan = table.traceSpanStart();
        for (int from = 0, to = 0; from < table.traceCount(); from = to) {
            boolean isLast = table.spanCount() - firstSpan[from] < 2L * sliceSpans;
            while (to < table.traceCount()
                    && (isLast || firstSpan[to] - firstSpan[from] < sliceSpans)) {
                to++;
            }
            boolean isWhole = to - from == table.traceCount();
            TraceTable slice = isWhole ? table : table.part(from, to);
            TraceTable visible = isWhole ? spans : TableWithoutLogs.of(slice);
            // Any order works. The facts come first since they judge traces anyway, and the slice
            // keeps their outcomes for the rollup.
            for (Builder builder : builders.reversed()) {
                builder.addSlice(builder.seesLogRecords() ? slice : visible);
            }
        }
        for (Builder builder : builders) {
            builder.add(rowGroup, builder.seesLogRecords() ? table : spans);
        }
        spans.releaseIntrinsics();
        for (AttributeScope scope : AttributeScope.values()) {
            Set<String> keys = table.attributeKeys(scope, _ -> true, MAX_KEYS);
            if (keys.size() == MAX_KEYS) {
                builders.forEach(Builder::omitAttributes);
            }
            for (String key : keys) {
                TraceTable.AttributeEntries entries =
                        Objects.requireNonNullElse(
                                table.attributeEntries(scope, key),
                                TraceTable.AttributeEntries.NONE);
                TraceTable.AttributeEntries visible =
                        spans instanceof TableWithoutLogs view
                                ? view.visible(scope, entries)
                                : entries;
                for (Builder builder : builders) {
                    builder.addAttribute(scope, key, builder.seesLogRecords() ? entries : visible);
                }
            }
            spans.releaseAttributes(scope);
        }
        for (Builder builder : builders) {
            builder.endRowGroup(out);
        }
    }

    /** The part of one block in the making. Not thread-safe. */
    interface Builder extends Closeable {
        /**
         * Whether its tables and attributes include log records. A part that counts spans must not
         * see them; one that excludes row groups must, for the queries that ask for them.
         */
        default boolean seesLogRecords() {
            return false;
        }

        /**
         * Adds the next traces of a row group, before {@link #add}. A part that reads many columns
         * at once takes its spans from here, so that its memory does not grow with the row group.
         */
        default void addSlice(TraceTable slice) throws IOException {}

        /** Adds a whole row group. They come in order, and all builders share the table. */
        default void add(int rowGroup, TraceTable table) throws IOException {}

        /** Adds an attribute of that row group. The entries are valid only during the call. */
        default void addAttribute(
                AttributeScope scope, String key, TraceTable.AttributeEntries entries) {}

        /** Notes that the row group has attributes which are not added. */
        default void omitAttributes() {}

        /** Ends that row group. */
        default void endRowGroup(IndexWriter out) throws IOException {}

        /** Writes the pages; none if the part is left out. */
        void write(IndexWriter out) throws IOException;

        /** Deletes its temporary files. */
        @Override
        default void close() throws IOException {}
    }
}
