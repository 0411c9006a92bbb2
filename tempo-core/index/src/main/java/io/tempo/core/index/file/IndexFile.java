package io.tempo.core.index.file;

import io.tempo.core.block.BlockMeta;
import io.tempo.core.parquet.RangeReader;

import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;

/**
 * An open index file: that of one block, or a day file. It holds the head and the last bytes of the
 * file; pages that lie there cost no further read. Thread-safe.
 *
 * <p>The row groups of all members are numbered consecutively. Methods that read throw {@link
 * IOException}, naming the file, if it is missing or damaged.
 */
public final class IndexFile implements Cacheable {
    /** Bytes at the end of a file that are read when it is opened. */
    public static final int TAIL_BYTES = 64 << 10;

    /** The most row groups of all members together. */
    public static final int MAX_ROW_GROUPS = 1 << 16;

    private static final int MEMBER_BYTES = 160;

    private final String key;
    private final RangeReader reader;
    private final IndexCache cache;
    private final ByteBuffer tail;
    private final IndexHeader head;
    private final int headChecksum;
    private final boolean isOutdated;
    private final Map<UUID, Integer> memberNumbers = new HashMap<>();

    /**
     * A block that the file describes.
     *
     * @param dataBytes the block's {@link BlockMeta#size} when it was indexed
     * @param traces its {@link BlockMeta#totalObjects}
     * @param firstRowGroup the number that its row group 0 has in this file
     */
    public record Member(
            UUID block, long dataBytes, long traces, int firstRowGroup, int rowGroups) {
        /** The number after that of its last row group. */
        public int endRowGroup() {
            return firstRowGroup + rowGroups;
        }
    }

    /** Turns the content of a page into an immutable value. */
    @FunctionalInterface
    public interface PageDecoder<T> {
        T decode(ByteBuffer page) throws IOException;
    }

    /** The content of a page in the cache. */
    private record Content(ByteBuffer bytes) implements Cacheable {
        @Override
        public long memoryBytes() {
            return bytes.capacity();
        }
    }

    /** The checksum tells a rewritten file from its predecessor. */
    private record PageKey(int headChecksum, String part, int page, Class<?> type) {}

    /** The cache key of a page that the head does not list. */
    private record PageLocationKey(int headChecksum, IndexPage page) {}

    private IndexFile(
            String key,
            RangeReader reader,
            IndexCache cache,
            ByteBuffer tail,
            IndexHeader head,
            int headChecksum,
            boolean isOutdated) {
        this.isOutdated = isOutdated;
        this.key = key;
        this.reader = reader;
        this.cache = cache;
        this.tail = tail;
        this.head = head;
        this.headChecksum = headChecksum;
        for (int i = 0; i < head.members().size(); i++) {
            memberNumbers.put(head.members().get(i).block(), i);
        }
    }

    /** Reads the head, with one read unless the head is larger than {@link #TAIL_BYTES}. */
    public static IndexFile open(String key, RangeReader reader, IndexCache cache)
            throws IOException {
        return open(key, reader, cache, TAIL_BYTES);
    }

    /** Opens a file with a custom length of the first read. */
    public static IndexFile open(String key, RangeReader reader, IndexCache cache, int tailBytes)
            throws IOException {
        long size = reader.size();
        if (size < IndexHeader.TRAILER_BYTES) {
            throw new DamagedIndexException(key, "it has only " + size + " bytes");
        }
        int tailLength = (int) Math.min(size, tailBytes);
        ByteBuffer tail = read(key, reader, size - tailLength, tailLength);
        int trailerAt = tailLength - IndexHeader.TRAILER_BYTES;
        PageInput trailer = new PageInput(tail.slice(trailerAt, IndexHeader.TRAILER_BYTES));
        int length = trailer.readInt();
        int checksum = trailer.readInt();
        int version = trailer.readInt();
        if (trailer.readInt() != IndexHeader.MAGIC) {
            throw new DamagedIndexException(key, "it does not end with TIDX");
        }
        if (version != IndexHeader.VERSION) {
            throw new IndexVersionException(key, version);
        }
        long offset = size - IndexHeader.TRAILER_BYTES - length;
        if (length < 0 || length > IndexHeader.MAX_PAGE_BYTES || offset < 0) {
            throw new DamagedIndexException(key, "its head cannot have " + length + " bytes");
        }
        if (length > trailerAt) {
            // The small pages that most queries need lie just before the head.
            long start = Math.max(0, offset - tailBytes);
            tail = read(key, reader, start, (int) (size - start));
            trailerAt = tail.limit() - IndexHeader.TRAILER_BYTES;
        }
        ByteBuffer bytes = tail.slice(trailerAt - length, length);
        if (IndexHeader.checksum(bytes) != checksum) {
            throw new DamagedIndexException(key, "the checksum of its head is wrong");
        }
        try {
            IndexHeader head = IndexHeader.decode(new PageInput(bytes), offset);
            return new IndexFile(key, reader, cache, tail, head, checksum, false);
        } catch (IOException e) {
            throw new DamagedIndexException(key, "head: " + e.getMessage());
        }
    }

