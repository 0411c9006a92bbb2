package io.tempo.core.server;

import com.linecorp.armeria.common.HttpHeaderNames;
import com.linecorp.armeria.common.HttpMethod;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.common.ResponseHeaders;
import com.linecorp.armeria.server.DecoratingHttpServiceFunction;
import com.linecorp.armeria.server.HttpService;
import com.linecorp.armeria.server.ServiceRequestContext;
import com.linecorp.armeria.server.cors.CorsService;
import com.linecorp.armeria.server.cors.CorsServiceBuilder;

import io.netty.util.AttributeKey;
import io.tempo.core.config.CorsConfig;

import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Lets web pages of other origins use a service (CORS, in the Fetch standard), as far as the
 * configuration allows.
 */
public final class CorsDecorator {

    private static final String ANY = "*";

    private static final AttributeKey<Boolean> TRUSTED =
            AttributeKey.valueOf(CorsDecorator.class, "trusted");

    /** Headers that pages may always send, as in the OpenTelemetry collector. */
    private static final List<String> COMMON_HEADERS =
            List.of("accept", "content-type", "x-requested-with");

    private static final DecoratingHttpServiceFunction ANSWER_OPTIONS =
            (service, ctx, request) ->
                    request.method() == HttpMethod.OPTIONS
                            ? HttpResponse.of(
                                    ResponseHeaders.of(
                                            HttpStatus.NO_CONTENT,
                                            HttpHeaderNames.ALLOW,
                                            "GET, HEAD, POST, OPTIONS"))
                            : service.serve(ctx, request);

    private CorsDecorator() {}

    /**
     * Returns the CORS decorator of a receiver. Pages may send credentials, as {@code
     * navigator.sendBeacon} always does, because the response to an export has nothing to protect.
     */
    public static Function<HttpService, HttpService> forSpans(Optional<CorsConfig> config) {
        return config.filter(cors -> !cors.allowedOrigins().isEmpty())
                .map(cors -> decorator(cors, true, HttpMethod.POST))
                .orElse(Function.identity());
    }

    /**
     * Returns the CORS decorator of the query API, where {@code OPTIONS} never runs a query. Pages
     * may send credentials only if their origins are listed by name. Otherwise every page that a
     * user opens could read traces with the user's login.
     */
    public static Function<HttpService, HttpService> forQueries(Optional<CorsConfig> config) {
        Function<HttpService, HttpService> cors =
                config.filter(c -> !c.allowedOrigins().isEmpty())
                        .map(c ->
                                decorator(
                                        c,
                                        !c.allowedOrigins().contains(ANY),
                                        HttpMethod.GET,
                                        HttpMethod.HEAD,
                                        HttpMethod.POST))
                        .orElse(Function.identity());
        return service -> cors.apply(service.decorate(ANSWER_OPTIONS));
    }

    private static Function<HttpService, HttpService> decorator(
            CorsConfig config, boolean credentials, HttpMethod... methods) {
        Pattern origins = origins(config.allowedOrigins());
        CorsServiceBuilder cors =
                CorsService.builder(origin -> origins.matcher(origin).matches())
                        .allowRequestMethods(methods);
        if (config.allowedOrigins().contains(ANY)) {
            cors.allowNullOrigin();
        }
        if (credentials) {
            cors.allowCredentials();
        }
        if (config.allowedHeaders().contains(ANY)) {
            cors.allowAllRequestHeaders(true);
        } else {
            cors.allowRequestHeaders(
                    Stream.concat(COMMON_HEADERS.stream(), config.allowedHeaders().stream())
                            .toList());
        }
        if (!config.exposedHeaders().isEmpty()) {
            cors.exposeHeaders(config.exposedHeaders());
        }
        if (config.maxAge() > 0) {
            cors.maxAge(config.maxAge());
        }
        if (!credentials) {
            return cors::build;
        }
        DecoratingHttpServiceFunction trust =
                (next, ctx, request) -> {
                    String origin = request.headers().get(HttpHeaderNames.ORIGIN);
                    ctx.setAttr(TRUSTED, origin != null && origins.matcher(origin).matches());
                    return next.serve(ctx, request);
                };
        return service -> cors.build(service.decorate(trust));
    }

    /** Whether the request's origin is configured as one that may send credentials. */
    static boolean isTrusted(ServiceRequestContext ctx) {
        return Boolean.TRUE.equals(ctx.attr(TRUSTED));
    }

    /** Matches any of the origins, in which each asterisk stands for any text. */
    private static Pattern origins(List<String> allowed) {
        return Pattern.compile(
                allowed.stream()
                        .map(origin ->
                                Arrays.stream(origin.split("\\*", -1))
                                        .map(Pattern::quote)
                                        .collect(Collectors.joining(".*")))
                        .collect(Collectors.joining("|")),
                Pattern.CASE_INSENSITIVE);
    }
}
