package io.tempo.core.columns;

import io.tempo.core.model.AttributeScope;
import io.tempo.core.model.TraceId;
import io.tempo.core.model.TraceIds;
import io.tempo.core.model.ValueType;

import java.util.BitSet;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.IntStream;

/**
 * Traces as columns, the shape that TraceQL is evaluated on: some live spans, or a row group of a
 * block. Spans of a trace lie together, in storage order (resources in order of first appearance,
 * within them scopes, within them spans); traces are in any order, each trace at most once.
 *
 * <p>Columns are loaded when they are first asked for and kept; arrays belong to the table and may
 * be longer than the count that they go with. Rows of a column belong to an <em>owner</em>: a
 * trace, a span, a resource, a scope, an event or a link, each counted from 0 within the table.
 *
 * <p>Not thread-safe: one query's one thread works on one table. Reading a damaged block throws
 * {@link java.io.UncheckedIOException} with the block and the column in its message.
 */
public interface TraceTable {

    int traceCount();

    int spanCount();

    /** First span of each trace, and one more: {@code traceCount + 1} entries. */
    int[] traceSpanStart();

    TraceId traceId(int trace);

    /** Resource of each span. */
    int[] spanResource();

    /** Instrumentation scope of each span. */
    int[] spanScope();

    int resourceCount();

    int scopeCount();

    /** First event of each span, and one more: {@code spanCount + 1} entries. */
    int[] spanEventStart();

    /** First link of each span, and one more: {@code spanCount + 1} entries. */
    int[] spanLinkStart();

    /** A column of numbers; its owners are what the field says. */
    long[] numbers(NumberField field);

    /** A column of text or raw bytes; its owners are what the field says. */
    StringColumn strings(StringField field);

    /**
     * Whether some spans may be {@linkplain LogRecordSpans log records}, which {@link
     * TableWithoutLogs} hides. May say yes wrongly, never no.
     */
    default boolean mayHaveLogRecords() {
        return false;
    }

    /** The same traces with all their log records, which the search for causes needs. */
    default TraceTable stored() {
        return this;
    }

    /** Whether several threads may use the table at a time. */
    default boolean isShared() {
        return false;
    }

    /**
     * Something that follows from the table alone. The table may keep the first one of a type, like
     * a column that it has read, so it must be thread-safe if the table {@link #isShared}.
     */
    default <T> T derived(Class<T> type, Supplier<T> compute) {
        return compute.get();
    }

    /**
     * A column that follows from the table alone, and is expensive to compute. A block's table keeps
     * it for later queries on the same rows, so nobody may change it.
     *
     * @param key identifies the computation, by {@code equals}
     */
    default StringColumn cachedColumn(Object key, Supplier<StringColumn> compute) {
        return compute.get();
    }

    /** The attribute that every resource has: an empty text where it was not sent. */
    String SERVICE_NAME = "service.name";

    /** The column of an attribute, or null if no owner in this table has the key. */
    AttributeColumn attribute(AttributeScope scope, String key);

    /**
     * Heap bytes that it takes to look at some columns, about, beyond what is in memory already;
     * reads nothing.
     *
     * @param attributes whether all attributes are looked at
     */
    default long memoryBytes(boolean attributes) {
        return 0;
    }

    /** Lets go of the columns of intrinsic fields; they are read again if they are asked for. */
    default void releaseIntrinsics() {}

    /** Likewise of all that was read for the attributes of a scope. */
    default void releaseAttributes(AttributeScope scope) {}

    /**
     * The values of an attribute of those owners that have it; null if none has. For a look at many
     * keys in turn: costs time and memory by the owners that have the key and not by all of them.
     * What it gives may be overwritten by the next call.
     */
    default AttributeEntries attributeEntries(AttributeScope scope, String key) {
        AttributeColumn column = attribute(scope, key);
        return column == null ? null : AttributeEntries.of(column);
    }

    /** Every key that some owner of the scope has, for a table that is known to be small. */
    default Set<String> attributeKeys(AttributeScope scope) {
        return attributeKeys(scope, _ -> true, Integer.MAX_VALUE);
    }

