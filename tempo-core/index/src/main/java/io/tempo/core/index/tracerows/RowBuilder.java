package io.tempo.core.index.tracerows;

import com.google.common.base.Suppliers;
import com.google.common.math.LongMath;
import com.google.common.primitives.Longs;

import io.tempo.core.cause.Background;
import io.tempo.core.cause.DetailsReader;
import io.tempo.core.cause.Outcome;
import io.tempo.core.cause.TraceOutcomes;
import io.tempo.core.cause.Verdict;
import io.tempo.core.cause.Verdicts;
import io.tempo.core.columns.LoggedExceptions;
import io.tempo.core.columns.ParentResolver;
import io.tempo.core.columns.TraceTable;
import io.tempo.core.columns.TraceTable.NumberField;
import io.tempo.core.columns.TraceTable.StringColumn;
import io.tempo.core.columns.TraceTable.StringField;
import io.tempo.core.counts.CountPlan;
import io.tempo.core.model.SpanOutcome;
import io.tempo.core.names.NameList;
import io.tempo.core.names.Operations;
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
 * Makes the {@link TableRows} of one table. A span costs a few look-ups in arrays; only traces with
 * errors are judged, and only their texts are read. For one thread.
 *
 * <p>{@link LoggedExceptions} are errors of their spans, and get no span rows. One whose span is
 * not in the table gets an error and an orphan, from which a join can give it to that span.
 */
final class RowBuilder {
    /** A chunk ends with the trace in which it reaches so many spans. */
    private static final int CHUNK_SPANS = 4096;

    /** In an outage, the columns of all failed traces would take as much memory as the table. */
    private static final int JUDGED_AT_A_TIME = 4096;

    /** The offset of most spans only orders them, and fewer bits compress better. */
    private static final int COARSE_OFFSET = ~31;

    /** Of more logged exceptions without their span, the latest ones of a trace get rows. */
    private static final int MAX_LOGGED_ORPHANS = 200;

    private static final long SECOND = 1_000_000_000;
    private static final long MILLISECOND = 1_000_000;

    /** Stands for the top span of a stored trace that has no spans. */
    private static final SpanType NO_SPAN =
            new SpanType(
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
                    1);

    private final TraceTable table;
    private final int[] firstSpan;
    private final int[] parents;
    private final long[] ids;
    private final long[] parentIds;
    private final long[] starts;
    private final long[] durations;
    private final SpanTypes types;

    /** For each span and the end, how many spans before it have a span row. */
    private final int[] rowsBefore;

    private final SelfTimes selfTimes;
    private final Background background;
    private final StringColumn sentNames;
    private final IntUnaryOperator methods;
    private final Supplier<Verdicts> naming;
    private final Outcome[] outcomes;
    private final int[] withErrors;
    private final IdentityHashMap<TraceCause, ErrorType> errorTypes = new IdentityHashMap<>();
    private final TraceRows.Builder traces = new TraceRows.Builder();
    private final SpanRows.Builder spans = new SpanRows.Builder();

    /** How many of {@link #withErrors} were judged, and the judge of their current batch. */
    private int judged;

    private Verdicts batch;

    RowBuilder(TraceTable table) {
        this.table = table;
        firstSpan = table.traceSpanStart();
        parents = ParentResolver.parentsOf(table);
        ids = table.numbers(NumberField.SPAN_ID);
        parentIds = table.numbers(NumberField.SPAN_PARENT_ID);
        starts = table.numbers(NumberField.SPAN_START);
        durations = table.numbers(NumberField.SPAN_DURATION);
        types = new SpanTypes(table);
        IntPredicate isLogged = LoggedExceptions.spansOf(table);
        rowsBefore = new int[table.spanCount() + 1];
        for (int span = 0; span < table.spanCount(); span++) {
            rowsBefore[span + 1] = rowsBefore[span] + (isLogged.test(span) ? 0 : 1);
        }
        // The numbers of the types are then the same in the rows.
        types.all().forEach(traces::numberOf);
        selfTimes = new SelfTimes(table, types);
        background = new Background(table);
        sentNames = table.strings(StringField.SPAN_NAME);
        methods =
                new NameList()
                        .mapping(
                                sentNames.strings(),
                                name -> Operations.isOnlyMethod(name) ? name : "");
        naming = Suppliers.memoize(() -> new Verdicts(table));
        outcomes = new Outcome[table.traceCount()];
        withErrors = IntStream.range(0, table.traceCount()).filter(this::hasErrors).toArray();
    }

