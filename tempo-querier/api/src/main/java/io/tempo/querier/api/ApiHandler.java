package io.tempo.querier.api;

import com.linecorp.armeria.common.HttpHeaderNames;
import com.linecorp.armeria.common.HttpRequest;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.common.util.TimeoutMode;
import com.linecorp.armeria.server.HttpService;
import com.linecorp.armeria.server.ServiceRequestContext;

import io.tempo.core.regex.Regexes;
import io.tempo.core.server.PlainTextResponses;
import io.tempo.querier.api.request.ApiException;
import io.tempo.querier.api.response.Failure;
import io.tempo.querier.api.response.ProblemDetails;
import io.tempo.querier.frontend.context.Caller;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Runs an endpoint of the query API off the event loop, finds the tenants, and turns whatever goes
 * wrong into the answer that a client understands. Errors are plain text, or {@link
 * ProblemDetails}. The headers of every response say what the results of its queries lack.
 */
final class ApiHandler {

    /** The preference of RFC 7240, section 4.3, in seconds. */
    private static final Pattern WAIT =
            Pattern.compile("(?i)(?:^|,)\\s*wait\\s*=\\s*(\\d{1,9})\\s*(?:$|[,;])");

    private final Executor threads;
    private final ApiContext api;

    /**
     * URLs that an operator does not want to be answered; RE2, found anywhere in path and query.
     */
    private final List<com.google.re2j.Pattern> denied;

    /** Answers a request of some tenants; may block. */
    interface Endpoint {
        HttpResponse serve(ApiCall call) throws Exception;
    }

    ApiHandler(Executor threads, ApiContext api) {
        this.threads = threads;
        this.api = api;
        this.denied = api.config().urlDenyList().stream().map(Regexes::compile).toList();
    }

    HttpService service(Endpoint endpoint) {
        return (ctx, request) -> {
            CompletableFuture<HttpResponse> answer = new CompletableFuture<>();
            waitAsPreferred(ctx, request, answer);
            try {
                threads.execute(() -> answer.complete(answer(endpoint, ctx, request)));
            } catch (RejectedExecutionException stopping) {
                return PlainTextResponses.of(
                        HttpStatus.SERVICE_UNAVAILABLE, "the server is stopping");
            }
            return HttpResponse.of(answer);
        };
    }

    /**
     * Extends a query's timeout by the time that its client is willing to wait, so that the client
     * gives up first. The client gets no more time to read the response.
     */
    private static void waitAsPreferred(
            ServiceRequestContext ctx, HttpRequest request, CompletableFuture<?> answer) {
        Matcher wait = WAIT.matcher(request.headers().get(HttpHeaderNames.PREFER, ""));
        long limitMillis = ctx.requestTimeoutMillis();
        if (limitMillis > 0 && wait.find()) {
            ctx.setRequestTimeout(
                    TimeoutMode.EXTEND, Duration.ofSeconds(Long.parseLong(wait.group(1))));
            var _ =
                    answer.thenRun(() ->
                            ctx.setRequestTimeoutMillis(TimeoutMode.SET_FROM_NOW, limitMillis));
        }
    }

    private HttpResponse answer(Endpoint endpoint, ServiceRequestContext ctx, HttpRequest request) {
        try {
            Caller caller = Caller.of(ctx, api.tenants(ctx));
            String url = request.path();
            if (denied.stream().anyMatch(pattern -> pattern.matcher(url).find())) {
                throw ApiException.badRequest(
                        "the URL " + url + " is refused: it matches query_frontend.url_deny_list");
            }
            try {
                return endpoint.serve(new ApiCall(ctx, request, caller));
            } catch (ApiException e) {
                throw e.given(caller.caveats());
            } finally {
                caller.caveats().toHeaders().forEach(ctx::setAdditionalResponseHeader);
            }
        } catch (Exception | Error e) {
            Failure failure = Failure.logged(request.path(), e);
            return ProblemDetails.areWanted(request.headers())
                    ? ProblemDetails.response(failure, e)
                    : PlainTextResponses.of(failure.status(), failure.message());
        }
    }
}
