package io.tempo.core.overrides.stored;

import com.linecorp.armeria.common.HttpData;
import com.linecorp.armeria.common.HttpHeaderNames;
import com.linecorp.armeria.common.HttpMethod;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.common.MediaType;
import com.linecorp.armeria.common.ResponseHeaders;
import com.linecorp.armeria.server.HttpService;
import com.linecorp.armeria.server.ServerBuilder;
import com.linecorp.armeria.server.ServiceRequestContext;

import io.tempo.core.config.OverrideLimits;
import io.tempo.core.config.UserOverridesConfig;
import io.tempo.core.config.loader.UserLimits;
import io.tempo.core.config.schema.Schema;
import io.tempo.core.config.schema.Section;
import io.tempo.core.model.TenantId;
import io.tempo.core.overrides.stored.OverridesStore.Stored;
import io.tempo.core.server.PlainTextResponses;
import io.tempo.core.server.RequestException;
import io.tempo.core.server.Requester;
import io.tempo.core.server.RoutePermission;
import io.tempo.core.server.UrlParameterCheck;
import io.tempo.core.storage.PreconditionFailedException;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * Serves {@code /api/overrides}, as {@code docs/operations.md} describes it. Errors are plain text.
 */
public final class OverridesApi {

    private static final Logger LOG = LoggerFactory.getLogger(OverridesApi.class);

    private static final String SKIP_CHECK = "skip-conflicting-overrides-check";

    /**
     * The most tenants with stored overrides, since every process holds all documents in memory.
     */
    private static final int MAX_TENANTS = 10_000;

    private static final int PATCH_ATTEMPTS = 5;

    private final StoredOverrides overrides;
    private final boolean checkConflicts;
    private final Consumer<OverrideLimits> check;

    /**
     * Creates the API without registering its routes.
     *
     * @param check receives the keys of a new document, and defaults for all others; throws {@link
     *     IllegalArgumentException} if a component cannot use them
     */
    public OverridesApi(
            StoredOverrides overrides,
            UserOverridesConfig.Api config,
            Consumer<OverrideLimits> check) {
        this.overrides = overrides;
        this.checkConflicts = config.checkForConflictingRuntimeOverrides();
        this.check = check;
    }

    private interface Endpoint {
        HttpResponse serve(ServiceRequestContext ctx, TenantId tenant, byte[] body)
                throws IOException;
    }

    /**
     * Adds the routes.
     *
     * @param prefix the path prefix of the whole HTTP API; usually empty
     */
    public void register(ServerBuilder http, String prefix) {
        String path = prefix + "/api/overrides";
        UrlParameterCheck reading =
                new UrlParameterCheck(List.of("scope"), "the response always has all limits");
        UrlParameterCheck writing =
                new UrlParameterCheck(
                        List.of(SKIP_CHECK),
                        "limits belong in the JSON body of a POST or PATCH, and the ETag in the"
                                + " header If-Match");
        http.route()
                .get(path)
                .build(
                        service(
                                RoutePermission.READ,
                                reading,
                                (ctx, tenant, _) -> get(ctx, tenant)));
        http.route().post(path).build(service(RoutePermission.ADMIN, writing, this::replace));
        http.route().delete(path).build(service(RoutePermission.ADMIN, writing, this::replace));
        http.route().patch(path).build(service(RoutePermission.ADMIN, writing, this::patch));
    }

    private static HttpService service(
            RoutePermission access, UrlParameterCheck parameters, Endpoint endpoint) {
        HttpService service =
                (ctx, request) ->
                        HttpResponse.of(
                                request.aggregate()
                                        .thenApplyAsync(
                                                whole -> answer(endpoint, ctx, whole.content()),
                                                ctx.blockingTaskExecutor()));
        return access.apply(parameters.apply(service));
    }

    private static HttpResponse answer(
            Endpoint endpoint, ServiceRequestContext ctx, HttpData body) {
        try {
            return endpoint.serve(ctx, Requester.of(ctx).tenant(), body.array());
        } catch (RequestException e) {
            return PlainTextResponses.line(HttpStatus.valueOf(e.httpStatus()), e.getMessage());
        } catch (IllegalArgumentException e) {
            return PlainTextResponses.line(HttpStatus.BAD_REQUEST, e.getMessage());
        } catch (PreconditionFailedException e) {
            return changedMeanwhile();
        } catch (IOException e) {
            LOG.warn("{} {} failed: {}", ctx.method(), ctx.path(), e.getMessage());
            return PlainTextResponses.line(HttpStatus.SERVICE_UNAVAILABLE, e.getMessage());
        }
    }

