package io.tempo.core.index.flat;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.tempo.core.columns.ByteStrings;
import io.tempo.core.columns.TraceTable;
import io.tempo.core.columns.TraceTable.AttributeEntries;
import io.tempo.core.index.file.IndexPage;
import io.tempo.core.index.file.IndexWriter;
import io.tempo.core.index.file.PageOutput;
import io.tempo.core.index.file.StoredPage;
import io.tempo.core.index.search.Stripes;
import io.tempo.core.model.AttributeScope;
import io.tempo.core.model.ValueType;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.stream.IntStream;

/**
 * Builds the {@link ValueLists} of one row group. An attribute costs one dictionary look-up for
 * each of its values, and a counting sort of its rare values' rows. Not thread-safe.
 */
final class ValueListsBuilder {
    /** A look-up reads one page, and skips about half of its lists. */
    private static final int PAGE_BYTES = 16 << 10;

    /** Heap bytes that a distinct value may take, and that one row of a list takes. */
    private static final int VALUE_MEMORY_BYTES = 512;

    private static final int ROW_MEMORY_BYTES = 64;

    /** The most that the directory takes for a page, and for a name beyond its UTF-8 bytes. */
    private static final int LOCATION_BYTES = 24;

    private final TraceTable table;
    private final long maxBytes;
    private final long memoryBytes;

    /** Attributes wait here until it is known whether the flat table has them. */
    private final List<Attribute> attributes = new ArrayList<>();

    private long heldBytes;

    /** The row of each owner in {@link #scope}; -1 for a resource with only log records. */
    private int[] ownerRows;

    private AttributeScope scope;

    private record Attribute(String name, boolean hasText, List<byte[]> pages, long bytes) {}

    /**
     * @param table the row group without its log records
     * @param maxBytes of the stored pages and their directory
     */
    ValueListsBuilder(TraceTable table, long maxBytes, long memoryBytes) {
        this.table = table;
        this.maxBytes = maxBytes;
        this.memoryBytes = memoryBytes;
    }

    /** Adds an attribute of spans or resources, unless its lists would exceed the limits. */
    void add(AttributeScope newScope, String key, AttributeEntries entries) {
        // Such an attribute is cheap to read, and a row group may have thousands of them.
        if (entries.count() < table.traceCount() / ValueLists.FEW) {
            return;
        }
        int[] rows = ownerRows(newScope);
        Occurrences found = new Occurrences(entries);
        for (int e = 0; e < entries.count(); e++) {
            int row = rows[entries.owners()[e]];
            if (row >= 0 && !found.addAll(entries.types()[e], entries.values()[e], row)) {
                return;
            }
        }
        List<byte[]> pages = found.pages();
        long bytes = pages.stream().mapToLong(page -> page.length).sum();
        if (bytes > 0 && heldBytes + bytes <= memoryBytes / 2) {
            heldBytes += bytes;
            String name = FlatColumns.name(newScope, key).orElseThrow();
            attributes.add(new Attribute(name, found.hasText, pages, bytes));
        }
    }

    private int[] ownerRows(AttributeScope newScope) {
        if (scope != newScope) {
            scope = newScope;
            boolean isSpan = scope == AttributeScope.SPAN;
            int[] firstSpan = table.traceSpanStart();
            int[] resources = table.spanResource();
            ownerRows = new int[isSpan ? table.spanCount() : table.resourceCount()];
            Arrays.fill(ownerRows, -1);
            for (int row = 0; row < table.traceCount(); row++) {
                for (int span = firstSpan[row]; span < firstSpan[row + 1]; span++) {
                    ownerRows[isSpan ? span : resources[span]] = row;
                }
            }
        }
        return ownerRows;
    }

    /** The rows in which the values of one attribute occur. */
    private final class Occurrences {
        private final int maxRows = table.traceCount() / ValueLists.FEW;
        private final FlatDictionaryBuilder values;
        private final long[] elements;

        // By the ID of a value. Its last row is stored plus one, so that 0 means none.
        private int[] counts = new int[256];
        private int[] lastRows = new int[256];

        /** A value's ID in the upper half, and a row in the lower. */
        private long[] pairs = new long[256];

        private int size;
        private boolean hasText;

        Occurrences(AttributeEntries entries) {
            int maxValues = Math.clamp(memoryBytes / VALUE_MEMORY_BYTES, 1, 1 << 20);
            this.values =
                    new FlatDictionaryBuilder(entries.strings(), entries.elements(), maxValues);
            this.elements = entries.elements();
        }

