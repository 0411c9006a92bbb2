package io.tempo.querier.api;

import io.opentelemetry.proto.trace.v1.TracesData;
import io.tempo.core.config.QueryFrontendConfig;
import io.tempo.core.model.TraceId;
import io.tempo.core.search.TraceMatch;
import io.tempo.core.traceql.metrics.MetricsRequest;
import io.tempo.core.traceql.metrics.TimeAxis;
import io.tempo.querier.diagnosis.Selection;
import io.tempo.querier.diagnosis.TraceSource;
import io.tempo.querier.frontend.Caller;
import io.tempo.querier.frontend.Explanation;
import io.tempo.querier.frontend.KnownSplits;
import io.tempo.querier.frontend.MetricsAnswer;
import io.tempo.querier.frontend.PartialAnswers;
import io.tempo.querier.frontend.QueryContext;
import io.tempo.querier.frontend.QueryFrontend;
import io.tempo.querier.frontend.SampleAnswer;
import io.tempo.querier.frontend.SampleExtent;
import io.tempo.querier.frontend.TraceQuery;
import io.tempo.querier.job.SearchTask;
import io.tempo.querier.job.SeriesTask;
import io.tempo.querier.job.SpanFilter;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * The frontend's queries for one request of the {@link DiagnosisApi} or the {@link MapApi}.
 *
 * @param maxAnswerBytes of each search or metrics query
 */
record FrontendTraces(
        QueryFrontend frontend,
        QueryFrontendConfig config,
        Caller caller,
        Instant now,
        KnownSplits splits,
        long maxAnswerBytes)
        implements TraceSource {

    /** A request holds the answers of all its searches until it ends. */
    private static final int SEARCHES_PER_REQUEST = 4;

    private static final long MAX_EXAMPLE_BYTES = 4 << 20;

    FrontendTraces(ApiContext api, Caller caller) {
        this(
                api.frontend(),
                api.config(),
                caller,
                api.clock().instant(),
                new KnownSplits(),
                api.frontend().maxAnswerBytes() / SEARCHES_PER_REQUEST);
    }

    /** For a request that holds only one answer at a time. */
    FrontendTraces withWholeBudget() {
        return new FrontendTraces(frontend, config, caller, now, splits, frontend.maxAnswerBytes());
    }

    /** The newest traces of a search, with the time range and time-out of a metrics query. */
    List<TraceMatch> newest(Search search) throws InterruptedException {
        Selection selection = search.selection();
        QueryContext context =
                context(QueryContext.Operation.SEARCH, selection.query(), config.apiTimeout());
        SearchTask task = task(search, TimeUnit.SECONDS.toNanos(selection.endSeconds()));
        return frontend.search(context, task, PartialAnswers.unwanted()).traces();
    }

    @Override
    public SampleAnswer sample(Search search, SampleExtent extent) throws InterruptedException {
        return frontend.sample(
                context(search),
                task(search, window(search.selection()).endNanos()),
                extent,
                splits);
    }

    @Override
    public MetricsAnswer metrics(String query, TimeAxis axis, int maxSeries)
            throws InterruptedException {
        MetricsRequest request = new MetricsRequest(axis, axis.intervals() == 1, 0, maxAnswerBytes);
        return frontend.metrics(
                context(QueryContext.Operation.METRICS, query, config.apiTimeout()),
                new SeriesTask(query, request),
                maxSeries,
                PartialAnswers.unwanted());
    }

    @Override
    public TracesData trace(TraceId id, Selection range) throws InterruptedException {
        TimeWindow window = window(range);
        TraceQuery query =
                new TraceQuery(
                        id,
                        TraceQuery.Where.EVERYWHERE,
                        window.startNanos(),
                        window.endNanos(),
                        Math.min(
                                MAX_EXAMPLE_BYTES,
                                frontend.maxWholeTraceBytes() / SEARCHES_PER_REQUEST));
        QueryContext context =
                context(QueryContext.Operation.TRACES, id.toHex(), config.apiTimeout());
        return frontend.findTrace(context, query, SpanFilter.ALL).trace();
    }

    private SearchTask task(Search search, long endNanos) {
        return new SearchTask(
                new SearchTask.Question.TraceQlQuery(search.selection().query()),
                new SearchTask.Limits(
                        window(search.selection()).startNanos(),
                        endNanos,
                        search.traces(),
                        search.spans(),
                        maxAnswerBytes));
    }

    private static TimeWindow window(Selection range) {
        return new TimeWindow(range.startSeconds(), range.endSeconds());
    }

    private QueryContext context(Search search) {
        Duration timeout = config.search().timeout();
        return context(
                QueryContext.Operation.SEARCH,
                search.selection().query(),
                timeout.isZero() ? config.apiTimeout() : timeout);
    }

    private QueryContext context(QueryContext.Operation operation, String text, Duration timeout) {
        return new QueryContext(caller, operation, text, timeout, Explanation.NONE);
    }
}
