package io.tempo.core.parquet;

import io.tempo.core.columns.ByteStrings;
import io.tempo.core.parquet.schema.Leaf;
import io.tempo.core.parquet.schema.ParquetSchema;
import io.tempo.core.parquet.schema.PhysicalType;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;

/** Merges one row group for {@link RowMerger}. Not thread-safe. */
final class RowGroupMerger {

    private final ParquetSchema schema;
    private final List<ColumnOptions> options;
    private final LeafGroup[] groups;
    private final MergedValueBuffer values;

    /** All sources; the last one is that of the joined rows, if there are any. */
    private final List<RowSource> sources;

    private final Shape[] shapes;

    /** Where the elements of parts come from. */
    private final Runs parts;

    /** The source of values that occur once per row; the same if no row is joined. */
    private final Runs rows;

    /** The node whose elements are joined; null if no row is joined. */
    private final LeafGroup joinedGroup;

    private final BitSet computed;

    /** Repetition level of a further element of the node that is joined. */
    private final byte joinedLevel;

    /** The leaf data that was read from the sources for its group's levels. */
    private LeafData[] presenceData;

    private int presenceLeaf = -1;

    RowGroupMerger(
            ParquetSchema schema,
            List<ColumnOptions> options,
            LeafGroup[] groups,
            MergedValueBuffer values,
            List<? extends RowSource> sources,
            RowOrder order,
            RowMerger.Joining joining,
            RowSource joined) {
        this.schema = schema;
        this.options = options;
        this.groups = groups;
        this.values = values;
        this.sources = new ArrayList<>(sources);
        this.shapes = new Shape[groups.length + 1];
        this.parts = Runs.ofParts(order);
        if (joined == null) {
            this.rows = parts;
            this.joinedGroup = null;
            this.computed = new BitSet();
            this.joinedLevel = 0;
        } else {
            this.rows = Runs.ofRows(order, sources.size());
            this.sources.add(joined);
            this.joinedGroup = groups[joining.leaf()];
            this.computed = joining.computed();
            this.joinedLevel = (byte) schema.leaves().get(joining.leaf()).maxRepetition();
        }
    }

    /**
     * Runs of rows that follow each other in their source.
     *
     * @param kind as in {@link RowOrder}
     */
    private record Runs(int count, int[] source, int[] from, int[] to, byte[] kind) {

        static Runs ofParts(RowOrder order) {
            return new Runs(order.runs, order.source, order.from, order.to, order.kind);
        }

        /**
         * The runs of {@code order}, with each run of a trace's fragment redirected to the source
         * {@code joined}, which has one row for each joined trace.
         */
        static Runs ofRows(RowOrder order, int joined) {
            int[] source = order.source.clone();
            int[] from = order.from.clone();
            int[] to = order.to.clone();
            int row = 0;
            for (int run = 0; run < order.runs; run++) {
                if (order.kind[run] == RowOrder.ROWS) {
                    continue;
                }
                source[run] = joined;
                from[run] = row;
                row += order.kind[run] == RowOrder.FIRST_PART ? 1 : 0;
                to[run] = row;
            }
            return new Runs(order.runs, source, from, to, order.kind);
        }
    }

    /**
     * The elements of a group in merged order. A run has its entries and elements in one source,
     * one after the other.
     *
     * @param repetition levels of all entries
     * @param definition the definition levels, none higher than that of an element
     * @param runEntry the first entry of each run, then the number of entries
     * @param runElement the first element of each run, then the number of elements
     * @param fromEntry where in its source each run begins
     * @param fromElement the element of its source at which each run begins
     * @param rowEntry for each source, the first entry of each of its rows, followed by the end
     * @param rowElement for each source the first element of each row, and one more; null where it
     *     has none
     */
    private record Shape(
            byte[] repetition,
            byte[] definition,
            int[] runEntry,
            int[] runElement,
            int[] fromEntry,
            int[] fromElement,
            int[][] rowEntry,
            int[][] rowElement) {

        int entries() {
            return runEntry[runEntry.length - 1];
        }

        int elements() {
            return runElement[runElement.length - 1];
        }

        int entries(int source) {
            return rowEntry[source][rowEntry[source].length - 1];
        }

        int elements(int source) {
            int[] start = rowElement[source];
            return start == null ? 0 : start[start.length - 1];
        }
    }

