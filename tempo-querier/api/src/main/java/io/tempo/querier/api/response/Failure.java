package io.tempo.querier.api.response;

import com.linecorp.armeria.common.HttpStatus;

import io.grpc.Status;
import io.tempo.core.memory.MemoryRefusedException;
import io.tempo.core.search.AnswerTooLargeException;
import io.tempo.core.traceql.TraceQlException;
import io.tempo.core.traceql.engine.TraceQlEvaluationException;
import io.tempo.core.traceql.metrics.SeriesLimitException;
import io.tempo.querier.api.request.ApiException;
import io.tempo.querier.frontend.context.QueryTimeoutException;
import io.tempo.querier.frontend.queue.LostJobException;
import io.tempo.querier.frontend.queue.QueueFullException;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.util.concurrent.CancellationException;

/**
 * What a client is told of a query that failed.
 *
 * @param status over HTTP
 * @param code over gRPC
 * @param message one line
 */
public record Failure(HttpStatus status, Status.Code code, String message) {

    private static final Logger log = LoggerFactory.getLogger(Failure.class);
    private static final HttpStatus CLIENT_CLOSED = HttpStatus.valueOf(499);

    /** As {@link #of}; logs what is this program's fault. */
    public static Failure logged(String what, Throwable cause) {
        Failure failure = of(cause);
        if (failure.isInternal()) {
            log.error("{} failed", what, cause);
        }
        return failure;
    }

    public static Failure of(Throwable cause) {
        return switch (cause) {
            case ApiException e -> new Failure(e.status(), code(e.status()), e.getMessage());
            case TraceQlException e -> bad("invalid TraceQL query: " + e.getMessage());
            case TraceQlEvaluationException e -> bad("the query failed: " + e.getMessage());
            case AnswerTooLargeException e -> tooLarge(e.getMessage());
            case SeriesLimitException e -> tooLarge(e.getMessage());
            case OutOfMemoryError e -> of(MemoryRefusedException.tooLarge());
            case MemoryRefusedException e ->
                    e.isRetryable() ? tooMany(e.getMessage()) : tooLarge(e.getMessage());
            case QueueFullException e -> tooMany(e.getMessage());
            case QueryTimeoutException e ->
                    new Failure(
                            HttpStatus.SERVICE_UNAVAILABLE,
                            Status.Code.DEADLINE_EXCEEDED,
                            e.getMessage());
            case CancellationException _, InterruptedException _ ->
                    new Failure(CLIENT_CLOSED, Status.Code.CANCELLED, "context canceled");
            case LostJobException e ->
                    new Failure(
                            HttpStatus.INTERNAL_SERVER_ERROR,
                            Status.Code.UNAVAILABLE,
                            e.getMessage());
            default ->
                    new Failure(
                            HttpStatus.INTERNAL_SERVER_ERROR,
                            Status.Code.INTERNAL,
                            "internal error: " + cause);
        };
    }

    private static Failure bad(String message) {
        return new Failure(HttpStatus.BAD_REQUEST, Status.Code.INVALID_ARGUMENT, message);
    }

    private static Failure tooLarge(String message) {
        return new Failure(
                HttpStatus.UNPROCESSABLE_ENTITY, Status.Code.RESOURCE_EXHAUSTED, message);
    }

    private static Failure tooMany(String message) {
        return new Failure(HttpStatus.TOO_MANY_REQUESTS, Status.Code.RESOURCE_EXHAUSTED, message);
    }

    private static Status.Code code(HttpStatus status) {
        return switch (status.code()) {
            case 400 -> Status.Code.INVALID_ARGUMENT;
            case 401 -> Status.Code.UNKNOWN;
            case 403 -> Status.Code.PERMISSION_DENIED;
            case 404 -> Status.Code.NOT_FOUND;
            case 409 -> Status.Code.ABORTED;
            case 413, 429 -> Status.Code.RESOURCE_EXHAUSTED;
            case 422 -> Status.Code.UNKNOWN;
            case 503 -> Status.Code.UNAVAILABLE;
            default -> Status.Code.INTERNAL;
        };
    }

    /** Whether it is this program's fault. */
    boolean isInternal() {
        return code == Status.Code.INTERNAL;
    }
}
