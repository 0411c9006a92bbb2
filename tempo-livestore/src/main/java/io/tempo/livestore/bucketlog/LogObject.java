package io.tempo.livestore.bucketlog;

import com.github.luben.zstd.Zstd;
import com.github.luben.zstd.ZstdCompressCtx;

import io.tempo.core.model.TenantId;
import io.tempo.core.peers.PeerLifecycle;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.UUID;
import java.util.zip.CRC32C;

/**
 * One object of the write-ahead log in the bucket; the package documentation has the format.
 *
 * @param floor the number of the first object that was still needed when this one was written
 */
record LogObject(long floor, List<LogRecord> records) {
    private static final int MAGIC = 'T' << 24 | 'L' << 16 | 'B' << 8 | '1';
    static final String LOGS = PeerLifecycle.FOLDER + "log/";
    static final int HEADER_BYTES = Integer.BYTES + Long.BYTES;

    /** The type of a record whose body is a zstd frame of all records of its object. */
    private static final byte COMPRESSED = 127;

    private static final int ZSTD_LEVEL = 1;

    /** The smallest object that is compressed. Smaller ones would gain nothing. */
    private static final int MIN_COMPRESSED_BYTES = 512;

    /** The content of a seal, which is shorter than any other object. */
    static byte[] seal() {
        return "TLS1".getBytes(StandardCharsets.US_ASCII);
    }

    static String folder(UUID incarnation) {
        return LOGS + incarnation + "/";
    }

    /** Numbers are padded, so that listings have them in order. */
    static String key(UUID incarnation, long number) {
        return folder(incarnation) + String.format(Locale.ROOT, "%012d", number);
    }

    /** The length of {@link #encode}. */
    int encodedBytes() {
        int recordBytes = records.stream().mapToInt(LogRecord::encodedBytes).sum();
        return HEADER_BYTES + recordBytes + Integer.BYTES;
    }

    byte[] encode() {
        int bytes = encodedBytes() - Integer.BYTES;
        ByteBuffer out = ByteBuffer.allocate(bytes + Integer.BYTES).putInt(MAGIC).putLong(floor);
        records.forEach(record -> record.write(out));
        return out.putInt(checksum(out.array(), bytes)).array();
    }

    /**
     * Encodes the object like {@link #encode}, with its records wrapped in one compressed record.
     */
    byte[] compress() {
        byte[] plain = encode();
        int length = plain.length - HEADER_BYTES - Integer.BYTES;
        if (length < MIN_COMPRESSED_BYTES) {
            return plain;
        }
        byte[] frame = new byte[Math.toIntExact(Zstd.compressBound(length))];
        int size;
        try (ZstdCompressCtx zstd = new ZstdCompressCtx().setLevel(ZSTD_LEVEL)) {
            size = zstd.compressByteArray(frame, 0, frame.length, plain, HEADER_BYTES, length);
        }
        LogRecord wrapper =
                new LogRecord(
                        TenantId.SINGLE_TENANT,
                        new UUID(0, 0),
                        COMPRESSED,
                        ByteBuffer.allocate(Integer.BYTES).putInt(0, length),
                        ByteBuffer.wrap(frame, 0, size));
        LogObject wrapped = new LogObject(floor, List.of(wrapper));
        return wrapped.encodedBytes() < plain.length ? wrapped.encode() : plain;
    }

    /** Reads an object, compressed or not; empty if it is damaged. */
    static Optional<LogObject> decode(byte[] content) {
        int end = content.length - Integer.BYTES;
        ByteBuffer in = ByteBuffer.wrap(content);
        if (end < HEADER_BYTES
                || in.getInt() != MAGIC
                || in.getInt(end) != checksum(content, end)) {
            return Optional.empty();
        }
        long floor = in.limit(end).getLong();
        List<LogRecord> records = readRecords(in);
        if (records.size() == 1 && records.getFirst().type() == COMPRESSED) {
            records = readRecords(decompress(records.getFirst()));
        }
        return Optional.of(new LogObject(floor, records));
    }

    private static List<LogRecord> readRecords(ByteBuffer in) {
        List<LogRecord> records = new ArrayList<>();
        while (in.hasRemaining()) {
            records.add(LogRecord.read(in));
        }
        return records;
    }

    private static ByteBuffer decompress(LogRecord wrapper) {
        byte[] frame = new byte[wrapper.body().remaining()];
        wrapper.body().get(frame);
        return ByteBuffer.wrap(Zstd.decompress(frame, wrapper.details().getInt()));
    }

    private static int checksum(byte[] content, int length) {
        CRC32C crc = new CRC32C();
        crc.update(content, 0, length);
        return (int) crc.getValue();
    }
}