        /** Adds a scalar, or each element of an array. Returns false if that is not possible. */
        boolean addAll(byte type, long value, int row) {
            if (!ValueType.isArray(type)) {
                return type > ValueType.BOOL || add(type, value, row);
            }
            int start = ValueType.arrayStart(value);
            for (int i = start; i < start + ValueType.arrayCount(value); i++) {
                if (!add(ValueType.elementType(type), elements[i], row)) {
                    return false;
                }
            }
            return true;
        }

        private boolean add(byte type, long value, int row) {
            int id = ValueLists.numberOf(type, value, values);
            if (id == FlatDictionaryBuilder.FULL) {
                return false;
            }
            if (id == counts.length) {
                counts = Arrays.copyOf(counts, 2 * id);
                lastRows = Arrays.copyOf(lastRows, 2 * id);
            }
            if (lastRows[id] != row + 1 && ++counts[id] <= maxRows) {
                if (size == pairs.length) {
                    pairs = Arrays.copyOf(pairs, 2 * size);
                }
                pairs[size++] = (long) id << Integer.SIZE | row;
                hasText |= type == ValueType.STRING;
            }
            lastRows[id] = row + 1;
            return size <= memoryBytes / ROW_MEMORY_BYTES;
        }

        /** Encodes the lists of the values that are in few rows, but in several stripes. */
        List<byte[]> pages() {
            ByteStrings encoded = values.values();
            int[] ends = new int[encoded.size()];
            long bytes = 0;
            for (int id = 1; id < ends.length; id++) {
                ends[id] = ends[id - 1] + Math.min(counts[id - 1], maxRows);
                bytes += isListed(id) ? encoded.length(id) + 2L * counts[id] : 0;
            }
            int[] rows = new int[size];
            for (int i = 0; i < size; i++) {
                rows[ends[(int) (pairs[i] >>> Integer.SIZE)]++] = (int) pairs[i];
            }
            List<PageOutput> pages =
                    IntStream.range(0, (int) Math.ceilDiv(bytes, PAGE_BYTES))
                            .mapToObj(_ -> new PageOutput())
                            .toList();
            PageOutput gaps = new PageOutput();
            for (int id = 1; id < ends.length; id++) {
                if (isListed(id) && encode(rows, ends[id - 1], ends[id], gaps)) {
                    byte[] value = encoded.get(id);
                    PageOutput page = pages.get(ValueLists.pageOf(value, pages.size()));
                    page.writeBytes(value);
                    page.writeVarint(gaps.size());
                    page.writeRaw(gaps.array(), 0, gaps.size());
                }
            }
            return pages.stream().map(PageOutput::toByteArray).toList();
        }

        private boolean isListed(int id) {
            return counts[id] > 1 && counts[id] <= maxRows;
        }

        /** Returns false if the rows lie in one stripe, which the value index names. */
        private boolean encode(int[] rows, int from, int to, PageOutput gaps) {
            Arrays.sort(rows, from, to);
            gaps.clear();
            for (int i = from; i < to; i++) {
                gaps.writeVarint((long) rows[i] - (i == from ? 0 : rows[i - 1]));
            }
            int traces = table.traceCount();
            return Stripes.ofRow(rows[from], traces) != Stripes.ofRow(rows[to - 1], traces);
        }
    }

    /**
     * Writes the lists of the attributes that a flat table lacks, as far as whole attributes fit,
     * and returns their directory. Attributes with text come first, because IDs are seldom numbers.
     */
    byte[] write(FlatDirectory flat, IndexWriter out) throws IOException {
        attributes.removeIf(attribute -> flat.has(attribute.name));
        attributes.sort(
                Comparator.comparing((Attribute attribute) -> !attribute.hasText)
                        .thenComparingLong(Attribute::bytes));
        PageOutput directory = new PageOutput();
        long room = maxBytes;
        long end = 0;
        for (Attribute attribute : attributes) {
            List<StoredPage> pages = attribute.pages.stream().map(StoredPage::of).toList();
            long bytes =
                    attribute.name.getBytes(UTF_8).length
                            + LOCATION_BYTES
                            + pages.stream()
                                    .mapToLong(page -> page.length() + LOCATION_BYTES)
                                    .sum();
            if (bytes <= room) {
                room -= bytes;
                directory.writeText(attribute.name);
                directory.writeVarint(pages.size());
                for (StoredPage page : pages) {
                    IndexPage location = out.appendBeyondLimit(page);
                    location.write(directory, end);
                    end = location.end();
                }
            }
        }
        return directory.toByteArray();
    }
}
