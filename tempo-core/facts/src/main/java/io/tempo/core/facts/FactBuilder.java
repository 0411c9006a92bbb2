package io.tempo.core.facts;

import com.google.common.base.Suppliers;
import com.google.common.math.LongMath;
import com.google.common.primitives.Longs;

import io.tempo.core.calls.ProxyRole;
import io.tempo.core.cause.BackgroundTraceDetector;
import io.tempo.core.cause.ErrorAnalysis;
import io.tempo.core.cause.ErrorAnalyzer;
import io.tempo.core.cause.TraceDetailsReader;
import io.tempo.core.cause.TraceOutcome;
import io.tempo.core.cause.TraceOutcomes;
import io.tempo.core.columns.CallParents;
import io.tempo.core.columns.LogRecordSpans;
import io.tempo.core.columns.TraceTable;
import io.tempo.core.columns.TraceTable.NumberField;
import io.tempo.core.columns.TraceTable.StringColumn;
import io.tempo.core.columns.TraceTable.StringField;
import io.tempo.core.counts.CountSpec;
import io.tempo.core.model.SpanOutcome;
import io.tempo.core.names.NameDictionary;
import io.tempo.core.names.OperationNamer;
import io.tempo.core.tempopb.TraceCause;
import io.tempo.core.traceql.SpanKind;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.IntPredicate;
import java.util.function.IntUnaryOperator;
import java.util.function.Supplier;
import java.util.stream.IntStream;

/**
 * Builds the facts of one table of spans: the few numbers for each trace, error and span that the
 * diagnosis counts. A span costs only a few array look-ups. Outcomes are worked out, and texts are
 * read, only for traces with errors. Not thread-safe.
 *
 * <p>{@link LogRecordSpans} count as errors of the spans that logged them, and do not count as
 * spans. If that span is not in the table, the exception gets an error row and a {@link
 * BoundarySpan}, so that a query can attach it to the span in another block.
 */
final class FactBuilder {
    /**
     * The facts of spans are stored in chunks of about this many spans. A chunk ends with the trace
     * in which it reaches this number.
     */
    private static final int CHUNK_SPANS = 4096;

    /**
     * Traces with errors are classified in batches of this size. In an outage, the columns of all
     * failed traces at once would take as much memory as the table.
     */
    private static final int JUDGED_AT_A_TIME = 4096;

    /**
     * A mask that drops the low bits of a span's start offset. For most spans the offset only
     * determines their order, and fewer bits compress better.
     */
    private static final int COARSE_OFFSET = ~31;

    /**
     * The most exceptions from logs that are kept for one trace if the spans that logged them are
     * not in this table. The latest ones are kept.
     */
    private static final int MAX_LOGGED_ORPHANS = 200;

    private static final long SECOND = 1_000_000_000;
    private static final long MILLISECOND = 1_000_000;

    /** Stands in for the root span of a stored trace that has no spans. */
    private static final SpanDimensions NO_SPAN =
            new SpanDimensions(
                    "",
                    "",
                    SpanKind.UNSPECIFIED,
                    SpanOutcome.OK,
                    true,
                    false,
                    false,
                    false,
                    "",
                    null,
                    Deployment.UNKNOWN,
                    1,
                    false,
                    false,
                    false,
                    ProxyRole.NONE,
                    false,
                    SpanDimensions.Protocol.OTHER,
                    null);

    private final TraceTable table;
    private final int[] firstSpan;
    private final int[] parents;
    private final long[] ids;
    private final long[] parentIds;
    private final long[] starts;
    private final long[] durations;
    private final SpanDimensionsFinder types;

    /**
     * For each span, the number of earlier spans in the table, not counting those that only carry
     * {@link LogRecordSpans}. A last element holds the total.
     */
    private final int[] rowsBefore;

    private final SelfTimes selfTimes;
    private final BackgroundTraceDetector background;
    private final StringColumn sentNames;
    private final IntUnaryOperator methods;
    private final Supplier<ErrorAnalyzer> naming;
    private final TraceOutcome[] outcomes;
    private final int[] withErrors;

    /**
     * Whether the table is no larger than a batch, and mostly has errors. A selection of these
     * traces would decode the table's columns a second time.
     */
    private final boolean judgesInPlace;

    private final IdentityHashMap<TraceCause, ErrorType> errorTypes = new IdentityHashMap<>();
    private final TraceFacts.Builder traces;
    private final SpanFacts.Builder spans;

    /** The number in {@link #traces} of each of the {@link #types}. */
    private final int[] typeNumbers;

    /**
     * For how many traces of {@link #withErrors} the outcome has been found. {@code batch} finds it
     * for the current batch of them.
     */
    private int judged;

    private ErrorAnalyzer batch;

    /** The position of the last judged trace in the table of {@link #batch}. */
    private int inBatch;