    /** Writes the next leaf. */
    void write(Leaf leaf, ParquetWriter out) throws IOException {
        if (Thread.interrupted()) {
            throw new InterruptedIOException("a merge was interrupted");
        }
        LeafGroup group = groups[leaf.ordinal()];
        Shape shape = shape(group);
        // Together, the shapes of all groups would take more memory than any leaf.
        for (LeafGroup g = group; g != null && g.endsWith(leaf); g = g.parent) {
            shapes[g.ordinal] = null;
        }
        LeafData[] data = null;
        if (presenceLeaf == leaf.ordinal()) {
            data = presenceData;
        }
        presenceData = null;
        presenceLeaf = -1;
        if (!hasValues(leaf.ordinal())) {
            values.begin(leaf, new LeafData[0], true);
            out.writeColumn(leaf.ordinal(), leafData(leaf, shape, shape.definition), true);
            return;
        }
        boolean required = group.requires(leaf);
        if (data == null) {
            data = new LeafData[sources.size()];
            for (int s = 0; s < data.length; s++) {
                if (sources.get(s).mayHaveValues(leaf.ordinal())) {
                    data[s] = read(s, leaf.ordinal(), false);
                }
            }
        }
        boolean distinct = distinct(leaf, data);
        values.begin(leaf, data, distinct);
        byte[] definition;
        if (!required) {
            definition = copyOptional(leaf, shape, data);
        } else if (computed.get(leaf.ordinal())) {
            definition = copyComputed(leaf, shape, data);
        } else {
            definition = copyRequired(leaf, shape, data);
        }
        // A large page is copied twice more while it is written, so its sources are freed first.
        Arrays.fill(data, null);
        out.writeColumn(leaf.ordinal(), leafData(leaf, shape, definition), distinct);
        values.end();
    }

    /** Whether parts of a row have elements of a group each. */
    private boolean isJoined(LeafGroup group) {
        for (LeafGroup g = group; g != null && joinedGroup != null; g = g.parent) {
            if (g == joinedGroup) {
                return true;
            }
        }
        return false;
    }

    private Runs runs(LeafGroup group) {
        return isJoined(group) ? parts : rows;
    }

    /** Whether to deduplicate strings: not if no source did, because then they hardly repeat. */
    private boolean distinct(Leaf leaf, LeafData[] data) {
        if (leaf.type() != PhysicalType.BYTE_ARRAY
                || options.get(leaf.ordinal()).encoding() != Encoding.DICTIONARY) {
            return false;
        }
        long bytes = 0;
        for (int s = 0; s < data.length; s++) {
            if (data[s] != null) {
                if (sources.get(s).hasDistinctStrings(leaf.ordinal())) {
                    return true;
                }
                ByteStrings strings = data[s].strings();
                bytes += strings.offset(strings.size()) - strings.offset(0);
            }
        }
        return bytes <= ChunkWriter.LARGE_DICTIONARY;
    }

    private LeafData leafData(Leaf leaf, Shape shape, byte[] definition) {
        return values.leafData(
                shape.entries(),
                leaf.maxRepetition() == 0 ? null : shape.repetition,
                leaf.maxDefinition() == 0 ? null : definition);
    }

    private boolean hasValues(int leaf) {
        for (RowSource source : sources) {
            if (source.mayHaveValues(leaf)) {
                return true;
            }
        }
        return false;
    }

    private LeafData read(int source, int leaf, boolean repeats) throws IOException {
        RowSource from = sources.get(source);
        if (joinedGroup != null && source == sources.size() - 1) {
            return from.read(leaf);
        }
        try {
            return repeats ? from.read(leaf) : from.readEntries(leaf);
        } catch (IOException e) {
            throw new RowMerger.SourceException(source, e);
        }
    }

    /** Copies the values of a leaf that every element has; returns the definition levels. */
    private byte[] copyRequired(Leaf leaf, Shape shape, LeafData[] data) throws IOException {
        checkElements(leaf, shape, data, data.length);
        values.reserve(shape.elements());
        Runs runs = runs(groups[leaf.ordinal()]);
        for (int run = 0; run < runs.count; run++) {
            int count = shape.runElement[run + 1] - shape.runElement[run];
            if (count > 0) {
                values.copy(runs.source[run], shape.fromElement[run], count);
            }
        }
        return shape.definition;
    }

    /**
     * Copies the values of a leaf that every element has, and takes those of joined rows from the
     * last entry of {@code data}; returns the definition levels.
     */
    private byte[] copyComputed(Leaf leaf, Shape shape, LeafData[] data) throws IOException {
        int joined = data.length - 1;
        checkElements(leaf, shape, data, joined);
        values.reserve(shape.elements());
        int next = 0;
        for (int run = 0; run < parts.count; run++) {
            int count = shape.runElement[run + 1] - shape.runElement[run];
            if (parts.kind[run] == RowOrder.ROWS) {
                values.copy(parts.source[run], shape.fromElement[run], count);
            } else {
                values.copy(joined, next, count);
                next += count;
            }
        }
        return shape.definition;
    }

