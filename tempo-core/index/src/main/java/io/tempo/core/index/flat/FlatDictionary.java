package io.tempo.core.index.flat;

import com.google.common.primitives.Longs;

import io.tempo.core.columns.ByteDictionary;
import io.tempo.core.columns.ByteStrings;
import io.tempo.core.columns.TraceTable.AttributeColumn;
import io.tempo.core.columns.TraceTable.StringColumn;
import io.tempo.core.index.file.PageInput;
import io.tempo.core.index.file.PageOutput;
import io.tempo.core.model.ValueType;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.IntUnaryOperator;

/** Maps each code of a column to its value, and to the chunks in which it occurs. Immutable. */
final class FlatDictionary {

    /** The dictionary of an attribute that no span has. */
    static final FlatDictionary ABSENT =
            new FlatDictionary(
                    new AttributeColumn(new byte[1], new long[1], ByteStrings.EMPTY, new long[0]),
                    new long[] {-1});

    private final AttributeColumn values;
    private final long[] chunks;

    private FlatDictionary(AttributeColumn values, long[] chunks) {
        this.values = values;
        this.chunks = chunks;
    }

    /** The number of codes. */
    int size() {
        return chunks.length;
    }

    /** The values, indexed by code. */
    AttributeColumn values() {
        return values;
    }

    /**
     * Returns a bit mask of the chunks that may contain a code; chunk {@code c} has bit {@code c %
     * 64}.
     */
    long chunks(int code) {
        return chunks[code];
    }

    /** Decodes codes into a column, overwriting {@code codes} with the values. */
    AttributeColumn lookUp(long[] codes) {
        return gather(values, codes);
    }

    /** Selects the rows that {@code codes} lists, overwriting that array with their values. */
    static AttributeColumn gather(AttributeColumn values, long[] codes) {
        byte[] types = new byte[codes.length];
        for (int row = 0; row < codes.length; row++) {
            types[row] = values.types()[(int) codes[row]];
            codes[row] = values.values()[(int) codes[row]];
        }
        return new AttributeColumn(types, codes, values.strings(), values.elements());
    }

    /** Converts a column that contains only strings to a string column. */
    static StringColumn texts(AttributeColumn values) {
        int[] ids = new int[values.types().length];
        Arrays.setAll(ids, row -> (int) values.values()[row]);
        return new StringColumn(ids, values.strings());
    }

    /**
     * Encodes a dictionary page.
     *
     * @param values the result of {@link FlatDictionaryBuilder#values}
     * @param numberOfCode maps a code to its index in {@code values}
     * @param chunks the {@linkplain #chunks chunk mask} of each code
     */
    static byte[] encode(ByteStrings values, IntUnaryOperator numberOfCode, long[] chunks) {
        PageOutput out = new PageOutput();
        out.writeVarint(values.size() - 1);
        out.writeRaw(Arrays.copyOf(values.bytes(), values.offset(values.size())));
        out.writeVarint(chunks.length);
        for (int code = 0; code < chunks.length; code++) {
            out.writeVarint(numberOfCode.applyAsInt(code));
        }
        Arrays.stream(chunks).forEach(out::writeVarint);
        return out.toByteArray();
    }

    static FlatDictionary decode(byte[] page) throws IOException {
        PageInput in = new PageInput(ByteBuffer.wrap(page));
        ByteDictionary strings = new ByteDictionary(64);
        List<Long> elements = new ArrayList<>();
        byte[] types = new byte[1 + in.readCount()];
        long[] values = new long[types.length];
        for (int number = 1; number < types.length; number++) {
            types[number] = (byte) in.readVarint(ValueType.OTHER);
            values[number] = readValue(types[number], in, strings, elements);
        }
        long[] numbers = new long[in.readCount()];
        long[] chunks = new long[numbers.length];
        for (int code = 0; code < numbers.length; code++) {
            numbers[code] = in.readVarint(types.length - 1);
        }
        for (int code = 0; code < chunks.length; code++) {
            chunks[code] = in.readVarint();
        }
        AttributeColumn distinct =
                new AttributeColumn(types, values, strings.strings(), Longs.toArray(elements));
        return new FlatDictionary(gather(distinct, numbers), chunks);
    }

    private static long readValue(
            byte type, PageInput in, ByteDictionary strings, List<Long> elements)
            throws IOException {
        if (type == ValueType.STRING || type == ValueType.OTHER) {
            return strings.intern(in.readBytes());
        }
        if (!ValueType.isArray(type)) {
            return in.readZigzag();
        }
        int start = elements.size();
        for (int left = in.readCount(); left > 0; left--) {
            elements.add(readValue(ValueType.elementType(type), in, strings, elements));
        }
        return ValueType.array(start, elements.size() - start);
    }
}
