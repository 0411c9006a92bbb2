package io.tempo.core.search;

import io.opentelemetry.proto.common.v1.KeyValue;
import io.tempo.core.cause.DetailsHint;
import io.tempo.core.cause.TraceDetails;
import io.tempo.core.cause.TraceDetailsReader;
import io.tempo.core.columns.TableColumn;
import io.tempo.core.columns.TraceTable;
import io.tempo.core.columns.TraceTable.NumberField;
import io.tempo.core.columns.TraceTable.StringColumn;
import io.tempo.core.columns.TraceTable.StringField;
import io.tempo.core.traceql.Hints;
import io.tempo.core.traceql.engine.Bits;
import io.tempo.core.traceql.engine.QueryPlan;
import io.tempo.core.traceql.engine.SearchStats;
import io.tempo.core.traceql.engine.SpanSet;
import io.tempo.core.traceql.engine.TableEvaluation;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;

/**
 * Runs one TraceQL search on one table. Not thread-safe.
 *
 * <p>Blocks are sorted by trace id, so the newest traces are spread over all row groups. Filters
 * run over whole columns; columns that only results need (span ids, times, trees, selected
 * attributes) are read from the pages of a batch of the traces that rank highest. Once the result
 * is nearly final, so few traces of a table rank high enough that the filters read only their
 * pages, too.
 */
final class TableSearch {

    /** The columns of a filter cost about a quarter of those that a result needs. */
    private static final int FILTER_SHARE = 4;

    /** Each batch is so many times as large as the one before, which had too few matches. */
    private static final int GROWTH = 8;

    /**
     * The most batches. Pages are decoded again for each, so after these the whole columns are
     * decoded.
     */
    private static final int MAX_BATCHES = 3;

    /**
     * If a batch has more than this fraction (1/n) of the traces, whole columns are decoded instead
     * of the batch's pages.
     */
    private static final int MAX_BATCH_PART = 4;

    private final QueryPlan plan;
    private final Optional<DetailsHint> hint;
    private final Hints hints;
    private final TraceTable table;
    private final SearchRequest request;
    private final TopTraces result;

    private CandidateCollector candidates;

    /** The query's evaluation on the whole table; null until it is needed. */
    private TableEvaluation evaluation;

    private Batch batch;
    private int batches;
    private long batchSpans;

    TableSearch(
            QueryPlan plan,
            Optional<DetailsHint> hint,
            Hints hints,
            TraceTable table,
            SearchRequest request,
            TopTraces result) {
        this.plan = plan;
        this.hint = hint;
        this.hints = hints;
        this.table = table;
        this.request = request;
        this.result = result;
    }

    /**
     * @param positionsFrom as for {@link SearchExecutor#of(io.tempo.core.traceql.Query, int)}
     */
    void run(int positionsFrom, SearchStats stats) {
        if (findFewByRank() || findByFilters()) {
            // A local table's pages are cheap, unless nothing but positions is wanted.
            if (positionsFrom > 0
                    && (positionsFrom == 1 || table.isRemote())
                    && candidates.haveMatches(positionsFrom, this::matches)) {
                candidates.offerPositions(this::matches);
            } else {
                candidates.offer(this::match);
            }
        }
        long spans = evaluation == null ? batchSpans : evaluation.candidates().size();
        stats.add(table.traceCount(), spans, table.bytesRead());
    }

    private boolean findFewByRank() {
        if (result.thresholdNanos() == 0 || table.isRemote()) {
            return false;
        }
        candidates = new CandidateCollector(table, result);
        return candidates.addAllThatMayEnter(request, table.pageCount() / FILTER_SHARE);
    }

    private boolean findByFilters() {
        Bits spans = evaluation().candidates();
        if (spans.isEmpty()) {
            return false;
        }
        candidates = new CandidateCollector(table, result);
        int[] start = table.traceSpanStart();
        int trace = 0;
        for (int s = spans.next(0); s < spans.size(); s = spans.next(start[trace])) {
            while (start[trace + 1] <= s) {
                trace++;
            }
            candidates.add(trace++);
        }
        return true;
    }

    private TableEvaluation evaluation() {
        if (evaluation == null) {
            evaluation =
                    plan.evaluate(
                            table, request.startNanos(), request.endNanos(), request.cancelled());
        }
        return evaluation;
    }

    /** Returns whether a candidate that the filters have found matches the whole query. */
    private boolean matches(int trace) {
        return evaluation().isExact() || !evaluation().spanSets(trace).isEmpty();
    }