    private void checkElements(Leaf leaf, Shape shape, LeafData[] data, int count)
            throws IOException {
        for (int s = 0; s < count; s++) {
            if (data[s] != null && data[s].valueCount() != shape.elements(s)) {
                throw damaged(s, leaf, data[s].valueCount(), shape.elements(s));
            }
        }
    }

    private static IOException damaged(int source, Leaf leaf, int found, int expected) {
        return new RowMerger.SourceException(
                source,
                new ParquetException(
                        "column %s has %d values for %d elements"
                                .formatted(leaf.path(), found, expected)));
    }

    /** Copies the values of a leaf that elements may lack; returns the definition levels. */
    private byte[] copyOptional(Leaf leaf, Shape shape, LeafData[] data) throws IOException {
        int max = leaf.maxDefinition();
        int total = 0;
        for (int s = 0; s < data.length; s++) {
            if (data[s] != null) {
                checkEntries(s, leaf, data[s], shape);
                total += data[s].valueCount();
            }
        }
        values.reserve(total);
        Runs runs = runs(groups[leaf.ordinal()]);
        byte[] definition = new byte[shape.entries()];
        int[] entry = new int[data.length];
        int[] value = new int[data.length];
        for (int run = 0; run < runs.count; run++) {
            int s = runs.source[run];
            int out = shape.runEntry[run];
            int count = shape.runEntry[run + 1] - out;
            if (data[s] == null) {
                System.arraycopy(shape.definition, out, definition, out, count);
                continue;
            }
            byte[] levels = data[s].definition();
            int from = shape.fromEntry[run];
            if (levels == null) {
                Arrays.fill(definition, out, out + count, (byte) max);
                values.copy(s, from, count);
                continue;
            }
            if (from > entry[s]) {
                value[s] += LevelArrays.count(levels, entry[s], from, max);
            }
            System.arraycopy(levels, from, definition, out, count);
            int present = LevelArrays.count(levels, from, from + count, max);
            values.copy(s, value[s], present);
            value[s] += present;
            entry[s] = from + count;
        }
        return definition;
    }

    private static void checkEntries(int source, Leaf leaf, LeafData data, Shape shape)
            throws IOException {
        if (data.entries() != shape.entries(source)) {
            throw damaged(source, leaf, data.entries(), shape.entries(source));
        }
    }

    private Shape shape(LeafGroup group) throws IOException {
        Shape known = shapes[group.ordinal];
        if (known == null) {
            known = group.parent == null ? rowShape() : shape(group, shape(group.parent));
            shapes[group.ordinal] = known;
        }
        return known;
    }

    private Shape rowShape() {
        int[] runRow = new int[rows.count + 1];
        for (int run = 0; run < rows.count; run++) {
            runRow[run + 1] = runRow[run] + rows.to[run] - rows.from[run];
        }
        int[][] row = new int[sources.size()][];
        for (int s = 0; s < row.length; s++) {
            row[s] = new int[sources.get(s).rows() + 1];
            for (int i = 0; i < row[s].length; i++) {
                row[s][i] = i;
            }
        }
        byte[] levels = new byte[runRow[rows.count]];
        return new Shape(levels, levels, runRow, runRow, rows.from, rows.from, row, row);
    }

    private Shape shape(LeafGroup group, Shape parent) throws IOException {
        Leaf leaf = schema.leaves().get(group.presence());
        int[][] rowEntry = parent.rowEntry.clone();
        int[][] rowElement = new int[sources.size()][];
        if (!hasValues(leaf.ordinal())) {
            return new Shape(
                    parent.repetition,
                    parent.definition,
                    parent.runEntry,
                    new int[parts.count + 1],
                    parent.fromEntry,
                    parent.fromEntry,
                    rowEntry,
                    rowElement);
        }
        boolean sameRuns = isJoined(group) == isJoined(group.parent);
        LeafData[] data = new LeafData[sources.size()];
        for (int s = 0; s < data.length; s++) {
            RowSource source = sources.get(s);
            if (!source.mayHaveValues(leaf.ordinal())) {
                continue;
            }
            boolean alike = sameRuns && source.repeatsLike(leaf.ordinal(), group.parent.presence());
            data[s] = read(s, leaf.ordinal(), !alike);
            if (data[s].repetition() == null) {
                checkEntries(s, leaf, data[s], parent);
            } else {
                rowEntry[s] = rowEntries(s, leaf, data[s]);
            }
            rowElement[s] = rowElements(data[s], group, rowEntry[s]);
        }
        presenceData = data;
        presenceLeaf = leaf.ordinal();
        return merged(group, parent, data, rowEntry, rowElement);
    }

