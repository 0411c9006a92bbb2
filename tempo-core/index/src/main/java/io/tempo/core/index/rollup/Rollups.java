package io.tempo.core.index.rollup;

import com.google.common.collect.Maps;

import io.tempo.core.index.file.IndexFile;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Rollups that lie side by side in a file: those of its members, or their {@link Sums}.
 * Thread-safe.
 *
 * @param directories the part with a {@link Directory} for each rollup
 * @param sections the part that has, for each {@link RollupSection}, a page for each rollup
 * @param order the place of each section in that part
 */
record Rollups(
        IndexFile file,
        String directories,
        String sections,
        Map<RollupSection, Integer> order,
        int count) {

    /** A bucket sends about this much in the time that one more read takes. */
    static final int BYTES_WORTH_A_READ = 512 << 10;

    /** A read ends with the page that takes it beyond this. */
    static final int READ_BYTES = 4 << 20;

    /** The wanted pages of a group are scattered, and a query reads dozens of groups at a time. */
    private static final int MAX_GAP_IN_GROUP = 96 << 10;

    /** Larger reads would push everything else out of the cache. */
    private static final int MAX_CACHED_BYTES = 2 << 20;

    private static final Map<RollupSection, Integer> MEMBERS_ORDER =
            Maps.toMap(RollupSection.ALL, RollupSection.ALL::indexOf);

    static Rollups ofMembers(IndexFile file) {
        return new Rollups(
                file,
                RollupPart.DIRECTORIES,
                RollupPart.SECTIONS,
                MEMBERS_ORDER,
                file.members().size());
    }

    /** The number of a page of {@link #sections}; -1 if the file has none for the section. */
    int page(int rollup, RollupSection section) {
        int number = order.getOrDefault(section, -1);
        int page = number * count + rollup;
        return number < 0 || page >= file.pageCount(sections) ? -1 : page;
    }

    /** The stored bytes of a section; 0 if it was left out. */
    int bytes(int rollup, RollupSection section) {
        int page = page(rollup, section);
        return page < 0 ? 0 : file.pageBytes(sections, page);
    }

    /** Whether a rollup was not left out. */
    boolean has(int rollup) {
        return file.pageCount(directories) == count && file.pageBytes(directories, rollup) > 0;
    }

    Directory directory(int rollup) throws IOException {
        return file.decoded(directories, rollup, Directory.class, Directory::decode);
    }

    /** Caches the pages of some directories, with few reads. */
    void prefetchDirectories(BitSet rollups) throws IOException {
        for (int from = rollups.nextSetBit(0); from >= 0; ) {
            int to = endOfRead(directories, rollups, from);
            file.prefetch(directories, from, to);
            from = rollups.nextSetBit(to);
        }
    }

    /** Some pages of {@link #sections} by their numbers; those near each other share a read. */
    Map<Integer, ByteBuffer> read(BitSet wanted, boolean mayCache) throws IOException {
        Map<Integer, ByteBuffer> pages = new HashMap<>();
        for (int from = wanted.nextSetBit(0); from >= 0; ) {
            int to = endOfRead(sections, wanted, from);
            List<ByteBuffer> uncached = null;
            if (mayCache && file.bytes(sections, from, to) <= MAX_CACHED_BYTES) {
                file.prefetch(sections, from, to);
            } else {
                uncached = file.pages(sections, from, to);
            }
            for (int p = from; p >= 0 && p < to; p = wanted.nextSetBit(p + 1)) {
                pages.put(p, uncached == null ? file.page(sections, p) : uncached.get(p - from));
            }
            from = wanted.nextSetBit(to);
        }
        return pages;
    }

    private int endOfRead(String part, BitSet wanted, int from) {
        int maxGap = Sums.areIn(file) ? MAX_GAP_IN_GROUP : BYTES_WORTH_A_READ;
        int to = from + 1;
        int next = wanted.nextSetBit(to);
        while (next >= 0
                && file.bytes(part, to, next) <= maxGap
                && file.bytes(part, from, next) <= READ_BYTES) {
            to = next + 1;
            next = wanted.nextSetBit(to);
        }
        return to;
    }
}
