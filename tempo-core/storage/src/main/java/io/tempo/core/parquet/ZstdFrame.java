package io.tempo.core.parquet;

/** Writes frames of zstd without a compressor (RFC 8878, 3.1.1). */
final class ZstdFrame {

    private static final int MAGIC = 0xFD2FB528;

    /** The content is one segment, whose size follows in four bytes. */
    private static final int DESCRIPTOR = 0xA0;

    private static final int MAX_IN_BLOCK = 1 << 17;

    private ZstdFrame() {}

    /** Appends a frame that holds bytes as they are. */
    static void writeStored(byte[] from, int offset, int length, ByteSink out) {
        out.reserve(Math.addExact(length, 9 + 3 * (1 + length / MAX_IN_BLOCK)));
        out.putInt(MAGIC);
        out.write(DESCRIPTOR);
        out.putInt(length);
        int at = 0;
        do {
            int size = Math.min(MAX_IN_BLOCK, length - at);
            int last = at + size == length ? 1 : 0;
            int block = size << 3 | last; // the two bits between them are 0: a raw block
            out.write(block);
            out.write(block >>> 8);
            out.write(block >>> 16);
            out.write(from, offset + at, size);
            at += size;
        } while (at < length);
    }
}
