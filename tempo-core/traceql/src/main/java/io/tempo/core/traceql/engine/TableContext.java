package io.tempo.core.traceql.engine;

import io.tempo.core.calls.CallIntrinsics;
import io.tempo.core.cause.TraceOutcomes;
import io.tempo.core.columns.LogRecordSpans;
import io.tempo.core.columns.ParentResolver;
import io.tempo.core.columns.TableWithoutLogs;
import io.tempo.core.columns.TraceTable;
import io.tempo.core.columns.TraceTable.NumberField;
import io.tempo.core.columns.TraceTable.StringColumn;
import io.tempo.core.names.OperationNamer;
import io.tempo.core.names.ServiceNamer;
import io.tempo.core.tasks.CancellationPoint;
import io.tempo.core.traceql.AttributeOrigin;
import io.tempo.core.traceql.FieldExpression;
import io.tempo.core.traceql.FieldExpression.Attribute;
import io.tempo.core.traceql.FieldExpression.Field;
import io.tempo.core.traceql.LogRecordConditions;
import io.tempo.core.traceql.SearchWords;
import io.tempo.core.traceql.SpansetExpression.SpansetFilter;

import java.util.Arrays;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CancellationException;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;

/** A table, with the values that are derived from it while a query runs on it. Not thread-safe. */
final class TableContext {

    final TraceTable table;
    final CompiledRegexes regexes;
    private final BooleanSupplier cancelled;
    private final Map<SearchWords, WordMatches> wordMatches = new HashMap<>();
    private int[] spanTrace;
    private int[] parents;
    private long[] selfTimes;
    private final Map<Field, int[]> traceOrigins = new HashMap<>();
    private final Map<Column.Computed, StringColumn> computed =
            new EnumMap<>(Column.Computed.class);
    private CallIntrinsics calls;
    private final LogRecordConditions askedRecords;
    private Bits records;

    TableContext(
            TraceTable table,
            CompiledRegexes regexes,
            LogRecordConditions askedRecords,
            BooleanSupplier cancelled) {
        this.table = table;
        this.askedRecords = askedRecords;
        this.regexes = regexes;
        this.cancelled = cancelled;
    }

    /**
     * @param steps the amount of work that follows, as for {@link CancellationPoint#pass}
     * @throws CancellationException if nobody waits for the answer any more
     */
    void checkCancelled(long steps) {
        CancellationPoint.pass(steps);
        if (cancelled.getAsBoolean()) {
            throw new CancellationException("the query was cancelled");
        }
    }

    int spanCount() {
        return table.spanCount();
    }

    /** How many owners of a level the table has. */
    int owners(Level level) {
        return switch (level) {
            case TRACE -> table.traceCount();
            case SPAN -> spanCount();
            case RESOURCE -> table.resourceCount();
            case SCOPE -> table.scopeCount();
            case EVENT -> table.spanEventStart()[spanCount()];
            case LINK -> table.spanLinkStart()[spanCount()];
        };
    }

    /** The trace of each span. */
    int[] spanTrace() {
        if (spanTrace == null) {
            int[] start = table.traceSpanStart();
            int[] trace = new int[spanCount()];
            for (int t = 0; t < table.traceCount(); t++) {
                Arrays.fill(trace, start[t], start[t + 1], t);
            }
            spanTrace = trace;
        }
        return spanTrace;
    }

    /** The parent of each span, or -1. */
    int[] parents() {
        if (parents == null) {
            parents = ParentResolver.parentsOf(table);
        }
        return parents;
    }

    /**
     * For each span, the span from which a {@code parent.} or {@code trace.} attribute is read, or
     * -1.
     */
    int[] origins(Field field) {
        return field instanceof Attribute attribute && attribute.origin() == AttributeOrigin.TRACE
                ? traceOrigins.computeIfAbsent(field, _ -> TraceAttributes.origins(this, attribute))
                : parents();
    }

    long[] numbers(Column.Numbers column) {
        if (!column.withoutChildren()) {
            return table.numbers(column.field());
        }
        if (selfTimes == null) {
            selfTimes = SelfTimeCalculator.of(this);
        }
        return selfTimes;
    }

    /** All spans but the log records, in a new set. */
    Bits withoutRecords() {
        Bits spans = Bits.all(spanCount());
        if (table.mayHaveLogRecords()) {
            spans.andNot(records());
        }
        return spans;
    }

