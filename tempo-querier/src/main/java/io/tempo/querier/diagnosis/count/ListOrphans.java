package io.tempo.querier.diagnosis.count;

import io.tempo.core.index.file.PageOutput;
import io.tempo.core.index.tracerows.BoundarySpan;
import io.tempo.core.index.tracerows.TraceRows;
import io.tempo.core.traceql.SpanKind;

import java.io.IOException;
import java.util.function.IntPredicate;

/**
 * Lists the spans whose parent is missing in their part. Each split trace has one.
 *
 * @param withRoots whether it also lists each root, without a parent, to find those that repeat
 */
public record ListOrphans(TraceRange extent, boolean withRoots) implements RowsQuery {
    // The columns of the list.
    static final int KEY = 0;
    static final int PARENT_ID = 1;

    /** Of a server span its own id, which a Zipkin client shares; else 0. */
    static final int SHARED_ID = 2;

    static final int HAS_ERRORS = 3;
    static final int HAS_RANDOM_ID = 4;

    /** The id of an orphan, if roots are listed too; else 0. */
    static final int ID = 5;

    @Override
    public void answer(CountedRowGroup source, RowsResult.Builder answer) throws IOException {
        TraceRows rows = extent.rowsOf(source);
        IntPredicate isRead = extent.readIn(source, rows);
        boolean areRandom = !extent.onlyErrors() && source.hasRandomIds();
        for (int row = 0; row < rows.size(); row++) {
            if (withRoots && rows.spanType(rows.top(row)).isRoot() && extent.has(rows, row)) {
                answer.list.addRow().set(KEY, rows.hash(row) + source.salt());
            }
            if (rows.hasBoundarySpans(row) && isRead.test(row)) {
                for (BoundarySpan orphan : rows.boundarySpans(row)) {
                    answer.list
                            .addRow()
                            .set(KEY, rows.hash(row) + source.salt())
                            .set(PARENT_ID, orphan.parentId())
                            .set(ID, withRoots && extent.has(rows, row) ? orphan.id() : 0)
                            .set(
                                    SHARED_ID,
                                    orphan.type().kind() == SpanKind.SERVER ? orphan.id() : 0)
                            .set(HAS_ERRORS, rows.hasErrors(row) ? 1 : 0)
                            .set(HAS_RANDOM_ID, areRandom ? 1 : 0);
                }
            }
        }
    }

    @Override
    public void write(PageOutput out) {
        extent.write(out);
        out.writeByte(withRoots ? 1 : 0);
    }
}
