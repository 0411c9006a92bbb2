package io.tempo.core.index.flat;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.airlift.compress.v3.xxhash.XxHash64JavaHasher;
import io.tempo.core.columns.ByteStrings;
import io.tempo.core.columns.TraceTable;
import io.tempo.core.index.file.Cacheable;
import io.tempo.core.index.file.IndexFile;
import io.tempo.core.index.file.IndexPage;
import io.tempo.core.index.file.PageInput;
import io.tempo.core.index.file.StoredPage;
import io.tempo.core.model.AttributeScope;
import io.tempo.core.model.ValueType;
import io.tempo.core.parquet.ReadThrottle;
import io.tempo.core.traceql.AttributeOrigin;
import io.tempo.core.traceql.FieldExpression;
import io.tempo.core.traceql.FieldExpression.Attribute;
import io.tempo.core.traceql.FieldExpression.BinaryOperation;
import io.tempo.core.traceql.FieldExpression.Literal;
import io.tempo.core.traceql.Operator;
import io.tempo.core.traceql.Static;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Reads the value lists of a block's index. A <em>value list</em> has the rows of a row group whose
 * traces have one value of an attribute, such as one customer's ID. Lists are exact, and leave out
 * log records. A value without a list may still occur. Thread-safe.
 */
public final class ValueLists {
    /** A value has a list only if at most one trace in this many has it. */
    public static final int FEW = 24;

    /** One directory for each row group, up to the last that has lists. */
    static final String PART = "value-lists.1";

    /** From here on, several integers equal the same float. */
    private static final double INEXACT_FLOAT = 0x1p53;

    private static final int DIRECTORY_ENTRY_BYTES = 150;

    /** The pages of each attribute, by its name in the flat table. */
    private record Directory(Map<String, List<IndexPage>> pages) implements Cacheable {
        static Directory decode(ByteBuffer page, long fileBytes) throws IOException {
            Map<String, List<IndexPage>> attributes = new HashMap<>();
            long end = 0;
            for (PageInput in = new PageInput(page); in.remaining() > 0; ) {
                List<IndexPage> pages = new ArrayList<>();
                attributes.put(in.readText(), pages);
                for (int left = in.readCount(); left > 0; left--) {
                    pages.add(IndexPage.read(in, end, fileBytes));
                    end = pages.getLast().end();
                }
            }
            return new Directory(attributes);
        }

        @Override
        public long memoryBytes() {
            return DIRECTORY_ENTRY_BYTES
                    * (1L + pages.values().stream().mapToInt(List::size).sum());
        }
    }

    private ValueLists() {}

    /**
     * Returns the rows of the traces in which a span meets a condition. Empty unless the condition
     * is an equality whose value has a list.
     *
     * @param file the block's own index, not a day file
     * @param table all traces of the row group
     * @throws IOException if the index is missing or damaged
     */
    public static Optional<BitSet> find(
            FieldExpression condition,
            IndexFile file,
            int rowGroup,
            TraceTable table,
            ReadThrottle gate)
            throws IOException {
        if (rowGroup >= file.pageCount(PART)
                || !(condition
                        instanceof
                        BinaryOperation(Operator operator, Attribute field, Literal literal, _))
                || operator != Operator.EQUAL
                || field.origin() != AttributeOrigin.OWN) {
            return Optional.empty();
        }
        Directory directory =
                gate.read(
                        0,
                        () ->
                                file.decoded(
                                        PART,
                                        rowGroup,
                                        Directory.class,
                                        page -> Directory.decode(page, file.size())));
        List<IndexPage> pages = pagesOf(field, directory, table);
        Optional<byte[]> value = pages.isEmpty() ? Optional.empty() : encode(literal.value());
        if (value.isEmpty()) {
            return Optional.empty();
        }
        StoredPage stored = fetch(pages.get(pageOf(value.get(), pages.size())), file, gate);
        try {
            return rowsOf(value.get(), stored.content(), table.traceCount());
        } catch (IOException e) {
            throw file.damaged(PART, rowGroup, e.getMessage());
        }
    }

