package io.tempo.core.index.file;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.tempo.core.model.Varint;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.BitSet;
import java.util.UUID;

/** The content of a page being written; {@link PageInput} reads it. Not thread-safe. */
public final class PageOutput {
    private byte[] bytes = new byte[64];
    private int size;

    public void writeByte(int value) {
        reserve(1);
        bytes[size++] = (byte) value;
    }

    /** An unsigned number, seven bits a byte, the lowest first. */
    public void writeVarint(long value) {
        reserve(10);
        size = Varint.put(bytes, size, value);
    }

    /** A signed number as a varint: 0, -1, 1, -2, … */
    public void writeZigzag(long value) {
        writeVarint((value << 1) ^ (value >> 63));
    }

    /** Four bytes, little-endian. */
    public void writeInt(int value) {
        for (int shift = 0; shift < Integer.SIZE; shift += Byte.SIZE) {
            writeByte(value >>> shift);
        }
    }

    /** Eight bytes, little-endian. */
    public void writeLong(long value) {
        writeInt((int) value);
        writeInt((int) (value >>> 32));
    }

    public void writeDouble(double value) {
        writeLong(Double.doubleToRawLongBits(value));
    }

    public void writeUuid(UUID id) {
        writeLong(id.getMostSignificantBits());
        writeLong(id.getLeastSignificantBits());
    }

    /** The bytes without their length. */
    public void writeRaw(byte[] value) {
        writeRaw(value, 0, value.length);
    }

    /** Writes a range of raw bytes. */
    public void writeRaw(byte[] value, int offset, int length) {
        reserve(length);
        System.arraycopy(value, offset, bytes, size, length);
        size += length;
    }

    /** The length as a varint, then the bytes. */
    public void writeBytes(byte[] value) {
        writeVarint(value.length);
        writeRaw(value);
    }

    public void writeText(String text) {
        writeBytes(text.getBytes(UTF_8));
    }

    public void writeBits(BitSet bits) {
        writeBytes(bits.toByteArray());
    }

    /** Appends the CRC-32C of all that was written; see {@link PageInput#checked}. */
    public void writeChecksum() {
        writeInt(IndexHeader.checksum(ByteBuffer.wrap(bytes, 0, size)));
    }

    public int size() {
        return size;
    }

    /** The array that is written to, until the next call that writes. */
    public byte[] array() {
        return bytes;
    }

    /** Begins again, with the memory that it has. */
    public void clear() {
        size = 0;
    }

    public byte[] toByteArray() {
        return Arrays.copyOf(bytes, size);
    }

    private void reserve(int more) {
        if (bytes.length - size < more) {
            bytes = Arrays.copyOf(bytes, Math.max(Math.addExact(size, more), 2 * bytes.length));
        }
    }
}
