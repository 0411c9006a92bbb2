package io.tempo.querier.facts;

import io.tempo.core.facts.BoundarySpan;
import io.tempo.core.facts.PackedColumns;
import io.tempo.core.facts.TraceFacts;
import io.tempo.core.traceql.SpanKind;
import io.tempo.querier.facts.scan.FactSource;
import io.tempo.querier.facts.scan.ReadWindow;

import java.io.IOException;
import java.util.BitSet;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;

/**
 * A query that lists the orphans: spans whose parent is not in the same block or segment. This
 * finds the traces that may be stored in several blocks, since each of them has an orphan.
 *
 * @param withRoots whether to list root spans too, with a parent id of 0, so that duplicates can be
 *     detected
 */
public record ListOrphans(ReadWindow window, boolean withRoots) implements FactQuery {
    // The columns of the result list.
    static final int KEY = 0;
    static final int PARENT_ID = 1;

    /**
     * The column with the span's own id if it is a server span; 0 for other spans. Zipkin gives a
     * server span the id of the client span that called it, so this id may identify the real
     * parent.
     */
    static final int SHARED_ID = 2;

    static final int HAS_ERRORS = 3;
    static final int HAS_RANDOM_ID = 4;

    /** The column with the {@link #spanId} or the {@link #operation}. */
    private static final int ID = 5;

    static final int COLUMNS = ID + 1;

    /** Returns the id of an orphan; 0 unless the query has listed roots too. */
    static int spanId(PackedColumns list, int row) {
        return list.getInt(ID, row);
    }

    /** Returns the hash of an orphan's operation, if the query has skipped successes. */
    static int operation(PackedColumns list, int row) {
        return list.getInt(ID, row);
    }

    /** Copies a row that has an {@link #operation}, as if it were listed without one. */
    static void copyWithoutOperation(PackedColumns list, int row, PackedColumns.Builder copies) {
        copies.addRow(list, row).set(ID, 0);
    }

    /** Returns how many orphans of a result list have errors in their block. */
    public static long countFailing(PackedColumns list) {
        return IntStream.range(0, list.rows()).map(row -> list.getInt(HAS_ERRORS, row)).sum();
    }

    /**
     * Returns whether the result list of one row group shows {@linkplain FactSource#hasRandomIds
     * random trace ids}.
     */
    public static boolean showsRandomIds(PackedColumns list) {
        return list.rows() > 0 && list.getInt(HAS_RANDOM_ID, 0) != 0;
    }

    @Override
    public void answer(FactSource source, FactResult.Builder answer) throws IOException {
        TraceFacts facts = window.rowsOf(source);
        IntPredicate isRead = window.readIn(source, facts);
        boolean areRandom = !window.onlyErrors() && source.hasRandomIds();
        BitSet rows = withRoots ? facts.allRows() : facts.rowsWithBoundarySpans();
        for (int row = rows.nextSetBit(0); row >= 0; row = rows.nextSetBit(row + 1)) {
            if (withRoots && facts.spanType(facts.top(row)).isRoot() && window.has(facts, row)) {
                answer.list
                        .addRow()
                        .set(KEY, facts.hash(row) + source.salt())
                        .set(HAS_RANDOM_ID, areRandom ? 1 : 0);
            }
            if (facts.hasBoundarySpans(row) && isRead.test(row)) {
                for (BoundarySpan orphan : facts.boundarySpans(row)) {
                    answer.list
                            .addRow()
                            .set(KEY, facts.hash(row) + source.salt())
                            .set(PARENT_ID, orphan.parentId())
                            .set(ID, idOf(orphan, facts, row))
                            .set(
                                    SHARED_ID,
                                    orphan.type().kind() == SpanKind.SERVER ? orphan.id() : 0)
                            .set(HAS_ERRORS, facts.hasErrors(row) ? 1 : 0)
                            .set(HAS_RANDOM_ID, areRandom ? 1 : 0);
                }
            }
        }
    }

    private int idOf(BoundarySpan orphan, TraceFacts facts, int row) {
        if (window.skipsSuccesses()) {
            return ListMatchingTraces.hashOf(orphan.type().service(), orphan.type().operation());
        }
        return withRoots && window.has(facts, row) ? orphan.id() : 0;
    }
}