    /** Collects the facts of one table, or of consecutive slices of one. */
    static final class Output {
        private final TraceFacts.Builder traces = new TraceFacts.Builder();
        private final SpanFacts.Builder spans = new SpanFacts.Builder();
        private final List<SpanFacts> chunks = new ArrayList<>();
        private final IntStream.Builder chunkStarts = IntStream.builder().add(0);
        private int traceCount;
        private int chunkStart;

        void add(TraceTable table) {
            table.readAhead(TableFacts.COLUMNS);
            FactBuilder builder = new FactBuilder(table, traces, spans);
            for (int trace = 0; trace < table.traceCount(); trace++) {
                builder.add(trace);
                traceCount++;
                if (spans.counts.rows() >= CHUNK_SPANS) {
                    endChunk();
                }
            }
            TraceOutcomes.offer(table, builder.outcomes);
        }

        private void endChunk() {
            chunks.add(spans.build());
            chunkStarts.add(traceCount);
            chunkStart = traceCount;
        }

        TableFacts build() {
            if (chunkStart < traceCount) {
                endChunk();
            }
            return new TableFacts(traces.build(), chunkStarts.build().toArray(), chunks);
        }
    }

    private FactBuilder(TraceTable table, TraceFacts.Builder traces, SpanFacts.Builder spans) {
        this.table = table;
        this.traces = traces;
        this.spans = spans;
        firstSpan = table.traceSpanStart();
        parents = CallParents.of(table);
        ids = table.numbers(NumberField.SPAN_ID);
        parentIds = table.numbers(NumberField.SPAN_PARENT_ID);
        starts = table.numbers(NumberField.SPAN_START);
        durations = table.numbers(NumberField.SPAN_DURATION);
        types = new SpanDimensionsFinder(table);
        IntPredicate isLogged = LogRecordSpans.spansOf(table);
        rowsBefore = new int[table.spanCount() + 1];
        for (int span = 0; span < table.spanCount(); span++) {
            rowsBefore[span + 1] = rowsBefore[span] + (isLogged.test(span) ? 0 : 1);
        }
        typeNumbers = types.all().stream().mapToInt(traces::numberOf).toArray();
        selfTimes = new SelfTimes(table, types);
        background = new BackgroundTraceDetector(table);
        sentNames = table.strings(StringField.SPAN_NAME);
        methods =
                new NameDictionary()
                        .mapping(
                                sentNames.strings(),
                                name -> OperationNamer.isOnlyMethod(name) ? name : "");
        naming = Suppliers.memoize(() -> new ErrorAnalyzer(table));
        outcomes = new TraceOutcome[table.traceCount()];
        withErrors = IntStream.range(0, table.traceCount()).filter(this::hasErrors).toArray();
        judgesInPlace =
                table.traceCount() <= JUDGED_AT_A_TIME
                        && 2 * withErrors.length >= table.traceCount();
    }

    private int typeNumberOf(int span) {
        return typeNumbers[types.numberOf(span)];
    }

    private boolean hasErrors(int trace) {
        for (int span = firstSpan[trace]; span < firstSpan[trace + 1]; span++) {
            if (types.of(span).hasError() || !hasRow(span)) {
                return true;
            }
        }
        return false;
    }

    private boolean hasRow(int span) {
        return rowsBefore[span + 1] > rowsBefore[span];
    }

    private void add(int trace) {
        int from = firstSpan[trace];
        int to = firstSpan[trace + 1];
        int top = from;
        int spanCount = rowsBefore[to] - rowsBefore[from];
        int tops = 0;
        long firstStart = Long.MAX_VALUE;
        long lastEnd = 0;
        for (int span = from; span < to; span++) {
            int order = Integer.compare(rank(span), rank(top));
            top = order < 0 || (order == 0 && starts[span] < starts[top]) ? span : top;
            if (!hasRow(span) && spanCount > 0) {
                continue;
            }
            tops += parents[span] < 0 ? 1 : 0;
            firstStart = Math.min(firstStart, start(span));
            lastEnd = Math.max(lastEnd, end(span));
        }
        boolean isBackground = from < to && background.isTrace(trace);
        List<ErrorAnalysis> verdicts = judge(trace, tops == 1 && !isBackground);
        ErrorAnalysis ofTop = verdictOf(top - from, verdicts);
        int name = spanCount > 1 ? namingSpan(trace, top) : -1;
        traces.add(
                table.traceId(trace),
                from < to ? typeNumberOf(top) : traces.numberOf(NO_SPAN),
                name < 0 ? -1 : typeNumberOf(name),
                spanCount,
                ofTop == null ? TraceOutcome.NO_ERRORS : ofTop.outcome(),
                isBackground || spanCount == 0);
        if (from < to) {
            traces.setTimes(second(top), durations[top], firstStart / SECOND, lastEnd / SECOND);
            addErrorsAndOrphans(trace, top, verdicts, ofTop);
            addSpans(from, to, second(top), firstStart);
        }
    }

