package io.tempo.querier.diagnosis.count;

import io.tempo.core.cause.ErrorKey;
import io.tempo.core.columns.TraceTable;
import io.tempo.core.index.file.PageInput;
import io.tempo.core.index.file.PageOutput;
import io.tempo.core.index.tracerows.ErrorRow;
import io.tempo.core.index.tracerows.HashIndex;
import io.tempo.core.index.tracerows.SpanRows;
import io.tempo.core.index.tracerows.SpanType;
import io.tempo.core.index.tracerows.TraceRows;
import io.tempo.core.model.TraceId;

import java.io.IOException;
import java.util.BitSet;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.List;
import java.util.Objects;
import java.util.function.IntToDoubleFunction;
import java.util.stream.IntStream;

/**
 * Lists the first selected traces that pass a test, whose attributes a search will then read. If
 * ids are random, they lie side by side in their block, and so on few pages of its columns.
 *
 * @param wanted the hashes that pass the test
 * @param excluded the {@linkplain #hashOf(ErrorKey) hashes} of errors that a part must not have
 * @param limit the most traces of each row group
 */
public record ListMatchingTraces(
        SelectedTraces choice, Test test, HashIndex wanted, HashIndex excluded, int limit)
        implements RowsQuery {
    /** The columns of the list. */
    public static final int KEY = 0;

    public static final int ID_HIGH = 1;
    public static final int ID_LOW = 2;

    /** The bits of a random number from 0 to 1; a row group lists those with the lowest. */
    public static final int SAMPLING_HASH = 3;

    public static final int ROW = 4;

    /** The bits of the adjusted count of its errors, or else of its top span. */
    public static final int ADJUSTED_COUNT = 5;

    /** What a part must have. */
    public enum Test {
        /** A span of an operation, by {@link ListMatchingTraces#hashOf(String, String)}. */
        OPERATION,
        /** A span of an operation that has an error. */
        FAILED_OPERATION,
        /** A span of a service, as an operation without a name. */
        SERVICE,
        /** An error, by {@link ListMatchingTraces#hashOf(ErrorKey)}. */
        ERROR,
        /** The key of a trace. The list then has no ids. */
        KEY
    }

    /** The hash of an operation of a service, by the full name of that. */
    public static int hashOf(String service, String operation) {
        return 1_000_003 * service.hashCode() + operation.hashCode();
    }

    /** The hash of an error. */
    public static int hashOf(ErrorKey key) {
        return Objects.hash(
                hashOf(key.service(), key.operation()),
                key.exceptionType(),
                key.code(),
                key.peer(),
                key.message());
    }

    @Override
    public TraceRange extent() {
        return choice.extent();
    }

    @Override
    public void answer(CountedRowGroup source, RowsResult.Builder answer) throws IOException {
        SelectedTraces.Rows rows = choice.select(source);
        TraceRows traces = rows.traces();
        BitSet open = rows.whole();
        rows.fragments().stream().filter(row -> extent().has(traces, row)).forEach(open::set);
        boolean areRandom =
                traces.size() >= SampleCallTrees.LEAST_SORTED_ROWS && source.hasRandomIds();
        int end = open.length();
        BitSet found = new BitSet();
        // The first rows often suffice, and the spans of the others are then never read.
        for (int from = 0, to; from < end && found.cardinality() < limit; from = to) {
            to = areRandom ? (int) Math.min(end, 4L * (from + limit)) : end;
            BitSet some = open.get(0, to);
            some.clear(0, from);
            addPassing(source, traces, some, found);
        }
        IntToDoubleFunction samplingHashes =
                row ->
                        areRandom
                                ? (row + 0.5) / traces.size()
                                : TraceRows.randomShareOf(traces.hash(row));
        int[] listed =
                found.stream()
                        .boxed()
                        .sorted(Comparator.comparingDouble(samplingHashes::applyAsDouble))
                        .limit(limit)
                        .mapToInt(Integer::intValue)
                        .sorted()
                        .toArray();
        TraceTable ids = test != Test.KEY && listed.length > 0 ? source.table(listed) : null;
        for (int i = 0; i < listed.length; i++) {
            TraceId id = ids == null ? new TraceId(0, 0) : ids.traceId(i);
            answer.list
                    .addRow()
                    .set(KEY, traces.hash(listed[i]) + source.salt())
                    .set(ID_HIGH, id.high())
                    .set(ID_LOW, id.low())
                    .set(
                            SAMPLING_HASH,
                            Double.doubleToLongBits(samplingHashes.applyAsDouble(listed[i])))
                    .set(ROW, listed[i])
                    .set(ADJUSTED_COUNT, Double.doubleToLongBits(adjustedCount(traces, listed[i])));
        }
    }

    private static double adjustedCount(TraceRows traces, int row) {
        return traces.hasErrors(row)
                ? traces.errors(row).getFirst().adjustedCount()
                : traces.spanType(traces.top(row)).adjustedCount();
    }

    private void addPassing(CountedRowGroup source, TraceRows traces, BitSet rows, BitSet found)
            throws IOException {
        for (int row = rows.nextSetBit(0); row >= 0; row = rows.nextSetBit(row + 1)) {
            boolean isExcluded = excluded.size() > 0 && hasAny(traces.errors(row), excluded);
            rows.set(row, !isExcluded && (test != Test.FAILED_OPERATION || traces.hasErrors(row)));
        }
        if (test == Test.KEY || test == Test.ERROR) {
            rows.stream().filter(row -> passes(source, traces, row)).forEach(found::set);
            return;
        }
        BitSet types = new BitSet();
        IntStream.range(0, traces.spanTypeCount())
                .filter(type -> passes(traces.spanType(type)))
                .forEach(types::set);
        if (!types.isEmpty() && !rows.isEmpty()) {
            source.readSpans(
                    rows,
                    EnumSet.of(SpanRows.Page.COUNTS),
                    (row, chunk, from, to) -> {
                        for (int span = from; span < to; span++) {
                            if (types.get(chunk.type(span))) {
                                found.set(row);
                            }
                        }
                    });
        }
    }

    private boolean passes(CountedRowGroup source, TraceRows traces, int row) {
        return test == Test.KEY
                ? wanted.find(traces.hash(row) + source.salt()) >= 0
                : hasAny(traces.errors(row), wanted);
    }

    /** Whether any of some errors has one of some {@linkplain #hashOf(ErrorKey) hashes}. */
    public static boolean hasAny(List<ErrorRow> errors, HashIndex hashes) {
        return !errors.isEmpty()
                && errors.stream().anyMatch(error -> hashes.find(hashOf(error.type().key())) >= 0);
    }

    private boolean passes(SpanType type) {
        return (test != Test.FAILED_OPERATION || type.hasError())
                && wanted.find(hashOf(type.service(), test == Test.SERVICE ? "" : type.operation()))
                        >= 0;
    }

    @Override
    public void write(PageOutput out) {
        choice.write(out);
        out.writeVarint(test.ordinal());
        wanted.write(out);
        excluded.write(out);
        out.writeVarint(limit);
    }

    static ListMatchingTraces read(PageInput in) throws IOException {
        return new ListMatchingTraces(
                SelectedTraces.read(in),
                Test.values()[in.readVarint(Test.values().length - 1)],
                HashIndex.read(in),
                HashIndex.read(in),
                in.readVarint(Integer.MAX_VALUE));
    }
}
