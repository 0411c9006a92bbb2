package io.tempo.core.index.file;

import com.google.common.math.LongMath;

import io.tempo.core.index.file.IndexFile.Member;

import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CancellationException;
import java.util.function.BooleanSupplier;

/**
 * Writes the pages of an index file as they come, then its head. The pages of a part are numbered
 * from 0 in the order in which they are added. Not thread-safe.
 */
public final class IndexWriter {

    private final OutputStream out;
    private final BooleanSupplier cancelled;
    private final Map<String, List<IndexPage>> parts = new LinkedHashMap<>();
    private final List<HeldPage> held = new ArrayList<>();
    private long maxBytes;
    private long size;
    private long unusedBytes;

    private record HeldPage(String part, int number, StoredPage stored) {}

    /** A writer of a file of any size. */
    public IndexWriter(OutputStream out, BooleanSupplier cancelled) {
        this(out, Long.MAX_VALUE, cancelled);
    }

    /**
     * A writer of a block's index.
     *
     * @param maxBytes of its pages and their copies in a day file; see {@link #spareBytes}
     */
    public IndexWriter(OutputStream out, long maxBytes, BooleanSupplier cancelled) {
        this.maxBytes = maxBytes;
        this.out = new BufferedOutputStream(out, 1 << 16);
        this.cancelled = cancelled;
    }

    /** Throws {@link CancellationException} if the work was cancelled, as each write does. */
    public void checkCancelled() {
        if (cancelled.getAsBoolean()) {
            throw new CancellationException("indexing was cancelled");
        }
    }

    /** The bytes that were written so far. */
    public long size() {
        return size;
    }

    /** The bytes that were written so far, and those of the pages that wait for the head. */
    public long sizeWithHeadPages() {
        return size + held.stream().mapToLong(page -> page.stored.length()).sum();
    }

    /** Offers what a part has left of its share of the current row group to a later part. */
    public void offerUnused(long bytes) {
        unusedBytes = Math.max(0, bytes);
    }

    /** The last such offer. */
    public long unusedBytes() {
        return unusedBytes;
    }

    /** The stored bytes that parts may still add; may be negative. Parts have to keep to it. */
    public long spareBytes() {
        // A day file repeats the pages that the head lists. Held pages have no place yet.
        long listedBytes =
                parts.values().stream()
                        .flatMap(List::stream)
                        .filter(Objects::nonNull)
                        .mapToLong(IndexPage::length)
                        .sum();
        long heldBytes = held.stream().mapToLong(page -> page.stored.length()).sum();
        return (maxBytes - size - listedBytes) / 2 - heldBytes;
    }

    /**
     * Adds a page to a part, compressed if that makes it smaller.
     *
     * @param content at most 64 MiB
     * @return its number in the part
     * @throws CancellationException if the work was cancelled
     */
    public int page(String part, byte[] content) throws IOException {
        return add(part, append(StoredPage.of(content)));
    }

    /** Adds a page like {@link #page}, but without compression. */
    public int rawPage(String part, byte[] content) throws IOException {
        return add(part, append(StoredPage.raw(content)));
    }

    /**
     * As {@link #page}, for a small page that most queries need. It is written next to the head, so
     * that the read which opens the file gets it too.
     */
    public int headPage(String part, byte[] content) {
        int number = add(part, null);
        held.add(new HeldPage(part, number, StoredPage.of(content)));
        return number;
    }

    /** Writes the head and flushes; returns the size of the file. */
    public long finish(List<Member> members) throws IOException {
        for (HeldPage page : held) {
            parts.get(page.part).set(page.number, append(page.stored));
        }
        byte[] head = new IndexHeader(members, parts).encode();
        out.write(head);
        out.flush();
        return size + head.length;
    }

    private int add(String part, IndexPage page) {
        List<IndexPage> pages = parts.computeIfAbsent(part, _ -> new ArrayList<>());
        pages.add(page);
        return pages.size() - 1;
    }

    /** Writes a page that the head does not list: another page has to say where it is. */
    public IndexPage append(StoredPage stored) throws IOException {
        int rawLength = stored.rawLength();
        checkCancelled();
        if (rawLength > IndexHeader.MAX_PAGE_BYTES) {
            throw new IOException(
                    "an index page has %d bytes, expected at most %d"
                            .formatted(rawLength, IndexHeader.MAX_PAGE_BYTES));
        }
        IndexPage page =
                new IndexPage(
                        size, stored.length(), rawLength, IndexHeader.checksum(stored.bytes()));
        ByteBuffer bytes = stored.bytes();
        out.write(bytes.array(), bytes.arrayOffset(), stored.length());
        size += stored.length();
        return page;
    }

    /**
     * Appends a page of a part that has its own size limit, so that {@link #spareBytes} stays the
     * same.
     */
    public IndexPage appendBeyondLimit(StoredPage stored) throws IOException {
        maxBytes = LongMath.saturatedAdd(maxBytes, stored.length());
        return append(stored);
    }

    /**
     * Adds a page as {@link #page} does, but leaves {@link #spareBytes} unchanged. This is for a
     * part that has a limit of its own and that no day file repeats.
     */
    public int pageBeyondLimit(String part, byte[] content) throws IOException {
        IndexPage page = appendBeyondLimit(StoredPage.of(content));
        maxBytes = LongMath.saturatedAdd(maxBytes, page.length());
        return add(part, page);
    }
}
