package io.tempo.core.index;

import com.google.common.io.Closer;

import io.tempo.core.block.BlockMeta;
import io.tempo.core.block.BlockReader;
import io.tempo.core.index.copies.TraceCopiesPart;
import io.tempo.core.index.file.IndexFile;
import io.tempo.core.index.file.IndexFile.Member;
import io.tempo.core.index.file.IndexPart;
import io.tempo.core.index.file.IndexWriter;
import io.tempo.core.index.flat.FlatTablePart;
import io.tempo.core.index.rollup.RollupPart;
import io.tempo.core.index.search.IndexSearch;
import io.tempo.core.index.search.TimesPart;
import io.tempo.core.index.search.ValuesPart;

import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.OptionalDouble;
import java.util.concurrent.CancellationException;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;

/** Writes index files with all their parts. */
final class IndexParts {
    /**
     * An index's size limit as a share of its block: a quarter, less a margin for the headers and
     * for a day file's longer row group numbers.
     */
    private static final double SHARE_OF_BLOCK = 0.24;

    /** Row groups count as at least this large, so that small blocks have whole indexes too. */
    private static final long LEAST_ROW_GROUP_BYTES = 1 << 20;

    /** The spans in a slice. Facts and rollups hold about 250 bytes of columns for each. */
    private static final int SLICE_SPANS = 100_000;

    /** Each file has this part, except those of releases that counted log records as spans. */
    private static final String HIDES_RECORDS = "hides-log-records.1";

    private IndexParts() {}

    /**
     * Whether a file of an earlier release may count log records as spans. Reads the summary of
     * such a file, so that those of blocks without records stay in use.
     */
    static boolean countLogRecordsIn(IndexFile file) throws IOException {
        return file.pageCount(HIDES_RECORDS) == 0 && new IndexSearch(file).mayHaveLogRecords();
    }

    /** Returns the parts that this module defines, followed by those of other modules. */
    static List<IndexPart> with(List<IndexPart> extraParts) {
        return Stream.concat(
                        Stream.of(
                                new TimesPart(),
                                new RollupPart(),
                                new ValuesPart(),
                                new FlatTablePart()),
                        extraParts.stream())
                .toList();
    }

    /** Returns the parts that scans read. Only index jobs read rollups. */
    static List<IndexPart> forScans(List<IndexPart> parts) {
        return parts.stream().filter(part -> !(part instanceof RollupPart)).toList();
    }

    /** Whether the index of a block has the current versions of its parts. */
    static boolean areCurrentIn(IndexFile index, List<IndexPart> parts) throws IOException {
        return parts.stream().noneMatch(part -> part.requiresRebuildOf(index))
                && !index.isOutdated();
    }

    /** Writes the index of a block; returns its size. Reads one row group at a time. */
    static long writeBlock(
            BlockReader block,
            List<IndexPart> parts,
            Optional<TraceCopiesPart> copyFiles,
            OutputStream out,
            long memoryBytes,
            BooleanSupplier cancelled)
            throws IOException {
        BlockMeta meta = block.meta();
        int rowGroups = block.rowGroupCount();
        if (rowGroups > IndexFile.MAX_ROW_GROUPS) {
            throw new IOException(
                    "block %s has %d row groups, an index has at most %d"
                            .formatted(meta.blockId(), rowGroups, IndexFile.MAX_ROW_GROUPS));
        }
        // Two parts have large builders.
        List<IndexPart.Builder> builders =
                Stream.concat(parts.stream(), copyFiles.stream())
                        .map(part -> part.builder(block, memoryBytes / 2))
                        .toList();
        // Slices decode some columns twice. The writer of a new block has just held all of them.
        int sliceSpans = meta.compactionLevel() > 0 ? SLICE_SPANS : Integer.MAX_VALUE;
        long blockBytes = Math.max(meta.size(), rowGroups * LEAST_ROW_GROUP_BYTES);
        IndexWriter writer = new IndexWriter(out, (long) (SHARE_OF_BLOCK * blockBytes), cancelled);
        writer.pageBeyondLimit(HIDES_RECORDS, new byte[0]);
        NamingRulesVersion.mark(writer);
        try (Closer closer = Closer.create()) {
            builders.forEach(closer::register);
            for (int rowGroup = 0; rowGroup < rowGroups; rowGroup++) {
                if (cancelled.getAsBoolean()) {
                    throw new CancellationException("indexing was cancelled");
                }
                IndexPart.addRowGroup(
                        builders, rowGroup, block.table(rowGroup), sliceSpans, writer);
            }
            // Flat tables and hashes have kept to shares of their row groups. The listed values,
            // and then the rollup, get no more than is left.
            for (IndexPart.Builder builder : builders.reversed()) {
                builder.write(writer);
            }
        } catch (UncheckedIOException e) {
            throw e.getCause();
        }

        return writer.finish(
                List.of(
                        new Member(
                                meta.blockId(), meta.size(), meta.totalObjects(), 0, rowGroups)));
    }

    /**
     * The parts share one budget, and the rollups get what the others have left. The budget also
     * pays for the layer that the blocks' own rollups have beyond their share.
     */
    private static void writeGroup(
            List<IndexFile> blocks,
            List<IndexPart> parts,
            double share,
            IndexWriter out,
            long memoryBytes)
            throws IOException {
        long maxBytes = 0;
        for (IndexFile block : blocks) {
            long extra = RollupPart.bytesBeyondShare(block);
            long stored = block.members().getFirst().dataBytes() + block.size() - extra;
            maxBytes += (long) (share * stored) - extra;
        }
        for (IndexPart part :
                parts.stream()
                        .sorted(Comparator.comparing(RollupPart.class::isInstance))
                        .toList()) {
            part.mergeGroup(blocks, out, memoryBytes, maxBytes - out.sizeWithHeadPages());
            if (part instanceof ValuesPart) {
                // A value index cannot be cut, and without sums a query would read every block.
                maxBytes = Math.max(maxBytes, out.sizeWithHeadPages() + maxBytes / 3);
            }
        }
    }

    /**
     * Writes a day file from the indexes of single blocks; returns its size.
     *
     * @param groupShare for a group of large blocks, the size to keep to, as a share of the blocks
     *     and their indexes. It is exceeded only if the summary and the value index take two thirds
     *     of it
     */
    static long writeDay(
            List<IndexFile> blocks,
            List<IndexPart> parts,
            OptionalDouble groupShare,
            OutputStream out,
            long memoryBytes,
            BooleanSupplier cancelled)
            throws IOException {
        IndexWriter writer = new IndexWriter(out, cancelled);
        writer.pageBeyondLimit(HIDES_RECORDS, new byte[0]);
        NamingRulesVersion.mark(writer);
        if (groupShare.isPresent()) {
            writeGroup(blocks, parts, groupShare.getAsDouble(), writer, memoryBytes);
        } else {
            for (IndexPart part : parts) {
                part.merge(blocks, writer, memoryBytes);
            }
        }
        List<Member> members = new ArrayList<>();
        int first = 0;
        for (IndexFile block : blocks) {
            Member own = block.members().getFirst();
            members.add(
                    new Member(own.block(), own.dataBytes(), own.traces(), first, own.rowGroups()));
            first += own.rowGroups();
        }

        return writer.finish(members);
    }
}