    private static ByteBuffer read(String key, RangeReader reader, long offset, int length)
            throws IOException {
        try {
            return reader.read(offset, length);
        } catch (EOFException e) {
            throw new DamagedIndexException(key, "it is shorter than " + reader.size() + " bytes");
        }
    }

    /** Returns this file as one to be made again, without the parts whose names have a prefix. */
    public IndexFile outdated(List<String> prefixes) {
        Map<String, List<IndexPage>> parts = new HashMap<>(head.parts());
        parts.keySet().removeIf(name -> prefixes.stream().anyMatch(name::startsWith));
        return new IndexFile(
                key, reader, cache, tail, new IndexHeader(members(), parts), headChecksum, true);
    }

    /** Whether it is the result of {@link #outdated}. */
    public boolean isOutdated() {
        return isOutdated;
    }

    /** The key of the file in the store. */
    public String key() {
        return key;
    }

    /** Returns the file's size when it was opened. */
    public long size() {
        return reader.size();
    }

    /** Whether another file has the same head, which has the checksums of all pages. */
    public boolean hasHeadOf(IndexFile other) {
        return headChecksum == other.headChecksum;
    }

    /** The blocks that the file was made from. Some may not be live any more. */
    public List<Member> members() {
        return head.members();
    }

    /**
     * Returns a block's number among the members; -1 if it is not a member, or has changed since.
     */
    public int memberOf(BlockMeta meta) {
        Integer number = memberNumbers.get(meta.blockId());
        if (number == null) {
            return -1;
        }
        Member member = members().get(number);
        return member.dataBytes == meta.size() && member.traces == meta.totalObjects()
                ? number
                : -1;
    }

    /** Row groups of all members. */
    public int rowGroups() {
        return members().isEmpty() ? 0 : members().getLast().endRowGroup();
    }

    /** How many pages a part has; 0 if it was left out. */
    public int pageCount(String part) {
        return head.parts().getOrDefault(part, List.of()).size();
    }

    /** The content of a page, little-endian. It is not added to the cache. */
    public ByteBuffer page(String part, int page) throws IOException {
        Content kept = cache.find(key, pageKey(part, page, Content.class), Content.class);
        return kept != null
                ? kept.bytes.duplicate().order(ByteOrder.LITTLE_ENDIAN)
                : pages(part, page, page + 1).getFirst();
    }

    /** The contents of the pages from one to before another, with at most one read. */
    public List<ByteBuffer> pages(String part, int from, int to) throws IOException {
        List<ByteBuffer> contents = new ArrayList<>();
        for (StoredPage page : stored(part, from, to)) {
            contents.add(content(part, from + contents.size(), page));
        }
        return contents;
    }

    /** The bytes that a page takes in the file. */
    public int pageBytes(String part, int page) {
        return head.parts().get(part).get(page).length();
    }

    /** The bytes that the pages from one to before another take in the file. */
    public long bytes(String part, int from, int to) {
        long bytes = 0;
        for (int page = from; page < to; page++) {
            bytes += pageBytes(part, page);
        }
        return bytes;
    }

