package io.tempo.core.server;

import com.linecorp.armeria.common.HttpData;
import com.linecorp.armeria.common.HttpHeaderNames;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.MediaType;
import com.linecorp.armeria.common.RequestHeaders;
import com.linecorp.armeria.common.ResponseHeaders;
import com.linecorp.armeria.common.ResponseHeadersBuilder;

import io.grpc.Status;

/** Builds the error response to a request in its own protocol: HTTP, gRPC or gRPC-Web. */
public final class ErrorResponses {

    /** The web UI tells by the realm that this server asks for a token, and not a proxy. */
    private static final String CHALLENGE = "Bearer realm=\"tempo\"";

    private ErrorResponses() {}

    /** A gRPC status for gRPC; an HTTP status with one line of text for HTTP; both for gRPC-Web. */
    public static HttpResponse answer(RequestHeaders request, RequestException refusal) {
        String type = request.get(HttpHeaderNames.CONTENT_TYPE, "");
        ResponseHeadersBuilder headers = ResponseHeaders.builder();
        if (type.startsWith("application/grpc-web")) {
            headers.addInt("grpc-status", refusal.code().value())
                    .add("grpc-message", RawUnaryGrpcService.percentEncode(refusal.getMessage()));
        } else if (type.startsWith("application/grpc")) {
            return HttpResponse.of(RawUnaryGrpcService.trailersOnly(refusal));
        }
        if (refusal.code() == Status.Code.UNAUTHENTICATED) {
            headers.add(HttpHeaderNames.WWW_AUTHENTICATE, CHALLENGE);
        }
        return HttpResponse.of(
                headers.status(refusal.httpStatus())
                        .contentType(MediaType.PLAIN_TEXT_UTF_8)
                        .add(HttpHeaderNames.X_CONTENT_TYPE_OPTIONS, "nosniff")
                        .build(),
                HttpData.ofUtf8(refusal.getMessage() + "\n"));
    }
}
