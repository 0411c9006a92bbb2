package io.tempo.core.parquet;

import io.tempo.core.columns.ByteStrings;
import io.tempo.core.parquet.schema.Leaf;
import io.tempo.core.parquet.schema.PhysicalType;

import java.util.Arrays;

/** Collects single rows from the decoded pages of a chunk. Costs a pass over their levels. */
final class RowGatherer {
    private final Leaf leaf;
    private final ByteStrings dictionary;
    private final ByteSink repetition = new ByteSink(64);
    private final ByteSink definition = new ByteSink(64);

    /** The dictionary and the strings of pages without one; null until there is such a page. */
    private StringsBuilder strings;

    private int[] ids = {};
    private long[] numbers = {};
    private int entries;
    private int values;

    RowGatherer(Leaf leaf, ChunkDecoder.Dictionary dictionary) {
        this.leaf = leaf;
        this.dictionary = dictionary.strings() == null ? ByteStrings.EMPTY : dictionary.strings();
    }

    /**
     * Adds {@code rows[from]} to {@code rows[to - 1]}, which ascend.
     *
     * @param data all rows from the first of these to the last
     */
    void add(LeafData data, int[] rows, int from, int to) throws MalformedException {
        int row = rows[from];
        int entry = 0;
        int value = 0;
        for (int i = from; i < to; i++) {
            int first = skip(data, entry, rows[i] - row);
            value += valuesOf(data, entry, first);
            entry = skip(data, first, 1);
            int count = valuesOf(data, first, entry);
            addLevels(data, first, entry - first);
            addValues(data, value, count);
            value += count;
            row = rows[i] + 1;
        }
    }

    private static int skip(LeafData data, int entry, int rows) {
        return data.repetition() == null
                ? entry + rows
                : LevelArrays.position(data.repetition(), entry, rows);
    }

    private int valuesOf(LeafData data, int fromEntry, int toEntry) {
        return data.definition() == null
                ? toEntry - fromEntry
                : LevelArrays.count(data.definition(), fromEntry, toEntry, leaf.maxDefinition());
    }

    private void addLevels(LeafData data, int first, int count) {
        if (data.repetition() != null) {
            repetition.write(data.repetition(), first, count);
        }
        if (data.definition() != null) {
            definition.write(data.definition(), first, count);
        }
        entries += count;
    }

    private void addValues(LeafData data, int first, int count) throws MalformedException {
        int needed = values + count;
        if (data.numbers() != null) {
            numbers = needed > numbers.length ? Arrays.copyOf(numbers, 2 * needed) : numbers;
            System.arraycopy(data.numbers(), first, numbers, values, count);
        } else {
            ids = needed > ids.length ? Arrays.copyOf(ids, 2 * needed) : ids;
            for (int i = 0; i < count; i++) {
                ids[values + i] = id(data.strings(), data.ids()[first + i]);
            }
        }
        values = needed;
    }

    // A page with dictionary ids has the dictionary itself as its strings.
    @SuppressWarnings("ReferenceEquality")
    private int id(ByteStrings ofPage, int id) throws MalformedException {
        if (ofPage.bytes() == dictionary.bytes()) {
            return id;
        }
        if (strings == null) {
            strings = new StringsBuilder(dictionary, 0);
        }
        return strings.add(ofPage, id);
    }

    long memoryBytes() {
        return 2L * entries
                + (long) Long.BYTES * values
                + (strings == null ? 0 : strings.build().memoryBytes());
    }

    LeafData build() {
        boolean isText = leaf.type() == PhysicalType.BYTE_ARRAY;
        ByteStrings all = strings == null ? dictionary : strings.build();
        return new LeafData(
                entries,
                leaf.maxRepetition() > 0 ? repetition.toArray() : null,
                leaf.maxDefinition() > 0 ? definition.toArray() : null,
                values,
                isText ? Arrays.copyOf(ids, values) : null,
                isText ? all : null,
                isText ? null : Arrays.copyOf(numbers, values));
    }
}
