package io.tempo.core.index.file;

import java.io.IOException;

/**
 * Where a page is in an index file.
 *
 * @param length bytes in the file
 * @param rawLength bytes of its content; greater than {@code length} if it is compressed
 * @param checksum CRC-32C of the bytes in the file
 */
public record IndexPage(long offset, int length, int rawLength, int checksum) {

    /** The offset after its last byte. */
    public long end() {
        return offset + length;
    }

    /** Writes the location, relative to the end of the page that is listed before it. */
    public void write(PageOutput out, long previousEnd) {
        out.writeZigzag(offset - previousEnd);
        out.writeVarint(length);
        out.writeVarint(rawLength - length);
        out.writeInt(checksum);
    }

    /**
     * Reads what {@link #write} wrote.
     *
     * @throws IOException if the page would end after {@code maxEnd}
     */
    public static IndexPage read(PageInput in, long previousEnd, long maxEnd) throws IOException {
        long offset = previousEnd + in.readZigzag();
        int length = in.readVarint(IndexHeader.MAX_PAGE_BYTES);
        int rawLength = length + in.readVarint(IndexHeader.MAX_PAGE_BYTES - length);
        if (offset < 0 || offset > maxEnd - length) {
            throw new IOException("a page at offset " + offset + " is outside of the file");
        }
        return new IndexPage(offset, length, rawLength, in.readInt());
    }
}
