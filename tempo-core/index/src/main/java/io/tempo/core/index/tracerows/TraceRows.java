package io.tempo.core.index.tracerows;

import io.tempo.core.cause.Outcome;
import io.tempo.core.cause.Verdict;
import io.tempo.core.counts.CountCells;
import io.tempo.core.index.file.PageInput;
import io.tempo.core.index.file.PageOutput;
import io.tempo.core.index.file.Weighed;
import io.tempo.core.model.TraceId;
import io.tempo.core.search.TraceOrder;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.IntFunction;
import java.util.stream.IntStream;

/**
 * A row for each trace of a table, with its errors and its orphans. Where a trace is split, the row
 * describes the part that the table has. Times are unix seconds. Immutable.
 */
public final class TraceRows implements Weighed {
    private static final int HASH = 0;
    private static final int SECOND = 1;

    /** The seconds from the first start to that of the top span, and from that to the last end. */
    private static final int BEFORE = 2;

    private static final int AFTER = 3;

    /** The seconds from the start of the top span to the time at which it counts. */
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

    // The columns of errors and of joints. Both begin with the row of their trace.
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

    /** A longer span counts when it ends, since nobody knows of it before. */
    private static final long LONG_NANOS = 60 * SECOND_NANOS;

    /** So many leading bits of a hash are those of the trace id. */
    private static final int SORTED_BITS = 16;

    private static final List<Outcome> OUTCOMES = List.of(Outcome.values());
    private static final List<Verdict.Reach> REACHES = List.of(Verdict.Reach.values());

    private final Dictionary dictionary;
    private final PackedColumns traces;
    private final PackedColumns errors;
    private final PackedColumns boundarySpans;

    private TraceRows(
            Dictionary dictionary,
            PackedColumns traces,
            PackedColumns errors,
            PackedColumns boundarySpans) {
        this.dictionary = dictionary;
        this.traces = traces;
        this.errors = errors;
        this.boundarySpans = boundarySpans;
    }

    /**
     * The hash by which the parts of a trace meet. It begins with the first bits of the id, which
     * cost next to nothing in a block that is sorted by id.
     */
    public static long hashOf(TraceId id) {
        long leading = id.high() != 0 ? id.high() : id.low();
        return (leading & ~(-1L >>> SORTED_BITS)) | TraceOrder.hashOf(id) >>> SORTED_BITS;
    }

    /** The bits of a hash that are random whatever the ids are, as a number from 0 to 1. */
    public static double randomShareOf(long hash) {
        return shareOf(hash << SORTED_BITS);
    }

    /** A hash as a number from 0 to 1; if ids are random, it ascends with the rows of a block. */
    public static double shareOf(long hash) {
        return 0x1p-53 * (double) (hash >>> 11);
    }

    /** The second at which a span counts, from that of its start. */
    public static long countedSecond(long startSecond, long durationNanos) {
        return startSecond + (durationNanos > LONG_NANOS ? durationNanos / SECOND_NANOS : 0);
    }

    public int size() {
        return traces.rows();
    }

    /** See {@link #hashOf}. */
    public long hash(int row) {
        return traces.get(HASH, row);
    }

    /** When the top span started: the root, or else the first span whose parent is missing. */
    public long second(int row) {
        return traces.get(SECOND, row);
    }

    /** When the top span {@linkplain #countedSecond(long, long) counts}. */
    public long countedSecond(int row) {
        return second(row) + traces.get(LAG, row);
    }

    /** Whether the time from the first start to the last end reaches into a range. */
    public boolean overlaps(int row, long startSecond, long endSecond) {
        long second = second(row);
        return (second <= endSecond || second - traces.get(BEFORE, row) <= endSecond)
                && (second >= startSecond || second + traces.get(AFTER, row) >= startSecond);
    }

    /** The duration of the top span, as a {@linkplain CountCells#binOf bin}. */
    public int bin(int row) {
        return traces.getInt(BIN, row);
    }

    /** The number of the {@linkplain #spanType type} of the top span. */
    public int top(int row) {
        return traces.getInt(TOP, row);
    }

    /** The route or operation below a top span whose name is only an HTTP method; or null. */
    public SpanType name(int row) {
        int name = traces.getInt(NAME, row);
        return name == 0 ? null : spanType(name - 1);
    }

    /** The outcome of the spans below the top span, if the trace is a request. */
    public Outcome outcome(int row) {
        return OUTCOMES.get(traces.getInt(FLAGS, row) & OUTCOME);
    }

    /** Whether the spans are {@link io.tempo.core.cause.Background}, unless there are others. */
    public boolean isBackground(int row) {
        return (traces.getInt(FLAGS, row) & BACKGROUND) != 0;
    }

    public boolean hasErrors(int row) {
        return (traces.getInt(FLAGS, row) & HAS_ERRORS) != 0;
    }

    /** Whether it has {@link #boundarySpans}. In the rows of a table, all of these are orphans. */
    public boolean hasBoundarySpans(int row) {
        return (traces.getInt(FLAGS, row) & HAS_BOUNDARY_SPANS) != 0;
    }

