package io.tempo.metricsgen.remotewrite;

import java.io.EOFException;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.zip.CRC32C;

/**
 * A file of a queue; the package documentation describes the format. Open only while it is used, so
 * that any number of queues may exist. Not thread-safe.
 */
final class QueueSegment {

    static final String SUFFIX = ".queue";

    private static final byte[] MAGIC = "TEMPORW1".getBytes(StandardCharsets.US_ASCII);
    private static final int HEAD_BYTES = 34;
    private static final int STATE = 33;
    private static final byte WAITING = 0;
    private static final byte DONE = 1;

    private final long number;
    private final Path path;

    /** The offset after the last complete record. */
    private long end = MAGIC.length;

    /** Requests before this offset have been taken, or are done. */
    private long next = MAGIC.length;

    private long firstMillis = Long.MAX_VALUE;
    private int waitingRequests;
    private SampleCounts waiting = SampleCounts.NONE;

    /** Creates a segment, whose file is created with its first record. */
    QueueSegment(Path directory, long number) {
        this.number = number;
        this.path = directory.resolve("%016d%s".formatted(number, SUFFIX));
    }

    /** The number of a queue file; empty for other files. */
    static Optional<Long> number(Path file) {
        String name = file.getFileName().toString();
        return name.matches("\\d{16}\\" + SUFFIX)
                ? Optional.of(Long.parseLong(name.substring(0, 16)))
                : Optional.empty();
    }

    /**
     * Finds the pending requests in a file of an earlier process. An incomplete last record, and
     * all records after a damaged one, are ignored.
     *
     * @return false if the file is damaged
     */
    boolean recover() throws IOException {
        try (RandomAccessFile file = new RandomAccessFile(path.toFile(), "r")) {
            byte[] magic = new byte[MAGIC.length];
            if (file.length() < magic.length) {
                return true;
            }
            file.readFully(magic);
            if (!Arrays.equals(magic, MAGIC)) {
                return false;
            }
            while (file.length() - end >= HEAD_BYTES) {
                byte[] head = head(file, end);
                Optional<QueuedRequest> request = request(head, end);
                if (request.isEmpty()) {
                    return false;
                }
                long recordEnd = end + HEAD_BYTES + request.get().bodyLength();
                if (recordEnd > file.length()) {
                    return true;
                }
                if (head[STATE] == WAITING) {
                    count(request.get());
                }
                end = recordEnd;
            }
            return true;
        }
    }

    private void count(QueuedRequest request) {
        firstMillis = Math.min(firstMillis, request.timeMillis());
        waitingRequests++;
        waiting = waiting.plus(request.counts());
    }

    /** Bytes that a record takes. */
    static int recordBytes(int bodyLength) {
        return HEAD_BYTES + bodyLength;
    }

    /**
     * Appends a record. A failure leaves the file unchanged, except for bytes after its logical
     * end.
     */
    void append(RequestFormat format, long timeMillis, SampleCounts counts, byte[] body)
            throws IOException {
        QueuedRequest request =
                new QueuedRequest(number, end, format, timeMillis, counts, body.length, crc(body));
        ByteBuffer record = ByteBuffer.allocate(recordBytes(body.length));
        record.position(4);
        record.put((byte) format.ordinal()).putLong(timeMillis);
        record.putInt(counts.samples()).putInt(counts.histograms()).putInt(counts.exemplars());
        record.putInt(body.length).putInt(request.bodyCrc()).put(WAITING).put(body);
        record.putInt(0, headCrc(record.array()));
        try (RandomAccessFile file = new RandomAccessFile(path.toFile(), "rw")) {
            if (end == MAGIC.length) {
                file.write(MAGIC);
            }
            file.seek(end);
            file.write(record.array());
        }
        end += record.capacity();
        count(request);
    }

    /**
     * The first pending requests that have not been taken yet, all with the same timestamp.
     *
     * @throws IOException if the file cannot be read, or is damaged
     */
    List<QueuedRequest> take(int most) throws IOException {
        List<QueuedRequest> found = new ArrayList<>();
        try (RandomAccessFile file = new RandomAccessFile(path.toFile(), "r")) {
            for (long at = next; at < end && found.size() < most; ) {
                byte[] head = head(file, at);
                QueuedRequest request =
                        request(head, at)
                                .orElseThrow(() -> new IOException(path + " was modified on disk"));
                if (head[STATE] == WAITING) {
                    if (!found.isEmpty() && request.timeMillis() != found.getFirst().timeMillis()) {
                        break;
                    }
                    found.add(request);
                }
                at += recordBytes(request.bodyLength());
                next = at;
            }
        }
        return found;
    }

    /** Whether there are records that have not been scanned for pending requests. */
    boolean hasMore() {
        return next < end;
    }

    /**
     * The body of a request.
     *
     * @throws IOException if the file cannot be read, or the body is damaged
     */
    byte[] body(QueuedRequest request) throws IOException {
        byte[] body = new byte[request.bodyLength()];
        try (RandomAccessFile file = new RandomAccessFile(path.toFile(), "r")) {
            file.seek(request.offset() + HEAD_BYTES);
            file.readFully(body);
        } catch (EOFException e) {
            throw new IOException(path + " was truncated", e);
        }
        if (crc(body) != request.bodyCrc()) {
            throw new IOException(
                    "%s, record at offset %d: checksum mismatch in the body"
                            .formatted(path, request.offset()));
        }
        return body;
    }

    /** Marks a request as done. It is done in memory even if the write to the file fails. */
    void done(QueuedRequest request) throws IOException {
        waitingRequests--;
        waiting = waiting.minus(request.counts());
        if (waitingRequests > 0) {
            try (RandomAccessFile file = new RandomAccessFile(path.toFile(), "rw")) {
                file.seek(request.offset() + STATE);
                file.write(DONE);
            }
        }
    }

    void delete() throws IOException {
        Files.deleteIfExists(path);
    }

    long number() {
        return number;
    }

    /** Returns the offset at which the last complete record ends. */
    long end() {
        return end;
    }

    /** Bytes of all records. */
    long size() {
        return end - MAGIC.length;
    }

    /** The timestamp of the oldest samples found at opening or appended since. */
    long firstMillis() {
        return firstMillis;
    }

    int waitingRequests() {
        return waitingRequests;
    }

    SampleCounts waitingCounts() {
        return waiting;
    }

    private static byte[] head(RandomAccessFile file, long at) throws IOException {
        byte[] head = new byte[HEAD_BYTES];
        file.seek(at);
        file.readFully(head);
        return head;
    }

    /** Parses a record header; empty if it is damaged. */
    private Optional<QueuedRequest> request(byte[] bytes, long at) {
        ByteBuffer head = ByteBuffer.wrap(bytes);
        if (head.getInt() != headCrc(bytes)) {
            return Optional.empty();
        }
        return Optional.of(
                new QueuedRequest(
                        number,
                        at,
                        RequestFormat.values()[head.get()],
                        head.getLong(),
                        new SampleCounts(head.getInt(), head.getInt(), head.getInt()),
                        head.getInt(),
                        head.getInt()));
    }

    private static int headCrc(byte[] record) {
        CRC32C crc = new CRC32C();
        crc.update(record, 4, STATE - 4);
        return (int) crc.getValue();
    }

    private static int crc(byte[] bytes) {
        CRC32C crc = new CRC32C();
        crc.update(bytes);
        return (int) crc.getValue();
    }
}
