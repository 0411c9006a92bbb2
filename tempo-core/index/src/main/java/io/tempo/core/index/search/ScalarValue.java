package io.tempo.core.index.search;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;

import io.tempo.core.index.file.PageInput;
import io.tempo.core.index.file.PageOutput;
import io.tempo.core.model.ValueType;
import io.tempo.core.search.TypedValue;

import java.io.IOException;
import java.util.Comparator;

/**
 * A value of a field, or an element of one.
 *
 * @param type {@link ValueType#STRING}, {@code INT}, {@code DOUBLE} or {@code BOOL}
 * @param bits the value as {@link ValueType} has it; 0 for a string
 * @param text the bytes of a string; empty otherwise
 */
record ScalarValue(byte type, long bits, ByteString text) implements Comparable<ScalarValue> {
    private static final Comparator<ScalarValue> ORDER =
            Comparator.comparingInt(ScalarValue::type)
                    .thenComparingLong(ScalarValue::bits)
                    .thenComparing(
                            ScalarValue::text, ByteString.unsignedLexicographicalComparator());

    boolean isNumber() {
        return type == ValueType.INT || type == ValueType.DOUBLE;
    }

    double number() {
        return type == ValueType.INT ? (double) bits : Double.longBitsToDouble(bits);
    }

    /** The approximate bytes of this value in a page. */
    int encodedBytes() {
        return 2 + (type == ValueType.STRING ? text.size() : Long.BYTES);
    }

    TypedValue toTagValue() {
        return type == ValueType.STRING
                ? new TypedValue(TypedValue.STRING, text.toStringUtf8())
                : TypedValue.of(type, bits);
    }

    @Override
    public int compareTo(ScalarValue other) {
        return ORDER.compare(this, other);
    }

    void write(PageOutput out) {
        out.writeByte(type);
        switch (type) {
            case ValueType.STRING -> out.writeBytes(text.toByteArray());
            case ValueType.DOUBLE -> out.writeLong(bits);
            default -> out.writeZigzag(bits);
        }
    }

    static ScalarValue read(PageInput in) throws IOException {
        byte type = (byte) in.readByte();
        return switch (type) {
            case ValueType.STRING ->
                    new ScalarValue(type, 0, UnsafeByteOperations.unsafeWrap(in.readBytes()));
            case ValueType.DOUBLE -> new ScalarValue(type, in.readLong(), ByteString.EMPTY);
            case ValueType.INT, ValueType.BOOL ->
                    new ScalarValue(type, in.readZigzag(), ByteString.EMPTY);
            default -> throw new IOException("unknown type of value: " + type);
        };
    }
}
