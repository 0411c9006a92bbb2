package io.tempo.core.facts;

import io.tempo.core.cause.ErrorAnalysis;
import io.tempo.core.cause.TraceOutcome;
import io.tempo.core.counts.CountCells;
import io.tempo.core.index.file.Cacheable;
import io.tempo.core.index.file.PageInput;
import io.tempo.core.index.file.PageOutput;
import io.tempo.core.model.TraceId;
import io.tempo.core.search.TraceOrder;

import java.io.IOException;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.function.IntFunction;

/**
 * The facts of each trace of a table, in one row per trace, with the trace's errors and its orphans
 * (spans whose parent is missing). If a trace is stored in several blocks, the row describes only
 * the spans in this table. A row's <em>top span</em> is its root, or else its earliest orphan.
 * Times are Unix seconds. Immutable.
 */
public final class TraceFacts implements Cacheable {
    private static final int HASH = 0;
    private static final int SECOND = 1;

    /**
     * The column with the seconds from the trace's earliest start to the start of its root (or
     * topmost) span. {@code AFTER} has the seconds from there to the latest end.
     */
    private static final int BEFORE = 2;

    private static final int AFTER = 3;

    /**
     * The column with the seconds from the start of the root (or topmost) span to the time at which
     * the trace is counted: 0, or the span's duration if that is over a minute.
     */
    private static final int LAG = 4;

    private static final int BIN = 5;
    private static final int TOP = 6;
    private static final int NAME = 7;
    private static final int FLAGS = 8;
    private static final int SPANS = 9;
    private static final int COLUMNS = 10;

    private static final int OUTCOME = 7;
    private static final int BACKGROUND = 8;
    private static final int HAS_ERRORS = 16;
    private static final int HAS_BOUNDARY_SPANS = 32;

    // The columns of the tables "errors" and "boundarySpans". Both begin with the row of their
    // trace.
    private static final int TRACE = 0;
    private static final int SPAN_TYPE = 1;
    private static final int ID = 2;
    private static final int START = 3;
    private static final int DURATION = 4;
    private static final int TRAITS = 5;
    private static final int ERROR_TYPE = 6;
    private static final int MESSAGE = 7;
    private static final int TRACE_ID_HIGH = 8;
    private static final int TRACE_ID_LOW = 9;
    private static final int ADJUSTED_COUNT = 10;
    private static final int ERROR_COLUMNS = 11;
    private static final int PARENT_ID = 6;
    private static final int CAUSE = 7;
    private static final int BOUNDARY_SPAN_COLUMNS = 8;

    private static final long SECOND_NANOS = 1_000_000_000;

    /**
     * A span that lasts longer than this is counted at its end rather than its start, since it is
     * not reported before it ends.
     */
    private static final long LONG_NANOS = 60 * SECOND_NANOS;

    /** This many leading bits of a trace's hash are copied from its id; see {@link #hashOf}. */
    private static final int SORTED_BITS = 16;

    private static final List<TraceOutcome> OUTCOMES = List.of(TraceOutcome.values());
    private static final List<ErrorAnalysis.Reach> REACHES = List.of(ErrorAnalysis.Reach.values());

    private final FactDictionary dictionary;
    private final PackedColumns traces;
    private final PackedColumns errors;
    private final PackedColumns boundarySpans;

    private TraceFacts(
            FactDictionary dictionary,
            PackedColumns traces,
            PackedColumns errors,
            PackedColumns boundarySpans) {
        this.dictionary = dictionary;
        this.traces = traces;
        this.errors = errors;
        this.boundarySpans = boundarySpans;
    }

    /**
     * Returns the hash of a trace id, by which the parts of a trace in different blocks are
     * matched. The hash begins with the first bits of the id, which take almost no space in a block
     * that is sorted by id.
     */
    public static long hashOf(TraceId id) {
        long leading = id.high() != 0 ? id.high() : id.low();
        return (leading & ~(-1L >>> SORTED_BITS)) | TraceOrder.hashOf(id) >>> SORTED_BITS;
    }

    /**
     * Turns a {@linkplain #hashOf trace's hash} into a number from 0 to 1 that is evenly
     * distributed even if trace ids are not random.
     */
    public static double randomShareOf(long hash) {
        return shareOf(hash << SORTED_BITS);
    }

