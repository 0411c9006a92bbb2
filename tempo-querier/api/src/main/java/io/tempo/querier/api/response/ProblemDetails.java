package io.tempo.querier.api.response;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.linecorp.armeria.common.HttpHeaderNames;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.MediaType;
import com.linecorp.armeria.common.RequestHeaders;

import io.grpc.Status;
import io.tempo.core.traceql.Position;
import io.tempo.core.traceql.TraceQlException;

/**
 * Writes errors as JSON (RFC 9457), for clients that accept this media type. An error in a query
 * also has the fields {@code line}, {@code column} and {@code length}; see {@link Position}.
 */
public final class ProblemDetails {

    private static final MediaType TYPE = MediaType.create("application", "problem+json");

    private static final String TYPE_PREFIX = "urn:tempo:problem:";

    private ProblemDetails() {}

    /** Whether a client asks for errors in this form. */
    public static boolean areWanted(RequestHeaders headers) {
        return headers.get(HttpHeaderNames.ACCEPT, "").contains("application/problem+json");
    }

    /**
     * The answer to a request that failed.
     *
     * @param cause the exception behind {@code failure}
     */
    public static HttpResponse response(Failure failure, Throwable cause) {
        ObjectNode problem = JsonNodeFactory.instance.objectNode();
        Throwable reason = cause.getCause() instanceof TraceQlException ? cause.getCause() : cause;
        String type = reason instanceof TraceQlException ? "invalid-query" : typeOf(failure);
        problem.put("type", TYPE_PREFIX + type).put("status", failure.status().code());
        if (reason instanceof TraceQlException query) {
            describe(query, problem);
        } else {
            problem.put("detail", failure.message().strip());
        }
        return HttpResponse.of(failure.status(), TYPE, problem.toString());
    }

    private static String typeOf(Failure failure) {
        if (failure.code() == Status.Code.DEADLINE_EXCEEDED) {
            return "timeout";
        }
        return switch (failure.status().code()) {
            case 401 -> "tenant-required"; // the gate has checked the token already
            case 403 -> "forbidden";
            case 404 -> "not-found";
            case 413, 422 -> "too-large";
            case 429 -> "overloaded";
            case 499 -> "cancelled";
            case 500 -> failure.isInternal() ? "internal" : "unavailable";
            default -> failure.status().isClientError() ? "invalid-parameter" : "unavailable";
        };
    }

    private static void describe(TraceQlException query, ObjectNode problem) {
        Position at = query.at();
        problem.put("detail", query.problem())
                .put("line", at.line())
                .put("column", at.column())
                .put("length", at.length());
    }
}