    /**
     * Returns the span that names a request. It is the top span if a possible proxy handled the
     * request itself, and -1 if the fragment has no better name than that of its top span.
     */
    private int namingSpan(int trace, int top) {
        int named = -1;
        if (methods.applyAsInt(sentNames.ids()[top]) != NameDictionary.NONE
                || types.of(top).proxy() != ProxyRole.NONE) {
            int position = naming.get().namingSpanOf(trace);
            named = position < 0 ? -1 : firstSpan[trace] + position;
        }
        int operation = types.bodyOperationOf(named < 0 ? top : named);
        return operation < 0 ? named : operation;
    }

    /**
     * Ranks a span as a candidate for the top of its trace, the best lowest: roots, spans whose
     * parent is missing, other spans, and logged exceptions.
     */
    private int rank(int span) {
        return !hasRow(span) ? 3 : parents[span] >= 0 ? 2 : parentIds[span] == 0 ? 0 : 1;
    }

    /**
     * Returns the {@link ErrorAnalysis}s of a trace, which say where its errors began and whether
     * they failed the request. Also records the trace's outcome in {@link #outcomes}.
     *
     * @param isOneRequest whether the spans form one tree that is not background work. Otherwise
     *     each tree has a verdict of its own
     */
    private List<ErrorAnalysis> judge(int trace, boolean isOneRequest) {
        outcomes[trace] = TraceOutcome.NO_ERRORS;
        if (judged == withErrors.length || withErrors[judged] != trace) {
            return List.of();
        }
        if (judged % JUDGED_AT_A_TIME == 0) {
            TraceTable judgedTable = table;
            if (!judgesInPlace) {
                int end = Math.min(withErrors.length, judged + JUDGED_AT_A_TIME);
                judgedTable = table.select(Arrays.copyOfRange(withErrors, judged, end));
            }
            judgedTable.readAhead(TraceDetailsReader.COLUMNS);
            batch = new ErrorAnalyzer(judgedTable);
            errorTypes.clear();
        }
        inBatch = judgesInPlace ? trace : judged % JUDGED_AT_A_TIME;
        judged++;
        List<ErrorAnalysis> verdicts = batch.of(inBatch);
        outcomes[trace] =
                isOneRequest && verdicts.size() == 1
                        ? verdicts.getFirst().outcome()
                        : batch.outcomeOf(inBatch);
        return verdicts;
    }

    /**
     * Returns the verdict whose {@link ErrorAnalysis#tops} include the given span; null if there is
     * none, because no error lies at or below that span.
     */
    private static ErrorAnalysis verdictOf(int top, List<ErrorAnalysis> verdicts) {
        for (ErrorAnalysis verdict : verdicts) {
            if (verdict.tops().contains(top)) {
                return verdict;
            }
        }
        return null;
    }

    private void addErrorsAndOrphans(
            int trace, int topSpan, List<ErrorAnalysis> verdicts, ErrorAnalysis ofTop) {
        int from = firstSpan[trace];
        Map<Integer, BoundarySpan> judgedOrphans = verdicts.isEmpty() ? Map.of() : new HashMap<>();
        double adjustedCount = verdicts.isEmpty() ? 1 : leastAdjustedCount(trace, topSpan);
        int errors = 0;
        for (ErrorAnalysis verdict : verdicts) {
            boolean hasCause =
                    !verdict.origins().isEmpty()
                            && verdict.origins()
                                    .getFirst()
                                    .traits()
                                    .contains(ErrorAnalysis.Trait.CAUSE);
            for (int top : verdict.tops()) {
                judgedOrphans.put(
                        from + top,
                        orphan(
                                from + top,
                                verdict.outcome(),
                                verdict.reach(),
                                hasCause ? errors : -1));
            }
            for (ErrorAnalysis.Origin origin : verdict.origins()) {
                ErrorFact error = error(trace, origin, adjustedCount);
                traces.add(
                        verdict.equals(ofTop)
                                ? error
                                : error.with(ErrorAnalysis.Trait.CAUSE, false));
                errors++;
            }
        }
        for (int span = from; span < firstSpan[trace + 1]; span++) {
            if (rank(span) == 1) {
                BoundarySpan known = judgedOrphans.get(span);
                traces.add(
                        known != null
                                ? known
                                : orphan(
                                        span,
                                        TraceOutcome.NO_ERRORS,
                                        ErrorAnalysis.Reach.OTHER,
                                        -1));
            }
        }
        if (rowsBefore[firstSpan[trace + 1]] - rowsBefore[from] < firstSpan[trace + 1] - from) {
            addLoggedOrphans(trace, errors);
        }
    }