    /** The first entry of each row, and one more. */
    private int[] rowEntries(int source, Leaf leaf, LeafData data) throws IOException {
        int rowCount = sources.get(source).rows();
        int[] start = new int[rowCount + 1];
        byte[] repetition = data.repetition();
        int row = 0;
        for (int i = 0; i < data.entries(); i++) {
            if (repetition[i] == 0) {
                if (row == rowCount) {
                    throw damaged(source, leaf, row + 1, rowCount);
                }
                start[row++] = i;
            }
        }
        if (row != rowCount) {
            throw damaged(source, leaf, row, rowCount);
        }
        start[row] = data.entries();
        return start;
    }

    /** The first element of each row, and one more. */
    private static int[] rowElements(LeafData data, LeafGroup group, int[] rowEntry) {
        byte[] definition = data.definition();
        if (definition == null) {
            return rowEntry;
        }
        int[] start = new int[rowEntry.length];
        int elements = 0;
        for (int row = 0; row < start.length - 1; row++) {
            start[row] = elements;
            for (int i = rowEntry[row]; i < rowEntry[row + 1]; i++) {
                elements += definition[i] >= group.definition ? 1 : 0;
            }
        }
        start[start.length - 1] = elements;
        return start;
    }

    private Shape merged(
            LeafGroup group, Shape parent, LeafData[] data, int[][] rowEntry, int[][] rowElement) {
        Runs runs = runs(group);
        int[] runEntry = new int[runs.count + 1];
        int[] runElement = new int[runs.count + 1];
        int[] fromEntry = new int[runs.count];
        int[] fromElement = new int[runs.count];
        for (int run = 0; run < runs.count; run++) {
            int s = runs.source[run];
            int from = runs.from[run];
            int to = runs.to[run];
            int[] entry = rowEntry[s];
            fromEntry[run] = entry[from];
            runEntry[run + 1] = Math.addExact(runEntry[run], entry[to] - entry[from]);
            int[] element = rowElement[s];
            if (element == null) {
                runElement[run + 1] = runElement[run];
            } else {
                fromElement[run] = element[from];
                runElement[run + 1] = runElement[run] + element[to] - element[from];
            }
        }
        int entries = runEntry[runs.count];
        // With one entry per entry of the parent, the levels are the same and are encoded once.
        boolean alike = isJoined(group) == isJoined(group.parent) && entries == parent.entries();
        return new Shape(
                alike ? parent.repetition : repetition(group, parent, data, runEntry, fromEntry),
                definition(group, parent, data, runEntry, fromEntry),
                runEntry,
                runElement,
                fromEntry,
                fromElement,
                rowEntry,
                rowElement);
    }

    private byte[] repetition(
            LeafGroup group, Shape parent, LeafData[] data, int[] runEntry, int[] fromEntry) {
        Runs runs = runs(group);
        boolean mayJoin = isJoined(group);
        byte[] repetition = new byte[runEntry[runs.count]];
        for (int run = 0; run < runs.count; run++) {
            LeafData of = data[runs.source[run]];
            int out = runEntry[run];
            int count = runEntry[run + 1] - out;
            if (of == null || of.repetition() == null) {
                System.arraycopy(parent.repetition, parent.runEntry[run], repetition, out, count);
                continue;
            }
            System.arraycopy(of.repetition(), fromEntry[run], repetition, out, count);
            if (mayJoin && runs.kind[run] == RowOrder.FURTHER_PART) {
                repetition[out] = joinedLevel;
            }
        }
        return repetition;
    }

    private byte[] definition(
            LeafGroup group, Shape parent, LeafData[] data, int[] runEntry, int[] fromEntry) {
        Runs runs = runs(group);
        byte[] definition = new byte[runEntry[runs.count]];
        for (int run = 0; run < runs.count; run++) {
            LeafData of = data[runs.source[run]];
            int out = runEntry[run];
            int count = runEntry[run + 1] - out;
            if (of == null) {
                System.arraycopy(parent.definition, parent.runEntry[run], definition, out, count);
            } else if (of.definition() == null) {
                Arrays.fill(definition, out, out + count, (byte) group.definition);
            } else {
                System.arraycopy(of.definition(), fromEntry[run], definition, out, count);
            }
        }
        if (!group.requires(schema.leaves().get(group.presence()))) {
            for (int i = 0; i < definition.length; i++) {
                definition[i] = (byte) Math.min(definition[i], group.definition);
            }
        }
        return definition;
    }
}
