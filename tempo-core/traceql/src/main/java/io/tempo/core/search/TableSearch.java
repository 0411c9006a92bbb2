package io.tempo.core.search;

import io.opentelemetry.proto.common.v1.KeyValue;
import io.tempo.core.columns.TableColumn;
import io.tempo.core.columns.TraceTable;
import io.tempo.core.columns.TraceTable.NumberField;
import io.tempo.core.columns.TraceTable.StringColumn;
import io.tempo.core.columns.TraceTable.StringField;
import io.tempo.core.traceql.engine.Bits;
import io.tempo.core.traceql.engine.QueryPlan;
import io.tempo.core.traceql.engine.SearchStats;
import io.tempo.core.traceql.engine.SpanSet;
import io.tempo.core.traceql.engine.TableEvaluation;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * One search in one table. For one thread.
 *
 * <p>Blocks are sorted by trace id, so the newest traces are spread over all row groups. Filters
 * run over whole columns; columns that only results need (span ids, times, trees, selected
 * attributes) are read from the pages of single traces, as long as these are few. Once the result
 * is nearly final, so few traces of a table rank high enough that the filters read single traces,
 * too.
 */
final class TableSearch {

    /** The columns of a filter cost about a quarter of those that a result needs. */
    private static final int FILTER_SHARE = 4;

    /** The share of matches is estimated as if this many traces had matched before the first. */
    private static final int ASSUMED_MATCHES = 4;

    private final QueryPlan plan;
    private final Optional<DetailsHint> hint;
    private final Optional<DetailsReader> detailsOfTable;
    private final TraceTable table;
    private final SearchRequest request;
    private final TopTraces result;

    private Candidates candidates;

    /** Of the whole table; null until it is needed. */
    private TableEvaluation evaluation;

    private boolean readsWholeColumns;
    private boolean hasReadResultsAhead;
    private int contenders;
    private int tracesAlone;
    private int matchesAlone;
    private long spansAlone;

    TableSearch(
            QueryPlan plan,
            Optional<DetailsHint> hint,
            TraceTable table,
            SearchRequest request,
            TopTraces result) {
        this.plan = plan;
        this.hint = hint;
        this.detailsOfTable = hint.map(wanted -> new DetailsReader(table, wanted));
        this.table = table;
        this.request = request;
        this.result = result;
    }

    void run(SearchStats stats) {
        if (findFewByRank() || findByFilters()) {
            contenders = candidates.contenders();
            candidates.offer(this::match);
        }
        long spans = evaluation == null ? spansAlone : evaluation.candidates().size();
        stats.add(table.traceCount(), spans, table.bytesRead());
    }

    private boolean findFewByRank() {
        if (result.thresholdNanos() == 0 || table.isRemote()) {
            return false;
        }
        candidates = new Candidates(table, result);
        return candidates.addAllThatMayEnter(
                request, table.tracesWorthReadingAlone() / FILTER_SHARE);
    }

    private boolean findByFilters() {
        Bits spans = evaluation().candidates();
        if (spans.isEmpty()) {
            return false;
        }
        candidates = new Candidates(table, result);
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

    private Candidates.Match match(int trace) {
        readsWholeColumns = readsWholeColumns || !isCheaperAlone();
        if (readsWholeColumns) {
            return match(table, evaluation(), detailsOfTable, trace);
        }
        TraceTable alone = table.traceAlone(trace);
        // Candidates are within the window.
        Candidates.Match match =
                match(
                        alone,
                        plan.evaluate(alone, 0, 0, request.cancelled()),
                        hint.map(wanted -> new DetailsReader(alone, wanted)),
                        0);
        tracesAlone++;
        matchesAlone += match == null ? 0 : 1;
        spansAlone += alone.spanCount();
        return match;
    }

    /** Whether the traces that are probably still to be read cost less than whole columns. */
    private boolean isCheaperAlone() {
        int worth = table.tracesWorthReadingAlone();
        long missing = (long) result.limit() - matchesAlone;
        long expected =
                missing * (tracesAlone + ASSUMED_MATCHES) / (matchesAlone + ASSUMED_MATCHES);
        return tracesAlone < 2 * worth && Math.min(expected, contenders - tracesAlone) <= worth;
    }

    private Candidates.Match match(
            TraceTable source,
            TableEvaluation evaluated,
            Optional<DetailsReader> reader,
            int trace) {
        List<SpanSet> found = evaluated.spanSets(trace);
        if (found.isEmpty()) {
            return null;
        }
        readResultsAhead();
        List<SpanSetMatch> sets = spanSets(source, request, evaluated, found);
        TraceDetails details = reader.map(r -> r.read(trace)).orElse(TraceDetails.NONE);
        return new Candidates.Match(sets, source.serviceStats(trace), details);
    }

    /** At the first match, fetches in one round what results show of spans. */
    private void readResultsAhead() {
        if (hasReadResultsAhead || !table.isRemote()) {
            return;
        }
        hasReadResultsAhead = true;
        List<TableColumn> columns =
                new ArrayList<>(
                        List.of(
                                NumberField.SPAN_ID,
                                NumberField.SPAN_START,
                                NumberField.SPAN_DURATION));
        columns.addAll(plan.selectedColumns());
        hint.ifPresent(_ -> columns.addAll(DetailsReader.COLUMNS));
        table.readAhead(columns);
    }

    private static List<SpanSetMatch> spanSets(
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

    private static SpanMatch span(TraceTable table, TableEvaluation evaluation, int span) {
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
                evaluation.attributes(span));
    }
}
