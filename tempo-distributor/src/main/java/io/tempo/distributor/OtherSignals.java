package io.tempo.distributor;

import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.MediaType;
import com.linecorp.armeria.common.RequestHeaders;

import io.grpc.Status;
import io.tempo.core.server.RawUnaryGrpcService;
import io.tempo.core.server.RequestException;

import java.util.Locale;
import java.util.Optional;

/**
 * Answers exports of metrics and logs, which OpenTelemetry's agents send to the same endpoint by
 * default. The agents log the answer, so it says how to turn these exports off.
 */
final class OtherSignals {

    private static final String EXCEPTIONS_IN_LOGS =
            ". If your SDK records exceptions as logs, add its log processor"
                    + " event_to_span_event_bridge/development to keep them in the traces";
    private static final String GRPC_PREFIX = "/opentelemetry.proto.collector.";

    private OtherSignals() {}

    /** Empty if the request is not such an export. */
    static Optional<HttpResponse> answer(RequestHeaders request) {
        String path = request.path();
        for (String signal : new String[] {"metrics", "logs"}) {
            boolean grpc = path.startsWith(GRPC_PREFIX + signal + ".");
            if (grpc || path.equals("/v1/" + signal)) {
                RequestException refusal =
                        new RequestException(
                                Status.Code.UNIMPLEMENTED,
                                "%s: this server stores traces, not %s. Set OTEL_%s_EXPORTER=none, or send them elsewhere%s"
                                        .formatted(
                                                path,
                                                signal,
                                                signal.toUpperCase(Locale.ROOT),
                                                signal.equals("logs") ? EXCEPTIONS_IN_LOGS : ""));
                return Optional.of(
                        grpc ? RawUnaryGrpcService.failure(refusal) : overHttp(request, refusal));
            }
        }
        return Optional.empty();
    }

    private static HttpResponse overHttp(RequestHeaders request, RequestException refusal) {
        MediaType type = request.contentType();
        boolean protobuf = type != null && type.isProtobuf();
        return HttpReceiver.refuse(
                refusal, protobuf ? new OtlpProtobufFormat() : new OtlpJsonFormat());
    }
}
