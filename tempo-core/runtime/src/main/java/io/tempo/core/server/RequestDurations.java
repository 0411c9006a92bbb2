package io.tempo.core.server;

import com.linecorp.armeria.common.HttpHeaderNames;
import com.linecorp.armeria.common.HttpRequest;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.RequestHeaders;
import com.linecorp.armeria.common.logging.RequestLog;
import com.linecorp.armeria.server.DecoratingHttpServiceFunction;
import com.linecorp.armeria.server.HttpService;
import com.linecorp.armeria.server.Route;
import com.linecorp.armeria.server.ServiceRequestContext;

import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Timer;
import io.tempo.core.metrics.Histograms;

import java.time.Duration;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;

/**
 * Records {@code tempo_request_duration_seconds} for the requests of a server, with Tempo's labels.
 * Routes are named by their pattern, so clients cannot add series. Thread-safe.
 */
public final class RequestDurations implements DecoratingHttpServiceFunction {

    private static final Duration[] BUCKETS =
            Histograms.seconds(.01, .025, .05, .1, .25, .5, 1, 1.5, 2.5, 5, 10, 25, 50, 100);

    private record Labels(String method, String route, String status) {}

    private final MeterRegistry registry;
    private final Map<Labels, Timer> timers = new ConcurrentHashMap<>();
    private final Map<String, String> routes = new ConcurrentHashMap<>();

    public RequestDurations(MeterRegistry registry) {
        this.registry = registry;
    }

    @Override
    public HttpResponse serve(HttpService next, ServiceRequestContext ctx, HttpRequest request)
            throws Exception {
        var _ = ctx.log().whenComplete().thenAccept(log -> ended(ctx, log));
        return next.serve(ctx, request);
    }

    private void ended(ServiceRequestContext ctx, RequestLog log) {
        Route route = ctx.config().route();
        if (isGrpc(log.requestHeaders()) && !route.isFallback()) {
            String status =
                    log.responseTrailers()
                            .get("grpc-status", log.responseHeaders().get("grpc-status", ""));
            String label =
                    switch (status) {
                        case "0" -> "success";
                        case "1" -> "cancel";
                        // gRPC-Web has its status in the body, and a client that left gets none.
                        case "" -> log.responseCause() == null ? "success" : "cancel";
                        default -> "error";
                    };
            record("gRPC", route.patternString(), label, log.totalDurationNanos());
        } else {
            record(
                    ctx.method().name(),
                    route.isFallback()
                            ? "other"
                            : routes.computeIfAbsent(
                                    route.patternString(), RequestDurations::label),
                    log.responseHeaders().status().codeAsText(),
                    log.totalDurationNanos());
        }
    }

    static boolean isGrpc(RequestHeaders headers) {
        return headers.get(HttpHeaderNames.CONTENT_TYPE, "").startsWith("application/grpc");
    }

    /** {@code /api/traces/:traceID} becomes {@code api_traces_traceid}. */
    private static String label(String pattern) {
        String label =
                pattern.replaceAll("\\(\\?<(\\w+)>[^)]*\\)|\\\\[QE]", "$1")
                        .toLowerCase(Locale.ROOT)
                        .replaceAll("[^a-z0-9]+", "_")
                        .replaceAll("^_|_$", "");
        return label.isEmpty() ? "root" : label;
    }

    /** Records a request; each label must have few values. */
    public void record(String method, String route, String status, long nanos) {
        timers.computeIfAbsent(new Labels(method, route, status), this::timer)
                .record(nanos, TimeUnit.NANOSECONDS);
    }

    private Timer timer(Labels labels) {
        return Timer.builder("tempo_request_duration_seconds")
                .tags("method", labels.method, "route", labels.route)
                .tags("status_code", labels.status, "ws", "false")
                .serviceLevelObjectives(BUCKETS)
                .register(registry);
    }
}
