package io.tempo.core.index.search;

import io.tempo.core.index.file.DamagedIndexException;
import io.tempo.core.index.file.IndexFile;
import io.tempo.core.storage.Concurrently;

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

    private static final int CONCURRENT_READS = 16;

    private final Pages pages;
    private final int firstRowGroup;
    private final Function<IOException, IOException> damaged;
    private final Queue<ByteBuffer> unread = new ArrayDeque<>();
    private ValueHashPage page;

    /** Whether its pages come from an object store, and some are left there. */
    private boolean readsAhead;

    private int lastReadPages;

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
        ValueHashRun run =
                new ValueHashRun(
                        pages,
                        firstRowGroup,
                        e -> new DamagedIndexException(file.key(), e.getMessage()));
        run.readsAhead = true;
        return run;
    }

    /**
     * If a run over a file is about to need pages, reads them in parallel with those of all runs
     * that have used up half of theirs. A merge then waits for the store far less often than it
     * reads. A run holds up to one and a half times its {@code readBytes}.
     */
    static void readAhead(List<ValueHashRun> runs) throws IOException {
        if (runs.stream().anyMatch(run -> run.readsAhead && run.unread.isEmpty())) {
            Concurrently.forEach(
                    runs.stream()
                            .filter(run ->
                                    run.readsAhead && run.unread.size() <= run.lastReadPages / 2)
                            .toList(),
                    CONCURRENT_READS,
                    run -> {
                        List<ByteBuffer> more = run.pages.next();
                        run.unread.addAll(more);
                        run.lastReadPages = more.size();
                        run.readsAhead = !more.isEmpty();
                    });
        }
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
