package io.tempo.core.server;

import com.linecorp.armeria.common.AggregatedHttpResponse;
import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.common.MediaType;
import com.linecorp.armeria.common.RequestHeaders;

import io.grpc.Status;

/** The response to requests for a path that a server does not have. */
public final class NotFoundResponse {

    private NotFoundResponse() {}

    /**
     * A 404 of one line; for a gRPC call a 200 whose status is UNIMPLEMENTED, which clients do not
     * retry.
     *
     * @param request null if its headers could not be parsed
     */
    public static AggregatedHttpResponse answer(RequestHeaders request) {
        return answer(request, "");
    }

    /**
     * Answers as {@link #answer(RequestHeaders)} does, with {@code advice} at the end of the 404's
     * line.
     */
    public static AggregatedHttpResponse answer(RequestHeaders request, String advice) {
        MediaType type = request == null ? null : request.contentType();
        if (type == null || !type.toString().startsWith("application/grpc")) {
            return PlainTextResponses.aggregated(
                    HttpStatus.NOT_FOUND, "404 page not found" + advice + "\n");
        }
        return AggregatedHttpResponse.of(
                RawUnaryGrpcService.trailersOnly(
                        new RequestException(
                                Status.Code.UNIMPLEMENTED,
                                "unknown method on this port: " + request.path())));
    }
}