    /**
     * Turns a {@linkplain #hashOf trace's hash} into a number from 0 to 1 that follows the first
     * bits of the id. If trace ids are random, it is about the trace's relative position in its
     * block.
     */
    public static double shareOf(long hash) {
        return 0x1p-53 * (double) (hash >>> 11);
    }

    /**
     * Returns the Unix second at which a span is counted: its start, or its end if it lasts more
     * than a minute.
     */
    public static long countedSecond(long startSecond, long durationNanos) {
        return startSecond + (durationNanos > LONG_NANOS ? durationNanos / SECOND_NANOS : 0);
    }

    /** Returns the number of rows, one for each trace. */
    public int size() {
        return traces.rows();
    }

    /** Returns the {@linkplain #hashOf hash} of the trace's id. */
    public long hash(int row) {
        return traces.get(HASH, row);
    }

    /**
     * Returns the Unix second at which the trace's root started, or else its earliest span whose
     * parent is missing.
     */
    public long second(int row) {
        return traces.get(SECOND, row);
    }

    /**
     * Returns the Unix second at which the trace is counted: the start of its root (or topmost)
     * span, or the end if that span lasts more than a minute.
     */
    public long countedSecond(int row) {
        return second(row) + traces.get(LAG, row);
    }

    /**
     * Returns whether the trace, from its earliest start to its latest end, overlaps a time range.
     */
    public boolean overlaps(int row, long startSecond, long endSecond) {
        long second = second(row);
        return (second <= endSecond || second - traces.get(BEFORE, row) <= endSecond)
                && (second >= startSecond || second + traces.get(AFTER, row) >= startSecond);
    }

    /**
     * Returns the duration of the root (or topmost) span, as a {@linkplain CountCells#binOf bin}.
     */
    public int bin(int row) {
        return traces.getInt(BIN, row);
    }

    /** Returns the number of the {@linkplain #spanType type} of the root (or topmost) span. */
    public int top(int row) {
        return traces.getInt(TOP, row);
    }

    /**
     * If the root span is named only by an HTTP method, such as "GET", returns the type of the span
     * below it whose route or operation names the request; otherwise null.
     */
    public SpanDimensions name(int row) {
        int name = traces.getInt(NAME, row);
        return name == 0 ? null : spanType(name - 1);
    }

    /**
     * Returns the outcome of the root (or topmost) span and its descendants, assuming that the
     * trace is a request and not background work.
     */
    public TraceOutcome outcome(int row) {
        return OUTCOMES.get(traces.getInt(FLAGS, row) & OUTCOME);
    }

    /**
     * Returns whether the spans of this row are background work ({@link
     * io.tempo.core.cause.BackgroundTraceDetector}). The trace's spans in other blocks may still
     * show that it is a request.
     */
    public boolean isBackground(int row) {
        return (traces.getInt(FLAGS, row) & BACKGROUND) != 0;
    }

    /** Returns whether the trace has any {@link #errors(int) errors}. */
    public boolean hasErrors(int row) {
        return (traces.getInt(FLAGS, row) & HAS_ERRORS) != 0;
    }

    /**
     * Returns whether the trace has spans that may connect to its spans in other blocks; see {@link
     * BoundarySpan}. In a block's index, these are only the spans whose parent is missing.
     */
    public boolean hasBoundarySpans(int row) {
        return (traces.getInt(FLAGS, row) & HAS_BOUNDARY_SPANS) != 0;
    }

    /** Returns a new set of all rows. */
    public BitSet allRows() {
        BitSet rows = new BitSet();
        rows.set(0, size());
        return rows;
    }

    /** Returns a new set of the rows that {@linkplain #hasErrors have errors}. */
    public BitSet rowsWithErrors() {
        return tracesIn(errors);
    }

    /** Returns a new set of the rows that {@linkplain #hasBoundarySpans have boundary spans}. */
    public BitSet rowsWithBoundarySpans() {
        return tracesIn(boundarySpans);
    }

    private static BitSet tracesIn(PackedColumns table) {
        BitSet rows = new BitSet();
        for (int row = 0; row < table.rows(); row++) {
            rows.set(table.getInt(TRACE, row));
        }
        return rows;
    }

    /**
     * Returns whether the row has only exceptions from log records. The spans that logged them are
     * in another block, or were never stored.
     */
    public boolean isOnlyLogged(int row) {
        return spanCount(row) == 0 && spanType(top(row)).isLoggedException();
    }

    /** Returns the number of the trace's spans, without those that only carry logged exceptions. */
    public int spanCount(int row) {
        return traces.getInt(SPANS, row);
    }

