package io.tempo.querier.api;

import com.google.protobuf.Message;
import com.linecorp.armeria.common.HttpResponse;

import io.tempo.core.model.GoDuration;
import io.tempo.core.search.Caveats;
import io.tempo.core.tempopb.PartialStatus;
import io.tempo.core.tempopb.QueryInstantResponse;
import io.tempo.core.tempopb.QueryRangeResponse;
import io.tempo.core.traceql.TraceQl;
import io.tempo.core.traceql.metrics.Series;
import io.tempo.querier.api.request.ApiException;
import io.tempo.querier.api.request.MetricsParameters;
import io.tempo.querier.api.request.Parameters;
import io.tempo.querier.api.response.ResponseFormat;
import io.tempo.querier.frontend.MetricsAnswer;
import io.tempo.querier.frontend.PartialResultListener;
import io.tempo.querier.frontend.context.Caller;
import io.tempo.querier.frontend.context.ExplainListener;
import io.tempo.querier.frontend.context.QueryContext;
import io.tempo.querier.frontend.context.QueryContext.Operation;
import io.tempo.querier.job.SeriesTask;

import java.util.ArrayList;
import java.util.List;

/**
 * Serves TraceQL metrics: {@code /api/metrics/query_range}, {@code /api/metrics/query}, and their
 * gRPC streams.
 */
final class MetricsApi {

    private final ApiContext api;

    MetricsApi(ApiContext api) {
        this.api = api;
    }

    /** Always answers in JSON, whatever is accepted, as clients expect. */
    HttpResponse serve(ApiCall call, boolean instant) throws Exception {
        Parameters parameters = call.parameters();
        Caller caller = call.caller();
        if (parameters.bool(ExplainedResult.PARAMETER, false)) {
            return explained(parameters, instant, caller).response(ResponseFormat.JSON);
        }
        Message reply = whole(parse(parameters, instant, caller), caller);
        return ResponseFormat.JSON.response(call.withRequestedMetrics(reply, ResponseFormat.JSON));
    }

    /** Answers, and reports what was looked at. */
    ExplainedResult explained(Parameters parameters, boolean instant, Caller caller)
            throws ApiException, InterruptedException {
        MetricsParameters question = api.metrics(parameters, instant, caller);
        ExplainReport report =
                new ExplainReport(question.axis().startNanos(), question.axis().endNanos());
        Message reply = whole(question, caller, report);
        return new ExplainedResult(
                reply,
                report.toJson(
                        QueryOutline.of(TraceQl.parse(question.query())), settings(question)));
    }

    MetricsParameters parse(Parameters parameters, boolean instant, Caller caller)
            throws ApiException {
        return api.metrics(parameters, instant, caller);
    }

    Message whole(MetricsParameters query, Caller caller) throws InterruptedException {
        return whole(query, caller, ExplainListener.NONE);
    }

    private Message whole(MetricsParameters question, Caller caller, ExplainListener explanation)
            throws InterruptedException {
        MetricsAnswer answer = ask(question, caller, PartialResultListener.unwanted(), explanation);
        return question.instant() ? instantReply(answer) : rangeReply(answer, question);
    }

    /**
     * Answers with a value for each interval; partial answers have the values of intervals that are
     * complete and that earlier ones did not have.
     */
    QueryRangeResponse range(
            Parameters parameters, Caller caller, PartialResultListener<QueryRangeResponse> partial)
            throws ApiException, InterruptedException {
        MetricsParameters question = api.metrics(parameters, false, caller);
        Growth growth = new Growth(question.axis().intervals());
        return rangeReply(
                ask(question, caller, partial.from(growth::message), ExplainListener.NONE),
                question);
    }

    private static QueryRangeResponse rangeReply(MetricsAnswer answer, MetricsParameters question) {
        return message(answer, 0, answer.axis().intervals(), question.exact());
    }

    /** Answers with one value for the whole time; partial answers have none yet. */
    QueryInstantResponse instant(
            Parameters parameters,
            Caller caller,
            PartialResultListener<QueryInstantResponse> partial)
            throws ApiException, InterruptedException {
        MetricsParameters question = api.metrics(parameters, true, caller);
        return instantReply(
                ask(
                        question,
                        caller,
                        partial.from(MetricsApi::withoutSeries),
                        ExplainListener.NONE));
    }

    private static QueryInstantResponse instantReply(MetricsAnswer answer) {
        QueryInstantResponse.Builder response = withoutSeries(answer).toBuilder();
        for (Series series : answer.series()) {
            response.addSeries(series.toInstantSeries());
        }
        return response.setStatus(status(answer)).setMessage(messageText(answer)).build();
    }

    private static QueryInstantResponse withoutSeries(MetricsAnswer answer) {
        return QueryInstantResponse.newBuilder()
                .setMetrics(SearchApi.metrics(answer.work()))
                .build();
    }

    private static List<String> settings(MetricsParameters question) {
        List<String> settings = new ArrayList<>();
        settings.add(
                question.instant()
                        ? "one value for the whole window"
                        : question.axis().intervals()
                                + " intervals of "
                                + GoDuration.format(question.axis().stepNanos()));
        if (question.maxExemplars() > 0) {
            settings.add("at most " + question.maxExemplars() + " exemplars");
        }
        if (question.maxSeries() > 0) {
            settings.add("at most " + question.maxSeries() + " series");
        }
        return settings;
    }

    private MetricsAnswer ask(
            MetricsParameters question,
            Caller caller,
            PartialResultListener<MetricsAnswer> partial,
            ExplainListener explanation)
            throws InterruptedException {
        QueryContext query = api.query(caller, Operation.METRICS, question.query(), explanation);
        SeriesTask task =
                new SeriesTask(question.query(), question.request(api.frontend().maxAnswerBytes()));
        return api.frontend().metrics(query, task, question.maxSeries(), partial);
    }

    /** Tracks which part of a streamed result has been sent. The result grows towards the past. */
    private static final class Growth {

        private int sentFrom;

        Growth(int intervals) {
            sentFrom = intervals;
        }

        QueryRangeResponse message(MetricsAnswer soFar) {
            int to = sentFrom;
            sentFrom = Math.min(to, soFar.fromInterval());
            return MetricsApi.message(soFar, sentFrom, to, false);
        }
    }

    private static QueryRangeResponse message(
            MetricsAnswer answer, int from, int to, boolean overall) {
        QueryRangeResponse.Builder response =
                QueryRangeResponse.newBuilder()
                        .setMetrics(SearchApi.metrics(answer.work()))
                        .setStep(answer.axis().stepNanos());
        if (from < to) {
            for (Series series : answer.series()) {
                var message = series.toTimeSeries(answer.axis(), from, to).toBuilder();
                if (overall) {
                    series.overall().ifPresent(message::setOverall);
                }
                if (message.getSamplesCount() > 0) {
                    response.addSeries(message);
                }
            }
        }
        return response.setStatus(status(answer)).setMessage(messageText(answer)).build();
    }

    private static PartialStatus status(MetricsAnswer answer) {
        return answer.caveats().plus(answer.work().caveats()).equals(Caveats.NONE)
                ? PartialStatus.COMPLETE
                : PartialStatus.PARTIAL;
    }

    /** Grafana shows the message, but not the headers. */
    private static String messageText(MetricsAnswer answer) {
        Caveats caveats = answer.caveats().plus(answer.work().caveats());
        List<String> all = new ArrayList<>(answer.notes());
        all.addAll(caveats.limited());
        all.addAll(caveats.estimated());
        if (caveats.isPartial()) {
            all.add(ApiException.dataIsMissing(caveats));
        }
        return String.join(". ", all);
    }
}