    /** Whether it has nothing but logged exceptions, whose spans are elsewhere or nowhere. */
    public boolean isOnlyLogged(int row) {
        return spanCount(row) == 0 && spanType(top(row)).isLoggedException();
    }

    /** The spans, without those that carry logged exceptions. */
    public int spanCount(int row) {
        return traces.getInt(SPANS, row);
    }

    /** The errors of a trace. Only that below the top span is marked as the cause. */
    public List<ErrorRow> errors(int row) {
        return hasErrors(row) ? rowsOf(errors, row, this::error) : List.of();
    }

    /** The spans of a trace at which its other parts may begin or end. */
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

    private ErrorRow error(int row) {
        long start = errors.get(START, row);
        return new ErrorRow(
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

    public int spanTypeCount() {
        return dictionary.spanTypeCount();
    }

    /** A span type by the number that it has in these rows and their {@link SpanRows}. */
    public SpanType spanType(int number) {
        return dictionary.spanType(number);
    }

    /** The rows of the traces that have errors. */
    public TraceRows withErrors() {
        Builder some = new Builder();
        IntStream.range(0, size()).filter(this::hasErrors).forEach(row -> some.copy(this, row));
        return some.build();
    }

    @Override
    public long memoryBytes() {
        return dictionary.memoryBytes()
                + traces.memoryBytes()
                + errors.memoryBytes()
                + boundarySpans.memoryBytes();
    }

    /** Writes the rows with their dictionary. */
    public void write(PageOutput out) {
        dictionary.write(out);
        traces.write(out);
        errors.write(out);
        boundarySpans.write(out);
    }

    /**
     * Reads what {@link #write} wrote.
     *
     * @throws IOException if the page has no rows
     */
    public static TraceRows read(PageInput in) throws IOException {
        return new TraceRows(
                Dictionary.read(in),
                PackedColumns.read(in, COLUMNS),
                PackedColumns.read(in, ERROR_COLUMNS),
                PackedColumns.read(in, BOUNDARY_SPAN_COLUMNS));
    }

    /** Collects traces, each before its errors and joints. Not thread-safe. */
    public static final class Builder {
        private final Dictionary.Builder dictionary = new Dictionary.Builder();
        private final PackedColumns.Builder traces = new PackedColumns.Builder(COLUMNS);
        private final PackedColumns.Builder errors = new PackedColumns.Builder(ERROR_COLUMNS);
        private final PackedColumns.Builder boundarySpans =
                new PackedColumns.Builder(BOUNDARY_SPAN_COLUMNS);
        private int flags;

        /** The number of a span type in these rows. */
        public int numberOf(SpanType type) {
            return dictionary.spanType(type);
        }

        /** Begins a trace; {@code name} is the number of a span type, or -1. */
        void add(TraceId id, int top, int name, int spans, Outcome outcome, boolean isBackground) {
            flags = outcome.ordinal() | (isBackground ? BACKGROUND : 0);
            traces.addRow()
                    .set(HASH, hashOf(id))
                    .set(TOP, top)
                    .set(NAME, name + 1L)
                    .set(SPANS, spans)
                    .set(FLAGS, flags);
        }

        /** Sets the times of the last trace: those of its top span, and of all its spans. */
        void setTimes(long second, long durationNanos, long firstSecond, long lastSecond) {
            traces.set(SECOND, second)
                    .set(BEFORE, second - firstSecond)
                    .set(AFTER, lastSecond - second)
                    .set(LAG, countedSecond(0, durationNanos))
                    .set(BIN, CountCells.binOf(durationNanos));
        }

        /** Adds a trace of other rows, with its errors and joints. */
        public void copy(TraceRows rows, int row) {
            copyWithoutErrors(rows, row);
            for (ErrorRow error : rows.errors(row)) {
                add(error);
            }
        }

        /** Adds a trace of other rows with its joints, as if it had no errors. */
        public void copyWithoutErrors(TraceRows rows, int row) {
            SpanType name = rows.name(row);
            flags = rows.traces.getInt(FLAGS, row) & ~HAS_ERRORS;
            traces.addRow(rows.traces, row)
                    .set(TOP, numberOf(rows.spanType(rows.top(row))))
                    .set(NAME, name == null ? 0 : numberOf(name) + 1)
                    .set(FLAGS, flags);
            for (BoundarySpan boundarySpan : rows.boundarySpans(row)) {
                add(boundarySpan);
            }
        }

        void add(ErrorRow error) {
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

        /** Adds a joint to the last trace. */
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

        /** Heap bytes, about. */
        public long memoryBytes() {
            return dictionary.memoryBytes()
                    + traces.memoryBytes()
                    + errors.memoryBytes()
                    + boundarySpans.memoryBytes();
        }

        /** The rows so far; nothing may be added afterwards. */
        public TraceRows build() {
            return new TraceRows(
                    dictionary.build(), traces.build(), errors.build(), boundarySpans.build());
        }
    }
}
