package io.tempo.querier.diagnosis.requests;

import com.google.common.collect.Iterables;
import com.google.common.math.LongMath;

import io.tempo.core.columns.HashIndex;
import io.tempo.core.facts.PackedColumns;
import io.tempo.core.facts.RouteSeriesKey;
import io.tempo.core.facts.SpanDimensions;
import io.tempo.core.facts.TraceFacts;
import io.tempo.core.model.TraceId;
import io.tempo.core.search.TraceOrder;
import io.tempo.querier.diagnosis.DiagnosisFilter;
import io.tempo.querier.diagnosis.Operation;
import io.tempo.querier.diagnosis.changes.ChangeReport;
import io.tempo.querier.diagnosis.errors.ErrorReport;
import io.tempo.querier.diagnosis.traces.DiagnosisSession;
import io.tempo.querier.diagnosis.traces.FactReader;
import io.tempo.querier.diagnosis.traces.FilteredTraces;
import io.tempo.querier.facts.FactResult;
import io.tempo.querier.facts.FindSpanIds;
import io.tempo.querier.facts.ListSlowRequests;
import io.tempo.querier.facts.OrphanSpans;
import io.tempo.querier.facts.ReportNumbers;
import io.tempo.querier.facts.plan.FactPlan;
import io.tempo.querier.facts.scan.FactSource;
import io.tempo.querier.facts.scan.KeyBloomFilter;
import io.tempo.querier.facts.scan.ReadWindow;
import io.tempo.querier.facts.scan.SelectedTraces;
import io.tempo.querier.job.SourceSlice;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.LongStream;

/**
 * Finds the traces that a slowdown has affected, such as those that spent too long on one route's
 * database calls. It counts them by root operation, and picks an example. Not thread-safe.
 */
public final class SlowRequests {

    private final DiagnosisSession session;
    private final HashIndex traces = new HashIndex(0);
    private final Map<Operation, Double> roots = new HashMap<>();
    private final Map<Operation, Spans> operations = new HashMap<>();
    private final LongSummaryStatistics seconds = new LongSummaryStatistics();
    private ReadWindow window;
    private boolean isExact = true;
    private double weightedTraces;

    /**
     * The operation that accounts for most of the slow time, with a typical span of it.
     *
     * @param service the full name of the service
     * @param example null if the span's block could not be read
     * @param millis the duration of the example span
     */
    public record Slowest(
            String service, String operation, ChangeReport.Example example, double millis) {}

    private record Span(long trace, int id, long nanos, SourceSlice source) {}

    /** The total slow time of one operation, and a small sample of its slow spans. */
    private static final class Spans {

        private static final int KEPT = 15;

        long micros;

        /**
         * The {@link #KEPT} spans whose trace ids have the lowest hashes. This sample does not
         * depend on how the traces are stored.
         */
        final TreeMap<Long, Span> some = new TreeMap<>();

        void add(Span span, long more) {
            micros = LongMath.saturatedAdd(micros, more);
            some.put(TraceOrder.mix(span.trace), span);
            if (some.size() > KEPT) {
                some.pollLastEntry();
            }
        }

        Span typical() {
            return some.values().stream()
                    .sorted(Comparator.comparingLong(Span::nanos))
                    .toList()
                    .get(some.size() / 2);
        }
    }

    private SlowRequests(DiagnosisSession session) {
        this.session = session;
    }

    /**
     * Finds the slow requests among some traces.
     *
     * @param slowBuckets for each time series to test, the lowest duration bucket that counts as
     *     slow
     * @param expected roughly how many stored requests are slow, which decides how many traces are
     *     read
     */
    public static SlowRequests of(
            FilteredTraces filteredTraces,
            Map<RouteSeriesKey, Integer> slowBuckets,
            double expected)
            throws InterruptedException {
        SlowRequests slow = new SlowRequests(filteredTraces.session());
        DiagnosisFilter time = filteredTraces.filter();
        SelectedTraces all =
                time.isEverything()
                        ? SelectedTraces.ofAll(time.window(), KeyBloomFilter.NONE)
                        : filteredTraces.selectedTraces();
        FactReader reader = filteredTraces.reader();
        FactPlan plan =
                slow.session.plan((planner, sources) ->
                        planner.slowRequests(
                                sources,
                                reader.plan(),
                                all.window(),
                                !time.isEverything(),
                                expected));
        slow.window = plan.window();
        SelectedTraces selectedTraces = all.in(slow.window);
        slow.isExact = plan.isExact(selectedTraces);
        reader.ask(
                new ListSlowRequests(selectedTraces, slowBuckets),
                false,
                (source, answer) -> slow.add(source, answer, plan.weightOf(source.id())));
        return slow;
    }

