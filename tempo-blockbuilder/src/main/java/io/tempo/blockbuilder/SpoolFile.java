package io.tempo.blockbuilder;

import static java.nio.file.StandardOpenOption.DELETE_ON_CLOSE;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.WRITE;

import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;

/**
 * A temporary file for the spans of sections that do not fit into memory. It is created by the
 * first append, and no process leaves it behind. One thread appends; then any may read.
 */
final class SpoolFile implements AutoCloseable {

    /** The JDK keeps a native buffer of a transfer's size for each thread. */
    private static final int TRANSFER_BYTES = 256 << 10;

    /** The position and length of appended bytes in the file. */
    record Slice(long position, int length) {}

    /** The open file; null before the first append. */
    private FileChannel file;

    Slice append(byte[] bytes) throws IOException {
        if (file == null) {
            file =
                    FileChannel.open(
                            Files.createTempFile("tempo-section", null),
                            READ,
                            WRITE,
                            DELETE_ON_CLOSE);
        }
        Slice slice = new Slice(file.position(), bytes.length);
        for (int done = 0; done < bytes.length; ) {
            done += file.write(rest(bytes, done));
        }
        return slice;
    }

    byte[] read(Slice slice) throws IOException {
        byte[] bytes = new byte[slice.length];
        for (int done = 0; done < bytes.length; ) {
            int count = file.read(rest(bytes, done), slice.position + done);
            if (count < 0) {
                throw new EOFException("the temporary file of a section is too short");
            }
            done += count;
        }
        return bytes;
    }

    private static ByteBuffer rest(byte[] bytes, int from) {
        return ByteBuffer.wrap(bytes, from, Math.min(TRANSFER_BYTES, bytes.length - from));
    }

    @Override
    public void close() throws IOException {
        if (file != null) {
            file.close();
        }
    }
}
