package io.tempo.app.ui;

import com.fasterxml.jackson.databind.node.ObjectNode;
import com.linecorp.armeria.common.HttpData;
import com.linecorp.armeria.common.HttpHeaderNames;
import com.linecorp.armeria.common.HttpMethod;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.common.MediaType;
import com.linecorp.armeria.common.RequestHeaders;
import com.linecorp.armeria.common.ResponseHeaders;
import com.linecorp.armeria.common.ResponseHeadersBuilder;
import com.linecorp.armeria.server.HttpService;
import com.linecorp.armeria.server.ServerBuilder;
import com.linecorp.armeria.server.ServiceRequestContext;

import io.tempo.core.auth.Identity;
import io.tempo.core.model.TenantId;
import io.tempo.core.server.PlainTextResponses;
import io.tempo.core.server.RequestException;
import io.tempo.core.server.Requester;
import io.tempo.core.server.RoutePermission;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.zip.GZIPInputStream;

/**
 * Serves the web UI: one HTML page and its assets. Asset names change with their content, so
 * browsers cache them forever. All addresses are relative, so that the UI works below any proxy
 * prefix.
 */
public final class WebUi {

    private static final String FOLDER = "/io/tempo/ui/";

    /** A system property with a folder that is served in place of the UI in the jar. */
    private static final String FOLDER_PROPERTY = "tempo.ui.folder";

    private static final Pattern FILE = Pattern.compile("[\\w-]+\\.(js|css|svg)");
    private static final Map<String, MediaType> TYPES =
            Map.of(
                    "js", MediaType.JAVASCRIPT_UTF_8,
                    "css", MediaType.CSS_UTF_8,
                    "svg", MediaType.SVG_UTF_8);

    /**
     * The Content-Security-Policy. It allows no resources from other origins, and no markup built
     * from strings, which may come from a span.
     */
    private static final String POLICY =
            String.join(
                    "; ",
                    "default-src 'none'",
                    "script-src 'self'",
                    "style-src 'self'",
                    "img-src 'self' data:",
                    "connect-src 'self'",
                    "worker-src 'self'",
                    "base-uri 'none'",
                    "form-action 'none'",
                    "require-trusted-types-for 'script'");

    private final UiSettings settings;
    private final String policy;

    private WebUi(UiSettings settings) {
        this.settings = settings;
        this.policy =
                POLICY
                        + "; frame-ancestors 'self' "
                        + String.join(" ", settings.ui().frameAncestors());
    }

    /**
     * Adds the UI to a server, and redirects to it from the root and from the prefix.
     *
     * @param apiPrefix the path prefix of the query API; may be ""
     */
    public static void register(ServerBuilder server, String apiPrefix, UiSettings settings) {
        if (settings.ui().enabled()) {
            new WebUi(settings).register(server, apiPrefix);
        }
    }

    private void register(ServerBuilder server, String apiPrefix) {
        String home = apiPrefix + "/ui/";
        // The relative path from the UI to the status pages, which have no prefix.
        String root = "../".repeat((int) home.chars().filter(c -> c == '/').count() - 1);
        route(server, home, (ctx, req) -> page(root));
        server.route()
                .path(home + "settings")
                .methods(HttpMethod.GET, HttpMethod.HEAD)
                .build(RoutePermission.READ.apply((ctx, req) -> settings(ctx)));
        UiSessionService.register(server, home + "session");
        // A proxy may replace the tenant that the page has asked for.
        server.decoratorUnder(
                apiPrefix + "/api/",
                (next, ctx, request) ->
                        next.serve(ctx, request)
                                .mapHeaders(headers -> Requester.withTenant(ctx, headers)));
        route(server, home + "{file}", (ctx, req) -> file(ctx.pathParam("file"), req.headers()));
        route(server, apiPrefix + "/ui", (ctx, req) -> redirect("ui/", ctx));
        route(server, "/", (ctx, req) -> redirect(home.substring(1), ctx));
        if (!apiPrefix.isEmpty()) {
            // A proxy may forward only the paths below the prefix.
            String fromParent = home.substring(apiPrefix.lastIndexOf('/') + 1);
            route(server, apiPrefix, (ctx, req) -> redirect(fromParent, ctx));
            route(server, apiPrefix + "/", (ctx, req) -> redirect("ui/", ctx));
        }
    }

