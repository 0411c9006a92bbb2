package io.tempo.core.cause;

import io.tempo.core.columns.ByteStrings;
import io.tempo.core.columns.LogRecordSpans;
import io.tempo.core.columns.SpanOutcomes;
import io.tempo.core.columns.TableColumn;
import io.tempo.core.columns.TraceTable;
import io.tempo.core.columns.TraceTable.StringColumn;
import io.tempo.core.columns.TraceTable.StringField;
import io.tempo.core.model.SpanOutcome;

import java.util.Arrays;
import java.util.List;
import java.util.function.IntFunction;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;

/** Computes TraceQL's {@code trace:outcome}: the {@link TraceOutcome} of each trace of a table. */
public final class TraceOutcomes {

    /** The columns that are read for all traces. Others are read only for those with errors. */
    public static final List<TableColumn> COLUMNS =
            List.of(StringField.SPAN_OUTCOME, TableColumn.Derived.STRUCTURE);

    private static final List<TraceOutcome> BY_ID = List.of(TraceOutcome.values());
    private static final ByteStrings WORDS =
            ByteStrings.of(
                    BY_ID.stream()
                            .map(outcome ->
                                    outcome == TraceOutcome.NO_ERRORS
                                            ? SpanOutcome.OK.word()
                                            : outcome.word())
                            .toArray(String[]::new));

    private record Found(StringColumn column) {}

    private TraceOutcomes() {}

    /**
     * Caches the outcomes of a table's traces with the table, so that {@link #of} need not compute
     * what the caller has already found.
     */
    public static void offer(TraceTable table, TraceOutcome[] outcomes) {
        table.derived(
                Found.class,
                () ->
                        new Found(
                                new StringColumn(
                                        Arrays.stream(outcomes)
                                                .mapToInt(TraceOutcome::ordinal)
                                                .toArray(),
                                        WORDS)));
    }

    /** The outcome of each trace, as a column with a row for each trace. */
    public static StringColumn of(TraceTable table) {
        return table.derived(Found.class, () -> new Found(compute(table))).column;
    }

    private static StringColumn compute(TraceTable table) {
        int[] ids = new int[table.traceCount()];
        int[] withErrors = withErrors(table);
        if (withErrors.length > 0) {
            TraceTable selected = table.select(withErrors);
            selected.readAhead(TraceDetailsReader.COLUMNS);
            SpanTextReader texts = new SpanTextReader(selected);
            texts.readAhead();
            for (int i = 0; i < withErrors.length; i++) {
                ids[withErrors[i]] =
                        BY_ID.indexOf(
                                new RootCauseFinder(new SpanTree(selected, i), texts).outcome());
            }
        }
        return new StringColumn(ids, WORDS);
    }

    private static int[] withErrors(TraceTable table) {
        IntFunction<SpanOutcome> outcomes = SpanOutcomes.of(table);
        IntPredicate isLogged = LogRecordSpans.spansOf(table);
        int[] first = table.traceSpanStart();
        IntStream.Builder traces = IntStream.builder();
        for (int trace = 0; trace < table.traceCount(); trace++) {
            for (int span = first[trace]; span < first[trace + 1]; span++) {
                if (outcomes.apply(span) != SpanOutcome.OK || isLogged.test(span)) {
                    traces.add(trace);
                    break;
                }
            }
        }
        return traces.build().toArray();
    }
}
