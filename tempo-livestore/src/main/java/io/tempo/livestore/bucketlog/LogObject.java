package io.tempo.livestore.bucketlog;

import io.tempo.core.peers.Peer;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.UUID;
import java.util.zip.CRC32C;

/**
 * One object of a log; the package documentation has the format.
 *
 * @param floor the number of the first object that was still needed when this one was written
 */
record LogObject(long floor, List<LogRecord> records) {
    private static final int MAGIC = 'T' << 24 | 'L' << 16 | 'B' << 8 | '1';
    static final int HEADER_BYTES = Integer.BYTES + Long.BYTES;

    /** The content of a seal, which is shorter than any other object. */
    static byte[] seal() {
        return "TLS1".getBytes(StandardCharsets.US_ASCII);
    }

    static String folder(UUID incarnation) {
        return Peer.FOLDER + "log/" + incarnation + "/";
    }

    /** Numbers are padded, so that listings have them in order. */
    static String key(UUID incarnation, long number) {
        return folder(incarnation) + String.format(Locale.ROOT, "%012d", number);
    }

    byte[] encode() {
        int bytes = HEADER_BYTES + records.stream().mapToInt(LogRecord::encodedBytes).sum();
        ByteBuffer out = ByteBuffer.allocate(bytes + Integer.BYTES).putInt(MAGIC).putLong(floor);
        records.forEach(record -> record.write(out));
        return out.putInt(checksum(out.array(), bytes)).array();
    }

    /** Reads an object; empty if it is damaged. */
    static Optional<LogObject> decode(byte[] content) {
        int end = content.length - Integer.BYTES;
        ByteBuffer in = ByteBuffer.wrap(content);
        if (end < HEADER_BYTES
                || in.getInt() != MAGIC
                || in.getInt(end) != checksum(content, end)) {
            return Optional.empty();
        }
        long floor = in.limit(end).getLong();
        List<LogRecord> records = new ArrayList<>();
        while (in.hasRemaining()) {
            records.add(LogRecord.read(in));
        }
        return Optional.of(new LogObject(floor, records));
    }

    private static int checksum(byte[] content, int length) {
        CRC32C crc = new CRC32C();
        crc.update(content, 0, length);
        return (int) crc.getValue();
    }
}
