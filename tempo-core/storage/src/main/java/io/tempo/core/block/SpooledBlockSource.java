package io.tempo.core.block;

import io.tempo.core.files.FileFailure;
import io.tempo.core.parquet.RangeReader;
import io.tempo.core.tasks.RateLimitedLogger;

import java.io.Closeable;
import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Arrays;

/**
 * Buffers a block in a temporary file, for work that reads all of it. A merge requests thousands of
 * small ranges in sequence, and would mostly wait for a bucket. So the data is fetched in large
 * segments, of which the latest are kept in the file. Without room for that file, ranges are read
 * directly. Thread-safe.
 */
public final class SpooledBlockSource implements BlockSource, Closeable {

    private static final int SEGMENT_BYTES = 4 << 20;

    /** The segments that the file holds, enough for two row groups of the default size. */
    private static final int SLOTS = 48;

    private static final RateLimitedLogger WARNINGS =
            new RateLimitedLogger(SpooledBlockSource.class);

    private final BlockSource source;
    private final Runnable beforeRead;
    private final RangeReader stored;
    private final Path folder;
    private final int segmentBytes;

    /** The segment in each slot of the file; segment {@code n} goes to slot {@code n % SLOTS}. */
    private final long[] segments = new long[SLOTS];

    private FileChannel file;
    private boolean hasFailed;

    /**
     * Spools into Java's temporary folder, up to 192 MiB. A block on a local disk is read in place.
     *
     * @param beforeRead is called for each read of the data, which it may delay or end
     */
    public SpooledBlockSource(BlockSource source, Runnable beforeRead) {
        this(source, beforeRead, Path.of(System.getProperty("java.io.tmpdir")), SEGMENT_BYTES);
    }

    SpooledBlockSource(BlockSource source, Runnable beforeRead, Path folder, int segmentBytes) {
        this.source = source;
        this.beforeRead = beforeRead;
        this.stored = source.data();
        this.folder = folder;
        this.segmentBytes = segmentBytes;
        Arrays.fill(segments, -1);
    }

    @Override
    public RangeReader data() {
        return new RangeReader() {
            @Override
            public long size() {
                return stored.size();
            }

            @Override
            public ByteBuffer read(long offset, int length) throws IOException {
                beforeRead.run();
                return stored.readsSideBySide()
                        ? range(offset, length)
                        : stored.read(offset, length);
            }

            @Override
            public int bytesWorthARead() {
                return stored.readsSideBySide()
                        ? RangeReader.super.bytesWorthARead()
                        : stored.bytesWorthARead();
            }
        };
    }

    private synchronized ByteBuffer range(long offset, int length) throws IOException {
        if (offset < 0 || offset > stored.size() - length) {
            return stored.read(offset, length); // for its error
        }
        ByteBuffer range = ByteBuffer.allocate(length);
        while (!hasFailed && range.position() < length) {
            copy(offset + range.position(), range);
        }
        return hasFailed ? stored.read(offset, length) : range.flip();
    }

    /** Appends some of the bytes from an offset on. */
    private void copy(long offset, ByteBuffer range) throws IOException {
        long segment = offset / segmentBytes;
        long start = segment * segmentBytes;
        int slot = (int) (segment % SLOTS);
        long slotStart = (long) slot * segmentBytes;
        ByteBuffer missing =
                segments[slot] == segment
                        ? ByteBuffer.allocate(0)
                        : stored.read(start, (int) Math.min(segmentBytes, stored.size() - start));
        try {
            if (file == null) {
                file =
                        FileChannel.open(
                                Files.createTempFile(folder, "tempo-block", null),
                                StandardOpenOption.READ,
                                StandardOpenOption.WRITE,
                                StandardOpenOption.DELETE_ON_CLOSE);
            }
            while (missing.hasRemaining()) {
                file.write(missing, slotStart + missing.position());
            }
            segments[slot] = segment;
            range.limit(
                    (int)
                            Math.min(
                                    range.capacity(),
                                    range.position() + start + segmentBytes - offset));
            if (file.read(range, slotStart + offset - start) < 0) {
                throw new EOFException("it was truncated");
            }
        } catch (ClosedChannelException interrupted) {
            throw interrupted;
        } catch (IOException e) {
            hasFailed = true;
            close();
            WARNINGS.warn(
                    folder,
                    "Cannot use a temporary file in {}, so compaction and indexing are slow; free"
                            + " space there, or set -Djava.io.tmpdir: {}",
                    folder,
                    FileFailure.describe(e));
        }
    }

    @Override
    public byte[] object(String name) throws IOException {
        return source.object(name);
    }

    /** Deletes the temporary file. */
    @Override
    public synchronized void close() throws IOException {
        if (file != null) {
            file.close();
        }
    }
}
