package io.tempo.app.process;

import com.fasterxml.jackson.databind.node.ObjectNode;
import com.linecorp.armeria.common.HttpHeaderNames;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.common.MediaType;
import com.linecorp.armeria.common.RequestHeaders;
import com.linecorp.armeria.common.ResponseHeaders;
import com.linecorp.armeria.server.ServerBuilder;
import com.linecorp.armeria.server.ServiceRequestContext;

import io.tempo.core.json.Json;
import io.tempo.core.server.RoutePermission;

import java.util.List;
import java.util.Objects;
import java.util.regex.Pattern;

/**
 * Serves OAuth protected resource metadata (RFC 9728), which tells MCP clients where to get a
 * token.
 */
final class OAuthResourceMetadata {
    private static final String WELL_KNOWN = "/.well-known/oauth-protected-resource";
    private static final Pattern AUTHORITY = Pattern.compile("[\\w.:\\[\\]-]+");

    private OAuthResourceMetadata() {}

    /** Serves the metadata of the route at {@code path}, and names it in that route's 401. */
    static void register(ServerBuilder server, String path, String issuer) {
        for (String resource : List.of("", path)) {
            server.route()
                    .get(WELL_KNOWN + resource)
                    .build(
                            RoutePermission.OPEN.apply(
                                    (ctx, _) -> metadata(origin(ctx) + resource, issuer)));
        }
        server.decorator(
                path,
                (next, ctx, request) ->
                        next.serve(ctx, request)
                                .mapHeaders(headers ->
                                        naming(origin(ctx) + WELL_KNOWN + path, headers)));
    }

    private static HttpResponse metadata(String resource, String issuer) {
        ObjectNode json = Json.MAPPER.createObjectNode().put("resource", resource);
        json.putArray("authorization_servers").add(issuer);
        json.putArray("bearer_methods_supported").add("header");
        return HttpResponse.of(HttpStatus.OK, MediaType.JSON, json.toString());
    }

    private static ResponseHeaders naming(String url, ResponseHeaders headers) {
        String challenge = headers.get(HttpHeaderNames.WWW_AUTHENTICATE);
        return challenge == null
                ? headers
                : headers.toBuilder()
                        .set(
                                HttpHeaderNames.WWW_AUTHENTICATE,
                                challenge + ", resource_metadata=\"" + url + '"')
                        .build();
    }

    /** Returns the origin that the client has used, also behind a proxy that terminates TLS. */
    private static String origin(ServiceRequestContext ctx) {
        RequestHeaders headers = ctx.request().headers();
        boolean tls =
                ctx.sessionProtocol().isTls()
                        || headers.get("x-forwarded-proto", "").startsWith("https");
        String host = Objects.requireNonNullElse(headers.authority(), "");
        return (tls ? "https://" : "http://")
                + (AUTHORITY.matcher(host).matches() ? host : "localhost");
    }
}
