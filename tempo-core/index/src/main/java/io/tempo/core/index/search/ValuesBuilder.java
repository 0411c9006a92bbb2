package io.tempo.core.index.search;

import io.tempo.core.block.BlockReader;
import io.tempo.core.columns.ByteStrings;
import io.tempo.core.columns.TableWithoutLogs;
import io.tempo.core.columns.TraceTable;
import io.tempo.core.columns.TraceTable.AttributeEntries;
import io.tempo.core.columns.TraceTable.StringColumn;
import io.tempo.core.index.file.IndexPart;
import io.tempo.core.index.file.IndexWriter;
import io.tempo.core.index.search.FieldCollector.Hashed;
import io.tempo.core.model.AttributeScope;
import io.tempo.core.model.TraceState;
import io.tempo.core.model.ValueType;
import io.tempo.core.traceql.Intrinsic;

import java.io.IOException;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;

/**
 * Makes the summary and the value index of a block in one pass over its columns. It reads the
 * columns through {@link TraceTable}, as queries do, so it sees exactly the values that queries
 * compare. The value hashes wait in temporary files. Not thread-safe.
 */
final class ValuesBuilder implements IndexPart.Builder {
    /**
     * One value hash is allowed for this many bytes of a block, which keeps the value index at
     * about 5% of the block.
     */
    private static final int DATA_BYTES_PER_VALUE_HASH = 40;

    /** The least bytes that a value hash takes in the block's index and in a day file together. */
    private static final int LEAST_VALUE_HASH_BYTES = 3;

    private static final int MIN_VALUE_HASHES = 8192;

    /**
     * One byte of listed values is allowed for this many bytes of a block. The values compress to
     * about a third.
     */
    private static final int DATA_BYTES_PER_VALUE_BYTE = 32;

    private static final int MIN_VALUE_BYTES = 32 << 10;

    /**
     * The heap bytes for each value hash that is being sorted: the list grows, and is copied for
     * sorting.
     */
    private static final int SORTING_BYTES = 20;

    private final BlockReader block;
    private final int minStripedSpans;
    private final long maxSorted;
    private final SummaryBuilder summary;
    private final ValueHashList valueHashes = new ValueHashList();
    private final FieldCollector collector;

    /**
     * The value hashes of each field of the current row group, until it is known which fields are
     * kept.
     */
    private final ValueHashFile ofFields = new ValueHashFile();

    private final ValueHashFile kept = new ValueHashFile();
    private final List<ValueHashRun> runs = new ArrayList<>();
    private long valueHashCount;

    // The hashed fields of the current row group.
    private final List<Hashed> fields = new ArrayList<>();
    private final Map<AttributeScope, OwnerStripes> ownerStripes =
            new EnumMap<>(AttributeScope.class);
    private int rowGroup;
    private TraceTable table;
    private boolean hasAllAttributes;

    /** Whether the current row group is divided into stripes. */
    private boolean isStriped;

    ValuesBuilder(BlockReader block, long memoryBytes, int minStripedSpans) {
        this.block = block;
        this.minStripedSpans = minStripedSpans;
        this.maxSorted = Math.max(MIN_VALUE_HASHES, memoryBytes / 2 / SORTING_BYTES);
        this.summary =
                new SummaryBuilder(
                        block.rowGroupCount(),
                        Math.max(MIN_VALUE_BYTES, block.meta().size() / DATA_BYTES_PER_VALUE_BYTE),
                        memoryBytes * 3 / 8);
        this.collector = new FieldCollector(valueHashes, maxSorted, ofFields);
    }

    @Override
    public boolean seesLogRecords() {
        return true;
    }

    @Override
    public void add(int rowGroup, TraceTable table) throws IOException {
        this.rowGroup = rowGroup;
        this.table = table;
        boolean isRegular = hasSpansEverywhere(table);
        isStriped = isRegular && table.spanCount() >= minStripedSpans;
        IndexCompleteness coverage = summary.coverage();
        coverage.fields().set(rowGroup);
        coverage.tags().set(rowGroup, isRegular);
        coverage.striped().set(rowGroup, isStriped);

        hasAllAttributes = true;
        ofFields.clear();
        fields.clear();
        ownerStripes.clear();
        addIntrinsics();
        ByteStrings states = table.strings(TraceTable.StringField.SPAN_TRACE_STATE).strings();
        if (IntStream.range(0, states.size())
                .mapToObj(states::get)
                .noneMatch(state -> TraceState.threshold(state, 0, state.length) > 0)) {
            collector.begin(rowGroup, ByteStrings.EMPTY, OwnerStripes.none());
            collector.end(FieldNames.UNSAMPLED, summary);
        }
    }

    @Override
    public void addAttribute(AttributeScope scope, String key, AttributeEntries entries) {
        OwnerStripes stripes =
                ownerStripes.computeIfAbsent(
                        scope,
                        _ -> isStriped ? OwnerStripes.of(table, scope) : OwnerStripes.none());
        collector.begin(rowGroup, entries.strings(), stripes);
        collector.addAll(entries);
        fields.add(collector.end(FieldNames.prefix(scope) + key, summary));
    }

    @Override
    public void omitAttributes() {
        hasAllAttributes = false;
        summary.coverage().fields().clear(rowGroup);
        summary.coverage().tags().clear(rowGroup);
    }

