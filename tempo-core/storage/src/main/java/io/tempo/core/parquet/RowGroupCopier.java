package io.tempo.core.parquet;

import io.tempo.core.parquet.schema.Leaf;

import org.apache.parquet.format.ColumnIndex;
import org.apache.parquet.format.ColumnMetaData;
import org.apache.parquet.format.FileMetaData;
import org.apache.parquet.format.OffsetIndex;
import org.apache.parquet.format.PageLocation;

import java.io.IOException;
import java.nio.ByteBuffer;

/**
 * Copies row groups of a file into another one with the same schema. Pages stay as they are stored;
 * their checksums are checked on the way. Not thread-safe.
 */
public final class RowGroupCopier {

    /** Indexes that take more than this are not copied. */
    private static final int MAX_INDEX_BYTES = 1 << 26;

    private static final long READ_AHEAD_BYTES = 8 << 20;

    private final ParquetFile file;
    private final RangeReader reader;

    /** Where the first page index of the file begins; -1 if a chunk has none. */
    private final long indexStart;

    /** Page indexes and footer; null until something is copied. */
    private ByteBuffer tail;

    /** The full footer; a {@link ParquetFile} keeps only the parts that readers need. */
    private FileMetaData footer;

    /**
     * Creates a copier for a file's row groups, without reading anything yet.
     *
     * @param file a view for the copier alone
     */
    public RowGroupCopier(ParquetFile file) {
        this.file = file;
        this.reader = file.reader();
        this.indexStart = indexStart(file);
    }

    private static long indexStart(ParquetFile file) {
        long start = Long.MAX_VALUE;
        for (int g = 0; g < file.rowGroupCount(); g++) {
            for (Leaf leaf : file.schema().leaves()) {
                ChunkMeta chunk = file.chunk(g, leaf.ordinal());
                if (chunk.offsetIndex() < 0) {
                    return -1;
                }
                start = Math.min(start, chunk.offsetIndex());
                start = chunk.columnIndex() < 0 ? start : Math.min(start, chunk.columnIndex());
            }
        }
        return start;
    }

    /** Whether the file has all that a copy needs. */
    public boolean canCopy() {
        return indexStart >= 0 && reader.size() - indexStart <= MAX_INDEX_BYTES;
    }

    /**
     * Copies a row group.
     *
     * @throws RowMerger.SourceException with source 0, if the row group cannot be read or is
     *     damaged
     * @throws IOException if the copy cannot be written
     */
    public void copy(int rowGroup, ParquetWriter out) throws IOException {
        out.beginRowGroup(file.rows(rowGroup));
        FileRowSource ahead =
                new FileRowSource(file, rowGroup, 0, file.rows(rowGroup), READ_AHEAD_BYTES);
        for (Leaf leaf : file.schema().leaves()) {
            ChunkMeta stored = file.chunk(rowGroup, leaf.ordinal());
            ByteSource pages;
            ChunkWriter.Chunk chunk;
            try {
                ahead.readAhead(leaf.ordinal());
                pages = file.checkedPages(stored);
                chunk = chunk(stored, out.position() - stored.start());
            } catch (IOException e) {
                throw new RowMerger.SourceException(0, e);
            }
            out.copyColumn(chunk, pages);
        }
        out.endRowGroup();
    }

    private ChunkWriter.Chunk chunk(ChunkMeta stored, long shift) throws IOException {
        try {
            if (footer == null) {
                readTail();
            }
            ColumnMetaData metadata = metadata(stored, shift);
            OffsetIndex offsets = new OffsetIndex();
            Thrift.read(offsets, part(stored.offsetIndex(), stored.offsetIndexLength()));
            for (PageLocation page : offsets.getPage_locations()) {
                page.setOffset(page.getOffset() + shift);
            }
            ColumnIndex bounds = null;
            if (stored.columnIndex() >= 0) {
                bounds = new ColumnIndex();
                Thrift.read(bounds, part(stored.columnIndex(), stored.columnIndexLength()));
            }
            return new ChunkWriter.Chunk(metadata, bounds, offsets, file.bloomFilter(stored));
        } catch (MalformedException e) {
            throw stored.damaged(stored.start(), e);
        }
    }

    private void readTail() throws IOException, MalformedException {
        tail = reader.read(indexStart, (int) (reader.size() - indexStart));
        long footerStart = reader.size() - Footer.TRAILER - file.footerSize();
        footer = new FileMetaData();
        Thrift.read(footer, part(footerStart, file.footerSize()));
    }

    private ByteSource part(long offset, int length) {
        int at = tail.arrayOffset() + tail.position() + (int) (offset - indexStart);
        return new ByteSource(tail.array(), at, at + length);
    }

    private ColumnMetaData metadata(ChunkMeta stored, long shift) {
        ColumnMetaData metadata =
                footer.getRow_groups()
                        .get(stored.rowGroup())
                        .getColumns()
                        .get(stored.leaf().ordinal())
                        .getMeta_data()
                        .deepCopy();
        metadata.setData_page_offset(metadata.getData_page_offset() + shift);
        if (metadata.isSetDictionary_page_offset()) {
            metadata.setDictionary_page_offset(metadata.getDictionary_page_offset() + shift);
        }
        metadata.unsetIndex_page_offset();
        metadata.unsetBloom_filter_offset();
        metadata.unsetBloom_filter_length();
        return metadata;
    }
}
