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
 * default, where no route takes them. The agents log the answer, so it says what to change.
 */
final class UnsupportedSignalHandler {

    private static final String LOGS_ARE_OFF =
            ". To keep the exceptions in logs with their spans, set the server's"
                    + " distributor.exceptions_from_logs to true";
    private static final String LOGS_ARE_ELSEWHERE =
            ". It takes the exceptions in logs at an OTLP receiver, over HTTP at its logs_url_path";
    private static final String GRPC_PREFIX = "/opentelemetry.proto.collector.";

    private UnsupportedSignalHandler() {}

    /** Returns the response to an export of metrics or logs; empty for any other request. */
    static Optional<HttpResponse> answer(RequestHeaders request, Distributor distributor) {
        String path = request.path();
        String aboutLogs = distributor.takesLogs() ? LOGS_ARE_ELSEWHERE : LOGS_ARE_OFF;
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
                                                signal.equals("logs") ? aboutLogs : ""));
                if (signal.equals("logs")) {
                    // The path is left out, since anybody may send one.
                    distributor.logRecords().refusedRequest("This port takes no logs" + aboutLogs);
                }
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
