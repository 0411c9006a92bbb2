package io.tempo.core.index.file;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.BitSet;
import java.util.UUID;

/**
 * Reads what a {@link PageOutput} wrote. Every method throws {@link IOException} if the page ends
 * too early or a number is out of range. Not thread-safe.
 */
public final class PageInput {
    private final ByteBuffer bytes;

    /** Reads the remaining bytes of a buffer, without changing its position. */
    public PageInput(ByteBuffer page) {
        bytes = page.slice().order(ByteOrder.LITTLE_ENDIAN);
    }

    /** Reads bytes that end with their {@linkplain PageOutput#writeChecksum checksum}. */
    public static PageInput checked(byte[] bytes) throws IOException {
        int length = Math.max(0, bytes.length - Integer.BYTES);
        ByteBuffer content = ByteBuffer.wrap(bytes, 0, length);
        PageInput checksum = new PageInput(ByteBuffer.wrap(bytes).position(length));
        if (checksum.readInt() != IndexHeader.checksum(content)) {
            throw new IOException("the checksum is wrong");
        }
        return new PageInput(content);
    }

    public int remaining() {
        return bytes.remaining();
    }

    public int readByte() throws IOException {
        require(1);
        return bytes.get() & 0xFF;
    }

    public long readVarint() throws IOException {
        long value = 0;
        for (int shift = 0; shift < Long.SIZE; shift += 7) {
            int next = readByte();
            value |= (long) (next & 0x7F) << shift;
            if (next < 0x80) {
                return value;
            }
        }
        throw new IOException("a varint is longer than ten bytes");
    }

    /** A varint from 0 to {@code max}. */
    public int readVarint(int max) throws IOException {
        long value = readVarint();
        if (value < 0 || value > max) {
            throw new IOException(
                    "expected a number from 0 to " + max + ", got " + Long.toUnsignedString(value));
        }
        return (int) value;
    }

    /** The number of the items that follow, each of which takes at least one byte. */
    public int readCount() throws IOException {
        int count = readVarint(Integer.MAX_VALUE);
        require(count);
        return count;
    }

    public long readZigzag() throws IOException {
        long value = readVarint();
        return (value >>> 1) ^ -(value & 1);
    }

    public int readInt() throws IOException {
        require(Integer.BYTES);
        return bytes.getInt();
    }

    public long readLong() throws IOException {
        require(Long.BYTES);
        return bytes.getLong();
    }

    public double readDouble() throws IOException {
        return Double.longBitsToDouble(readLong());
    }

    public UUID readUuid() throws IOException {
        return new UUID(readLong(), readLong());
    }

    public byte[] readBytes() throws IOException {
        byte[] value = new byte[readCount()];
        bytes.get(value);
        return value;
    }

    /** Reads like {@link #readBytes}, but without copying. */
    public ByteBuffer readSlice() throws IOException {
        int length = readCount();
        bytes.position(bytes.position() + length);
        return bytes.slice(bytes.position() - length, length);
    }

    public String readText() throws IOException {
        return new String(readBytes(), UTF_8);
    }

    public BitSet readBits() throws IOException {
        return BitSet.valueOf(readBytes());
    }

    private void require(int length) throws IOException {
        if (bytes.remaining() < length) {
            throw new IOException(
                    "the page ends early: expected " + length + " bytes, got " + bytes.remaining());
        }
    }
}
