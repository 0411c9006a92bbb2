package io.tempo.querier.facts;

import io.tempo.core.facts.RouteCounter;
import io.tempo.core.facts.RouteSeries;
import io.tempo.core.facts.RouteSeriesKey;
import io.tempo.core.facts.RouteWalk;
import io.tempo.core.facts.RowGroupFacts;
import io.tempo.core.facts.SpanFacts;
import io.tempo.core.facts.TraceFacts;
import io.tempo.querier.facts.scan.FactSource;
import io.tempo.querier.facts.scan.ReadWindow;
import io.tempo.querier.facts.scan.SelectedTraces;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * A query that lists the traces that a slowdown has affected. A trace is listed if it passes the
 * filter and spent too long on something that the incident is about, such as the database calls of
 * one route. The result has one row for each trace in {@link FactResult#fragments}, and the row
 * with the same number in {@link FactResult#list} describes its slowest request.
 *
 * @param slowBuckets for each time series to test, the lowest {@linkplain RouteSeries#bucketOf
 *     duration bucket} that counts as slow. Each key of this map stands for the series of all
 *     versions of its service, and of all sampling weights
 */
public record ListSlowRequests(
        SelectedTraces selectedTraces, Map<RouteSeriesKey, Integer> slowBuckets)
        implements FactQuery {

    /** The column with the Unix second at which the slow request is counted. */
    public static final int SECOND = 0;

    /**
     * The column with the microseconds that the request spent on what was slow, such as its calls
     * to one database.
     */
    public static final int MICROS = 1;

    /**
     * The column with the {@linkplain SpanFacts#shortId short id} of the span that contributed most
     * to {@link #MICROS}. The next columns hold its type and duration.
     */
    public static final int SPAN_ID = 2;

    public static final int SPAN_TYPE = 3;
    public static final int SPAN_NANOS = 4;

    @Override
    public ReadWindow window() {
        return selectedTraces.window();
    }

    @Override
    public void answer(FactSource source, FactResult.Builder answer) throws IOException {
        SelectedTraces.Rows rows = selectedTraces.select(source);
        rows.whole().or(rows.fragments());
        source.readSpans(rows.whole(), RouteCounter.PAGES, new Lister(rows.traces(), answer));
    }

    private final class Lister implements RowGroupFacts.SpanVisitor, RouteWalk.Visitor {

        private final TraceFacts traces;
        private final FactResult.Builder answer;
        private final RouteWalk walk;
        private final List<Integer> buckets = new ArrayList<>();

        /**
         * For each span type, whether its service occurs in {@link #slowBuckets}; null until first
         * needed.
         */
        private final Boolean[] isSuspect;

        private final Set<String> services =
                slowBuckets.keySet().stream()
                        .map(RouteSeriesKey::service)
                        .collect(Collectors.toSet());

        // The slowest request of the current trace.
        private long second;
        private long micros;
        private int span;

        Lister(TraceFacts traces, FactResult.Builder answer) {
            this.traces = traces;
            this.answer = answer;
            walk = new RouteWalk(traces);
            isSuspect = new Boolean[traces.spanTypeCount()];
        }

        @Override
        public void visit(int trace, SpanFacts chunk, int from, int to) {

            micros = 0;
            if (reachesSuspect(chunk, from, to)) {
                walk.walk(trace, chunk, from, to, this);
            }
            if (micros > 0) {
                answer.fragments.copyWithoutErrors(traces, trace);
                answer.list
                        .addRow()
                        .set(SECOND, second)
                        .set(MICROS, micros)
                        .set(SPAN_ID, chunk.id(span))
                        .set(
                                SPAN_TYPE,
                                answer.fragments.numberOf(traces.spanType(chunk.type(span))))
                        .set(SPAN_NANOS, chunk.totalNanos(span));
            }
        }

        private boolean reachesSuspect(SpanFacts chunk, int from, int to) {
            for (int row = from; row < to; row++) {
                if (wantsRequests(chunk.type(row))) {
                    return true;
                }
            }
            return false;
        }

        @Override
        public boolean wantsRequests(int spanType) {
            if (isSuspect[spanType] == null) {
                isSuspect[spanType] = services.contains(traces.spanType(spanType).service());
            }
            return isSuspect[spanType];
        }

        @Override
        public void visit(int series, long at, long calls, long spent) {
            while (buckets.size() <= series) {
                buckets.add(
                        slowBuckets.getOrDefault(
                                walk.key(buckets.size()).pooled(), RouteSeries.BUCKETS));
            }
            if (spent > micros
                    && walk.bucketOf(series, calls, spent) >= buckets.get(series)
                    && at >= window().startSecond()
                    && at <= window().endSecond()) {
                second = at;
                micros = spent;
                span = walk.slowestSpan(series);
            }
        }
    }
}
