package io.tempo.core.server;

import com.fasterxml.jackson.databind.node.TextNode;
import com.google.common.base.Ascii;
import com.linecorp.armeria.common.QueryParams;
import com.linecorp.armeria.server.HttpService;

import io.grpc.Status;

import java.util.List;
import java.util.function.Function;
import java.util.regex.Pattern;

/**
 * Makes an administrative route refuse unknown or repeated URL parameters with 400. Ignoring one
 * such as {@code dryRun=true} would change or delete more than the client asked for. Receivers and
 * queries do not use this check: their clients add their own parameters, and exporters never retry
 * a 400. Apply {@link RoutePermission} outside this decorator. Immutable.
 *
 * @param known the parameters that the route reads
 * @param advice a hint for the error message on where the route's other input belongs
 */
public record UrlParameterCheck(List<String> known, String advice)
        implements Function<HttpService, HttpService> {

    private static final int MAX_SHOWN_LENGTH = 100;
    private static final Pattern TENANT = Pattern.compile("(?i)(tenant|(x-scope-)?org)([-_]?id)?");

    /** Copies the list. */
    public UrlParameterCheck {
        known = List.copyOf(known);
    }

    /** Creates the check for a route that reads no URL parameter. */
    public static UrlParameterCheck none(String advice) {
        return new UrlParameterCheck(List.of(), advice);
    }

    /** Returns the service, guarded by this check. */
    @Override
    public HttpService apply(HttpService service) {
        return service.decorate((next, ctx, request) -> {
            try {
                check(ctx.queryParams());
            } catch (RequestException e) {
                return ErrorResponses.answer(request.headers(), e);
            }
            return next.serve(ctx, request);
        });
    }

    private void check(QueryParams parameters) throws RequestException {
        for (String name : parameters.names()) {
            if (!known.contains(name)) {
                throw invalid(
                        "unknown URL parameter %s, expected %s: %s"
                                .formatted(
                                        TextNode.valueOf(
                                                Ascii.truncate(name, MAX_SHOWN_LENGTH, "…")),
                                        known.isEmpty() ? "none" : String.join(" or ", known),
                                        TENANT.matcher(name).matches()
                                                ? "a tenant belongs in the header X-Scope-OrgID"
                                                : advice));
            }
            if (parameters.getAll(name).size() > 1) {
                throw invalid("repeated URL parameter \"" + name + "\", expected one value");
            }
        }
    }

    private static RequestException invalid(String message) {
        return new RequestException(Status.Code.INVALID_ARGUMENT, message);
    }
}
