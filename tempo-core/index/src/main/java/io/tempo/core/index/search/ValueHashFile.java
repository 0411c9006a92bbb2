package io.tempo.core.index.search;

import static java.nio.file.StandardOpenOption.DELETE_ON_CLOSE;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.WRITE;

import java.io.Closeable;
import java.io.EOFException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.util.List;

/**
 * Keeps sorted runs of value hashes in a temporary file, at about two bytes each, so that building
 * an index takes the same heap whatever the size of its block. The file is deleted when it is
 * closed or the process ends. Not thread-safe.
 */
final class ValueHashFile implements Closeable {

    /**
     * The value hashes in one page. Pages are small because a merge holds one page of each run in
     * memory.
     */
    private static final int PAGE_VALUE_HASHES = 2048;

    /**
     * The size of the write buffer. The value hashes of a small block fit into it, and need no
     * file.
     */
    private static final int BUFFER_BYTES = 1 << 18;

    private final ByteBuffer buffer = ByteBuffer.allocate(BUFFER_BYTES);

    /** Null until the buffer is full for the first time. */
    private FileChannel file;

    private long fileBytes;

    /** The range of bytes with the pages of one sorted run. Each page is preceded by its length. */
    record Run(long from, long to, int valueHashes) {}

    /** Writes the value hashes of a sorted list as a new run, and empties the list. */
    Run append(ValueHashList valueHashes) {
        long from = size();
        int count = valueHashes.size();
        for (int first = 0; first < count; first += PAGE_VALUE_HASHES) {
            byte[] page =
                    ValueHashPage.encode(
                            valueHashes, first, Math.min(count, first + PAGE_VALUE_HASHES));
            if (buffer.remaining() < Integer.BYTES + page.length) {
                flush();
            }
            buffer.putInt(page.length).put(page);
        }
        valueHashes.truncate(0);
        return new Run(from, size(), count);
    }

    private long size() {
        return fileBytes + buffer.position();
    }

    private void flush() {
        try {
            if (file == null) {
                file =
                        FileChannel.open(
                                Files.createTempFile("tempo-needles-", ""),
                                READ,
                                WRITE,
                                DELETE_ON_CLOSE);
            }
            for (buffer.flip(); buffer.hasRemaining(); ) {
                fileBytes += file.write(buffer, fileBytes);
            }
            buffer.clear();
        } catch (IOException e) {
            throw new UncheckedIOException(
                    new IOException(
                            "cannot write to the temporary folder (java.io.tmpdir): " + e, e));
        }
    }

    ValueHashRun open(Run run) {
        return ValueHashRun.of(
                new ValueHashRun.Pages() {
                    private long next = run.from;

                    @Override
                    public List<ByteBuffer> next() throws IOException {
                        if (next == run.to) {
                            return List.of();
                        }
                        ByteBuffer page =
                                read(next + Integer.BYTES, read(next, Integer.BYTES).getInt());
                        next += Integer.BYTES + page.limit();
                        return List.of(page);
                    }
                });
    }

    private ByteBuffer read(long offset, int length) throws IOException {
        ByteBuffer bytes = ByteBuffer.allocate(length);
        if (offset >= fileBytes) {
            bytes.put(buffer.array(), (int) (offset - fileBytes), length);
        }
        while (bytes.hasRemaining()) {
            if (file.read(bytes, offset + bytes.position()) < 0) {
                throw new EOFException("the temporary file of an index ends early");
            }
        }
        return bytes.flip();
    }

    /** Forgets all runs. */
    void clear() {
        buffer.clear();
        fileBytes = 0;
    }

    @Override
    public void close() throws IOException {
        if (file != null) {
            file.close();
        }
    }
}
