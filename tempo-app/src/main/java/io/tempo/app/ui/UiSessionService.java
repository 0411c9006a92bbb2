package io.tempo.app.ui;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.linecorp.armeria.common.HttpData;
import com.linecorp.armeria.common.HttpHeaderNames;
import com.linecorp.armeria.common.HttpRequest;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.common.MediaType;
import com.linecorp.armeria.common.ResponseHeaders;
import com.linecorp.armeria.common.ResponseHeadersBuilder;
import com.linecorp.armeria.server.ServerBuilder;
import com.linecorp.armeria.server.ServiceRequestContext;

import io.tempo.core.auth.Identity;
import io.tempo.core.server.PlainTextResponses;
import io.tempo.core.server.RequestTokens;
import io.tempo.core.server.Requester;
import io.tempo.core.server.RoutePermission;

import java.util.Optional;
import java.util.regex.Pattern;

/**
 * Sign-in for the web UI. {@code PUT} stores the token of its {@code Authorization} header in a
 * cookie, {@code DELETE} removes the cookie, and {@code GET} describes the token. The server keeps
 * no state, so a session works on every instance and ends when its token does.
 *
 * <p>Pages of other origins cannot use these methods: their preflight requests find no route.
 */
final class UiSessionService {

    /** Browsers silently drop larger cookies. */
    private static final int MAX_COOKIE_LENGTH = 4096;

    private static final Pattern COOKIE_PATH = Pattern.compile("/[\\w./~%-]{0,200}");

    private UiSessionService() {}

    static void register(ServerBuilder server, String path) {
        server.route()
                .get(path)
                .build(RoutePermission.READ.apply((ctx, req) -> describe(ctx, headers())));
        server.route().put(path).build(RoutePermission.READ.apply(UiSessionService::signIn));
        server.route().delete(path).build(RoutePermission.OPEN.apply(UiSessionService::signOut));
    }

    private static HttpResponse signIn(ServiceRequestContext ctx, HttpRequest request) {
        Optional<String> secret = RequestTokens.authorization(request.headers());
        if (secret.isEmpty() || Requester.of(ctx).identity().isEmpty()) {
            return describe(ctx, headers());
        }
        String cookie = cookie(ctx, secret.get());
        if (cookie.length() > MAX_COOKIE_LENGTH) {
            return PlainTextResponses.of(
                    HttpStatus.BAD_REQUEST, "the token is too long for a cookie\n");
        }
        return describe(ctx, headers().add(HttpHeaderNames.SET_COOKIE, cookie));
    }

    private static HttpResponse signOut(ServiceRequestContext ctx, HttpRequest request) {
        return HttpResponse.of(
                ResponseHeaders.of(
                        HttpStatus.NO_CONTENT, HttpHeaderNames.SET_COOKIE, cookie(ctx, "")));
    }

    /**
     * Builds the cookie. Only the page knows the path and the scheme under which a proxy exposes
     * this server.
     */
    private static String cookie(ServiceRequestContext ctx, String secret) {
        String root = ctx.queryParams().get("root", "/");
        boolean https =
                ctx.sessionProtocol().isTls()
                        || ctx.request()
                                .headers()
                                .get(HttpHeaderNames.ORIGIN, "")
                                .startsWith("https:");
        return RequestTokens.setCookie(
                secret, COOKIE_PATH.matcher(root).matches() ? root : "/", https);
    }

    private static ResponseHeadersBuilder headers() {
        return ResponseHeaders.builder(HttpStatus.OK)
                .contentType(MediaType.JSON_UTF_8)
                .add(HttpHeaderNames.CACHE_CONTROL, "no-store");
    }

    /**
     * Responds with the token's {@code name} and {@code tenants} if the server requires a token.
     * With multitenancy it adds the request's {@code tenant}, if there is one.
     */
    private static HttpResponse describe(
            ServiceRequestContext ctx, ResponseHeadersBuilder headers) {
        ObjectNode json = JsonNodeFactory.instance.objectNode();
        Optional<Identity> identity = Requester.of(ctx).identity();
        if (identity.isPresent()) {
            ArrayNode tenants = json.put("name", identity.get().name()).putArray("tenants");
            identity.get().tenants().stream().sorted().forEach(id -> tenants.add(id.value()));
        }
        Requester.of(ctx).tenantNames().ifPresent(names -> json.put("tenant", names));
        return HttpResponse.of(headers.build(), HttpData.ofUtf8(json.toString()));
    }
}
