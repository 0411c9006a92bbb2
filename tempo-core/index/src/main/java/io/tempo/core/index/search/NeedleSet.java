package io.tempo.core.index.search;

import io.tempo.core.index.file.IndexFile;
import io.tempo.core.index.file.IndexWriter;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/**
 * The needles of a file. They are divided into a power of two of pages by the upper bits of their
 * hashes, so a look-up reads one page and needs no directory.
 */
final class NeedleSet {
    static final String PART = "needles.1";

    private static final int PAGE_NEEDLES = 8192;

    /** Beyond this the pages grow, so that the head stays small. */
    private static final int MAX_PAGE_BITS = 14;

    private NeedleSet() {}

    /**
     * Merges runs into pages.
     *
     * @param count how many needles they have together
     */
    static void write(List<NeedleRun> runs, long count, IndexWriter out) throws IOException {
        int pageBits = Math.min(MAX_PAGE_BITS, NeedleList.bitLength(count / PAGE_NEEDLES));
        NeedleList needles = new NeedleList();
        for (long page = 1; page <= 1 << pageBits; page++) {
            long bound = Needles.of(page << (Needles.HASH_BITS - pageBits), 0, 0);
            needles.truncate(0);
            for (NeedleRun run : runs) {
                run.takeBelow(bound, needles);
            }
            if (runs.size() > 1) {
                needles.sortDistinct(0);
            }
            out.rawPage(PART, NeedlePage.encode(needles, 0, needles.size()));
        }
    }

    /** The needles with a hash. */
    static List<Long> find(IndexFile file, long hash) throws IOException {
        int number = (int) ((hash * file.pageCount(PART)) >>> Needles.HASH_BITS);
        NeedlePage page =
                new NeedlePage(
                        file.decoded(
                                        PART,
                                        number,
                                        NeedlePage.Encoded.class,
                                        NeedlePage.Encoded::new)
                                .bytes());
        List<Long> found = new ArrayList<>();
        for (long needle = page.next(); Needles.hashOf(needle) <= hash; needle = page.next()) {
            if (Needles.hashOf(needle) == hash) {
                found.add(needle);
            }
        }
        return found;
    }
}
