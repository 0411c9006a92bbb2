package io.tempo.core.otlp;

import io.tempo.core.model.LittleEndian;
import io.tempo.core.model.Varint;

import java.util.Arrays;

/**
 * Writes protobuf fields into a growing array. An embedded message is {@link #begin}, its fields,
 * {@link #end}; its content moves up by a few bytes if its length needs more than one. Not
 * thread-safe.
 */
public final class ProtoWriter {

    /** Room that each write wants beyond its content, for a tag and a number. */
    static final int SPARE_BYTES = 20;

    private byte[] bytes;
    private int size;

    /** Creates an empty message. */
    public ProtoWriter(int expectedBytes) {
        bytes = new byte[Math.max(16, expectedBytes)];
    }

    /** Bytes written so far. */
    public int size() {
        return size;
    }

    /** The array that is written to, until the next call that writes. */
    public byte[] array() {
        return bytes;
    }

    /** Empties the message, and keeps its buffer. */
    public void clear() {
        size = 0;
    }

    public byte[] toByteArray() {
        return Arrays.copyOf(bytes, size);
    }

    /** Writes a field of an integer type other than {@code sint} and {@code fixed}. */
    public void varint(int field, long value) {
        ensure(SPARE_BYTES);
        size = Varint.put(bytes, size, (long) field << 3 | MessageType.VARINT);
        size = Varint.put(bytes, size, value);
    }

    /** Writes a field of 8 bytes; for a {@code double}, pass its bits. */
    public void fixed64(int field, long value) {
        ensure(SPARE_BYTES);
        size = Varint.put(bytes, size, (long) field << 3 | MessageType.FIXED64);
        LittleEndian.putLong(bytes, size, value);
        size += 8;
    }

    void fixed32(int field, int value) {
        ensure(SPARE_BYTES);
        size = Varint.put(bytes, size, (long) field << 3 | MessageType.FIXED32);
        LittleEndian.putInt(bytes, size, value);
        size += 4;
    }

    /** Writes a number without a tag, for a packed field between {@link #begin} and {@link #end}. */
    public void packed(long value) {
        ensure(10);
        size = Varint.put(bytes, size, value);
    }

    void bytes(int field, byte[] source, int offset, int length) {
        int at = room(field, length);
        System.arraycopy(source, offset, bytes, at, length);
    }

    /**
     * Reserves a field of bytes, which the caller then fills.
     *
     * @return the offset of these bytes in {@link #array}
     */
    public int room(int field, int length) {
        ensure(SPARE_BYTES + (long) length);
        size = Varint.put(bytes, size, (long) field << 3 | MessageType.BYTES);
        size = Varint.put(bytes, size, length);
        size += length;
        return size - length;
    }

    /** Writes a field of bytes, or of text in UTF-8. */
    public void bytes(int field, byte[] source) {
        bytes(field, source, 0, source.length);
    }

    /** Writes a string field in UTF-8; each unpaired surrogate becomes U+FFFD. */
    void text(int field, char[] chars, int offset, int length) {
        ensure(SPARE_BYTES + 3L * length);
        int mark = begin(field);
        int end = offset + length;
        for (int i = offset; i < end; i++) {
            int c = chars[i];
            if (c < 0x80) {
                bytes[size++] = (byte) c;
                continue;
            }
            if (c < 0x800) {
                bytes[size++] = (byte) (0xC0 | c >> 6);
            } else {
                if (!Character.isSurrogate((char) c)) {
                    bytes[size++] = (byte) (0xE0 | c >> 12);
                } else if (i + 1 < end && Character.isSurrogatePair((char) c, chars[i + 1])) {
                    c = Character.toCodePoint((char) c, chars[++i]);
                    bytes[size++] = (byte) (0xF0 | c >> 18);
                    bytes[size++] = (byte) (0x80 | c >> 12 & 0x3F);
                } else {
                    c = 0xFFFD;
                    bytes[size++] = (byte) (0xE0 | c >> 12);
                }
                bytes[size++] = (byte) (0x80 | c >> 6 & 0x3F);
            }
            bytes[size++] = (byte) (0x80 | c & 0x3F);
        }
        end(mark);
    }

    /** Bytes that are encoded already. */
    public void raw(byte[] source, int offset, int length) {
        ensure(length);
        System.arraycopy(source, offset, bytes, size, length);
        size += length;
    }

    /** Begins an embedded message; hand the result to {@link #end}. */
    public int begin(int field) {
        ensure(SPARE_BYTES);
        size = Varint.put(bytes, size, (long) field << 3 | MessageType.BYTES);
        size++;
        return size;
    }

    /** Ends an embedded message. */
    public void end(int mark) {
        int length = size - mark;
        int extra = Varint.size(length) - 1;
        if (extra > 0) {
            ensure(extra);
            System.arraycopy(bytes, mark, bytes, mark + extra, length);
            size += extra;
        }
        Varint.put(bytes, mark - 1, length);
    }

    private void ensure(long more) {
        long needed = size + more;
        if (needed > bytes.length) {
            if (needed > Integer.MAX_VALUE - 16) {
                throw new IllegalStateException("an encoded message is larger than 2 GiB");
            }
            bytes =
                    Arrays.copyOf(
                            bytes,
                            (int)
                                    Math.min(
                                            Math.max(needed, bytes.length * 2L),
                                            Integer.MAX_VALUE - 16));
        }
    }
}
