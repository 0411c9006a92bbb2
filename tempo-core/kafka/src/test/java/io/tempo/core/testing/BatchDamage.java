package io.tempo.core.testing;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;

/** Damages a log on a broker's disk at a batch of records. */
public enum BatchDamage {
    /** Its checksum is wrong. */
    RECORDS(61),
    /** It is of a version that nobody knows. */
    VERSION(16),
    /** It is gone, and so is all after it, as when a broker leads that had not all records. */
    CUT(0);

    /** Offset, length, epoch, version, checksum, attributes, and how many offsets follow. */
    private static final int HEADER_BYTES = 27;

    private static final int LENGTH_AT = 8;
    private static final int FIRST_BYTES = 12;
    private static final int LAST_OFFSET_AT = 23;

    private final int at;

    BatchDamage(int at) {
        this.at = at;
    }

    /**
     * Damages the batch with a record. The broker must not run.
     *
     * @param segment the file of the log that has it
     * @param offset of the record
     */
    void to(Path segment, long offset) throws IOException {
        try (FileChannel file =
                FileChannel.open(segment, StandardOpenOption.READ, StandardOpenOption.WRITE)) {
            ByteBuffer header = ByteBuffer.allocate(HEADER_BYTES);
            long position = 0;
            while (file.read(header.clear(), position) == HEADER_BYTES) {
                if (header.getLong(0) + header.getInt(LAST_OFFSET_AT) >= offset) {
                    if (this == CUT) {
                        file.truncate(position);
                        return;
                    }
                    ByteBuffer one = ByteBuffer.allocate(1);
                    file.read(one, position + at);
                    one.put(0, (byte) (one.get(0) ^ 0x55));
                    file.write(one.rewind(), position + at);
                    return;
                }
                position += FIRST_BYTES + header.getInt(LENGTH_AT);
            }
            throw new AssertionError("no offset " + offset + " in " + segment);
        }
    }
}