    /**
     * Returns the errors of a trace. Only an error at or below the root (or topmost) span can be
     * marked as the cause.
     */
    public List<ErrorFact> errors(int row) {
        return hasErrors(row) ? rowsOf(errors, row, this::error) : List.of();
    }

    /** Returns the spans at which the trace may connect to its spans in other blocks. */
    public List<BoundarySpan> boundarySpans(int row) {
        return hasBoundarySpans(row) ? rowsOf(boundarySpans, row, this::boundarySpan) : List.of();
    }

    private static <T> List<T> rowsOf(PackedColumns table, int trace, IntFunction<T> decode) {
        List<T> rows = new ArrayList<>(2);
        for (int row = table.firstAtLeast(TRACE, trace);
                row < table.rows() && table.get(TRACE, row) == trace;
                row++) {
            rows.add(decode.apply(row));
        }
        return rows;
    }

    private ErrorFact error(int row) {
        long start = errors.get(START, row);
        return new ErrorFact(
                new TraceId(errors.get(TRACE_ID_HIGH, row), errors.get(TRACE_ID_LOW, row)),
                errors.get(ID, row),
                spanType(errors.getInt(SPAN_TYPE, row)),
                dictionary.errorType(errors.getInt(ERROR_TYPE, row)),
                dictionary.text(errors.getInt(MESSAGE, row)),
                start,
                start + errors.get(DURATION, row),
                errors.getInt(TRAITS, row),
                Double.longBitsToDouble(errors.get(ADJUSTED_COUNT, row)));
    }

    private BoundarySpan boundarySpan(int row) {
        int traits = boundarySpans.getInt(TRAITS, row);
        return new BoundarySpan(
                spanType(boundarySpans.getInt(SPAN_TYPE, row)),
                boundarySpans.getInt(ID, row),
                boundarySpans.getInt(PARENT_ID, row),
                boundarySpans.get(START, row),
                boundarySpans.getInt(DURATION, row),
                OUTCOMES.get(traits & OUTCOME),
                REACHES.get(traits / (OUTCOME + 1)),
                boundarySpans.getInt(CAUSE, row));
    }

    /** Returns the number of distinct span types. */
    public int spanTypeCount() {
        return dictionary.spanTypeCount();
    }

    /**
     * Returns the span type that has the given number in these facts and in their {@link
     * SpanFacts}.
     */
    public SpanDimensions spanType(int number) {
        return dictionary.spanType(number);
    }

    /** Returns a copy with only the traces that have errors. */
    public TraceFacts withErrors() {
        Builder some = new Builder();
        rowsWithErrors().stream().forEach(row -> some.copy(this, row));
        return some.build();
    }

    @Override
    public long memoryBytes() {
        return dictionary.memoryBytes()
                + traces.memoryBytes()
                + errors.memoryBytes()
                + boundarySpans.memoryBytes();
    }

    /**
     * Returns the approximate bytes of heap, beyond {@link #memoryBytes}, that names and types take
     * while they are being read. They are freed by the next garbage collection.
     */
    public long decodedBytes() {
        return dictionary.decodedBytes();
    }

    /** Writes the facts, with the strings and types that they refer to. */
    public void write(PageOutput out) {
        dictionary.write(out);
        traces.write(out);
        errors.write(out);
        boundarySpans.write(out);
    }

    /**
     * Reads what {@link #write} wrote.
     *
     * @throws IOException if the input does not hold valid facts
     */
    public static TraceFacts read(PageInput in) throws IOException {
        return new TraceFacts(
                FactDictionary.read(in),
                PackedColumns.read(in, COLUMNS),
                PackedColumns.read(in, ERROR_COLUMNS),
                PackedColumns.read(in, BOUNDARY_SPAN_COLUMNS));
    }

    /**
     * Builds the facts of traces. Add each trace first, and then its errors and {@link
     * BoundarySpan}s. Not thread-safe.
     */
    public static final class Builder {
        private final FactDictionary.Builder dictionary = new FactDictionary.Builder();
        private final PackedColumns.Builder traces = new PackedColumns.Builder(COLUMNS);
        private final PackedColumns.Builder errors = new PackedColumns.Builder(ERROR_COLUMNS);
        private final PackedColumns.Builder boundarySpans =
                new PackedColumns.Builder(BOUNDARY_SPAN_COLUMNS);
        private int flags;

