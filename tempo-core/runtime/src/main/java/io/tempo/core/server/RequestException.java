package io.tempo.core.server;

import com.linecorp.armeria.common.ClosedSessionException;
import com.linecorp.armeria.common.ResponseCompleteException;
import com.linecorp.armeria.common.stream.ClosedStreamException;

import io.grpc.Status;

import org.slf4j.Logger;

import java.time.Duration;
import java.util.concurrent.CompletionException;

/**
 * A request that is refused, with what the client is told: a code, which gives the HTTP status and
 * the gRPC status alike, a message, and for refusals that pass by themselves how long to wait.
 */
public final class RequestException extends Exception {

    private static final long serialVersionUID = 1L;

    /** Until queries or blocks in the making have given some back. */
    private static final Duration NO_MEMORY_DELAY = Duration.ofSeconds(1);

    private final transient Status.Code code;
    private final transient Duration retryAfter;
    private final boolean tooLarge;

    /** A refusal that says nothing of another try. */
    public RequestException(Status.Code code, String message) {
        this(code, message, null);
    }

    /** A refusal that is worth another try after {@code retryAfter} (null: not said). */
    public RequestException(Status.Code code, String message, Duration retryAfter) {
        this(code, message, retryAfter, false);
    }

    private RequestException(
            Status.Code code, String message, Duration retryAfter, boolean tooLarge) {
        super(message, null, false, false);
        this.code = code;
        this.retryAfter = retryAfter;
        this.tooLarge = tooLarge;
    }

    /**
     * The refusal of a body over its limit: RESOURCE_EXHAUSTED, but over HTTP not the status that
     * asks for another try.
     */
    public static RequestException tooLarge(String message) {
        return new RequestException(Status.Code.RESOURCE_EXHAUSTED, message, null, true);
    }

    /**
     * The refusal of a request that is larger than what may ever pass at once: over HTTP as {@link
     * #tooLarge}; over gRPC INVALID_ARGUMENT, since some exporters repeat all that is refused with
     * RESOURCE_EXHAUSTED.
     */
    public static RequestException neverFits(String message) {
        return new RequestException(Status.Code.INVALID_ARGUMENT, message, null, true);
    }

    /**
     * What to tell of anything that went wrong with a request: a refusal as it is; nothing much
     * where the client has left; to try again where memory was lacking; of the rest, which is
     * logged, that it happened.
     */
    public static RequestException of(Throwable failure, Logger log) {
        Throwable cause = failure instanceof CompletionException ? failure.getCause() : failure;
        if (cause instanceof RequestException refusal) {
            return refusal;
        }
        if (cause instanceof ClosedStreamException
                || cause instanceof ClosedSessionException
                || cause instanceof ResponseCompleteException) {
            return new RequestException(Status.Code.CANCELLED, "the client closed the connection");
        }
        if (cause instanceof OutOfMemoryError) {
            log.error("out of memory; refusing a request", cause);
            return new RequestException(
                    Status.Code.UNAVAILABLE,
                    "the server is out of memory: try again later",
                    NO_MEMORY_DELAY);
        }
        log.error("request failed", cause);
        return new RequestException(Status.Code.INTERNAL, "internal error");
    }

    /**
     * The failure itself, or if it is a refusal as {@link #tooLarge}, one that also says what to
     * do.
     *
     * @param key the configuration key of the limit
     */
    public static Throwable namingLimit(Throwable failure, String key) {
        Throwable cause = failure instanceof CompletionException ? failure.getCause() : failure;
        return cause instanceof RequestException refusal
                        && refusal.tooLarge
                        && refusal.code == Status.Code.RESOURCE_EXHAUSTED
                ? tooLarge(refusal.getMessage() + ": send smaller batches, or raise " + key)
                : failure;
    }

    public Status.Code code() {
        return code;
    }

    /** How long to wait before another try; null if nothing is said. */
    public Duration retryAfter() {
        return retryAfter;
    }

    /** Whether the same request may pass later, also if no {@link #retryAfter} is given. */
    public boolean isTemporary() {
        return !tooLarge && (code == Status.Code.UNAVAILABLE || code == Status.Code.RESOURCE_EXHAUSTED);
    }

    /** The HTTP status that OTLP gives a code. */
    public int httpStatus() {
        if (tooLarge) {
            return 413;
        }
        return switch (code) {
            case OK -> 200;
            case INVALID_ARGUMENT -> 400;
            case UNAUTHENTICATED -> 401;
            case PERMISSION_DENIED -> 403;
            case UNIMPLEMENTED -> 404;
            case RESOURCE_EXHAUSTED -> 429;
            case CANCELLED, DEADLINE_EXCEEDED, ABORTED, OUT_OF_RANGE, UNAVAILABLE, DATA_LOSS -> 503;
            case UNKNOWN, NOT_FOUND, ALREADY_EXISTS, FAILED_PRECONDITION, INTERNAL -> 500;
        };
    }
}