    /**
     * Adds an error row and a {@link BoundarySpan} for each exception from a log whose span is not
     * in this table. The trace must be the one last passed to {@link #judge}, and has {@code
     * errors} errors so far.
     */
    private void addLoggedOrphans(int trace, int errors) {
        int from = firstSpan[trace];
        List<Integer> orphans =
                IntStream.range(from, firstSpan[trace + 1])
                        .filter(span -> !hasRow(span) && parents[span] < 0 && parentIds[span] != 0)
                        .boxed()
                        .sorted(Comparator.comparingLong(this::start).reversed())
                        .limit(MAX_LOGGED_ORPHANS)
                        .map(span -> span - from)
                        .toList();
        if (orphans.isEmpty()) {
            return;
        }
        int position = errors;
        for (ErrorAnalysis.Origin origin : batch.ofLogged(inBatch, orphans)) {
            traces.add(error(trace, origin, 1));
            traces.add(
                    orphan(
                            from + origin.span(),
                            TraceOutcome.HANDLED,
                            ErrorAnalysis.Reach.OTHER,
                            position++));
        }
    }

    private double leastAdjustedCount(int trace, int top) {
        double least = Double.MAX_VALUE;
        for (int span = firstSpan[trace]; span < firstSpan[trace + 1]; span++) {
            SpanDimensions type = types.of(span);
            least = type.hasError() ? Math.min(least, type.adjustedCount()) : least;
        }
        return least < Double.MAX_VALUE ? least : types.of(top).adjustedCount();
    }

    private ErrorFact error(int trace, ErrorAnalysis.Origin origin, double adjustedCount) {
        int span = firstSpan[trace] + origin.span();
        int traits = 0;
        for (ErrorAnalysis.Trait trait : origin.traits()) {
            traits |= 1 << trait.ordinal();
        }
        return new ErrorFact(
                table.traceId(trace),
                ids[span],
                types.of(span),
                errorTypes.computeIfAbsent(origin.type(), ErrorType::of),
                origin.message(),
                start(span) / MILLISECOND,
                end(span) / MILLISECOND,
                traits,
                adjustedCount);
    }

    private BoundarySpan orphan(
            int span, TraceOutcome outcome, ErrorAnalysis.Reach reach, int cause) {
        return new BoundarySpan(
                types.of(span),
                SpanFacts.shortId(ids[span]),
                SpanFacts.shortId(parentIds[span]),
                second(span),
                DurationBuckets.bucketOf(durations[span]),
                outcome,
                reach,
                cause);
    }

    private void addSpans(int from, int to, long topSecond, long firstStart) {
        selfTimes.begin(from, to);
        for (int span = from; span < to; span++) {
            if (!hasRow(span)) {
                continue;
            }
            int parent = parents[span] >= 0 && hasRow(parents[span]) ? parents[span] : span;
            boolean isFirst = rowsBefore[span] == rowsBefore[from];
            int duration = DurationBuckets.bucketOf(durations[span]);
            long total = selfTimes.totalNanos(span);
            int work = DurationBuckets.bucketOf(total);
            int self = DurationBuckets.bucketOf(selfTimes.selfNanos(span, total));
            int offset = DurationBuckets.bucketOf(start(span) - firstStart);
            SpanKind kind = types.of(span).kind();
            boolean timesQueue = kind == SpanKind.PRODUCER || kind == SpanKind.CONSUMER;
            spans.counts
                    .addRow()
                    .set(SpanFacts.TYPE, typeNumberOf(span))
                    .set(
                            SpanFacts.SECOND,
                            Longs.constrainToRange(
                                    second(span) - topSecond, Integer.MIN_VALUE, Integer.MAX_VALUE))
                    .set(SpanFacts.DURATION, duration);
            spans.ids.addRow().set(SpanFacts.ID, SpanFacts.shortId(ids[span]));
            spans.trees
                    .addRow()
                    .set(SpanFacts.PARENT, rowsBefore[parent] - rowsBefore[span])
                    .set(SpanFacts.SELF, self == work ? 0 : self + 1)
                    .set(SpanFacts.OFFSET, timesQueue ? offset : offset & COARSE_OFFSET)
                    .set(SpanFacts.WORK, work == duration ? 0 : work)
                    .set(SpanFacts.MICROS, isFirst ? firstStart % SECOND / 1000 : 0);
        }
    }

    /**
     * Returns the start of a span in Unix nanoseconds, clamped to between 0 and {@link
     * CountSpec#MAX_SECOND}.
     */
    private long start(int span) {
        return Math.clamp(starts[span], 0, CountSpec.MAX_SECOND * SECOND);
    }

    private long end(int span) {
        return LongMath.saturatedAdd(start(span), Math.max(0, durations[span]));
    }

    private long second(int span) {
        return start(span) / SECOND;
    }
}
