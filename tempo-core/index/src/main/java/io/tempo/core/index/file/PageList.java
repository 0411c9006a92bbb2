package io.tempo.core.index.file;

import java.io.IOException;
import java.util.AbstractList;
import java.util.RandomAccess;

/**
 * The pages of a part, as a head lists them. They are kept in arrays, since the head of a day file
 * has thousands. Immutable.
 */
final class PageList extends AbstractList<IndexPage> implements RandomAccess {
    /** The heap that a page takes. */
    static final int PAGE_BYTES = Long.BYTES + 3 * Integer.BYTES;

    private final long[] offsets;
    private final int[] lengths;
    private final int[] rawLengths;
    private final int[] checksums;

    /** Reads the number of pages and their locations, none of which may end after an offset. */
    PageList(PageInput in, long pagesEnd) throws IOException {
        int count = in.readCount();
        offsets = new long[count];
        lengths = new int[count];
        rawLengths = new int[count];
        checksums = new int[count];
        long end = 0;
        for (int i = 0; i < count; i++) {
            IndexPage page = IndexPage.read(in, end, pagesEnd);
            offsets[i] = page.offset();
            lengths[i] = page.length();
            rawLengths[i] = page.rawLength();
            checksums[i] = page.checksum();
            end = page.end();
        }
    }

    @Override
    public IndexPage get(int page) {
        return new IndexPage(offsets[page], lengths[page], rawLengths[page], checksums[page]);
    }

    @Override
    public int size() {
        return offsets.length;
    }
}