    private static void route(ServerBuilder server, String path, HttpService service) {
        server.route()
                .path(path)
                .methods(HttpMethod.GET, HttpMethod.HEAD)
                .build(RoutePermission.OPEN.apply(service));
    }

    private static HttpResponse redirect(String relative, ServiceRequestContext ctx) {
        String location = ctx.query() == null ? relative : relative + "?" + ctx.query();
        return HttpResponse.of(
                ResponseHeaders.of(HttpStatus.FOUND, HttpHeaderNames.LOCATION, location));
    }

    private HttpResponse settings(ServiceRequestContext ctx) {
        Requester requester = Requester.of(ctx);
        ObjectNode json;
        try {
            TenantId tenant = requester.tenants().getFirst();
            json = settings.json(tenant, ctx);
            // Computed only on request, since it visits every block.
            if (ctx.queryParams().contains("stored")) {
                boolean readsAll = requester.identity().map(Identity::hasAllTenants).orElse(true);
                settings.addStored(json, tenant, readsAll);
            }
        } catch (RequestException noTenant) {
            // The page asks for its settings before a tenant is chosen.
            json = settings.json(TenantId.SINGLE_TENANT, ctx);
        }
        return HttpResponse.of(
                headers(MediaType.JSON_UTF_8, "no-cache").build(),
                HttpData.ofUtf8(json.toString()));
    }

    private HttpResponse page(String root) {
        return read("index.html")
                .map(bytes -> new String(bytes, StandardCharsets.UTF_8))
                .map(page -> page.replace("data-root=\"../\"", "data-root=\"" + root + '"'))
                .map(page ->
                        HttpResponse.of(
                                headers(MediaType.HTML_UTF_8, "no-cache").build(),
                                HttpData.ofUtf8(page)))
                .orElseGet(WebUi::missing);
    }

    private HttpResponse file(String name, RequestHeaders request) {
        Matcher file = FILE.matcher(name);
        Optional<byte[]> packed = file.matches() ? read(name + ".gz") : Optional.empty();
        if (packed.isEmpty()) {
            return missing();
        }
        boolean hashed = name.contains("-");
        ResponseHeadersBuilder headers =
                headers(
                                TYPES.get(file.group(1)),
                                hashed ? "public, max-age=31536000, immutable" : "max-age=3600")
                        .add(HttpHeaderNames.VARY, "accept-encoding");
        if (request.get(HttpHeaderNames.ACCEPT_ENCODING, "").contains("gzip")) {
            headers.set(HttpHeaderNames.CONTENT_ENCODING, "gzip");
            return HttpResponse.of(headers.build(), HttpData.wrap(packed.get()));
        }
        return HttpResponse.of(headers.build(), HttpData.wrap(unpack(packed.get())));
    }

    private ResponseHeadersBuilder headers(MediaType type, String caching) {
        return ResponseHeaders.builder(HttpStatus.OK)
                .contentType(type)
                .set(HttpHeaderNames.CACHE_CONTROL, caching)
                .set(HttpHeaderNames.CONTENT_SECURITY_POLICY, policy)
                .set(HttpHeaderNames.X_CONTENT_TYPE_OPTIONS, "nosniff")
                .set(HttpHeaderNames.REFERRER_POLICY, "no-referrer");
    }

    private static HttpResponse missing() {
        return PlainTextResponses.of(
                HttpStatus.NOT_FOUND,
                "the web UI has no such file, or this program was built without module tempo-ui\n");
    }

    private static Optional<byte[]> read(String name) {
        String folder = System.getProperty(FOLDER_PROPERTY);
        try (InputStream in =
                folder == null
                        ? WebUi.class.getResourceAsStream(FOLDER + name)
                        : Files.newInputStream(Path.of(folder, name))) {
            return in == null ? Optional.empty() : Optional.of(in.readAllBytes());
        } catch (NoSuchFileException missing) {
            return Optional.empty();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static byte[] unpack(byte[] packed) {
        try (InputStream in = new GZIPInputStream(new ByteArrayInputStream(packed))) {
            return in.readAllBytes();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