    private HttpResponse get(ServiceRequestContext ctx, TenantId tenant) throws IOException {
        String scope = ctx.queryParams().get("scope", "api");
        if (!scope.equals("api") && !scope.equals("merged")) {
            throw new IllegalArgumentException(
                    "scope: expected api or merged, found \"" + scope + "\"");
        }
        Stored stored = overrides.read(tenant);
        if (stored.content().isEmpty()) {
            return HttpResponse.of(ResponseHeaders.of(HttpStatus.NOT_FOUND));
        }
        UserLimits limits;
        try {
            limits = stored.limits().orElseThrow();
        } catch (IllegalArgumentException e) {
            return damaged(stored, e);
        }
        return json(
                scope.equals("api") ? limits : UserLimits.of(overrides.merged(tenant, limits)),
                stored.etag());
    }

    /** Handles POST and DELETE. */
    private HttpResponse replace(ServiceRequestContext ctx, TenantId tenant, byte[] body)
            throws IOException {
        String expected = ctx.request().headers().get(HttpHeaderNames.IF_MATCH, "");
        if (expected.isEmpty()) {
            return PlainTextResponses.line(
                    HttpStatus.PRECONDITION_REQUIRED,
                    "the header If-Match is required: the ETag of the current overrides, or 0 to"
                            + " create them");
        }
        Optional<UserLimits> limits =
                ctx.method() == HttpMethod.DELETE
                        ? Optional.empty()
                        : Optional.of(UserLimits.parse(body));
        Stored before = overrides.read(tenant);
        if (!before.etag().equals(expected.replace("\"", ""))) {
            return changedMeanwhile();
        }
        if (limits.isEmpty()) {
            if (before.content().isPresent()) {
                overrides.write(tenant, before, limits);
                LOG.info("{} deleted the overrides of tenant {}", caller(ctx), tenant);
            }
            return HttpResponse.of(ResponseHeaders.of(HttpStatus.OK));
        }
        String etag = write(ctx, tenant, before, limits.get());
        return HttpResponse.of(ResponseHeaders.of(HttpStatus.OK, HttpHeaderNames.ETAG, etag));
    }

    private HttpResponse patch(ServiceRequestContext ctx, TenantId tenant, byte[] body)
            throws IOException {
        for (int attempt = 1; ; attempt++) {
            Stored before = overrides.read(tenant);
            UserLimits current;
            try {
                current = before.limits().orElse(UserLimits.NONE);
            } catch (IllegalArgumentException e) {
                return damaged(before, e);
            }
            UserLimits limits = current.patched(body);
            try {
                return json(limits, write(ctx, tenant, before, limits));
            } catch (PreconditionFailedException e) {
                if (attempt == PATCH_ATTEMPTS) {
                    throw e;
                }
            }
        }
    }

    private String write(
            ServiceRequestContext ctx, TenantId tenant, Stored before, UserLimits limits)
            throws IOException {
        check.accept(OverrideLimits.of(limits.over(Section.defaults(Schema.LIMITS))));
        boolean skipsCheck = skipsCheck(ctx);
        if (before.content().isEmpty()) {
            checkNew(tenant, checkConflicts && !skipsCheck);
        }
        String etag = overrides.write(tenant, before, Optional.of(limits));
        LOG.info("{} set the overrides of tenant {} to {}", caller(ctx), tenant, limits);
        return etag;
    }

    private void checkNew(TenantId tenant, boolean conflicts) {
        if (overrides.documents().size() >= MAX_TENANTS) {
            throw new IllegalArgumentException(
                    "at most " + MAX_TENANTS + " tenants can have stored overrides");
        }
        List<String> keys = conflicts ? overrides.setByRuntimeFile(tenant) : List.of();
        if (!keys.isEmpty()) {
            throw new IllegalArgumentException(
                    "the runtime overrides of this tenant set %s; add ?%s=true to store overrides anyway"
                            .formatted(String.join(", ", keys), SKIP_CHECK));
        }
    }

    private static boolean skipsCheck(ServiceRequestContext ctx) {
        String value = ctx.queryParams().get(SKIP_CHECK, "false");
        return switch (value.toLowerCase(Locale.ROOT)) {
            case "true", "t", "1" -> true;
            case "false", "f", "0" -> false;
            default ->
                    throw new IllegalArgumentException(
                            SKIP_CHECK + ": expected true or false, found \"" + value + "\"");
        };
    }

    private static String caller(ServiceRequestContext ctx) {
        return Requester.of(ctx).caller();
    }

    private static HttpResponse changedMeanwhile() {
        return PlainTextResponses.line(
                HttpStatus.PRECONDITION_FAILED,
                "the stored overrides have changed: read them again and use their ETag");
    }

    private static HttpResponse damaged(Stored stored, IllegalArgumentException problem) {
        return PlainTextResponses.line(
                HttpStatus.INTERNAL_SERVER_ERROR,
                "the stored overrides are invalid; replace or delete them with If-Match: %s\n%s"
                        .formatted(stored.etag(), problem.getMessage()));
    }

    private static HttpResponse json(UserLimits limits, String etag) {
        return HttpResponse.of(
                ResponseHeaders.builder(HttpStatus.OK)
                        .contentType(MediaType.JSON)
                        .set(HttpHeaderNames.ETAG, etag)
                        .build(),
                HttpData.wrap(limits.toBytes()));
    }
}
