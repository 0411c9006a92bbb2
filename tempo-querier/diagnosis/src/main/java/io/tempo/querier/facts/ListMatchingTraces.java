package io.tempo.querier.facts;

import io.tempo.core.cause.ErrorKey;
import io.tempo.core.columns.HashIndex;
import io.tempo.core.columns.TraceTable;
import io.tempo.core.facts.ErrorFact;
import io.tempo.core.facts.SpanDimensions;
import io.tempo.core.facts.SpanFacts;
import io.tempo.core.facts.TraceFacts;
import io.tempo.core.model.TraceId;
import io.tempo.querier.facts.scan.FactSource;
import io.tempo.querier.facts.scan.ReadWindow;
import io.tempo.querier.facts.scan.SelectedTraces;

import java.io.IOException;
import java.util.BitSet;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.List;
import java.util.Objects;
import java.util.function.IntToDoubleFunction;
import java.util.stream.IntStream;

/**
 * A query that draws a sample of traces with some property, such as a given operation or error, so
 * that a search can then read their attributes. The traces must also pass the user's filter. A
 * block is sorted by trace id, so if ids are random, the first matches of each row group are a fair
 * sample. They are also cheap to read, because they lie on few Parquet pages.
 *
 * @param wanted the hashes of the operations, errors or other properties to look for
 * @param excluded the {@linkplain #hashOf(ErrorKey) hashes} of errors that a listed trace must not
 *     have in the same row group
 * @param limit the most traces to list from each row group
 */
public record ListMatchingTraces(
        SelectedTraces selectedTraces, Test test, HashIndex wanted, HashIndex excluded, int limit)
        implements FactQuery {
    /**
     * The column of the result list that holds the trace key, a hash of the trace id and tenant.
     * The next two hold the trace id.
     */
    public static final int KEY = 0;

    public static final int ID_HIGH = 1;
    public static final int ID_LOW = 2;

    /**
     * The column with the trace's sampling hash: a pseudo-random number from 0 to 1, as the bits of
     * a double. A row group lists the traces with the lowest values.
     */
    public static final int SAMPLING_HASH = 3;

    public static final int ROW = 4;

    /**
     * The column with the trace's sampling weight, as the bits of a double. It is 10 if an SDK or a
     * collector kept only one in ten such traces. It is taken from the span of the trace's first
     * error, or else from its root.
     */
    public static final int ADJUSTED_COUNT = 5;

    /**
     * The kind of property that a trace must have, within one row group, to be listed. The hashes
     * to look for are in {@link ListMatchingTraces#wanted}.
     */
    public enum Test {
        /**
         * The trace must have a span of a wanted operation. The operation's hash is {@link
         * ListMatchingTraces#hashOf(String, String)}.
         */
        OPERATION,
        /** The trace must have a failed span of a wanted operation. */
        FAILED_OPERATION,
        /**
         * The trace must have a span of a wanted service. The service's hash is {@code
         * hashOf(service, "")}.
         */
        SERVICE,
        /**
         * The trace must have a wanted error. The error's hash is {@link
         * ListMatchingTraces#hashOf(ErrorKey)}.
         */
        ERROR,
        /**
         * The trace itself must be wanted, by the hash of its id and tenant. With this test, the
         * result list has no trace ids.
         */
        KEY
    }

    /** Returns the hash of an operation. {@code service} is the full name of its service. */
    public static int hashOf(String service, String operation) {
        return 1_000_003 * service.hashCode() + operation.hashCode();
    }

    /** Returns a hash of all fields of an error key. */
    public static int hashOf(ErrorKey key) {
        return Objects.hash(
                hashOf(key.service(), key.operation()),
                key.exceptionType(),
                key.code(),
                key.peer(),
                key.message());
    }

    @Override
    public ReadWindow window() {
        return selectedTraces.window();
    }

    @Override
    public void answer(FactSource source, FactResult.Builder answer) throws IOException {
        SelectedTraces.Rows rows = selectedTraces.select(source);
        TraceFacts traces = rows.traces();
        BitSet open = rows.whole();
        rows.fragments().stream().filter(row -> window().has(traces, row)).forEach(open::set);
        boolean areRandom =
                traces.size() >= SampleCallTrees.LEAST_SORTED_ROWS && source.hasRandomIds();
        int end = open.length();
        BitSet found = new BitSet();
        BitSet types = test == Test.KEY || test == Test.ERROR ? new BitSet() : passingTypes(traces);
        // Test the rows in growing batches. The first batch often has enough matches, and the spans
        // of later rows are then never read.
        for (int from = 0, to; from < end && found.cardinality() < limit; from = to) {
            to = areRandom ? (int) Math.min(end, 4L * (from + limit)) : end;
            BitSet some = open.get(0, to);
            some.clear(0, from);
            addPassing(source, traces, types, some, found);
        }
        IntToDoubleFunction samplingHashes =
                row ->
                        areRandom
                                ? (row + 0.5) / traces.size()
                                : TraceFacts.randomShareOf(traces.hash(row));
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

    private static double adjustedCount(TraceFacts traces, int row) {
        return traces.hasErrors(row)
                ? traces.errors(row).getFirst().adjustedCount()
                : traces.spanType(traces.top(row)).adjustedCount();
    }

    private void addPassing(
            FactSource source, TraceFacts traces, BitSet types, BitSet rows, BitSet found)
            throws IOException {
        for (int row = rows.nextSetBit(0); row >= 0; row = rows.nextSetBit(row + 1)) {
            boolean isExcluded = excluded.size() > 0 && hasAny(traces.errors(row), excluded);
            rows.set(row, !isExcluded && (test != Test.FAILED_OPERATION || traces.hasErrors(row)));
        }
        if (test == Test.KEY || test == Test.ERROR) {
            rows.stream().filter(row -> passes(source, traces, row)).forEach(found::set);
            return;
        }

        if (!types.isEmpty() && !rows.isEmpty()) {
            source.readSpans(
                    rows,
                    EnumSet.of(SpanFacts.Page.COUNTS),
                    (row, chunk, from, to) -> {
                        for (int span = from; span < to; span++) {
                            if (types.get(chunk.type(span))) {
                                found.set(row);
                            }
                        }
                    });
        }
    }

    private boolean passes(FactSource source, TraceFacts traces, int row) {
        return test == Test.KEY
                ? wanted.find(traces.hash(row) + source.salt()) >= 0
                : hasAny(traces.errors(row), wanted);
    }

    /**
     * Returns whether the {@linkplain #hashOf(ErrorKey) hash} of any of the errors is in {@code
     * hashes}.
     */
    public static boolean hasAny(List<ErrorFact> errors, HashIndex hashes) {
        return !errors.isEmpty()
                && errors.stream().anyMatch(error -> hashes.find(hashOf(error.type().key())) >= 0);
    }

    private boolean passes(SpanDimensions type) {
        return (test != Test.FAILED_OPERATION || type.hasError())
                && wanted.find(hashOf(type.service(), test == Test.SERVICE ? "" : type.operation()))
                        >= 0;
    }

    private BitSet passingTypes(TraceFacts traces) {
        BitSet types = new BitSet();
        IntStream.range(0, traces.spanTypeCount())
                .filter(type -> passes(traces.spanType(type)))
                .forEach(types::set);
        return types;
    }
}
