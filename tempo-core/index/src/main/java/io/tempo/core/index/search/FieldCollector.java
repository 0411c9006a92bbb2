package io.tempo.core.index.search;

import com.google.protobuf.ByteString;

import io.tempo.core.columns.ByteStrings;
import io.tempo.core.columns.TraceTable.AttributeEntries;
import io.tempo.core.index.search.FieldValues.Bounds;
import io.tempo.core.model.ValueType;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * Collects the values of a row group, one field at a time, and makes each field's value hashes and
 * its entry in the summary. A value that was seen shortly before costs one look-up in a small
 * table, and any other value costs a hash. Objects are made only while the field has few values.
 * Not thread-safe.
 */
final class FieldCollector {
    /** If a field has more distinct values in a row group, the summary does not list them. */
    private static final int MAX_LISTED = 1000;

    private static final int MAX_LISTED_BYTES = 256 << 10;
    private static final int RECENT_BITS = 12;

    private final ValueHashList valueHashes;
    private final long maxValueHashes;
    private final ValueHashFile file;

    /**
     * A small cache of recently added values. Each has a tag made of the number of its field, its
     * stripe and its type.
     */
    private final long[] recentValues = new long[1 << RECENT_BITS];

    private final long[] recentTags = new long[1 << RECENT_BITS];
    private long fieldNumber;

    private int rowGroup;
    private List<ValueHashFile.Run> runs;
    private ByteStrings strings;
    private OwnerStripes stripes;
    private Set<ScalarValue> listed;
    private long listedBytes;
    private boolean isListed;
    private boolean isHashed;
    private boolean hasEncoded;
    private boolean hasText;
    private boolean hasFloats;
    private double min;
    private double max;

    /** The value hashes of one field, as sorted runs in the temporary file. */
    record Hashed(String name, List<ValueHashFile.Run> runs, boolean hasText, boolean hasFloats) {
        int count() {
            return runs.stream().mapToInt(ValueHashFile.Run::valueHashes).sum();
        }
    }

    /**
     * Creates a collector that sorts at most {@code maxValueHashes} at a time in the given list.
     * The list is empty between fields.
     */
    FieldCollector(ValueHashList valueHashes, long maxValueHashes, ValueHashFile file) {
        this.file = file;
        this.valueHashes = valueHashes;
        this.maxValueHashes = maxValueHashes;
    }

    /** Begins a field, whose string values are ids in {@code newStrings}. */
    void begin(int newRowGroup, ByteStrings newStrings, OwnerStripes newStripes) {
        fieldNumber++;
        rowGroup = newRowGroup;
        runs = new ArrayList<>();
        strings = newStrings;
        stripes = newStripes;
        listed = new HashSet<>();
        listedBytes = 0;
        isListed = true;
        isHashed = true;
        hasEncoded = false;
        hasText = false;
        hasFloats = false;
        min = Double.POSITIVE_INFINITY;
        max = Double.NEGATIVE_INFINITY;
    }

    void addAll(AttributeEntries entries) {
        for (int row = 0; row < entries.count(); row++) {
            int owner = entries.owners()[row];
            byte type = entries.types()[row];
            long value = entries.values()[row];
            if (type <= ValueType.BOOL) {
                add(owner, type, value);
            } else if (ValueType.isArray(type)) {
                int start = ValueType.arrayStart(value);
                for (int i = start; i < start + ValueType.arrayCount(value); i++) {
                    add(owner, ValueType.elementType(type), entries.elements()[i]);
                }
            } else {
                hasEncoded |= type == ValueType.OTHER;
            }
        }
    }

    /**
     * Records only the least and the greatest of some integers; the field is then neither listed
     * nor hashed.
     */
    void addBounds(long[] numbers, int count) {
        isListed = false;
        isHashed = false;
        for (int i = 0; i < count; i++) {
            addBound((double) numbers[i]);
        }
    }

    /** Adds one string, number or boolean, encoded as {@link ValueType} describes. */
    void add(int owner, byte type, long value) {
        int stripe = stripes.stripeOf(owner);
        int slot = (int) ((value * 0x9E3779B97F4A7C15L) >>> (Long.SIZE - RECENT_BITS));
        long tag = (fieldNumber << ValueIndex.STRIPE_BITS | stripe) << Byte.SIZE | type;
        if (recentValues[slot] != value || recentTags[slot] != tag) {
            recentValues[slot] = value;
            recentTags[slot] = tag;
            addNew(stripe, type, value);
        }
    }

    private void addNew(int stripe, byte type, long value) {
        long hash;
        if (type == ValueType.STRING) {
            hasText = true;
            int id = (int) value;
            hash = ValueIndex.hash(strings.bytes(), strings.offset(id), strings.length(id));
        } else if (type == ValueType.BOOL) {
            hash = ValueIndex.hash(value != 0);
        } else {
            hasFloats |= type == ValueType.DOUBLE;
            double number = type == ValueType.INT ? (double) value : Double.longBitsToDouble(value);
            addBound(number);
            hash = ValueIndex.hash(number);
        }
        valueHashes.add(ValueIndex.of(hash, rowGroup, stripe));
        if (valueHashes.size() >= maxValueHashes) {
            endRun();
        }
        if (isListed) {
            list(type, value);
        }
    }

    private void addBound(double number) {
        // Both comparisons are false for NaN.
        if (number < min) {
            min = number;
        }
        if (number > max) {
            max = number;
        }
    }

    private void list(byte type, long value) {
        int id = (int) value;
        ScalarValue scalar =
                type == ValueType.STRING
                        ? new ScalarValue(
                                type,
                                0,
                                ByteString.copyFrom(
                                        strings.bytes(), strings.offset(id), strings.length(id)))
                        : new ScalarValue(type, value, ByteString.EMPTY);
        if (listed.add(scalar)) {
            listedBytes += scalar.encodedBytes();
            isListed = listed.size() <= MAX_LISTED && listedBytes <= MAX_LISTED_BYTES;
        }
    }

    /** Ends the field, and adds it to a summary. */
    Hashed end(String name, SummaryBuilder summary) {
        if (summary.takesFields()) {
            FieldPresence presence = new FieldPresence();
            presence.present().set(0);
            presence.unlisted().set(0, !isListed);
            presence.unhashed().set(0, !isHashed);
            presence.text().set(0, hasText);
            presence.encoded().set(0, hasEncoded);
            FieldValues values = new FieldValues();
            if (isListed) {
                listed.forEach(value -> values.add(value, 0));
            } else if (min <= max) {
                values.add(new Bounds(min, max), 0);
            }
            summary.add(name, presence, values, rowGroup);
        }
        endRun();
        return new Hashed(name, runs, hasText, hasFloats);
    }

    private void endRun() {
        valueHashes.sortDistinct(0);
        valueHashes.joinStripes(0);
        runs.add(file.append(valueHashes));
    }
}