    /** A column that is derived from whole traces. */
    StringColumn computed(Column.Computed column) {
        return table instanceof ComputedFieldTable known
                ? known.computed().get(column.intrinsic)
                : computed.computeIfAbsent(column, this::compute);
    }

    private StringColumn compute(Column.Computed column) {
        return switch (column) {
            case TRACE_OUTCOME -> TraceOutcomes.of(table.stored());
            case SERVICE -> new ServiceNamer(table).column(spanCount(), span -> span);
            case OPERATION -> table.cachedColumn(column, () -> OperationNamer.of(table).column());
            case PARENT_SERVICE -> table.cachedColumn(column, this::parentServices);
            case CALL_TARGET -> table.cachedColumn(column, () -> calls().targets());
            case CALL_OUTCOME -> table.cachedColumn(column, () -> calls().outcomes());
        };
    }

    private StringColumn parentServices() {
        int[] callers = CallIntrinsics.sidecarsOf(table).callers();
        return new ServiceNamer(table).column(spanCount(), span -> callers[span]);
    }

    private CallIntrinsics calls() {
        if (calls == null) {
            calls = CallIntrinsics.of(table);
        }
        return calls;
    }

    /** The spans that are log records, if the table {@link TraceTable#mayHaveLogRecords}. */
    Bits records() {
        if (records == null) {
            records = Bits.none(spanCount());
            IntStream.range(0, spanCount())
                    .filter(LogRecordSpans.spansOf(table))
                    .forEach(records::set);
        }
        return records;
    }

    /** Removes the log records from some spans, except for those that a filter asks for. */
    void hideRecords(Bits spans, SpansetFilter filter) {
        if (!table.mayHaveLogRecords() || spans.isEmpty()) {
            return;
        }
        Bits hidden = records().copy();
        hidden.and(spans);
        for (FieldExpression condition : askedRecords.of(filter)) {
            if (hidden.isEmpty()) {
                break;
            }
            Bits asked = hidden.copy();
            new PredicateBinder(this).bind(condition).retain(asked);
            hidden.andNot(asked);
        }
        spans.andNot(hidden);
    }

    /** Returns where some words occur in the table. */
    WordMatches matches(SearchWords words) {
        return wordMatches.computeIfAbsent(words, w -> new WordMatches(this, w));
    }

    /** The owner of each span on a level that a span has one owner of. */
    int[] ownersOfSpans(Level level) {
        return switch (level) {
            case TRACE -> spanTrace();
            case RESOURCE -> table.spanResource();
            case SCOPE -> table.spanScope();
            case SPAN, EVENT, LINK -> throw new IllegalArgumentException(level.toString());
        };
    }

    /** First event or link of each span, and one more. */
    int[] starts(Level level) {
        return level == Level.EVENT ? table.spanEventStart() : table.spanLinkStart();
    }

    /** All spans of the traces that have a span in {@code spans}. */
    Bits wholeTraces(Bits spans) {
        Bits result = Bits.none(spanCount());
        int[] start = table.traceSpanStart();
        int t = 0;
        for (int s = spans.next(0); s < spans.size(); ) {
            while (start[t + 1] <= s) {
                t++;
            }
            result.set(start[t], start[t + 1]);
            s = spans.next(start[t + 1]);
        }
        return result;
    }

    /**
     * All spans of the traces that overlap a time window.
     *
     * @param startNanos unix nanoseconds, included; 0 together with {@code endNanos} 0 is no window
     * @param endNanos unix nanoseconds, included
     */
    Bits window(long startNanos, long endNanos) {
        if (WindowOverlap.of(table, startNanos, endNanos) == WindowOverlap.ALL) {
            return Bits.all(spanCount());
        }
        Bits result = Bits.none(spanCount());
        TraceTable timed = TableWithoutLogs.forTimeRange(table);
        long[] starts = timed.numbers(NumberField.TRACE_START);
        long[] durations = timed.numbers(NumberField.TRACE_DURATION);
        int[] spans = table.traceSpanStart();
        for (int t = 0; t < table.traceCount(); t++) {
            if (Long.compareUnsigned(starts[t], endNanos) <= 0
                    && Long.compareUnsigned(starts[t] + durations[t], startNanos) >= 0) {
                result.set(spans[t], spans[t + 1]);
            }
        }
        return result;
    }
}
