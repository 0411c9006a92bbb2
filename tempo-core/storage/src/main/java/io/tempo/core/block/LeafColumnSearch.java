package io.tempo.core.block;

import io.tempo.core.block.BlockSchema.AttributeLeaves;
import io.tempo.core.columns.ByteStrings;
import io.tempo.core.columns.TableColumn;
import io.tempo.core.columns.TraceTable;
import io.tempo.core.columns.ValuePrefilter;
import io.tempo.core.model.AttributeScope;
import io.tempo.core.parquet.LeafData;
import io.tempo.core.parquet.PageSearch;
import io.tempo.core.parquet.schema.PhysicalType;

import java.io.IOException;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.IntPredicate;

/** Implements one {@link TraceTable#tracesWith} search on the leaf columns of a row group. */
final class LeafColumnSearch {
    /** If more than 1/n of the rows are needed, reading whole columns is cheaper. */
    private static final int MAX_ROWS_PART = 3;

    /** Rows whose texts are in memory at a time. */
    private static final int DECODED_ROWS = 1024;

    private final RowRange rows;
    private final ValuePrefilter probe;
    private final BitSet leaves = new BitSet();

    /** Maps and the like are stored in another form than the one that is searched. */
    private final BitSet encoded = new BitSet();

    private final BitSet found = new BitSet();

    LeafColumnSearch(RowRange rows, ValuePrefilter probe) {
        this.rows = rows;
        this.probe = probe;
    }

    Optional<BitSet> search(
            List<TableColumn> columns, Function<AttributeScope, TableAttributes> attributes)
            throws IOException {
        if (!rows.isWhole() || rows.schema.version() == BlockVersion.VPARQUET3) {
            return Optional.empty();
        }
        for (TableColumn column : columns) {
            switch (column) {
                case TraceTable.StringField field ->
                        add(ScanColumnResolver.leaf(rows.schema, field));
                case TableColumn.Attribute one ->
                        attributes.apply(one.scope()).addValues(one.key(), this);
                case TableColumn.AllAttributes all -> attributes.apply(all.scope()).addAll(this);
                default -> throw new IllegalArgumentException(column + " has no text");
            }
        }
        // A pattern on one attribute tests each string of a dictionary only once, too.
        if (!probe.isExact()
                && columns.stream().noneMatch(TableColumn.AllAttributes.class::isInstance)
                && leaves.stream().allMatch(this::hasDictionary)) {
            return Optional.empty();
        }
        // Dictionaries first: they show a frequent word before any large leaf is read.
        for (boolean ofDictionaries : new boolean[] {true, false}) {
            int[] some =
                    leaves.stream().filter(leaf -> hasDictionary(leaf) == ofDictionaries).toArray();
            readAhead(some, ofDictionaries);
            for (int leaf : some) {
                search(leaf);
                if (areMany()) {
                    return Optional.empty();
                }
            }
        }
        return Optional.of(found);
    }

    /** Adds a leaf, unless it is -1 or has no values of a wanted type. */
    void add(int leaf) {
        if (rows.mayHaveValues(leaf)
                && (typeOf(leaf) == PhysicalType.BYTE_ARRAY
                        ? mayHaveText(leaf)
                        : probe.number().isPresent())) {
            leaves.set(leaf);
        }
    }

    /** Reads nothing; in most row groups all status messages are empty. */
    private boolean mayHaveText(int leaf) {
        return !rows.file.isConstant(rows.rowGroup, leaf)
                || probe.mayMatch(rows.file.constant(rows.rowGroup, leaf, 1).strings(), 0);
    }

    void addGeneric(AttributeLeaves generic) {
        add(generic.value());
        add(generic.valueInt());
        add(generic.valueDouble());
        for (int leaf : rows.withValues(generic.valueUnsupported())) {
            leaves.set(leaf);
            encoded.set(leaf);
        }
    }

    private PhysicalType typeOf(int leaf) {
        return rows.schema.parquet().leaves().get(leaf).type();
    }

