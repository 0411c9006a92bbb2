package io.tempo.core.index.search;

import io.tempo.core.index.file.IndexFile;
import io.tempo.core.index.file.IndexWriter;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/**
 * Writes and searches the value index of a file. The upper n bits of a hash select one of 2^n
 * pages, so a look-up reads one page and needs no directory.
 */
final class ValueHashSet {
    static final String PART = "needles.1";

    private static final int PAGE_VALUE_HASHES = 8192;

    /**
     * A file has at most 2 to this power of pages. Beyond that the pages grow, so that the file's
     * head stays small.
     */
    private static final int MAX_PAGE_BITS = 12;

    private ValueHashSet() {}

    /**
     * Merges sorted runs into the pages of the value index.
     *
     * @param count how many value hashes the runs have together
     */
    static void write(List<ValueHashRun> runs, long count, IndexWriter out) throws IOException {
        int pageBits = Math.min(MAX_PAGE_BITS, ValueHashList.bitLength(count / PAGE_VALUE_HASHES));
        ValueHashList valueHashes = new ValueHashList();
        for (long page = 1; page <= 1 << pageBits; page++) {
            long bound = ValueIndex.of(page << (ValueIndex.HASH_BITS - pageBits), 0, 0);
            valueHashes.truncate(0);
            ValueHashRun.readAhead(runs);
            for (ValueHashRun run : runs) {
                run.takeBelow(bound, valueHashes);
            }
            if (runs.size() > 1) {
                valueHashes.sortDistinct(0);
            }
            out.rawPage(PART, ValueHashPage.encode(valueHashes, 0, valueHashes.size()));
        }
    }

    /** All entries of a file's value index that have this hash. */
    static List<Long> find(IndexFile file, long hash) throws IOException {
        int number = (int) ((hash * file.pageCount(PART)) >>> ValueIndex.HASH_BITS);
        ValueHashPage page =
                new ValueHashPage(
                        file.decoded(
                                        PART,
                                        number,
                                        ValueHashPage.Encoded.class,
                                        ValueHashPage.Encoded::new)
                                .bytes());
        List<Long> found = new ArrayList<>();
        for (long valueHash = page.next();
                ValueIndex.hashOf(valueHash) <= hash;
                valueHash = page.next()) {
            if (ValueIndex.hashOf(valueHash) == hash) {
                found.add(valueHash);
            }
        }
        return found;
    }
}
