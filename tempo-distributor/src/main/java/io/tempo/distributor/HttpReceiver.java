package io.tempo.distributor;

import com.linecorp.armeria.common.HttpData;
import com.linecorp.armeria.common.HttpHeaderNames;
import com.linecorp.armeria.common.HttpMethod;
import com.linecorp.armeria.common.HttpRequest;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.common.ResponseHeaders;
import com.linecorp.armeria.server.HttpService;
import com.linecorp.armeria.server.ServiceRequestContext;

import io.grpc.Status;
import io.tempo.core.config.ReceiversConfig;
import io.tempo.core.memory.MemoryAccount;
import io.tempo.core.server.BodyDecoder;
import io.tempo.core.server.PlainTextResponses;
import io.tempo.core.server.RequestBody;
import io.tempo.core.server.RequestException;
import io.tempo.core.server.Requester;
import io.tempo.core.server.Timeouts;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;

/**
 * Receives spans over HTTP, as posted bodies in one of a receiver's wire formats, compressed or
 * not. Temporary refusals have a {@code Retry-After} header.
 */
final class HttpReceiver implements HttpService {

    private static final Logger log = LoggerFactory.getLogger(HttpReceiver.class);

    private final ReceiversConfig.Http config;
    private final String limitKey;
    private final List<ReceiverSpec.HttpFormat> formats;

    /** One endpoint for each format. */
    private final List<ReceiverEndpoint> receiverEndpoints;

    private final MemoryAccount budget;
    private final Executor workers;

    HttpReceiver(
            ReceiverSpec.Http receiver,
            Distributor distributor,
            ThrottledRequestQueue waiting,
            MemoryAccount budget,
            Executor workers) {
        this.config = receiver.server();
        this.limitKey = receiver.key() + ".max_request_body_size";
        this.formats = receiver.formats();
        this.receiverEndpoints =
                formats.stream()
                        .map(f ->
                                new ReceiverEndpoint(
                                        distributor, receiver, f.transport(), f.wire(), waiting))
                        .toList();
        this.budget = budget;
        this.workers = workers;
    }

    @Override
    public HttpResponse serve(ServiceRequestContext ctx, HttpRequest request) {
        if (request.method() != HttpMethod.POST) {
            return PlainTextResponses.of(
                    HttpStatus.METHOD_NOT_ALLOWED,
                    "spans are sent by POST, not " + request.method());
        }
        boolean isPush = !request.isEmpty(); // otherwise a health check
        ReceiverEndpoint receiverEndpoint = receiverEndpoint(request);
        if (receiverEndpoint == null) {
            String known =
                    formats.stream()
                            .map(ReceiverSpec.HttpFormat::mediaType)
                            .collect(Collectors.joining(" or "));
            String reason =
                    "unsupported Content-Type " + request.contentType() + ": expected " + known;
            if (isPush) {
                receiverEndpoints.getFirst().failed(reason);
            }
            return PlainTextResponses.of(HttpStatus.UNSUPPORTED_MEDIA_TYPE, reason);
        }
        WireFormat format = receiverEndpoint.format();
        try {
            receiverEndpoint.checkRoom(budget);
        } catch (RequestException e) {
            return refuse(e, format);
        }
        boolean warns = request.headers().contains("x-tempo-warnings");
        return HttpResponse.of(
                read(ctx, request)
                        .thenApplyAsync(
                                body -> ingest(ctx, request, body, receiverEndpoint), workers)
                        .thenApply(receipt -> warns ? receipt : receipt.withoutWarning())
                        .handle((receipt, failure) ->
                                failure == null
                                        ? respond(format.accepted(receipt), null)
                                        : refuse(
                                                refusal(failure, receiverEndpoint, isPush),
                                                format)));
    }

    private RequestException refusal(
            Throwable failure, ReceiverEndpoint receiverEndpoint, boolean isPush) {
        RequestException refusal =
                RequestException.of(RequestException.namingLimit(failure, limitKey), log);
        return isPush ? receiverEndpoint.failed(refusal) : refusal;
    }

    private ReceiverEndpoint receiverEndpoint(HttpRequest request) {
        for (int i = 0; i < formats.size(); i++) {
            if (formats.get(i).matches(request.headers())) {
                return receiverEndpoints.get(i);
            }
        }
        return null;
    }

    private CompletableFuture<RequestBody> read(ServiceRequestContext ctx, HttpRequest request) {
        CompletableFuture<RequestBody> body =
                RequestBody.collect(ctx, request, budget, config.maxBodyBytes());
        if (config.readTimeout().isZero()) {
            return body;
        }
        long millis = Timeouts.atMostLongest(config.readTimeout()).toMillis();
        Future<?> timeout =
                ctx.eventLoop().schedule(ctx::timeoutNow, millis, TimeUnit.MILLISECONDS);
        return body.whenComplete((read, failure) -> timeout.cancel(false));
    }

    private Receipt ingest(
            ServiceRequestContext ctx,
            HttpRequest request,
            RequestBody body,
            ReceiverEndpoint receiverEndpoint) {
        try (body) {
            String encoding = request.headers().get(HttpHeaderNames.CONTENT_ENCODING, "");
            if (!BodyDecoder.supports(encoding)) {
                throw new RequestException(
                        Status.Code.INVALID_ARGUMENT, "unsupported Content-Encoding: " + encoding);
            }
            var tenant = Requester.of(ctx).tenant();
            BodyDecoder.decode(body, encoding, config.maxBodyBytes());
            return receiverEndpoint.ingest(tenant, body.bytes(), body.length(), body::acquire);
        } catch (RequestException e) {
            throw new CompletionException(e);
        }
    }

    static HttpResponse refuse(Throwable failure, WireFormat format) {
        RequestException refusal = RequestException.of(failure, log);
        return respond(format.refused(refusal), refusal);
    }

    private static HttpResponse respond(WireFormat.Answer answer, RequestException refusal) {
        var headers = ResponseHeaders.builder(answer.httpStatus()).contentType(answer.type());
        if (refusal != null && refusal.retryAfter() != null) {
            headers.add(
                    HttpHeaderNames.RETRY_AFTER,
                    Long.toString(Math.max(1, refusal.retryAfter().toSeconds())));
        }
        return HttpResponse.of(headers.build(), HttpData.wrap(answer.body()));
    }
}