    private boolean hasDictionary(int leaf) {
        return typeOf(leaf) == PhysicalType.BYTE_ARRAY
                && rows.file.hasDictionary(rows.rowGroup, leaf);
    }

    private void readAhead(int[] some, boolean ofDictionaries) throws IOException {
        if (rows.file.isRemote()) {
            ColumnPrefetcher ahead = new ColumnPrefetcher(rows);
            Arrays.stream(some).forEach(ofDictionaries ? ahead::addDictionary : ahead::add);
            ahead.read();
        }
    }

    private void search(int leaf) throws IOException {
        if (encoded.get(leaf)) {
            LeafData data = rows.read(leaf);
            addRows(
                    leaf,
                    data,
                    0,
                    rows.rows(),
                    value -> data.strings().length(data.ids()[value]) > 0);
        } else if (typeOf(leaf) != PhysicalType.BYTE_ARRAY) {
            searchNumbers(leaf, probe.number().orElseThrow());
        } else if (hasDictionary(leaf)) {
            searchDictionary(leaf);
        } else {
            searchPages(leaf, new BitSet());
        }
    }

    private void searchNumbers(int leaf, double wanted) throws IOException {
        LeafData data = rows.read(leaf);
        long[] numbers = data.numbers();
        boolean areFloats = typeOf(leaf) == PhysicalType.DOUBLE;
        addRows(
                leaf,
                data,
                0,
                rows.rows(),
                value ->
                        wanted
                                == (areFloats
                                        ? Double.longBitsToDouble(numbers[value])
                                        : (double) numbers[value]));
    }

    private void searchDictionary(int leaf) throws IOException {
        ByteStrings dictionary = rows.dictionary(leaf);
        if (probe.text().mayMatch(dictionary.bytes(), 0, dictionary.offset(dictionary.size()))) {
            BitSet wanted = new BitSet();
            for (int id = 0; id < dictionary.size(); id++) {
                wanted.set(id, probe.mayMatch(dictionary, id));
            }
            if (!wanted.isEmpty()) {
                readAhead(new int[] {leaf}, false);
                searchPages(leaf, wanted);
            }
        }
    }

    private void searchPages(int leaf, BitSet wantedIds) throws IOException {
        BitSet ofPages;
        try {
            ofPages = PageSearch.rowsWith(rows.file, rows.rowGroup, leaf, probe.text(), wantedIds);
        } catch (IOException e) {
            throw rows.failed(leaf, e);
        }
        for (int from = ofPages.nextSetBit(0); from >= 0 && !areMany(); ) {
            int to = Math.min(ofPages.nextClearBit(from), from + DECODED_ROWS);
            searchTexts(leaf, from, to);
            from = ofPages.nextSetBit(to);
        }
    }

    private boolean areMany() {
        return found.cardinality() > rows.rows() / MAX_ROWS_PART;
    }

    private void searchTexts(int leaf, int fromRow, int toRow) throws IOException {
        LeafData data = rows.part(fromRow, toRow).read(leaf);
        BitSet wanted = new BitSet();
        Arrays.stream(data.ids(), 0, data.valueCount()).forEach(wanted::set);
        for (int id = wanted.nextSetBit(0); id >= 0; id = wanted.nextSetBit(id + 1)) {
            wanted.set(id, probe.mayMatch(data.strings(), id));
        }
        addRows(leaf, data, fromRow, toRow, value -> wanted.get(data.ids()[value]));
    }

    private void addRows(int leaf, LeafData data, int fromRow, int toRow, IntPredicate isWanted)
            throws IOException {
        int[] start = rows.starts(leaf, data, 0, toRow - fromRow);
        for (int row = 0; row < toRow - fromRow; row++) {
            for (int value = start[row]; value < start[row + 1]; value++) {
                if (isWanted.test(value)) {
                    found.set(fromRow + row);
                }
            }
        }
    }
}