    TableRows make() {
        List<SpanRows> chunks = new ArrayList<>();
        IntStream.Builder chunkStarts = IntStream.builder().add(0);
        for (int trace = 0; trace < table.traceCount(); trace++) {
            add(trace);
            if (spans.counts.rows() >= CHUNK_SPANS || trace == table.traceCount() - 1) {
                chunks.add(spans.build());
                chunkStarts.add(trace + 1);
            }
        }
        TraceOutcomes.offer(table, outcomes);
        return new TableRows(traces.build(), chunkStarts.build().toArray(), chunks);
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
        List<Verdict> verdicts = judge(trace, tops == 1 && !isBackground);
        Verdict ofTop = verdictOf(top - from, verdicts);
        boolean isMethod = from < to && methods.applyAsInt(sentNames.ids()[top]) != NameList.NONE;
        int name = isMethod && spanCount > 1 ? naming.get().namingSpanOf(trace) : -1;
        traces.add(
                table.traceId(trace),
                from < to ? types.numberOf(top) : traces.numberOf(NO_SPAN),
                name < 0 ? -1 : types.numberOf(from + name),
                spanCount,
                ofTop == null ? Outcome.NO_ERRORS : ofTop.outcome(),
                isBackground || spanCount == 0);
        if (from < to) {
            traces.setTimes(second(top), durations[top], firstStart / SECOND, lastEnd / SECOND);
            addErrorsAndOrphans(trace, top, verdicts, ofTop);
            addSpans(from, to, second(top), firstStart);
        }
    }

    /** Roots come first, then orphans, and logged exceptions last. */
    private int rank(int span) {
        return !hasRow(span) ? 3 : parentIds[span] == 0 ? 0 : parents[span] < 0 ? 1 : 2;
    }

    /**
     * The verdicts of a trace, whose outcome is kept for the other parts of an index.
     *
     * @param isOneRequest whether its only verdict is that of the whole trace
     */
    private List<Verdict> judge(int trace, boolean isOneRequest) {
        outcomes[trace] = Outcome.NO_ERRORS;
        if (judged == withErrors.length || withErrors[judged] != trace) {
            return List.of();
        }
        int inBatch = judged % JUDGED_AT_A_TIME;
        if (inBatch == 0) {
            int end = Math.min(withErrors.length, judged + JUDGED_AT_A_TIME);
            TraceTable selected = table.select(Arrays.copyOfRange(withErrors, judged, end));
            selected.readAhead(DetailsReader.COLUMNS);
            batch = new Verdicts(selected);
            errorTypes.clear();
        }
        judged++;
        List<Verdict> verdicts = batch.of(inBatch);
        outcomes[trace] =
                isOneRequest && verdicts.size() == 1
                        ? verdicts.getFirst().outcome()
                        : batch.outcomeOf(inBatch);
        return verdicts;
    }

    /** The verdict that has a span among its tops; null if there is no error below these. */
    private static Verdict verdictOf(int top, List<Verdict> verdicts) {
        for (Verdict verdict : verdicts) {
            if (verdict.tops().contains(top)) {
                return verdict;
            }
        }
        return null;
    }