    private static StoredPage fetch(IndexPage page, IndexFile file, ReadThrottle gate)
            throws IOException {
        StoredPage stored = file.kept(page);
        if (stored == null) {
            stored = gate.read(page.length(), () -> file.fetch(PART, List.of(page)).getFirst());
            file.keep(page, stored);
        }
        return stored;
    }

    private static List<IndexPage> pagesOf(Attribute field, Directory directory, TraceTable table) {
        for (AttributeScope scope : List.of(AttributeScope.SPAN, AttributeScope.RESOURCE)) {
            List<IndexPage> pages =
                    directory.pages.get(FlatColumns.name(scope, field.name()).orElseThrow());
            AttributeScope other =
                    scope == AttributeScope.SPAN ? AttributeScope.RESOURCE : AttributeScope.SPAN;
            // An attribute without a scope means one scope only if the other lacks its key.
            if (pages != null
                    && field.scope()
                            .stored()
                            .map(scope::equals)
                            .orElseGet(() -> !table.mayHave(other, field.name()))) {
                return pages;
            }
        }
        return List.of();
    }

    private static Optional<byte[]> encode(Static literal) {
        ByteStrings text =
                literal instanceof Static.StringValue(String value)
                        ? ByteStrings.copyOf(value.getBytes(UTF_8))
                        : ByteStrings.EMPTY;
        FlatDictionaryBuilder values =
                new FlatDictionaryBuilder(text, new long[0], Short.MAX_VALUE);
        int number =
                switch (literal) {
                    case Static.StringValue _ -> numberOf(ValueType.STRING, 0, values);
                    case Static.IntValue(long value) -> numberOf(ValueType.INT, value, values);
                    case Static.FloatValue(double value) ->
                            numberOf(ValueType.DOUBLE, Double.doubleToRawLongBits(value), values);
                    case Static.BooleanValue(boolean value) ->
                            numberOf(ValueType.BOOL, value ? 1 : 0, values);
                    case Static.DurationValue _,
                            Static.StatusValue _,
                            Static.KindValue _,
                            Static.Nil _ ->
                            FlatDictionaryBuilder.FULL;
                };
        return number == FlatDictionaryBuilder.FULL
                ? Optional.empty()
                : Optional.of(values.values().get(number));
    }

    /**
     * Returns a scalar's ID in a dictionary, in which a whole float is the integer that it equals.
     * Returns {@link FlatDictionaryBuilder#FULL} also for a float that equals several integers.
     */
    static int numberOf(byte type, long value, FlatDictionaryBuilder values) {
        if (type != ValueType.DOUBLE) {
            return values.number(type, value);
        }
        if (Math.abs(Double.longBitsToDouble(value)) >= INEXACT_FLOAT) {
            return FlatDictionaryBuilder.FULL;
        }
        return ValueType.isWhole(type, value)
                ? values.number(ValueType.INT, ValueType.whole(type, value))
                : values.number(type, value);
    }

    /** Returns which of an attribute's pages has the list of an encoded value. */
    static int pageOf(byte[] value, int pages) {
        return Math.floorMod(XxHash64JavaHasher.hash(value, 0, value.length, 0), pages);
    }

    private static Optional<BitSet> rowsOf(byte[] value, byte[] page, int traces)
            throws IOException {
        ByteBuffer wanted = ByteBuffer.wrap(value);
        for (PageInput in = new PageInput(ByteBuffer.wrap(page)); in.remaining() > 0; ) {
            boolean isWanted = in.readSlice().equals(wanted);
            ByteBuffer list = in.readSlice();
            if (isWanted) {
                BitSet rows = new BitSet();
                int row = 0;
                for (PageInput gaps = new PageInput(list); gaps.remaining() > 0; ) {
                    row += gaps.readVarint(traces - 1 - row);
                    rows.set(row);
                }
                return Optional.of(rows);
            }
        }
        return Optional.empty();
    }
}
