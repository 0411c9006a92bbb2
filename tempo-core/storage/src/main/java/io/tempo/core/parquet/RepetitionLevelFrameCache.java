package io.tempo.core.parquet;

import com.github.luben.zstd.Zstd;

import org.apache.parquet.format.CompressionCodec;
import org.apache.parquet.format.PageType;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * Decompresses repetition levels once for all pages that begin with the same frame of zstd. {@link
 * PageWriter} gives these levels a frame of their own, and most columns of a trace share them.
 * Pages of other writers, which have one frame, are decompressed as a whole. Not thread-safe.
 */
final class RepetitionLevelFrameCache {

    /** The cache's capacity, which exceeds the number of columns of a trace. */
    private static final int MOST = 24;

    /**
     * @param frame the compressed frame
     * @param levels the frame's content, without its length prefix
     */
    private record Known(byte[] frame, byte[] levels) {

        int contentBytes() {
            return Integer.BYTES + levels.length;
        }

        boolean begins(Page page) {
            int from = page.body();
            return frame.length < page.length()
                    && contentBytes() <= page.uncompressed()
                    && Arrays.equals(
                            frame, 0, frame.length, page.bytes(), from, from + frame.length);
        }
    }

    private final List<Known> known = new ArrayList<>();

    /** Decompresses a page like {@link ChunkDecoder#body}, using a cached frame if possible. */
    ChunkDecoder.Body body(ChunkMeta chunk, Page page) throws MalformedException {
        if (chunk.codec() != CompressionCodec.ZSTD
                || page.type() != PageType.DATA_PAGE
                || chunk.leaf().maxRepetition() == 0) {
            return ChunkDecoder.body(chunk, page);
        }
        for (Known first : known) {
            if (first.begins(page)) {
                return after(first, chunk, page);
            }
        }
        ChunkDecoder.Body body = ChunkDecoder.body(chunk, page);
        if (known.size() < MOST) {
            remember(page, body.repetition());
        }
        return body;
    }

    private static ChunkDecoder.Body after(Known first, ChunkMeta chunk, Page page)
            throws MalformedException {
        byte[] rest = new byte[page.uncompressed() - first.contentBytes()];
        Decompressor.decompress(
                chunk.codec(),
                page.bytes(),
                page.body() + first.frame().length,
                page.length() - first.frame().length,
                rest,
                rest.length);
        ByteSource in = new ByteSource(rest, 0, rest.length);
        return new ChunkDecoder.Body(
                new ByteSource(first.levels(), 0, first.levels().length),
                ChunkDecoder.prefixed(in, chunk.leaf().maxDefinition()),
                () -> in);
    }

    /** Caches the frame of a page that was decompressed successfully, and is therefore valid. */
    private void remember(Page page, ByteSource levels) {
        int from = page.body();
        long content = Zstd.getFrameContentSize(page.bytes(), from, page.length());
        if (content == Integer.BYTES + (long) levels.remaining()) {
            int stored = (int) Zstd.findFrameCompressedSize(page.bytes(), from, page.length());
            known.add(
                    new Known(
                            Arrays.copyOfRange(page.bytes(), from, from + stored),
                            Arrays.copyOfRange(levels.bytes, levels.at, levels.end)));
        }
    }
}
