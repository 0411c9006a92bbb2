package io.tempo.querier.api;

import com.google.protobuf.Message;
import com.linecorp.armeria.server.ServiceRequestContext;

import io.grpc.Status;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.tempo.core.search.Logfmt;
import io.tempo.core.tempopb.QueryInstantRequest;
import io.tempo.core.tempopb.QueryInstantResponse;
import io.tempo.core.tempopb.QueryRangeRequest;
import io.tempo.core.tempopb.QueryRangeResponse;
import io.tempo.core.tempopb.SearchRequest;
import io.tempo.core.tempopb.SearchResponse;
import io.tempo.core.tempopb.SearchTagValuesRequest;
import io.tempo.core.tempopb.SearchTagValuesResponse;
import io.tempo.core.tempopb.SearchTagValuesV2Response;
import io.tempo.core.tempopb.SearchTagsRequest;
import io.tempo.core.tempopb.SearchTagsResponse;
import io.tempo.core.tempopb.SearchTagsV2Response;
import io.tempo.core.tempopb.StreamingQuerierGrpc;
import io.tempo.querier.api.request.PageToken;
import io.tempo.querier.api.request.Parameters;
import io.tempo.querier.api.response.Failure;
import io.tempo.querier.frontend.context.Caller;

import java.math.BigDecimal;
import java.util.concurrent.Executor;
import java.util.function.UnaryOperator;

/**
 * Serves the query API as gRPC streams. A request is converted to the parameters of the HTTP API,
 * so that both apply the same checks, defaults and limits.
 */
final class StreamingApi extends StreamingQuerierGrpc.StreamingQuerierImplBase {

    private final Executor threads;
    private final ApiContext api;
    private final SearchApi search;
    private final TagApi tags;
    private final MetricsApi metrics;

    StreamingApi(
            Executor threads, ApiContext api, SearchApi search, TagApi tags, MetricsApi metrics) {
        this.threads = threads;
        this.api = api;
        this.search = search;
        this.tags = tags;
        this.metrics = metrics;
    }

    @Override
    public void search(SearchRequest request, StreamObserver<SearchResponse> client) {
        Parameters parameters =
                window(request.getQuery(), request.getStart(), request.getEnd())
                        .with("tags", Logfmt.format(request.getTagsMap()))
                        .with("minDuration", millis(request.getMinDurationMs()))
                        .with("maxDuration", millis(request.getMaxDurationMs()))
                        .with("limit", unsigned(request.getLimit()))
                        .with("spss", unsigned(request.getSpansPerSpanSet()))
                        .with(PageToken.PARAMETER, request.getPage());
        stream(search::search, parameters, StreamingDeltas.ofList(), client);
    }

    @Override
    public void searchTags(SearchTagsRequest request, StreamObserver<SearchTagsResponse> client) {
        stream(tags::namesV1, parameters(request), StreamingDeltas.ofList(), client);
    }

    @Override
    public void searchTagsV2(
            SearchTagsRequest request, StreamObserver<SearchTagsV2Response> client) {
        stream(tags::namesV2, parameters(request), StreamingDeltas.ofScopedNames(), client);
    }

    private static Parameters parameters(SearchTagsRequest request) {
        return window(request.getQuery(), request.getStart(), request.getEnd())
                .with("scope", request.getScope())
                .with("limit", unsigned(request.getMaxTagsPerScope()));
    }

    @Override
    public void searchTagValues(
            SearchTagValuesRequest request, StreamObserver<SearchTagValuesResponse> client) {
        stream(tags::valuesV1, parameters(request), StreamingDeltas.ofList(), client);
    }

    @Override
    public void searchTagValuesV2(
            SearchTagValuesRequest request, StreamObserver<SearchTagValuesV2Response> client) {
        stream(tags::valuesV2, parameters(request), StreamingDeltas.ofList(), client);
    }

    private static Parameters parameters(SearchTagValuesRequest request) {
        return window(request.getQuery(), request.getStart(), request.getEnd())
                .with(TagApi.TAG, request.getTagName())
                .with("limit", unsigned(request.getMaxTagValues()));
    }

    @Override
    public void metricsQueryRange(
            QueryRangeRequest request, StreamObserver<QueryRangeResponse> client) {
        long step = request.getStep();
        Parameters parameters =
                times(request.getQuery(), request.getStart(), request.getEnd())
                        .with("step", step == 0 ? "" : Long.toUnsignedString(step) + "ns")
                        .with("exact", request.getExact())
                        .with("exemplars", unsigned(request.getExemplars()))
                        .with("maxSeries", unsigned(request.getMaxSeries()));
        stream(metrics::range, parameters, UnaryOperator.identity(), client);
    }

    @Override
    public void metricsQueryInstant(
            QueryInstantRequest request, StreamObserver<QueryInstantResponse> client) {
        Parameters parameters = times(request.getQuery(), request.getStart(), request.getEnd());
        stream(metrics::instant, parameters, UnaryOperator.identity(), client);
    }

    private static Parameters window(String query, int startSeconds, int endSeconds) {
        return Parameters.NONE
                .with("q", query)
                .with("start", unsigned(startSeconds))
                .with("end", unsigned(endSeconds));
    }

    private static Parameters times(String query, long startNanos, long endNanos) {
        return Parameters.NONE
                .with("q", query)
                .with("start", time(startNanos))
                .with("end", time(endNanos));
    }

    /** Seconds with a fraction, so that even few nanoseconds are not taken for seconds. */
    private static String time(long nanos) {
        return nanos == 0
                ? ""
                : new BigDecimal(Long.toUnsignedString(nanos)).movePointLeft(9).toPlainString();
    }

    /** Converts a request's number to a parameter, where 0 means that it is not set. */
    private static String unsigned(int value) {
        return value == 0 ? "" : Integer.toUnsignedString(value);
    }

    private static String millis(int value) {
        return value == 0 ? "" : unsigned(value) + "ms";
    }

    private <M extends Message> void stream(
            ApiQuery<M> question,
            Parameters parameters,
            UnaryOperator<M> difference,
            StreamObserver<M> observer) {
        var client = (ServerCallStreamObserver<M>) observer;
        // Cancellation is asked for while the query runs; without a handler onNext would throw.
        client.setOnCancelHandler(() -> {});
        ServiceRequestContext ctx = ServiceRequestContext.current();
        // A stream lives as long as its query, which has a time limit of its own.
        ctx.clearRequestTimeout();
        threads.execute(() -> answer(ctx, question, parameters, difference, client));
    }

    private <M extends Message> void answer(
            ServiceRequestContext ctx,
            ApiQuery<M> question,
            Parameters parameters,
            UnaryOperator<M> difference,
            ServerCallStreamObserver<M> client) {
        try {
            Caller caller =
                    Caller.of(
                            ctx, api.tenants(ctx), () -> client.isCancelled() || ctx.isCancelled());
            MessageSplitter splitter =
                    new MessageSplitter(api.config().maxGrpcStreamingPacketSize());
            AnswerStream<M> stream = new AnswerStream<>(client, difference, splitter);
            M answer = question.ask(parameters, caller, stream);
            caller.caveats().toHeaders().forEach(ctx::setAdditionalResponseTrailer);
            stream.complete(answer);
        } catch (Exception | Error e) {
            Failure failure = Failure.logged(ctx.path(), e);
            if (!client.isCancelled()) {
                client.onError(
                        Status.fromCode(failure.code())
                                .withDescription(failure.message().strip())
                                .asRuntimeException());
            }
        }
    }
}
