package io.tempo.core.index.search;

import io.tempo.core.index.file.IndexWriter;
import io.tempo.core.index.file.PageOutput;
import io.tempo.core.index.file.StoredPage;

import java.io.IOException;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Builds the summary of a block's index or of a day file. When the summary exceeds its limits, the
 * fields whose values take the most bytes no longer list them. If there are too many fields, the
 * summary lists no fields at all. Not thread-safe.
 */
final class SummaryBuilder {
    private static final int MAX_FIELDS = 5000;

    /**
     * The most values that a file lists for one field, and their most bytes. A field's values are
     * read and cached together.
     */
    private static final int MAX_FIELD_VALUES = 10_000;

    private static final int MAX_FIELD_BYTES = 1 << 20;

    /** Small fields share pages of about this size. */
    private static final int PAGE_BYTES = 32 << 10;

    private final int rowGroups;
    private final long maxValueBytes;
    private final long maxMemoryBytes;
    private final IndexCompleteness coverage = new IndexCompleteness();
    private final Map<String, Field> fields = new HashMap<>();
    private boolean hasTooManyFields;
    private long fieldMemoryBytes;
    private long valueMemoryBytes;
    private long valueBytes;

    private static final class Field {
        final FieldPresence presence = new FieldPresence();
        final FieldValues values = new FieldValues();
        boolean listsValues = true;

        /** The row groups whose values were listed when they were added. */
        final BitSet wasListed = new BitSet();
    }

    /**
     * Creates an empty summary.
     *
     * @param maxValueBytes the most bytes of all listed values, before compression
     */
    SummaryBuilder(int rowGroups, long maxValueBytes, long maxMemoryBytes) {
        this.rowGroups = rowGroups;
        this.maxValueBytes = maxValueBytes;
        this.maxMemoryBytes = maxMemoryBytes;
    }

    /** The coverage that will be written with the summary. The caller fills it in. */
    IndexCompleteness coverage() {
        return coverage;
    }

    /** Whether {@link #add} still has an effect; false once there were too many fields. */
    boolean takesFields() {
        return !hasTooManyFields;
    }

    /** Adds a field of some row groups, whose numbers begin at {@code firstRowGroup} here. */
    void add(String name, FieldPresence presence, FieldValues values, int firstRowGroup) {
        if (hasTooManyFields) {
            return;
        }
        Field field = fields.get(name);
        if (field == null) {
            field = new Field();
            fields.put(name, field);
            fieldMemoryBytes += FieldPresence.memoryBytes(name, rowGroups);
        }
        field.presence.addAll(presence, firstRowGroup);
        RowGroupSets.addAll(
                field.wasListed,
                RowGroupSets.without(presence.present(), presence.unlisted()),
                firstRowGroup);
        count(field, -1);
        field.values.addAll(values, firstRowGroup);
        count(field, 1);
        if (!field.listsValues
                || field.values.values().size() > MAX_FIELD_VALUES
                || field.values.valueBytes() > MAX_FIELD_BYTES) {
            dropValues(field);
        }
        if (!isWithin(maxValueBytes, maxMemoryBytes)) {
            // Drop a little more than needed, so that the next field does not cause another sort.
            dropLargestValues(maxValueBytes * 7 / 8, maxMemoryBytes * 7 / 8);
        }
        if (fields.size() > MAX_FIELDS || !isWithin(maxValueBytes, maxMemoryBytes)) {
            dropFields();
        }
    }

    private void dropFields() {
        hasTooManyFields = true;
        fields.clear();
    }

    /** Notes that the value index lacks the values that a field has in a row group. */
    void markUnhashed(String name, int rowGroup) {
        Field field = fields.get(name);
        if (field != null) {
            field.presence.unhashed().set(rowGroup);
        }
    }

    private boolean isWithin(long maxValues, long maxMemory) {
        return valueBytes <= maxValues && fieldMemoryBytes + valueMemoryBytes <= maxMemory;
    }

    private void dropLargestValues(long maxValues, long maxMemory) {
        List<Field> largestFirst = new ArrayList<>(new TreeMap<>(fields).values());
        largestFirst.sort(Comparator.comparingLong(field -> -field.values.valueBytes()));
        for (Field field : largestFirst) {
            if (isWithin(maxValues, maxMemory)) {
                return;
            }
            dropValues(field);
        }
    }

    private void dropValues(Field field) {
        count(field, -1);
        field.values.dropValues();
        count(field, 1);
        field.presence.unlisted().or(field.presence.present());
        field.listsValues = false;
    }

    private void count(Field field, int sign) {
        valueBytes += sign * field.values.valueBytes();
        valueMemoryBytes += sign * field.values.memoryBytes(rowGroups);
    }

    /**
     * Writes the summary. If the file lacks room, lists of values are dropped first, and then all
     * fields.
     */
    void write(IndexWriter out, long valueHashes) throws IOException {
        List<byte[]> pages = encode(valueHashes);
        while (!fields.isEmpty() && !fit(pages, out.spareBytes())) {
            if (valueBytes > 0) {
                dropLargestValues(valueBytes / 2, maxMemoryBytes);
            } else {
                dropFields();
            }
            pages = encode(valueHashes);
        }
        out.headPage(Summary.PART, pages.removeLast());
        for (byte[] page : pages) {
            out.page(Summary.VALUES_PART, page);
        }
    }

    /** Returns the values of the added summaries that this summary has no room for. */
    UnlistedValues lostValues() {
        Map<String, BitSet> lost = new TreeMap<>();
        fields.forEach((name, field) -> {
            if (!field.listsValues && !field.wasListed.isEmpty()) {
                lost.put(name, field.wasListed);
            }
        });
        return new UnlistedValues(hasTooManyFields, lost);
    }

    private static boolean fit(List<byte[]> pages, long maxBytes) {
        // Most summaries fit uncompressed, which saves compressing them twice.
        return pages.stream().mapToLong(page -> page.length).sum() <= maxBytes
                || pages.stream().mapToLong(page -> StoredPage.of(page).length()).sum() <= maxBytes;
    }

    /**
     * Encodes the pages of values, with the smallest fields last, and then the directory as the
     * last page.
     */
    private List<byte[]> encode(long valueHashes) {
        if (hasTooManyFields) {
            coverage.fields().clear();
            coverage.tags().clear();
        }
        PageOutput directory = new PageOutput();
        coverage.write(directory);
        directory.writeVarint(valueHashes);
        directory.writeVarint(fields.size());
        List<String> names = new ArrayList<>(new TreeMap<>(fields).keySet());
        names.sort(Comparator.comparingLong(name -> -fields.get(name).values.valueBytes()));
        PageOutput page = new PageOutput();
        List<byte[]> pages = new ArrayList<>();
        for (String name : names) {
            if (page.size() >= PAGE_BYTES) {
                pages.add(page.toByteArray());
                page = new PageOutput();
            }
            Field field = fields.get(name);
            page.writeText(name);
            field.values.write(page);
            directory.writeText(name);
            field.presence.write(directory);
            directory.writeVarint(pages.size());
        }
        pages.add(page.toByteArray());
        pages.add(directory.toByteArray());
        return pages;
    }
}