    private List<StoredPage> stored(String part, int from, int to) throws IOException {
        if (from >= to) {
            return List.of();
        }
        if (from < 0 || to > pageCount(part)) {
            throw damaged(part, to - 1, "the part has " + pageCount(part) + " pages");
        }
        return fetch(part, head.parts().get(part).subList(from, to));
    }

    /**
     * Reads one or more pages of a part, and all between them, with one read; checks their
     * checksums.
     */
    public List<StoredPage> fetch(String part, List<IndexPage> pages) throws IOException {
        long start = pages.stream().mapToLong(IndexPage::offset).min().orElseThrow();
        long end = pages.stream().mapToLong(IndexPage::end).max().orElseThrow();
        ByteBuffer bytes = range(start, Math.toIntExact(end - start));
        List<StoredPage> checked = new ArrayList<>(pages.size());
        for (IndexPage page : pages) {
            ByteBuffer stored = bytes.slice((int) (page.offset() - start), page.length());
            if (IndexHeader.checksum(stored) != page.checksum()) {
                throw new DamagedIndexException(
                        key,
                        "page of %s at offset %d: the checksum is wrong"
                                .formatted(part, page.offset()));
            }
            checked.add(new StoredPage(stored, page.rawLength()));
        }
        return checked;
    }

    /** A page that {@link #keep} has cached; null if it is not there. */
    public StoredPage kept(IndexPage page) {
        return cache.find(key, new PageLocationKey(headChecksum, page), StoredPage.class);
    }

    /** Caches a copy of a page that was {@linkplain #fetch fetched}. */
    public void keep(IndexPage page, StoredPage stored) throws IOException {
        cache.get(key, new PageLocationKey(headChecksum, page), StoredPage.class, stored::copy);
    }

    /** Decodes a page, and caches the result under its type. */
    public <T extends Cacheable> T decoded(
            String part, int page, Class<T> type, PageDecoder<T> decoder) throws IOException {
        return cache.get(key, pageKey(part, page, type), type, () -> decode(part, page, decoder));
    }

    /** Decodes a page without using the cache. */
    public <T> T decode(String part, int page, PageDecoder<T> decoder) throws IOException {
        ByteBuffer content = page(part, page);
        try {
            return decoder.decode(content);
        } catch (IOException e) {
            throw damaged(part, page, e.getMessage());
        }
    }

    /** Reads those pages of a range that are not cached yet with one read, and caches them. */
    public void prefetch(String part, int from, int to) throws IOException {
        int first = from;
        int end = to;
        while (first < end && isCached(part, first)) {
            first++;
        }
        while (first < end && isCached(part, end - 1)) {
            end--;
        }
        for (ByteBuffer content : pages(part, first, end)) {
            cache.get(
                    key,
                    pageKey(part, first++, Content.class),
                    Content.class,
                    () -> new Content(content));
        }
    }

    private boolean isCached(String part, int page) {
        return cache.find(key, pageKey(part, page, Content.class), Content.class) != null;
    }

    /** The error for a page whose content is not what its part expects. */
    public IOException damaged(String part, int page, String problem) {
        return new DamagedIndexException(key, "page " + page + " of " + part + ": " + problem);
    }

    @Override
    public long memoryBytes() {
        long pages = head.parts().values().stream().mapToLong(List::size).sum();
        return tail.capacity()
                + (long) MEMBER_BYTES * members().size()
                + PageList.PAGE_BYTES * pages;
    }

    private PageKey pageKey(String part, int page, Class<?> type) {
        return new PageKey(headChecksum, part, page, type);
    }

    private ByteBuffer range(long offset, int length) throws IOException {
        long inTail = offset - (reader.size() - tail.limit());
        return inTail >= 0 ? tail.slice((int) inTail, length) : read(key, reader, offset, length);
    }

    private ByteBuffer content(String part, int number, StoredPage page) throws IOException {
        try {
            return ByteBuffer.wrap(page.content()).order(ByteOrder.LITTLE_ENDIAN);
        } catch (IOException e) {
            throw damaged(part, number, e.getMessage());
        }
    }
}
