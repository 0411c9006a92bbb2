package io.tempo.core.parquet;

import io.tempo.core.parquet.ColumnCache.Kind;

import java.io.IOException;
import java.nio.ByteBuffer;

/**
 * Reads a small object with one request and caches it: a query needs half a dozen ranges of a file,
 * and each request would take as long as reading the whole object. Thread-safe.
 */
final class WholeFileReader implements RangeReader {

    /**
     * The fraction of the cache that a file may take; a file that filled it would be evicted and
     * read repeatedly.
     */
    private static final int LEAST_IN_CACHE = 16;

    private final RangeReader file;
    private final KeptParts kept;

    private WholeFileReader(RangeReader file, KeptParts kept) {
        this.file = file;
        this.kept = kept;
    }

    /**
     * Returns a reader that fetches the whole file with one request if the file is small enough,
     * and otherwise {@code file} itself.
     */
    static RangeReader of(RangeReader file, KeptParts kept) {
        boolean small = file.size() <= file.bytesReadWhole();
        return small && file.size() <= kept.cache().maxBytes() / LEAST_IN_CACHE
                ? new WholeFileReader(file, kept)
                : file;
    }

    @Override
    public long size() {
        return file.size();
    }

    @Override
    public ByteBuffer read(long offset, int length) throws IOException {
        if (offset < 0 || length < 0 || offset > size() - length) {
            return file.read(offset, length); // the reader throws, naming the object
        }
        return content(ReadThrottle.OPEN).slice((int) offset, length);
    }

    /** Returns the whole file. The throttle is called only if the file is not cached. */
    ByteBuffer content(ReadThrottle gate) throws IOException {
        ByteBuffer content = kept.get(Kind.FILE, 0, ByteBuffer.class);
        if (content == null) {
            content = gate.read(size(), () -> file.read(0, (int) size()));
            kept.put(Kind.FILE, 0, content, content.limit());
        }
        return content;
    }

    /** Nothing is read for them. */
    @Override
    public int bytesWorthARead() {
        return 0;
    }
}
