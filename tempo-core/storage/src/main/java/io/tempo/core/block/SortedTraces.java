package io.tempo.core.block;

import io.tempo.core.columns.NestedSets;
import io.tempo.core.columns.SpanColumns;
import io.tempo.core.columns.SpanColumnsBuilder;
import io.tempo.core.columns.SpanCopier;
import io.tempo.core.columns.TraceLayout;
import io.tempo.core.columns.TraceSummaries;
import io.tempo.core.model.TraceId;

import java.util.Arrays;

/**
 * Traces in stored order, for a {@link BlockWriter}. Derived columns are computed once and cached
 * here, so use one object for all ranges of a layout, and do not keep it afterwards. Not
 * thread-safe.
 */
public final class SortedTraces {

    public final SpanColumns columns;
    public final TraceLayout layout;
    private NestedSets sets;
    private TraceSummaries summaries;
    private SpanCopier copier;
    private SpanColumnsBuilder copierTarget;

    /** The traces of a layout of the columns. */
    public SortedTraces(SpanColumns columns, TraceLayout layout) {
        this.columns = columns;
        this.layout = layout;
    }

    /** All traces of the columns. */
    public static SortedTraces of(SpanColumns columns) {
        return new SortedTraces(columns, TraceLayout.of(columns));
    }

    /** The number of traces. */
    public int count() {
        return layout.traceCount;
    }

    /** The id of a trace, by its position in the layout. */
    public TraceId id(int trace) {
        return columns.traceId(layout.traces[trace]);
    }

    public NestedSets sets() {
        if (sets == null) {
            sets = NestedSets.of(columns, layout);
        }
        return sets;
    }

    public TraceSummaries summaries() {
        if (summaries == null) {
            summaries = TraceSummaries.of(columns, layout);
        }
        return summaries;
    }

    /**
     * Copies the spans of a trace. They keep their order of arrival, which decides between several
     * roots, so that a layout of the copy is the same as this one.
     */
    void copy(int trace, SpanColumnsBuilder to) {
        if (copierTarget != to) {
            copier = new SpanCopier(columns, to);
            copierTarget = to;
        }
        int[] spans =
                Arrays.copyOfRange(
                        layout.spans,
                        layout.traceSpanStart[trace],
                        layout.traceSpanStart[trace + 1]);
        Arrays.sort(spans);
        for (int span : spans) {
            copier.copy(span);
        }
    }
}
