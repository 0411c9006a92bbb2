package io.tempo.core.index.search;

import io.tempo.core.index.file.DamagedIndexException;
import io.tempo.core.index.file.IndexFile;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import java.util.function.Function;

/**
 * A reader of sorted value hashes in consecutive pages, which a merge reads once from beginning to
 * end. Not thread-safe.
 */
final class ValueHashRun {
    /** Gives the next pages; none at the end. */
    @FunctionalInterface
    interface Pages {
        List<ByteBuffer> next() throws IOException;
    }

    private final Pages pages;
    private final int firstRowGroup;
    private final Function<IOException, IOException> damaged;
    private final Queue<ByteBuffer> unread = new ArrayDeque<>();
    private ValueHashPage page;

    /** The least value hash that was not taken yet; -1 before the first is read. */
    private long head = -1;

    private ValueHashRun(
            Pages pages, int firstRowGroup, Function<IOException, IOException> damaged) {
        this.pages = pages;
        this.firstRowGroup = firstRowGroup;
        this.damaged = damaged;
    }

    /** A run over pages that this process has just written. */
    static ValueHashRun of(Pages pages) {
        return new ValueHashRun(pages, 0, Function.identity());
    }

    /**
     * A run over the value index of a file.
     *
     * @param firstRowGroup is added to the row group of each value hash
     * @param readBytes about how many bytes are read at a time; at least one page is read
     */
    static ValueHashRun of(IndexFile file, int firstRowGroup, long readBytes) {
        int count = file.pageCount(ValueHashSet.PART);
        Pages pages =
                new Pages() {
                    private int next;

                    @Override
                    public List<ByteBuffer> next() throws IOException {
                        int from = next;
                        for (long bytes = 0; next < count && bytes <= readBytes; next++) {
                            bytes += file.pageBytes(ValueHashSet.PART, next);
                        }
                        return file.pages(ValueHashSet.PART, from, next);
                    }
                };
        return new ValueHashRun(
                pages, firstRowGroup, e -> new DamagedIndexException(file.key(), e.getMessage()));
    }

    /** Moves the value hashes that are less than a bound to a list. */
    void takeBelow(long bound, ValueHashList list) throws IOException {
        if (head < 0) {
            head = next();
        }
        while (head < bound) {
            list.add(head + ValueIndex.of(0, firstRowGroup, 0));
            head = next();
        }
    }

    private long next() throws IOException {
        while (true) {
            try {
                long valueHash = page == null ? ValueIndex.END : page.next();
                if (valueHash != ValueIndex.END) {
                    return valueHash;
                }
                page = unread.isEmpty() ? null : new ValueHashPage(unread.remove());
            } catch (IOException e) {
                throw damaged.apply(e);
            }
            if (page == null && !unread.addAll(pages.next())) {
                return ValueIndex.END;
            }
        }
    }
}
