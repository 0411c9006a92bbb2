package io.tempo.distributor;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.google.common.base.Ascii;
import com.google.common.base.CharMatcher;
import com.linecorp.armeria.common.HttpHeaderNames;
import com.linecorp.armeria.common.HttpMethod;
import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.common.ResponseHeaders;
import com.linecorp.armeria.server.DecoratingHttpServiceFunction;

import io.tempo.core.tasks.RateLimitedLogger;

import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.LinkedHashMap;
import java.util.SequencedMap;

/**
 * Logs and counts the web pages whose spans a receiver refuses. Browsers tell only the page's
 * console, so the operator would not learn of it otherwise. Thread-safe.
 */
final class CorsRefusalLog {

    /** The origins that were refused last are kept. */
    static final int MAX_ORIGINS = 20;

    private static final int MAX_LENGTH = 200;
    private static final CharMatcher UNPRINTABLE = CharMatcher.inRange('!', '~').negate();

    /** A page's origin, and the configuration key that would allow it. */
    private record Source(String origin, String setting) {}

    private record Refusals(long requests, Instant last) {}

    private final RateLimitedLogger warnings = new RateLimitedLogger(CorsRefusalLog.class);
    private final SequencedMap<Source, Refusals> refused = new LinkedHashMap<>();

    /** A decorator for a receiver; it goes outside of the one that answers preflight requests. */
    DecoratingHttpServiceFunction observer(ReceiverSpec.Http receiver) {
        String setting = receiver.key() + ".cors.allowed_origins";
        return (next, ctx, request) -> {
            String origin = request.headers().get(HttpHeaderNames.ORIGIN);
            if (origin == null) {
                return next.serve(ctx, request);
            }
            return next.serve(ctx, request)
                    .peekHeaders(answer -> {
                        if (refusesOrigin(request.method(), answer)) {
                            add(origin, setting);
                        }
                    });
        };
    }

    /**
     * Returns whether a response refuses the request's origin. A response to an allowed origin
     * names it, even if it refuses the token. Any other response refuses a preflight request.
     */
    private static boolean refusesOrigin(HttpMethod method, ResponseHeaders answer) {
        return (method == HttpMethod.OPTIONS || answer.status().equals(HttpStatus.FORBIDDEN))
                && !answer.contains(HttpHeaderNames.ACCESS_CONTROL_ALLOW_ORIGIN);
    }

    private void add(String origin, String setting) {
        String shown = Ascii.truncate(UNPRINTABLE.replaceFrom(origin, '?'), MAX_LENGTH, "...");
        Source source = new Source(shown, setting);
        synchronized (refused) {
            Refusals before = refused.get(source);
            Instant now = Instant.now().truncatedTo(ChronoUnit.SECONDS);
            refused.putLast(source, new Refusals(before == null ? 1 : before.requests() + 1, now));
            if (refused.size() > MAX_ORIGINS) {
                refused.pollFirstEntry();
            }
        }
        warnings.warn(
                source,
                "refused a request from a web page of {}: to accept its spans, add this origin to"
                        + " {}",
                shown,
                setting);
    }

    /** The origin that was refused last comes first. */
    ArrayNode toJson() {
        ArrayNode list = JsonNodeFactory.instance.arrayNode();
        synchronized (refused) {
            refused.reversed()
                    .forEach((source, refusals) ->
                            list.addObject()
                                    .put("origin", source.origin())
                                    .put("setting", source.setting())
                                    .put("requests", refusals.requests())
                                    .put("lastRefused", refusals.last().toString()));
        }
        return list;
    }
}
