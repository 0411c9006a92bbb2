package io.tempo.core.parquet;

import io.tempo.core.regex.RequiredText;

import org.apache.parquet.format.Encoding;

import java.io.IOException;
import java.util.BitSet;
import java.util.List;

/** Looks for text in the decompressed bytes of pages, without decoding their levels or values. */
public final class PageSearch {
    /**
     * After so many pages with the text, the search is given up if they are over half of all so
     * far.
     */
    private static final int TRIAL_HITS = 32;

    private PageSearch() {}

    /**
     * The rows of the pages that may have a text, of a chunk of strings; all rows if most pages do.
     *
     * @param wantedIds the strings of the chunk's dictionary that count as the text
     */
    public static BitSet rowsWith(
            ParquetFile file, int rowGroup, int leaf, RequiredText text, BitSet wantedIds)
            throws IOException {
        ChunkMeta chunk = file.chunk(rowGroup, leaf);
        PageOffsets offsets = file.offsets(chunk);
        BitSet rows = new BitSet();
        rows.set(0, chunk.rows());
        if (offsets == null) {
            return rows;
        }
        ChunkDecoder decoder = ChunkDecoder.ofBodies(chunk);
        List<Page> pages = file.indexedPages(chunk, offsets);
        for (int i = 0, hits = 0; i < pages.size() && (hits < TRIAL_HITS || 2 * hits < i); i++) {
            try {
                if (mayHave(decoder, pages.get(i), text, wantedIds)) {
                    hits++;
                } else {
                    rows.clear(offsets.firstRow()[i], offsets.firstRow()[i + 1]);
                }
            } catch (MalformedException e) {
                throw chunk.damaged(pages.get(i).offset(), e);
            }
        }
        return rows;
    }

    private static boolean mayHave(
            ChunkDecoder decoder, Page page, RequiredText text, BitSet wantedIds)
            throws MalformedException {
        if (PartialPageDecoder.isDictionary(page)) {
            ByteSource ids = decoder.body(page).values().decompressed();
            return ids.remaining() > 0
                    && RleDecoder.hasAny(ids, ChunkDecoder.idWidth(ids), page.entries(), wantedIds);
        }
        // Only these encodings have the bytes of each string in one piece.
        if (page.encoding() != Encoding.PLAIN
                && page.encoding() != Encoding.DELTA_LENGTH_BYTE_ARRAY) {
            return true;
        }
        ByteSource values = decoder.body(page).values().decompressed();
        return text.mayMatch(values.bytes, values.at, values.end);
    }
}