    private void addErrorsAndOrphans(
            int trace, int topSpan, List<Verdict> verdicts, Verdict ofTop) {
        int from = firstSpan[trace];
        Map<Integer, BoundarySpan> judgedOrphans = verdicts.isEmpty() ? Map.of() : new HashMap<>();
        double adjustedCount = verdicts.isEmpty() ? 1 : leastAdjustedCount(trace, topSpan);
        int errors = 0;
        for (Verdict verdict : verdicts) {
            boolean hasCause =
                    !verdict.origins().isEmpty()
                            && verdict.origins().getFirst().traits().contains(Verdict.Trait.CAUSE);
            for (int top : verdict.tops()) {
                judgedOrphans.put(
                        from + top,
                        orphan(
                                from + top,
                                verdict.outcome(),
                                verdict.reach(),
                                hasCause ? errors : -1));
            }
            for (Verdict.Origin origin : verdict.origins()) {
                ErrorRow error = error(trace, origin, adjustedCount);
                traces.add(verdict.equals(ofTop) ? error : error.with(Verdict.Trait.CAUSE, false));
                errors++;
            }
        }
        for (int span = from; span < firstSpan[trace + 1]; span++) {
            if (rank(span) == 1) {
                BoundarySpan known = judgedOrphans.get(span);
                traces.add(
                        known != null
                                ? known
                                : orphan(span, Outcome.NO_ERRORS, Verdict.Reach.OTHER, -1));
            }
        }
        if (rowsBefore[firstSpan[trace + 1]] - rowsBefore[from] < firstSpan[trace + 1] - from) {
            addLoggedOrphans(trace, errors);
        }
    }

    /** For the trace that was judged last, which has so many errors already. */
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
        for (Verdict.Origin origin : batch.ofLogged((judged - 1) % JUDGED_AT_A_TIME, orphans)) {
            traces.add(error(trace, origin, 1));
            traces.add(
                    orphan(from + origin.span(), Outcome.HANDLED, Verdict.Reach.OTHER, position++));
        }
    }

    private double leastAdjustedCount(int trace, int top) {
        return IntStream.range(firstSpan[trace], firstSpan[trace + 1])
                .mapToObj(types::of)
                .filter(SpanType::hasError)
                .mapToDouble(SpanType::adjustedCount)
                .min()
                .orElse(types.of(top).adjustedCount());
    }

    private ErrorRow error(int trace, Verdict.Origin origin, double adjustedCount) {
        int span = firstSpan[trace] + origin.span();
        return new ErrorRow(
                table.traceId(trace),
                ids[span],
                types.of(span),
                errorTypes.computeIfAbsent(origin.type(), ErrorType::of),
                origin.message(),
                start(span) / MILLISECOND,
                end(span) / MILLISECOND,
                origin.traits().stream().mapToInt(trait -> 1 << trait.ordinal()).sum(),
                adjustedCount);
    }

    private BoundarySpan orphan(int span, Outcome outcome, Verdict.Reach reach, int cause) {
        return new BoundarySpan(
                types.of(span),
                SpanRows.shortId(ids[span]),
                SpanRows.shortId(parentIds[span]),
                second(span),
                Durations.bucketOf(durations[span]),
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
            int duration = Durations.bucketOf(durations[span]);
            long total = selfTimes.totalNanos(span);
            int work = Durations.bucketOf(total);
            int self = Durations.bucketOf(selfTimes.selfNanos(span, total));
            int offset = Durations.bucketOf(start(span) - firstStart);
            SpanKind kind = types.of(span).kind();
            boolean timesQueue = kind == SpanKind.PRODUCER || kind == SpanKind.CONSUMER;
            spans.counts
                    .addRow()
                    .set(SpanRows.TYPE, types.numberOf(span))
                    .set(
                            SpanRows.SECOND,
                            Longs.constrainToRange(
                                    second(span) - topSecond, Integer.MIN_VALUE, Integer.MAX_VALUE))
                    .set(SpanRows.DURATION, duration);
            spans.ids.addRow().set(SpanRows.ID, SpanRows.shortId(ids[span]));
            spans.trees
                    .addRow()
                    .set(SpanRows.PARENT, rowsBefore[parent] - rowsBefore[span])
                    .set(SpanRows.SELF, self == work ? 0 : self + 1)
                    .set(SpanRows.OFFSET, timesQueue ? offset : offset & COARSE_OFFSET)
                    .set(SpanRows.WORK, work == duration ? 0 : work)
                    .set(SpanRows.MICROS, isFirst ? firstStart % SECOND / 1000 : 0);
        }
    }

    /** Times that no census can have count at its first or last second. */
    private long start(int span) {
        return Math.clamp(starts[span], 0, CountPlan.MAX_SECOND * SECOND);
    }

    private long end(int span) {
        return LongMath.saturatedAdd(start(span), Math.max(0, durations[span]));
    }

    private long second(int span) {
        return start(span) / SECOND;
    }
}