    @Override
    public void endRowGroup(IndexWriter out) throws IOException {
        IndexCompleteness coverage = summary.coverage();

        long share =
                block.meta().size() * table.traceCount() / Math.max(1, block.meta().totalObjects());
        long before = valueHashCount;
        long allowed = Math.max(MIN_VALUE_HASHES, share / DATA_BYTES_PER_VALUE_HASH);
        coverage.values()
                .set(rowGroup, keepWithin(allowed - table.traceCount()) && hasAllAttributes);
        coverage.traceIds().set(rowGroup);
        OwnerStripes stripes = stripes(table, Intrinsic.TRACE_ID);
        for (int trace = 0; trace < table.traceCount(); trace++) {
            long hash = ValueIndex.hash(table.traceId(trace));
            valueHashes.add(ValueIndex.of(hash, rowGroup, stripes.stripeOf(trace)));
        }
        addRun();
        out.offerUnused(
                LEAST_VALUE_HASH_BYTES
                        * (share / DATA_BYTES_PER_VALUE_HASH - (valueHashCount - before)));
        table = null;
    }

    private void addIntrinsics() {
        FieldNames.TEXTS.forEach((intrinsic, field) -> {
            StringColumn column = table.strings(field);
            collector.begin(rowGroup, column.strings(), stripes(table, intrinsic));
            for (int i = 0, count = owners(table, intrinsic); i < count; i++) {
                collector.add(i, ValueType.STRING, column.ids()[i]);
            }
            fields.add(collector.end(intrinsic.text(), summary));
        });
        FieldNames.CODES.forEach((intrinsic, field) -> {
            long[] codes = table.numbers(field);
            collector.begin(rowGroup, ByteStrings.EMPTY, stripes(table, intrinsic));
            for (int i = 0, count = owners(table, intrinsic); i < count; i++) {
                collector.add(i, ValueType.INT, codes[i]);
            }
            fields.add(collector.end(intrinsic.text(), summary));
        });
        FieldNames.DURATIONS.forEach((intrinsic, field) -> {
            collector.begin(rowGroup, ByteStrings.EMPTY, stripes(table, intrinsic));
            long[] durations = TableWithoutLogs.withRecords(table).numbers(field);
            collector.addBounds(durations, owners(table, intrinsic));
            collector.end(intrinsic.text(), summary);
        });
    }

    private OwnerStripes stripes(TraceTable table, Intrinsic intrinsic) {
        return isStriped ? OwnerStripes.of(table, intrinsic.level()) : OwnerStripes.none();
    }

    private static int owners(TraceTable table, Intrinsic intrinsic) {
        return switch (intrinsic.level()) {
            case SPAN -> table.spanCount();
            case TRACE -> table.traceCount();
            case INSTRUMENTATION -> table.scopeCount();
            case EVENT -> table.spanEventStart()[table.spanCount()];
            case LINK -> table.spanLinkStart()[table.spanCount()];
        };
    }

    /**
     * Whether every trace, resource and scope of a table has spans. In blocks of other writers some
     * may have none.
     */
    private static boolean hasSpansEverywhere(TraceTable table) {
        int[] start = table.traceSpanStart();
        for (int trace = 0; trace < table.traceCount(); trace++) {
            if (start[trace] == start[trace + 1]) {
                return false;
            }
        }
        return distinct(table.spanResource(), table.spanCount()) == table.resourceCount()
                && distinct(table.spanScope(), table.spanCount()) == table.scopeCount();
    }

    private static int distinct(int[] owners, int spans) {
        BitSet seen = new BitSet();
        for (int span = 0; span < spans; span++) {
            seen.set(owners[span]);
        }
        return seen.cardinality();
    }

    /**
     * Keeps the value hashes of whole fields, at most {@code allowed} in all. Fields with few
     * values are preferred, then those with texts, integers and floats in this order, because ids
     * are seldom numbers and never floats.
     *
     * @return whether all fields were kept
     */
    private boolean keepWithin(long allowed) throws IOException {
        long few = allowed / 20;
        boolean all = true;
        long left = allowed;
        fields.sort(
                Comparator.comparing((Hashed field) -> field.count() > few)
                        .thenComparing(field -> !field.hasText())
                        .thenComparing(Hashed::hasFloats)
                        .thenComparingInt(Hashed::count));
        for (Hashed field : fields) {
            if (field.count() <= left) {
                keep(field);
                left -= field.count();
            } else {
                summary.markUnhashed(field.name(), rowGroup);
                all = false;
            }
        }
        return all;
    }

    private void keep(Hashed field) throws IOException {
        for (ValueHashFile.Run run : field.runs()) {
            if (valueHashes.size() + run.valueHashes() > maxSorted) {
                addRun();
            }
            ofFields.open(run).takeBelow(ValueIndex.END, valueHashes);
        }
    }

    private void addRun() {
        valueHashes.sortDistinct(0);
        valueHashCount += valueHashes.size();
        runs.add(kept.open(kept.append(valueHashes)));
    }

    @Override
    public void write(IndexWriter out) throws IOException {
        ValueHashSet.write(runs, valueHashCount, out);
        summary.write(out, valueHashCount);
    }

    @Override
    public void close() throws IOException {
        try (kept) {
            ofFields.close();
        }
    }
}