    /**
     * The columns that results show, beside those of the filters and of {@link CandidateCollector}.
     */
    static List<TableColumn> shownColumns(QueryPlan plan, Optional<DetailsHint> hint) {
        List<TableColumn> columns =
                new ArrayList<>(
                        List.of(
                                TableColumn.Derived.SERVICE_STATS,
                                NumberField.SPAN_ID,
                                NumberField.SPAN_START,
                                NumberField.SPAN_DURATION));
        columns.addAll(plan.selectedColumns());
        hint.ifPresent(_ -> columns.addAll(TraceDetailsReader.COLUMNS));
        return columns;
    }

    private CandidateCollector.Match match(int trace) {
        if (batch == null || batch.indexOf(trace) < 0) {
            batch = nextBatch(trace);
        }
        return batch.match(batch.indexOf(trace));
    }

    private Batch nextBatch(int trace) {
        if (table.pageCount() > 0 && batches < MAX_BATCHES) {
            int[] traces =
                    candidates.withNext(
                            trace, (int) (result.limit() * Math.pow(GROWTH, batches++)));
            // A batch is filtered again, which for words costs as much as its pages of all
            // attributes.
            int most =
                    plan.readsAllAttributes()
                            ? table.pageCount() / FILTER_SHARE
                            : table.traceCount() / MAX_BATCH_PART;
            if (traces.length <= most) {
                TraceTable some = table.select(traces);
                some.readAhead(plan.filterColumns(some, 0, 0));
                batchSpans += some.spanCount();
                // Candidates are within the window.
                return new Batch(some, traces, plan.evaluate(some, 0, 0, request.cancelled()));
            }
        }
        return new Batch(table, null, evaluation());
    }

    /** Some traces of the table, or all, from which results are made. */
    private final class Batch {
        private final TraceTable source;

        /** Ascending; null for all. */
        private final int[] traces;

        private final TableEvaluation evaluated;
        private final Optional<TraceDetailsReader> reader;
        private boolean hasReadAhead;

        Batch(TraceTable source, int[] traces, TableEvaluation evaluated) {
            this.source = source;
            this.traces = traces;
            this.evaluated = evaluated;
            this.reader =
                    hint.map(wanted ->
                            new TraceDetailsReader(source.stored(), wanted, hints.marksJobs()));
        }

        int indexOf(int trace) {
            return traces == null ? trace : Arrays.binarySearch(traces, trace);
        }

        CandidateCollector.Match match(int index) {
            List<SpanSet> found = evaluated.spanSets(index);
            if (found.isEmpty()) {
                return null;
            }
            readAhead();
            List<SpanSetMatch> sets = spanSets(source, request, evaluated, found);
            TraceDetails details = reader.map(r -> r.read(index)).orElse(TraceDetails.NONE);
            return new CandidateCollector.Match(sets, source.serviceStats(index), details);
        }

        /** Prefetches the columns that results show, in one round at the first match. */
        private void readAhead() {
            if (hasReadAhead || !source.isRemote()) {
                return;
            }
            hasReadAhead = true;
            source.readAhead(shownColumns(plan, hint));
        }
    }

    private List<SpanSetMatch> spanSets(
            TraceTable table,
            SearchRequest request,
            TableEvaluation evaluation,
            List<SpanSet> sets) {
        List<SpanSetMatch> matches = new ArrayList<>(sets.size());
        for (SpanSet set : sets) {
            int limit = request.spansPerSpanSet();
            int count = limit == 0 ? set.size() : Math.min(limit, set.size());
            List<SpanMatch> spans = new ArrayList<>(count);
            for (int i = 0; i < count; i++) {
                spans.add(span(table, evaluation, set.span(i)));
            }
            List<KeyValue> attributes = new ArrayList<>();
            for (SpanSet.Attribute attribute : set.attributes()) {
                attributes.add(
                        KeyValue.newBuilder()
                                .setKey(attribute.key())
                                .setValue(attribute.value().toAnyValue())
                                .build());
            }
            matches.add(new SpanSetMatch(spans, set.size(), attributes));
        }
        return matches;
    }

    private SpanMatch span(TraceTable table, TableEvaluation evaluation, int span) {
        String name = "";
        if (evaluation.showsNames()) {
            StringColumn names = table.strings(StringField.SPAN_NAME);
            name = names.strings().text(names.ids()[span]);
        }
        return new SpanMatch(
                table.numbers(NumberField.SPAN_ID)[span],
                name,
                table.numbers(NumberField.SPAN_START)[span],
                table.numbers(NumberField.SPAN_DURATION)[span],
                evaluation.attributes(
                        span, hints.excerpt(), hint.equals(Optional.of(DetailsHint.CAUSE))));
    }
}
