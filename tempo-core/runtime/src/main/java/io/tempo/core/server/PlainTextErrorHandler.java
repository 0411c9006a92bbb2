package io.tempo.core.server;

import com.linecorp.armeria.common.AggregatedHttpResponse;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.common.RequestHeaders;
import com.linecorp.armeria.server.RequestTimeoutException;
import com.linecorp.armeria.server.ServerErrorHandler;
import com.linecorp.armeria.server.ServiceConfig;
import com.linecorp.armeria.server.ServiceRequestContext;

import io.tempo.core.model.GoDuration;

import java.time.Duration;

/**
 * Responds with one line of plain text to requests that reach no service, because their path is
 * unknown, or they are malformed, too large or timed out. Thread-safe.
 */
public final class PlainTextErrorHandler implements ServerErrorHandler {

    private static final ServerErrorHandler DEFAULT = ServerErrorHandler.ofDefault();

    @Override
    public HttpResponse onServiceException(ServiceRequestContext ctx, Throwable cause) {
        return DEFAULT.onServiceException(ctx, cause);
    }

    @Override
    public AggregatedHttpResponse onProtocolViolation(
            ServiceConfig config,
            RequestHeaders headers,
            HttpStatus status,
            String description,
            Throwable cause) {
        return answer(status, description);
    }

    @Override
    public AggregatedHttpResponse renderStatus(
            ServiceRequestContext ctx,
            ServiceConfig config,
            RequestHeaders headers,
            HttpStatus status,
            String description,
            Throwable cause) {
        if (cause instanceof RequestTimeoutException
                && status.equals(HttpStatus.SERVICE_UNAVAILABLE)) {
            String limit = GoDuration.format(Duration.ofMillis(config.requestTimeoutMillis()));
            return answer(
                    status,
                    "the request was not answered within %s (server.http_server_write_timeout); query a shorter time range, retry when the server is less busy, or raise the limit"
                            .formatted(limit));
        }
        if (status.equals(HttpStatus.REQUEST_ENTITY_TOO_LARGE)) {
            return answer(
                    status,
                    "the request body is larger than the server's limit of %d bytes"
                            .formatted(config.maxRequestLength()));
        }
        return status.equals(HttpStatus.NOT_FOUND)
                ? NotFoundResponse.answer(headers)
                : answer(status, description);
    }

    private static AggregatedHttpResponse answer(HttpStatus status, String description) {
        String text = description == null ? status.toString() : description;
        return PlainTextResponses.aggregated(status, text + "\n");
    }
}