    /** The first {@code max} wanted keys that some owner of the scope has. */
    default Set<String> attributeKeys(AttributeScope scope, Predicate<String> wanted, int max) {
        Set<String> keys = new LinkedHashSet<>();
        visitAttributeKeys(scope, key -> !wanted.test(key) || (keys.add(key) && keys.size() < max));
        return keys;
    }
    /**
     * Passes each key that some owner of the scope has to a visitor, until that returns false.
     * No table holds them all as objects, which matters if keys contain IDs.
     */
    void visitAttributeKeys(AttributeScope scope, Predicate<String> visitor);
    /**
     * Whether some owner may have this text as (an element of) its value of the attribute. May say
     * yes wrongly, never no; a cheap check before any column is loaded.
     */
    default boolean mayContain(AttributeScope scope, String key, byte[] value) {
        return true;
    }

    /** As {@link #mayContain(AttributeScope, String, byte[])}, for a field. */
    default boolean mayContain(StringField field, byte[] value) {
        return true;
    }

    /** Whether some owner may have the attribute. May say yes wrongly, never no. */
    default boolean mayHave(AttributeScope scope, String key) {
        return true;
    }

    /**
     * Whether some owner may have a wanted number as (an element of) its value of the attribute.
     * May say yes wrongly, never no.
     *
     * @param mayBeWanted whether a range of integers has any that is wanted
     */
    default boolean mayHaveNumber(AttributeScope scope, String key, Predicate<Bounds> mayBeWanted) {
        return true;
    }

    /** The range of a column's numbers, if that is known without reading them. */
    default Optional<Bounds> bounds(NumberField field) {
        return Optional.empty();
    }

    /** The texts of an attribute, if it has no other values and a dictionary lists them. */
    default Optional<ByteStrings> distinctTexts(AttributeScope scope, String key) {
        return Optional.empty();
    }

    /** For each span some time in the step in which it starts; may be cheaper than exact ones. */
    default long[] coarseStarts(TableColumn.CoarseStarts steps) {
        return numbers(NumberField.SPAN_START);
    }

    /**
     * Whether each span counts as a trace of its own, so that a trace's id may occur many times.
     * For a query {@code A > B}, such a table has only the children of {@code A}.
     */
    default boolean isFlat() {
        return false;
    }

    /** Whether each read is a request to object storage, so that {@link #readAhead} pays. */
    default boolean isRemote() {
        return false;
    }

    /**
     * Fetches the stored bytes of columns with parallel requests, and decodes nothing. Only a hint:
     * other columns can still be read, each with a wait of its own.
     */
    default void readAhead(Collection<? extends TableColumn> columns) {}

    /** Counts per service of one stored trace. */
    ServiceStats serviceStats(int trace);

    /** The pages of a typical column that hold these traces, about; 0 in memory. Reads nothing. */
    default int pageCount() {
        return 0;
    }

    /**
     * The traces that may have a wanted value in one of some columns, by a look at the bytes of
     * dictionaries and pages. May name a trace wrongly, but never misses one.
     *
     * @param columns text fields and attributes
     * @return empty if these are many, or if a test of the values costs no more
     */
    default Optional<BitSet> tracesWith(List<TableColumn> columns, ValuePrefilter probe) {
        return Optional.empty();
    }

    /**
     * Some of the traces, from one to before another, in place of this table; otherwise as {@link
     * #select}.
     */
    default TraceTable part(int fromTrace, int toTrace) {
        throw new UnsupportedOperationException("a table in memory has no pages");
    }

    /**
     * A table of some of the traces, which reads only the pages that hold them, each once. Its
     * bytes count as this table's, and its {@link #attributeKeys} may include those of other traces.
     *
     * @param traces ascending, at least one; the table keeps the array
     * @throws UnsupportedOperationException if the rows of this table are not traces
     */
    default TraceTable select(int... traces) {
        throw new UnsupportedOperationException("the rows of this table are not traces");
    }

    /** Bytes read from storage for this table so far; an estimate for live data. */
    long bytesRead();

