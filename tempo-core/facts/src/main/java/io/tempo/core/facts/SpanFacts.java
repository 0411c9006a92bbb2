package io.tempo.core.facts;

import io.tempo.core.index.file.PageInput;
import io.tempo.core.index.file.PageOutput;

import java.io.IOException;
import java.util.Objects;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * A chunk of the facts of spans: a few numbers for each span of some consecutive traces. The spans
 * of a row group are divided into such chunks, and the columns of a chunk into three pages, so that
 * a query reads only what it needs. A span is identified by its row in the chunk. Immutable.
 *
 * @param counts the page {@link Page#COUNTS}. Like the other two pages, it is null if it was not
 *     requested
 */
public record SpanFacts(PackedColumns counts, PackedColumns ids, PackedColumns trees) {
    /** The column with the number of the span's {@link SpanDimensions}. */
    static final int TYPE = 0;

    /**
     * The column with the seconds from the start of the trace's root (or topmost) span to the
     * span's start; may be negative.
     */
    static final int SECOND = 1;

    /** The column with the span's duration, as a bucket of {@link DurationBuckets}. */
    static final int DURATION = 2;

    /**
     * The column with the span's {@link #shortId}, which is the only column of {@link Page#IDS}.
     */
    static final int ID = 0;

    /**
     * The column with the parent's row minus the span's own row; 0 if the span has no parent in the
     * same block.
     */
    static final int PARENT = 0;

    /**
     * The column with the {@link DurationBuckets} bucket of the span's self time, plus one; 0 if
     * the self time equals {@link #totalNanos}.
     */
    static final int SELF = 1;

    /**
     * The column with the time from the trace's earliest start to the span's start, as a bucket of
     * {@link DurationBuckets}.
     */
    static final int OFFSET = 2;

    /**
     * The column with the time from a consumer span's start until its descendants in the same
     * service end, as a bucket of {@link DurationBuckets}; 0 if that equals the span's duration.
     */
    static final int WORK = 3;

    /**
     * The column with the fraction of a second, in microseconds, of the trace's earliest start
     * time. It is set only in the trace's first row.
     */
    static final int MICROS = 4;

    /** The groups of columns in a chunk, each of which is stored as a page of its own. */
    public enum Page {
        /** The columns for counting spans: type, second and duration. */
        COUNTS(3),
        /**
         * The {@linkplain SpanFacts#shortId short span ids}, by which spans in other blocks find
         * their parents.
         */
        IDS(1),
        /** The columns for building call trees: parents, self times and start offsets. */
        TREES(5);

        final int columns;

        Page(int columns) {
            this.columns = columns;
        }
    }

    /**
     * Folds a span id into 32 bits, which is enough to tell the spans of one trace apart. Only the
     * id 0 gives 0.
     */
    public static int shortId(long spanId) {
        int folded = (int) (spanId ^ spanId >>> Integer.SIZE);
        return folded == 0 && spanId != 0 ? 1 : folded;
    }

    static SpanFacts of(Function<Page, PackedColumns> pages) {
        return new SpanFacts(
                pages.apply(Page.COUNTS), pages.apply(Page.IDS), pages.apply(Page.TREES));
    }

    PackedColumns page(Page page) {
        return switch (page) {
            case COUNTS -> counts;
            case IDS -> ids;
            case TREES -> trees;
        };
    }

    /** Returns the number of the span's {@link SpanDimensions}. */
    public int type(int span) {
        return counts.getInt(TYPE, span);
    }

    /**
     * Returns the seconds from the start of the trace's root (or topmost) span to the start of this
     * span.
     */
    public int second(int span) {
        return counts.getInt(SECOND, span);
    }

    /** Returns the span's duration, as a bucket of {@link DurationBuckets}. */
    public int duration(int span) {
        return counts.getInt(DURATION, span);
    }

    /** Returns the {@link #shortId} of a span. */
    public int id(int span) {
        return ids.getInt(ID, span);
    }

    /** Returns the row of the span's parent; -1 if the span has no parent in the same block. */
    public int parent(int span) {
        int distance = trees.getInt(PARENT, span);
        return distance == 0 ? -1 : span + distance;
    }

    /**
     * Returns the span's duration. A consumer span is extended to the end of its descendants in the
     * same service.
     */
    public long totalNanos(int span) {
        int work = trees.getInt(WORK, span);
        return DurationBuckets.nanosOf(work == 0 ? duration(span) : work);
    }

    /**
     * Returns the span's self time: the part of {@link #totalNanos} in which none of the spans that
     * it waits for is running.
     */
    public long selfNanos(int span) {
        int self = trees.getInt(SELF, span);
        return self == 0 ? totalNanos(span) : DurationBuckets.nanosOf(self - 1);
    }

    /**
     * Returns the time from the start of the trace's earliest span in this block to the start of
     * the given span.
     */
    public long offsetNanos(int span) {
        return DurationBuckets.nanosOf(trees.getInt(OFFSET, span));
    }

    /**
     * Returns the fraction of a second, in nanoseconds, at which a trace's earliest span in this
     * block starts. It is accurate to a microsecond. {@code firstSpan} is the trace's first row.
     */
    public long nanosInSecond(int firstSpan) {
        return 1000 * trees.get(MICROS, firstSpan);
    }

    /** Returns the approximate heap size in bytes. */
    public long memoryBytes() {
        return Stream.of(counts, ids, trees)
                .filter(Objects::nonNull)
                .mapToLong(PackedColumns::memoryBytes)
                .sum();
    }

    /** Writes all three groups of columns: counts, ids and trees. */
    public void write(PageOutput out) {
        Stream.of(counts, ids, trees).forEach(page -> page.write(out));
    }

    /** Reads what {@link #write} wrote. */
    public static SpanFacts read(PageInput in) throws IOException {
        return new SpanFacts(
                PackedColumns.read(in, Page.COUNTS.columns),
                PackedColumns.read(in, Page.IDS.columns),
                PackedColumns.read(in, Page.TREES.columns));
    }

    /** Builds a chunk. Not thread-safe. */
    public static final class Builder {
        final PackedColumns.Builder counts = new PackedColumns.Builder(Page.COUNTS.columns);
        final PackedColumns.Builder ids = new PackedColumns.Builder(Page.IDS.columns);
        final PackedColumns.Builder trees = new PackedColumns.Builder(Page.TREES.columns);

        /**
         * Appends a copy of a span from another chunk. {@code type} is the number that its span
         * type has in the new chunk.
         */
        public void copy(SpanFacts rows, int span, int type) {
            counts.addRow(rows.counts, span).set(TYPE, type);
            ids.addRow(rows.ids, span);
            trees.addRow(rows.trees, span);
        }

        /** Returns the approximate heap size in bytes. */
        public long memoryBytes() {
            return counts.memoryBytes() + ids.memoryBytes() + trees.memoryBytes();
        }

        /** Returns the chunk of the spans added so far, and empties this builder. */
        public SpanFacts build() {
            return new SpanFacts(counts.build(), ids.build(), trees.build());
        }
    }
}