        /** Returns the number of a span type in the new facts, and adds the type if it is new. */
        public int numberOf(SpanDimensions type) {
            return dictionary.spanType(type);
        }

        /**
         * Begins the row of a trace. {@code top} is the {@linkplain #numberOf type number} of its
         * root (or topmost) span, and {@code name} that of the span that {@linkplain
         * TraceFacts#name names the request}, or -1.
         */
        void add(
                TraceId id,
                int top,
                int name,
                int spans,
                TraceOutcome outcome,
                boolean isBackground) {
            flags = outcome.ordinal() | (isBackground ? BACKGROUND : 0);
            traces.addRow()
                    .set(HASH, hashOf(id))
                    .set(TOP, top)
                    .set(NAME, name + 1L)
                    .set(SPANS, spans)
                    .set(FLAGS, flags);
        }

        /**
         * Sets the times of the trace that was added last: the start and duration of its root (or
         * topmost) span, and the first and last second of all its spans.
         */
        void setTimes(long second, long durationNanos, long firstSecond, long lastSecond) {
            traces.set(SECOND, second)
                    .set(BEFORE, second - firstSecond)
                    .set(AFTER, lastSecond - second)
                    .set(LAG, countedSecond(0, durationNanos))
                    .set(BIN, CountCells.binOf(durationNanos));
        }

        /**
         * Appends a copy of a trace from other facts, with its errors and {@link BoundarySpan}s.
         */
        public void copy(TraceFacts rows, int row) {
            copyWithoutErrors(rows, row);
            for (ErrorFact error : rows.errors(row)) {
                add(error);
            }
        }

        /**
         * Appends a copy of a trace from other facts, with its {@link BoundarySpan}s but without
         * its errors.
         */
        public void copyWithoutErrors(TraceFacts rows, int row) {
            SpanDimensions name = rows.name(row);
            flags = rows.traces.getInt(FLAGS, row) & ~HAS_ERRORS;
            traces.addRow(rows.traces, row)
                    .set(TOP, numberOf(rows.spanType(rows.top(row))))
                    .set(NAME, name == null ? 0 : numberOf(name) + 1)
                    .set(FLAGS, flags);
            for (BoundarySpan boundarySpan : rows.boundarySpans(row)) {
                add(boundarySpan);
            }
        }

        void add(ErrorFact error) {
            traces.set(FLAGS, flags |= HAS_ERRORS);
            errors.addRow()
                    .set(TRACE, traces.rows() - 1L)
                    .set(SPAN_TYPE, numberOf(error.span()))
                    .set(ID, error.spanId())
                    .set(START, error.startMillis())
                    .set(DURATION, error.endMillis() - error.startMillis())
                    .set(TRAITS, error.traits())
                    .set(ERROR_TYPE, dictionary.errorType(error.type().fields()))
                    .set(MESSAGE, dictionary.text(error.message()))
                    .set(TRACE_ID_HIGH, error.trace().high())
                    .set(TRACE_ID_LOW, error.trace().low())
                    .set(ADJUSTED_COUNT, Double.doubleToLongBits(error.adjustedCount()));
        }

        /**
         * Adds a span at which the trace that was added last may connect to its spans in other
         * blocks.
         */
        public void add(BoundarySpan boundarySpan) {
            traces.set(FLAGS, flags |= HAS_BOUNDARY_SPANS);
            boundarySpans
                    .addRow()
                    .set(TRACE, traces.rows() - 1L)
                    .set(SPAN_TYPE, numberOf(boundarySpan.type()))
                    .set(ID, boundarySpan.id())
                    .set(START, boundarySpan.second())
                    .set(DURATION, boundarySpan.duration())
                    .set(
                            TRAITS,
                            boundarySpan.outcome().ordinal()
                                    + boundarySpan.reach().ordinal() * (OUTCOME + 1L))
                    .set(PARENT_ID, boundarySpan.parentId())
                    .set(CAUSE, boundarySpan.cause());
        }

        /** Returns the approximate heap size in bytes. */
        public long memoryBytes() {
            return dictionary.memoryBytes()
                    + traces.memoryBytes()
                    + errors.memoryBytes()
                    + boundarySpans.memoryBytes();
        }

        /** Returns the facts. Nothing may be added to this builder afterwards. */
        public TraceFacts build() {
            return new TraceFacts(
                    dictionary.build(), traces.build(), errors.build(), boundarySpans.build());
        }
    }
}
