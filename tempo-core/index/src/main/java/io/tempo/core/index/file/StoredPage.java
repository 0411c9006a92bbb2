package io.tempo.core.index.file;

import com.github.luben.zstd.Zstd;
import com.github.luben.zstd.ZstdException;

import java.io.IOException;
import java.nio.ByteBuffer;

/**
 * A page as it is in an index file. Immutable.
 *
 * @param bytes on the heap, from position 0; one zstd frame if they are fewer than {@code
 *     rawLength}
 */
public record StoredPage(ByteBuffer bytes, int rawLength) implements Cacheable {

    /** A page without content. */
    public static final StoredPage EMPTY = raw(new byte[0]);

    private static final int ZSTD_LEVEL = 1;

    /** Compresses content if that makes it smaller. */
    public static StoredPage of(byte[] content) {
        if (content.length == 0) {
            return EMPTY;
        }
        byte[] compressed = Zstd.compress(content, ZSTD_LEVEL);
        return compressed.length < content.length
                ? new StoredPage(ByteBuffer.wrap(compressed), content.length)
                : raw(content);
    }

    /** Creates an uncompressed page. */
    public static StoredPage raw(byte[] content) {
        return new StoredPage(ByteBuffer.wrap(content), content.length);
    }

    /** Returns a copy of this page in an array of its own. */
    StoredPage copy() {
        byte[] own = new byte[length()];
        bytes.get(0, own);
        return new StoredPage(ByteBuffer.wrap(own), rawLength);
    }

    @Override
    public long memoryBytes() {
        return length();
    }

    /** Returns the page's length in the file. */
    public int length() {
        return bytes.limit();
    }

    /**
     * The content, in a new array.
     *
     * @throws IOException if it cannot be decompressed
     */
    public byte[] content() throws IOException {
        byte[] content = new byte[rawLength];
        if (rawLength == length()) {
            bytes.get(0, content);
            return content;
        }
        try {
            long found =
                    Zstd.decompressByteArray(
                            content, 0, rawLength, bytes.array(), bytes.arrayOffset(), length());
            if (found != rawLength) {
                throw new IOException(
                        "a page decompresses to an unexpected size of " + found + " bytes");
            }
            return content;
        } catch (ZstdException e) {
            throw new IOException(e.getMessage(), e);
        }
    }
}
