package io.tempo.core.parquet;

import java.util.HashMap;
import java.util.Map;
import java.util.WeakHashMap;

/**
 * Caches encoded and compressed pages of levels. Leaves below one node have the same levels, and
 * their {@link LeafData} shares the same arrays, which are the cache's keys by identity. The cache
 * lives for one row group, and keeps no array of levels alive.
 */
final class LevelCache {

    /** Levels below this size hardly change, and are too small to be compressed separately. */
    private static final int SMALL = 128;

    /** Levels of so many bytes are mostly those that all leaves without values share. */
    private static final int SHARED = 1 << 13;

    private record LevelKey(int from, int to, int width) {}

    private record CountKey(int from, int to, int level) {}

    private record CutKey(int entries, int pageEntries) {}

    /** The cached data of one array of levels. */
    private static final class Known {
        final Map<LevelKey, Page> pages = new HashMap<>();
        final Map<CountKey, Integer> counts = new HashMap<>();
        final Map<CutKey, PageCuts> cuts = new HashMap<>();
    }

    private final Map<byte[], Known> byLevels = new WeakHashMap<>();
    private final ByteSink sink = new ByteSink(1 << 12);
    private final ByteSink frame = new ByteSink(1 << 12);

    /** The encoded levels of one page. */
    static final class Page {

        /** Encoded, without a length before them. */
        final byte[] bytes;

        private byte[] compressed;

        private Page(byte[] bytes) {
            this.bytes = bytes;
        }

        /** Bytes that they take behind their length. */
        int prefixedLength() {
            return Integer.BYTES + bytes.length;
        }

        /** Whether they are large enough to be compressed by themselves. */
        boolean isLarge() {
            return bytes.length >= SMALL;
        }

        void writePrefixed(ByteSink out) {
            out.putInt(bytes.length);
            out.write(bytes, 0, bytes.length);
        }
    }

    /** The levels {@code [from, to)}, of which {@code max} is the largest possible. */
    Page page(byte[] levels, int from, int to, int max) {
        int width = LevelArrays.width(max);
        Map<LevelKey, Page> pages = known(levels).pages;
        LevelKey key = new LevelKey(from, to, width);
        Page page = pages.get(key);
        if (page == null) {
            sink.clear();
            RleEncoder.encode(levels, from, to, width, sink);
            page = new Page(sink.toArray());
            pages.put(key, page);
        }
        return page;
    }

    /** The levels of a page behind their length, as a frame of zstd. */
    byte[] compressed(Page page, Compressor compressor) {
        if (page.compressed == null) {
            sink.clear();
            page.writePrefixed(sink);
            frame.clear();
            if (sink.size >= SHARED) {
                compressor.compressThoroughly(sink.bytes, 0, sink.size, frame);
            } else {
                compressor.compress(Codec.ZSTD, sink.bytes, 0, sink.size, frame);
            }
            page.compressed = frame.toArray();
        }
        return page.compressed;
    }

    /** Returns how many of the levels {@code [from, to)} equal {@code level}. */
    int count(byte[] levels, int from, int to, int level) {
        return known(levels).counts.computeIfAbsent(
                new CountKey(from, to, level), key -> LevelArrays.count(levels, from, to, level));
    }

    PageCuts cuts(byte[] repetition, int entries, int pageEntries) {
        return known(repetition).cuts.computeIfAbsent(
                new CutKey(entries, pageEntries),
                key -> PageCuts.byEntries(repetition, entries, pageEntries));
    }

    private Known known(byte[] levels) {
        return byLevels.computeIfAbsent(levels, key -> new Known());
    }

    void clear() {
        byLevels.clear();
    }
}
