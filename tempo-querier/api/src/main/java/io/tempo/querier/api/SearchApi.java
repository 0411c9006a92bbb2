package io.tempo.querier.api;

import com.linecorp.armeria.common.HttpResponse;

import io.tempo.core.cause.DetailsHint;
import io.tempo.core.search.Caveats;
import io.tempo.core.search.TraceMatch;
import io.tempo.core.tempopb.SearchMetrics;
import io.tempo.core.tempopb.SearchResponse;
import io.tempo.core.tempopb.TraceSearchMetadata;
import io.tempo.core.traceql.TraceQl;
import io.tempo.querier.api.request.ApiException;
import io.tempo.querier.api.request.Parameters;
import io.tempo.querier.api.request.QueryLimits;
import io.tempo.querier.api.request.SearchParameters;
import io.tempo.querier.api.response.ResponseFormat;
import io.tempo.querier.frontend.PartialResultListener;
import io.tempo.querier.frontend.SearchAnswer;
import io.tempo.querier.frontend.context.Caller;
import io.tempo.querier.frontend.context.ExplainListener;
import io.tempo.querier.frontend.context.QueryContext;
import io.tempo.querier.frontend.context.QueryContext.Operation;
import io.tempo.querier.frontend.context.QueryWorkStats;
import io.tempo.querier.job.SearchTask;

import java.time.Duration;
import java.util.List;
import java.util.Optional;

/** Serves TraceQL searches: {@code /api/search}, and its gRPC stream. */
final class SearchApi {

    private final ApiContext api;

    SearchApi(ApiContext api) {
        this.api = api;
    }

    HttpResponse search(ApiCall call) throws Exception {
        Parameters parameters = call.parameters();
        Caller caller = call.caller();
        ResponseFormat format = call.format();
        if (parameters.bool(ExplainedResult.PARAMETER, false)) {
            return explained(parameters, caller).response(format);
        }
        SearchParameters search = api.search(parameters, caller);
        SearchAnswer answer =
                search(
                        search,
                        task(search),
                        caller,
                        PartialResultListener.unwanted(),
                        ExplainListener.NONE);
        SearchResponse reply = reply(answer, search, caller);
        return search.cursor().isEmpty()
                ? format.response(call.withRequestedMetrics(reply, format))
                : format.response(reply, SearchParameters.CURSOR, "\"" + answer.moment() + '"');
    }

    /** Runs a search; partial results have the best traces found so far. */
    SearchResponse search(
            Parameters parameters, Caller caller, PartialResultListener<SearchResponse> partial)
            throws ApiException, InterruptedException {
        SearchParameters search = api.search(parameters, caller);
        return reply(
                search(search, task(search), caller, partial, ExplainListener.NONE),
                search,
                caller);
    }

    /** Runs a search, and reports which data it has read. */
    ExplainedResult explained(Parameters parameters, Caller caller)
            throws ApiException, InterruptedException {
        SearchParameters search = api.search(parameters, caller);
        SearchTask task = task(search);
        ExplainReport report = new ExplainReport(task.startNanos(), task.endNanos());
        SearchResponse reply =
                reply(
                        search(search, task, caller, PartialResultListener.unwanted(), report),
                        search,
                        caller);
        List<String> settings =
                List.of(
                        "at most "
                                + search.limit()
                                + " traces, "
                                + switch (task.order()) {
                                    case NEWEST -> "the newest";
                                    case LONGEST -> "the longest";
                                    case RANDOM -> "a random sample";
                                },
                        "at most " + search.spansPerSpanSet() + " spans shown of each span set");
        return new ExplainedResult(reply, report.toJson(outline(search), settings));
    }

    private static QueryOutline outline(SearchParameters search) {
        return search.query()
                .map(text -> QueryOutline.of(TraceQl.parse(text)))
                .orElseGet(() ->
                        QueryOutline.ofTags(
                                search.tags(), search.minDuration(), search.maxDuration()));
    }

    private SearchResponse reply(SearchAnswer answer, SearchParameters search, Caller caller) {
        if (answer.traces().size() >= search.limit()) {
            caller.report(Caveats.LIMIT_REACHED);
        }
        return message(answer, search, api.limits(caller));
    }

    private SearchAnswer search(
            SearchParameters search,
            SearchTask task,
            Caller caller,
            PartialResultListener<SearchResponse> partial,
            ExplainListener explanation)
            throws InterruptedException {
        QueryLimits limit = api.limits(caller);
        String text = search.query().orElseGet(() -> search.tags().toString());
        QueryContext query = api.query(caller, Operation.SEARCH, text, explanation);
        PartialResultListener<SearchAnswer> messages =
                partial.from(soFar -> message(soFar, search, limit));
        return search.page().isPresent()
                ? api.frontend().search(query, task, search.page().get().page(), messages)
                : api.frontend().search(query, task, messages);
    }

    private SearchTask task(SearchParameters parameters) {
        return new SearchTask(
                        parameters
                                .query()
                                .<SearchTask.Question>map(SearchTask.Question.TraceQlQuery::new)
                                .orElseGet(() ->
                                        new SearchTask.Question.Tags(
                                                parameters.tags(),
                                                nanos(parameters.minDuration()),
                                                nanos(parameters.maxDuration()))),
                        new SearchTask.Limits(
                                parameters.window().startNanos(),
                                parameters.window().endNanos(),
                                parameters.limit(),
                                parameters.spansPerSpanSet(),
                                api.frontend().maxAnswerBytes()))
                .since(parameters.cursor().orElse(0));
    }

    private static long nanos(Optional<Duration> duration) {
        return duration.map(Duration::toNanos).orElse(0L);
    }

    private static SearchResponse message(
            SearchAnswer answer, SearchParameters search, QueryLimits limit) {
        boolean details = search.query().map(TraceQl::parse).filter(DetailsHint::isIn).isPresent();
        SearchResponse.Builder response = SearchResponse.newBuilder();
        for (TraceMatch match : answer.traces()) {
            TraceSearchMetadata trace = match.toProto(limit.leftPadTraceIds());
            response.addTraces(
                    details
                            ? trace.toBuilder().setDurationNanos(match.durationNanos()).build()
                            : trace);
        }
        search.page()
                .flatMap(token -> answer.next().map(token::at))
                .ifPresent(next -> response.setNextPage(next.text()));
        if (search.page().isPresent()) {
            response.setMessage(String.join("; ", answer.work().caveats().missing()));
        }
        return response.setMetrics(metrics(answer.work())).build();
    }

    static SearchMetrics metrics(QueryWorkStats work) {
        SearchMetrics.Builder metrics =
                SearchMetrics.newBuilder()
                        .setInspectedTraces((int) work.work().traces())
                        .setInspectedSpans(work.work().spans())
                        .setInspectedBytes(work.work().bytes())
                        .setTotalBlocks(work.blocks())
                        .setTotalBlockBytes(work.blockBytes())
                        .setTotalJobs(work.jobs())
                        .setCompletedJobs(work.completedJobs());
        if (!work.caveats().missing().isEmpty()) {
            metrics.putAdditionalMetrics("failedJobs", (long) work.jobs() - work.completedJobs());
        }
        return metrics.build();
    }
}
