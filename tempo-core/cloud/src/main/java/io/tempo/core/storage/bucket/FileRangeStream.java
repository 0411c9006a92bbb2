package io.tempo.core.storage.bucket;

import java.io.BufferedInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;

/** Reads a range of an open file. Several may read the same channel at a time; none closes it. */
final class FileRangeStream extends InputStream {

    private static final int BUFFER_BYTES = 64 << 10;

    private final FileChannel file;
    private final long end;
    private long position;

    private FileRangeStream(FileChannel file, long offset, long length) {
        this.file = file;
        this.position = offset;
        this.end = offset + length;
    }

    static RequestPayload payload(FileChannel file, long offset, long length) {
        return new RequestPayload(
                length,
                () ->
                        new BufferedInputStream(
                                new FileRangeStream(file, offset, length), BUFFER_BYTES));
    }

    @Override
    public int read() throws IOException {
        byte[] one = new byte[1];
        return readNBytes(one, 0, 1) == 0 ? -1 : one[0] & 0xFF;
    }

    @Override
    public int read(byte[] bytes, int from, int count) throws IOException {
        if (position == end) {
            return count == 0 ? 0 : -1;
        }
        int wanted = (int) Math.min(Math.min(count, BUFFER_BYTES), end - position);
        int n = file.read(ByteBuffer.wrap(bytes, from, wanted), position);
        if (n < 0) {
            throw new EOFException("the file was truncated during its upload");
        }
        position += n;
        return n;
    }
}