    /**
     * Columns of numbers. Times are unix nanoseconds, durations nanoseconds that wrap as unsigned.
     */
    enum NumberField implements TableColumn {
        /** Owner: trace. */
        TRACE_START,
        /** Owner: trace. */
        TRACE_DURATION,
        /** Owner: span. The first 8 bytes of the id, big-endian, padded at the end. */
        SPAN_ID,
        /** Owner: span. 0 where there is none. */
        SPAN_PARENT_ID,
        /** Owner: span. */
        SPAN_START,
        /** Owner: span. */
        SPAN_DURATION,
        /** Owner: span. OTLP's number. */
        SPAN_KIND,
        /** Owner: span. OTLP's number. */
        SPAN_STATUS,
        /** Owner: span. */
        SPAN_NESTED_SET_LEFT,
        /** Owner: span. */
        SPAN_NESTED_SET_RIGHT,
        /** Owner: span. The parent's left number; -1 for a root, 0 where unknown. */
        SPAN_NESTED_SET_PARENT,
        /** Owner: span. */
        SPAN_CHILD_COUNT,
        /** Owner: event. */
        EVENT_TIME_SINCE_START
    }

    /** Columns of text. */
    enum StringField implements TableColumn {
        /** Owner: trace. */
        TRACE_ROOT_NAME,
        /** Owner: trace. */
        TRACE_ROOT_SERVICE,
        /** Owner: span. */
        SPAN_NAME,
        /** Owner: span. */
        SPAN_STATUS_MESSAGE,
        /** Owner: span. */
        SPAN_TRACE_STATE,
        /** Owner: span. Not stored in blocks, but computed by {@link SpanOutcomes}. */
        SPAN_OUTCOME,
        /** Owner: span. Not stored in blocks, but computed by {@link RequestOutcomes}. */
        SPAN_REQUEST_OUTCOME,
        /** Owner: scope. */
        SCOPE_NAME,
        /** Owner: scope. */
        SCOPE_VERSION,
        /** Owner: event. */
        EVENT_NAME,
        /** Owner: link. Raw bytes. */
        LINK_TRACE_ID,
        /** Owner: link. Raw bytes. */
        LINK_SPAN_ID
    }

    /**
     * A column of text.
     *
     * @param ids an id into {@code strings} for each owner
     */
    record StringColumn(int[] ids, ByteStrings strings) {}

    /**
     * The values of one attribute key, one row per owner. Where an owner has the key twice, the
     * last counts.
     *
     * @param types {@link ValueType} for each owner; NIL where it lacks the key
     * @param values the value for each owner, as its type says
     * @param strings what string values point into
     * @param elements what array values point into
     */
    record AttributeColumn(byte[] types, long[] values, ByteStrings strings, long[] elements) {}

    /**
     * The values of one attribute key, one row per owner that has it; rows are in no particular
     * order.
     *
     * @param count number of rows; arrays may be longer
     * @param owners the owner of each row, each at most once
     * @param types {@link ValueType} of each row, never NIL
     * @param values the value of each row, as its type says
     * @param strings what string values point into; may hold others, and equal ones
     * @param elements what array values point into
     */
    record AttributeEntries(
            int count,
            int[] owners,
            byte[] types,
            long[] values,
            ByteStrings strings,
            long[] elements) {

        /** No owner has the key. */
        public static final AttributeEntries NONE =
                new AttributeEntries(
                        0, new int[0], new byte[0], new long[0], ByteStrings.EMPTY, new long[0]);

        /** The rows of a column that have a value. */
        public static AttributeEntries of(AttributeColumn column) {
            byte[] all = column.types();
            int count = 0;
            for (byte type : all) {
                count += type == ValueType.NIL ? 0 : 1;
            }
            int[] owners = new int[count];
            byte[] types = new byte[count];
            long[] values = new long[count];
            int row = 0;
            for (int owner = 0; owner < all.length; owner++) {
                if (all[owner] != ValueType.NIL) {
                    owners[row] = owner;
                    types[row] = all[owner];
                    values[row++] = column.values()[owner];
                }
            }
            return new AttributeEntries(
                    count, owners, types, values, column.strings(), column.elements());
        }
    }

    /**
     * Spans and failed spans per service of a trace; the three lists go together.
     *
     * @param services service names, "" included
     */
    record ServiceStats(String[] services, int[] spanCounts, int[] errorCounts) {}

    /** The given traces that this table has; empty if it has none. */
    default Optional<TraceTable> only(TraceIds ids) {
        int[] rows =
                IntStream.range(0, traceCount()).filter(row -> ids.contains(traceId(row))).toArray();
        return rows.length == 0 ? Optional.empty() : Optional.of(select(rows));
    }
}
