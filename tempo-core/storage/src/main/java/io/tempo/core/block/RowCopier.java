package io.tempo.core.block;

import io.tempo.core.columns.ByteStrings;
import io.tempo.core.parquet.Codec;
import io.tempo.core.parquet.ColumnOptions;
import io.tempo.core.parquet.Encoding;
import io.tempo.core.parquet.LeafData;
import io.tempo.core.parquet.LevelPositionCache;
import io.tempo.core.parquet.ParquetFile;
import io.tempo.core.parquet.ParquetWriter;
import io.tempo.core.parquet.RangeReader;
import io.tempo.core.parquet.RowSelection;
import io.tempo.core.parquet.schema.Leaf;
import io.tempo.core.parquet.schema.PhysicalType;

import java.io.ByteArrayOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;

/** Copies some rows of a row group into a Parquet file in memory, which has the same schema. */
public final class RowCopier {

    private RowCopier() {}

    /**
     * Writes the file, which has one row group.
     *
     * @param rows at least one
     * @return empty if its pages would take more than {@code maxBytes}
     * @throws IOException if the source cannot be read
     */
    public static Optional<byte[]> write(
            ParquetFile source, int rowGroup, RowSelection rows, long maxBytes) throws IOException {
        List<ColumnOptions> options =
                source.schema().leaves().stream()
                        .map(leaf -> options(leaf, source.hasDictionary(rowGroup, leaf.ordinal())))
                        .toList();
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        try (ParquetWriter out = new ParquetWriter(bytes, source.schema(), options, "")) {
            out.beginRowGroup(rows.count());
            LevelPositionCache levels = new LevelPositionCache();
            for (int leaf = 0; leaf < options.size(); leaf++) {
                ByteStrings dictionary = source.dictionary(rowGroup, leaf);
                LeafData data = source.readRows(rowGroup, leaf, rows, levels);
                out.writeColumn(
                        leaf,
                        data,
                        dictionary != null && data.strings().size() <= dictionary.size());
                if (out.position() > maxBytes) {
                    return Optional.empty();
                }
            }
            out.endRowGroup();
            out.finish();
        }
        return Optional.of(bytes.toByteArray());
    }

    private static ColumnOptions options(Leaf leaf, boolean hasDictionary) {
        Encoding encoding =
                switch (leaf.type()) {
                    case BYTE_ARRAY ->
                            hasDictionary ? Encoding.DICTIONARY : Encoding.DELTA_LENGTH_BYTE_ARRAY;
                    case INT32, INT64 -> Encoding.DELTA_BINARY_PACKED;
                    default -> Encoding.PLAIN;
                };
        return new ColumnOptions(
                encoding, Codec.ZSTD, leaf.type() != PhysicalType.BYTE_ARRAY, true);
    }

    /**
     * Opens what {@link #write} made.
     *
     * @throws ParquetException if it is damaged
     */
    public static ParquetFile open(byte[] content) throws IOException {
        return ParquetFile.open(
                new RangeReader() {
                    @Override
                    public long size() {
                        return content.length;
                    }

                    @Override
                    public ByteBuffer read(long offset, int length) throws EOFException {
                        if (offset < 0 || offset > content.length - length) {
                            throw new EOFException(
                                    "the file ends after " + content.length + " bytes");
                        }
                        return ByteBuffer.wrap(content).slice((int) offset, length);
                    }
                },
                0);
    }
}
