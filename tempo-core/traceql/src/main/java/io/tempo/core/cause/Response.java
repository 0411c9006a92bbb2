package io.tempo.core.cause;

import java.util.Set;

/** The class of a span's HTTP or gRPC status. */
enum Response {
    NONE,
    OK,
    REFUSAL,
    ERROR;

    /** The codes that google/rpc/code.proto maps to HTTP 4xx, without CANCELLED. */
    private static final Set<String> GRPC_REFUSALS =
            Set.of(
                    "INVALID_ARGUMENT",
                    "NOT_FOUND",
                    "ALREADY_EXISTS",
                    "PERMISSION_DENIED",
                    "RESOURCE_EXHAUSTED",
                    "FAILED_PRECONDITION",
                    "ABORTED",
                    "OUT_OF_RANGE",
                    "UNAUTHENTICATED");

    static Response of(SpanTexts texts, int span) {
        int http = texts.httpStatus(span);
        String grpc = texts.grpcStatus(span);
        // gRPC sends its errors with HTTP 200.
        if (http >= 400 || grpc.isEmpty()) {
            return http == 0 ? NONE : http < 400 ? OK : http < 500 ? REFUSAL : ERROR;
        }
        return switch (grpc) {
            case "OK" -> OK;
            // A client sets these itself when it stops waiting.
            case "CANCELLED", "DEADLINE_EXCEEDED" -> NONE;
            default -> GRPC_REFUSALS.contains(grpc) ? REFUSAL : ERROR;
        };
    }

    boolean isBad() {
        return this == REFUSAL || this == ERROR;
    }
}
