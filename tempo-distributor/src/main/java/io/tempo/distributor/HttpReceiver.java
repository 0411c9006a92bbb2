package io.tempo.distributor;

import com.linecorp.armeria.common.HttpData;
import com.linecorp.armeria.common.HttpHeaderNames;
import com.linecorp.armeria.common.HttpMethod;
import com.linecorp.armeria.common.HttpRequest;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.common.MediaType;
import com.linecorp.armeria.common.ResponseHeaders;
import com.linecorp.armeria.server.HttpService;
import com.linecorp.armeria.server.ServiceRequestContext;

import io.grpc.Status;
import io.tempo.core.server.Admission;
import io.tempo.core.server.BodyDecoder;
import io.tempo.core.server.MemoryBudget;
import io.tempo.core.server.RequestBody;
import io.tempo.core.server.RequestException;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.util.List;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.stream.Collectors;

/**
 * Spans over HTTP: bodies that are posted to one path, packed or not, in the format that their
 * {@code Content-Type} names. Refusals that pass by themselves say in {@code Retry-After} when to
 * try again.
 */
final class HttpReceiver implements HttpService {

    private static final Logger log = LoggerFactory.getLogger(HttpReceiver.class);

    private final Distributor distributor;
    private final MemoryBudget budget;
    private final int maxBodyLength;
    private final Executor workers;
    private final List<WireFormat> formats;

    HttpReceiver(
            Distributor distributor,
            MemoryBudget budget,
            int maxBodyLength,
            Executor workers,
            List<WireFormat> formats) {
        this.distributor = distributor;
        this.budget = budget;
        this.maxBodyLength = maxBodyLength;
        this.workers = workers;
        this.formats = List.copyOf(formats);
    }

    @Override
    public HttpResponse serve(ServiceRequestContext ctx, HttpRequest request) {
        if (request.method() != HttpMethod.POST) {
            return refuse(
                    HttpStatus.METHOD_NOT_ALLOWED,
                    "spans are sent by POST, not " + request.method());
        }
        WireFormat format = format(request.contentType());
        if (format == null) {
            String known =
                    formats.stream()
                            .map(f -> f.mediaType().toString())
                            .collect(Collectors.joining(" or "));
            return refuse(
                    HttpStatus.UNSUPPORTED_MEDIA_TYPE,
                    "unsupported Content-Type " + request.contentType() + ": expected " + known);
        }
        return HttpResponse.of(
                RequestBody.collect(ctx, request, budget, maxBodyLength)
                        .thenApplyAsync(body -> ingest(ctx, request, body, format), workers)
                        .handle(
                                (receipt, failure) ->
                                        failure == null
                                                ? respond(format.accepted(receipt), null)
                                                : refuse(failure, format)));
    }

    private WireFormat format(MediaType type) {
        if (type != null) {
            for (WireFormat format : formats) {
                if (type.is(format.mediaType())) {
                    return format;
                }
            }
        }
        return null;
    }

    private Receipt ingest(
            ServiceRequestContext ctx, HttpRequest request, RequestBody body, WireFormat format) {
        try (body) {
            String encoding = request.headers().get(HttpHeaderNames.CONTENT_ENCODING, "");
            if (!BodyDecoder.supports(encoding)) {
                throw new RequestException(
                        Status.Code.INVALID_ARGUMENT, "unsupported Content-Encoding: " + encoding);
            }
            var tenant = Admission.of(ctx).tenant();
            BodyDecoder.decode(body, encoding, maxBodyLength);
            var otlp = format.toOtlp(body.bytes(), body.length());
            return distributor.ingest(tenant, otlp.bytes(), otlp.length(), Transport.HTTP);
        } catch (RequestException e) {
            throw new CompletionException(e);
        }
    }

    private static HttpResponse refuse(HttpStatus status, String why) {
        return HttpResponse.of(status, MediaType.PLAIN_TEXT_UTF_8, why);
    }

    private static HttpResponse refuse(Throwable failure, WireFormat format) {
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