    private void add(SourceSlice source, FactResult answer, double blockWeight) {
        TraceFacts facts = answer.fragments();
        PackedColumns list = answer.list();
        long salt = FactSource.saltOf(source.tenant());
        for (int row = 0; row < list.rows(); row++) {
            SpanDimensions top = facts.spanType(facts.top(row));
            SpanDimensions span = facts.spanType(list.getInt(ListSlowRequests.SPAN_TYPE, row));
            double weight = blockWeight * top.adjustedCount() / window.share();
            long key = facts.hash(row) + salt;
            isExact &= weight == 1;
            int known = traces.size();
            weightedTraces += traces.add(key) == known ? weight : 0;

            if (top.isRoot()) {
                SpanDimensions name = Objects.requireNonNullElse(facts.name(row), top);
                roots.merge(new Operation(name.service(), name.operation()), weight, Double::sum);
            }
            seconds.accept(list.get(ListSlowRequests.SECOND, row));
            operations
                    .computeIfAbsent(
                            new Operation(span.service(), span.operation()), _ -> new Spans())
                    .add(
                            new Span(
                                    key,
                                    list.getInt(ListSlowRequests.SPAN_ID, row),
                                    list.get(ListSlowRequests.SPAN_NANOS, row),
                                    source),
                            list.get(ListSlowRequests.MICROS, row));
        }
        session.hold(traces.memoryBytes());
    }

    /**
     * Returns whether all traces were read, and none of the slow ones was sampled before it was
     * stored.
     */
    public boolean isExact() {
        return isExact;
    }

    /** Returns the number of slow traces, scaled up for sampling. */
    public double traces() {
        return weightedTraces;
    }

    /**
     * Returns statistics, such as the first and the last, of the Unix seconds at which the slow
     * requests are counted.
     */
    public LongSummaryStatistics seconds() {
        return seconds;
    }

    /**
     * Returns the root operations of the slow traces, in any order. Services have their full names.
     */
    public List<ErrorReport.Root> roots() {
        return roots.entrySet().stream()
                .map(root ->
                        new ErrorReport.Root(
                                root.getKey().service(),
                                root.getKey().name(),
                                Math.round(root.getValue())))
                .toList();
    }

    /**
     * Returns the operation with the most slow time, and reads the ids of its example span from
     * storage; empty if no request was slow.
     */
    public Optional<Slowest> slowest() throws InterruptedException {
        var most =
                operations.entrySet().stream()
                        .max(
                                Comparator.comparingLong((Map.Entry<Operation, Spans> one) ->
                                                one.getValue().micros)
                                        .thenComparing(one -> one.getKey().text()));
        if (most.isEmpty()) {
            return Optional.empty();
        }
        Span span = most.get().getValue().typical();
        List<ChangeReport.Example> found = new ArrayList<>();
        session.facts()
                .ask(
                        new FindSpanIds(
                                window,
                                HashIndex.of(LongStream.of(span.trace)),
                                HashIndex.of(
                                        LongStream.of(OrphanSpans.keyOf(span.trace, span.id)))),
                        List.of(span.source),
                        (_, answer) -> {
                            PackedColumns ids = answer.list();
                            if (ids.rows() > 0) {
                                TraceId trace =
                                        new TraceId(
                                                ids.get(FindSpanIds.TRACE_ID_HIGH, 0),
                                                ids.get(FindSpanIds.TRACE_ID_LOW, 0));
                                found.add(
                                        new ChangeReport.Example(
                                                trace.toHex(),
                                                HexFormat.of()
                                                        .toHexDigits(ids.get(FindSpanIds.ID, 0))));
                            }
                        });
        Operation operation = most.get().getKey();
        return Optional.of(
                new Slowest(
                        operation.service(),
                        operation.name(),
                        Iterables.getFirst(found, null),
                        ReportNumbers.millis(span.nanos)));
    }
}
