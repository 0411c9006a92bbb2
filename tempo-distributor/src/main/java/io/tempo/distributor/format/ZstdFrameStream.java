package io.tempo.distributor.format;

import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;

/**
 * The zstd frames in a file of the OpenTelemetry Collector's file exporter, without the 4-byte
 * big-endian length that precedes each. A last frame that is still being written is left out.
 */
final class ZstdFrameStream extends InputStream {

    private final InputStream file;
    private ByteBuffer frame = ByteBuffer.allocate(0);
    private boolean isCutOff;

    ZstdFrameStream(InputStream file) {
        this.file = file;
    }

    /** Whether the file has ended in a frame. */
    boolean isCutOff() {
        return isCutOff;
    }

    @Override
    public int read() throws IOException {
        return fill() ? frame.get() & 0xFF : -1;
    }

    @Override
    public int read(byte[] target, int offset, int length) throws IOException {
        if (!fill()) {
            return -1;
        }
        int count = Math.min(length, frame.remaining());
        frame.get(target, offset, count);
        return count;
    }

    private boolean fill() throws IOException {
        while (!frame.hasRemaining() && !isCutOff) {
            byte[] prefix = file.readNBytes(Integer.BYTES);
            if (prefix.length == 0) {
                return false;
            }
            int length = prefix.length == Integer.BYTES ? ByteBuffer.wrap(prefix).getInt() : -1;
            // readNBytes grows with what it reads, so a false length cannot cause a large
            // allocation.
            byte[] bytes = file.readNBytes(Math.max(0, length));
            isCutOff = bytes.length != length;
            frame = ByteBuffer.wrap(bytes);
        }
        return !isCutOff;
    }
}
