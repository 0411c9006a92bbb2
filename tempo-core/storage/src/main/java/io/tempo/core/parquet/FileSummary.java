package io.tempo.core.parquet;

import io.tempo.core.parquet.schema.Leaf;

import org.apache.parquet.format.ColumnMetaData;
import org.apache.parquet.format.PageEncodingStats;
import org.apache.parquet.format.PageType;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/**
 * The sizes of a file's columns and row groups, from its footer. Immutable.
 *
 * @param columns in file order
 */
public record FileSummary(List<RowGroup> rowGroups, List<Column> columns) {

    /**
     * The size of one row group.
     *
     * @param bytes the size of its chunks in the file
     */
    public record RowGroup(int rows, long bytes) {}

    /**
     * The statistics of a leaf column over all row groups.
     *
     * @param encodings how its data pages are encoded, by Parquet's names
     * @param codecs how its pages are compressed, by Parquet's names
     * @param values without nulls, if the footer counts these
     * @param bytes the size of its chunks in the file
     * @param uncompressedBytes their size before compression
     */
    public record Column(
            Leaf leaf,
            List<String> encodings,
            List<String> codecs,
            long values,
            long bytes,
            long uncompressedBytes) {}

    public FileSummary {
        rowGroups = List.copyOf(rowGroups);
        columns = List.copyOf(columns);
    }

    /**
     * Reads the footer.
     *
     * @param footerSizeHint as for {@link ParquetFile#open(RangeReader, int)}
     * @throws ParquetException if the footer is damaged
     */
    public static FileSummary read(RangeReader reader, int footerSizeHint) throws IOException {
        Footer.Raw raw = Footer.readRaw(reader, footerSizeHint);
        Footer footer = raw.check(SchemaElements::parse);
        List<RowGroup> rowGroups = new ArrayList<>();
        for (int group = 0; group < footer.rows().length; group++) {
            long bytes = 0;
            for (ChunkMeta chunk : footer.chunks()[group]) {
                bytes += chunk.length();
            }
            rowGroups.add(new RowGroup(footer.rows()[group], bytes));
        }
        List<Column> columns = new ArrayList<>();
        for (Leaf leaf : footer.schema().leaves()) {
            columns.add(column(leaf, footer, raw));
        }
        return new FileSummary(rowGroups, columns);
    }

    private static Column column(Leaf leaf, Footer footer, Footer.Raw raw) {
        Set<String> encodings = new TreeSet<>();
        Set<String> codecs = new TreeSet<>();
        long values = 0;
        long bytes = 0;
        long uncompressed = 0;
        for (int group = 0; group < footer.rows().length; group++) {
            ChunkMeta chunk = footer.chunks()[group][leaf.ordinal()];
            codecs.add(chunk.codec().name());
            values += chunk.entries() - Math.max(0, chunk.nulls());
            bytes += chunk.length();
            uncompressed += chunk.uncompressed();
            addEncodings(
                    raw.metadata()
                            .getRow_groups()
                            .get(group)
                            .getColumns()
                            .get(leaf.ordinal())
                            .getMeta_data(),
                    encodings);
        }
        return new Column(
                leaf, List.copyOf(encodings), List.copyOf(codecs), values, bytes, uncompressed);
    }

    private static void addEncodings(ColumnMetaData chunk, Set<String> encodings) {
        if (chunk.isSetEncoding_stats()) {
            for (PageEncodingStats pages : chunk.getEncoding_stats()) {
                if (pages.getPage_type() != PageType.DICTIONARY_PAGE
                        && pages.getEncoding() != null) {
                    encodings.add(pages.getEncoding().name());
                }
            }
        } else if (chunk.isSetEncodings()) {
            // The footer's list includes the encodings of levels and dictionaries.
            chunk.getEncodings().stream()
                    .filter(encoding -> encoding != null)
                    .forEach(encoding -> encodings.add(encoding.name()));
        }
    }
}
