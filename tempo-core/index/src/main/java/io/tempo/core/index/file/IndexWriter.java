package io.tempo.core.index.file;

import com.github.luben.zstd.Zstd;
import com.google.protobuf.ByteString;

import io.tempo.core.index.file.IndexFile.Member;
import io.tempo.core.index.file.IndexHead.Page;

import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CancellationException;
import java.util.function.BooleanSupplier;

/**
 * Writes the pages of an index file as they come, then its head. The pages of a part are numbered
 * from 0 in the order in which they are added. Not thread-safe.
 */
public final class IndexWriter {
    private static final int ZSTD_LEVEL = 3;

    private final OutputStream out;
    private final BooleanSupplier cancelled;
    private final Map<String, List<Page>> parts = new LinkedHashMap<>();
    private final List<HeldPage> held = new ArrayList<>();
    private long size;

    private record HeldPage(String part, int number, ByteString content) {}

    public IndexWriter(OutputStream out, BooleanSupplier cancelled) {
        this.out = new BufferedOutputStream(out, 1 << 16);
        this.cancelled = cancelled;
    }

    /**
     * Adds a page to a part, compressed if that makes it smaller.
     *
     * @param content at most 64 MiB
     * @return its number in the part
     * @throws CancellationException if the work was cancelled
     */
    public int page(String part, byte[] content) throws IOException {
        return add(part, write(compressed(content), content.length));
    }

    /** As {@link #page}, for content that does not compress. */
    public int rawPage(String part, byte[] content) throws IOException {
        return add(part, write(content, content.length));
    }

    /**
     * As {@link #page}, for a small page that most queries need. It is written next to the head, so
     * that the read which opens the file gets it too.
     */
    public int headPage(String part, byte[] content) {
        int number = add(part, null);
        held.add(new HeldPage(part, number, ByteString.copyFrom(content)));
        return number;
    }

    /** Writes the head and flushes; returns the size of the file. */
    public long finish(List<Member> members) throws IOException {
        for (HeldPage page : held) {
            byte[] content = page.content.toByteArray();
            parts.get(page.part).set(page.number, write(compressed(content), content.length));
        }
        byte[] head = new IndexHead(members, parts).encode();
        out.write(head);
        out.flush();
        return size + head.length;
    }

    private int add(String part, Page page) {
        List<Page> pages = parts.computeIfAbsent(part, _ -> new ArrayList<>());
        pages.add(page);
        return pages.size() - 1;
    }

    private static byte[] compressed(byte[] content) {
        byte[] compressed = Zstd.compress(content, ZSTD_LEVEL);
        return compressed.length < content.length ? compressed : content;
    }

    private Page write(byte[] stored, int rawLength) throws IOException {
        if (cancelled.getAsBoolean()) {
            throw new CancellationException("indexing was cancelled");
        }
        if (rawLength > IndexHead.MAX_PAGE_BYTES) {
            throw new IOException(
                    "an index page has %d bytes, expected at most %d"
                            .formatted(rawLength, IndexHead.MAX_PAGE_BYTES));
        }
        Page page =
                new Page(
                        size,
                        stored.length,
                        rawLength,
                        IndexHead.checksum(ByteBuffer.wrap(stored)));
        out.write(stored);
        size += stored.length;
        return page;
    }
}
