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
 * Reads the rollups in an index file: either those of its blocks, or their {@link SummedRollups}.
 * Thread-safe.
 *
 * @param directories the name of the part with a {@link RollupDirectory} for each rollup
 * @param sections the name of the part with a page for each {@link RollupSection} and rollup
 * @param order the position of each section in that part
 */
record RollupReader(
        IndexFile file,
        String directories,
        String sections,
        Map<RollupSection, Integer> order,
        int count) {

    /** An object store transfers about this many bytes in the latency of one request. */
    static final int BYTES_WORTH_A_READ = 512 << 10;

    /** A read takes no more pages once it exceeds this size. */
    static final int READ_BYTES = 4 << 20;

    /**
     * The largest gap to read through in a group of large blocks. It is small because the wanted
     * pages are scattered, and a query reads dozens of groups at once.
     */
    private static final int MAX_GAP_IN_GROUP = 96 << 10;

    /** The largest read that is cached. Larger ones would evict everything else. */
    private static final int MAX_CACHED_BYTES = 2 << 20;

    private static final Map<RollupSection, Integer> MEMBERS_ORDER =
            Maps.toMap(RollupSection.ALL, RollupSection.ALL::indexOf);

    static RollupReader ofMembers(IndexFile file) {
        return new RollupReader(
                file,
                RollupPart.DIRECTORIES,
                RollupPart.SECTIONS,
                MEMBERS_ORDER,
                file.members().size());
    }

    /** Returns a section's page number in {@link #sections}; -1 if the file has no such page. */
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

    /** Whether the file stores this rollup. */
    boolean has(int rollup) {
        return file.pageCount(directories) == count && file.pageBytes(directories, rollup) > 0;
    }

    RollupDirectory directory(int rollup) throws IOException {
        return file.decoded(directories, rollup, RollupDirectory.class, RollupDirectory::decode);
    }

    /** Loads the directories of the given rollups into the cache, coalescing nearby reads. */
    void prefetchDirectories(BitSet rollups) throws IOException {
        for (int from = rollups.nextSetBit(0); from >= 0; ) {
            int to = endOfRead(directories, rollups, from);
            file.prefetch(directories, from, to);
            from = rollups.nextSetBit(to);
        }
    }

    /**
     * Reads the wanted pages of {@link #sections}, coalescing nearby reads. The result is keyed by
     * page number.
     */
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
        int maxGap = SummedRollups.areIn(file) ? MAX_GAP_IN_GROUP : BYTES_WORTH_A_READ;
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
