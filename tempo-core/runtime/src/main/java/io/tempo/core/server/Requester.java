package io.tempo.core.server;

import com.linecorp.armeria.common.RequestHeaders;
import com.linecorp.armeria.common.ResponseHeaders;
import com.linecorp.armeria.server.ServiceRequestContext;

import io.grpc.Status;
import io.netty.util.AttributeKey;
import io.tempo.core.auth.Identity;
import io.tempo.core.auth.Role;
import io.tempo.core.model.TenantId;

import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * The caller and the tenants of a request that the {@link AuthGate} has admitted. This is the only
 * class that reads {@code X-Scope-OrgID}. Immutable.
 */
public final class Requester {

    private static final AttributeKey<Requester> KEY =
            AttributeKey.valueOf(Requester.class, "admission");
    private static final String HEADER = "x-scope-orgid";

    private final RoutePermission access;
    private final Optional<Identity> token;

    /** The token's grants with the role that the route needs. */
    private final Optional<Identity> identity;

    private final boolean multitenancy;

    /** The values of the header, without empty ones. */
    private final List<String> named;

    Requester(
            RoutePermission access,
            Optional<Identity> identity,
            boolean multitenancy,
            RequestHeaders headers) {
        this.access = access;
        this.token = identity;
        this.identity = identity.map(all -> all.in(roles(access)));
        this.multitenancy = multitenancy;
        this.named =
                multitenancy
                        ? headers.getAll(HEADER).stream().filter(value -> !value.isEmpty()).toList()
                        : List.of();
    }

    /** The admission of a request to a route that has declared its {@link RoutePermission}. */
    public static Requester of(ServiceRequestContext ctx) {
        return Objects.requireNonNull(
                ctx.attr(KEY), "the route does not declare its required Access");
    }

    /** The tenants of a request; none if it was refused, or names no valid ones. */
    public static List<TenantId> admittedTenants(ServiceRequestContext ctx) {
        Requester requester = ctx.attr(KEY);
        return requester == null ? List.of() : requester.tenantsIfValid();
    }

    /** Adds the {@link #tenantNames} of a request to its response, as {@code X-Tempo-Tenant}. */
    public static ResponseHeaders withTenant(ServiceRequestContext ctx, ResponseHeaders headers) {
        return Optional.ofNullable(ctx.attr(KEY))
                .flatMap(Requester::tenantNames)
                .map(names -> headers.toBuilder().set("x-tempo-tenant", names).build())
                .orElse(headers);
    }

    private List<TenantId> tenantsIfValid() {
        try {
            return tenants();
        } catch (RequestException e) {
            return List.of();
        }
    }

    RoutePermission access() {
        return access;
    }

    void attachTo(ServiceRequestContext ctx) {
        ctx.setAttr(KEY, this);
    }

    /**
     * Checks the token's role, and every tenant that the request names. A missing or malformed
     * tenant is left to the service, which gets no tenant and reports it in its own format.
     */
    void authorize() throws RequestException {
        if (identity.isEmpty()) {
            return;
        }
        if (identity.get().grants().isEmpty()) {
            throw denied("token " + caller() + " does not have the role " + roles(access)[0]);
        }
        if (multitenancy
                && (access == RoutePermission.OPERATOR || access == RoutePermission.METRICS)) {
            if (!identity.get().hasAllTenants()) {
                throw denied(
                        "this page is about the whole process, and token %s is not valid for all tenants ('*')"
                                .formatted(caller()));
            }
        } else if (!multitenancy && !identity.get().has(TenantId.SINGLE_TENANT)) {
            throw denied(
                    "token %s is not valid for tenant %s, which has all data unless multitenancy_enabled is set"
                            .formatted(caller(), TenantId.SINGLE_TENANT));
        } else if (identity.get().tenants().isEmpty()) {
            throw denied("token " + caller() + " is not valid for any tenant");
        }
        for (String names : named) {
            try {
                parse(names);
            } catch (RequestException e) {
                if (e.code() == Status.Code.PERMISSION_DENIED) {
                    throw e;
                }
            }
        }
    }

    private static Role[] roles(RoutePermission access) {
        return switch (access) {
            case WRITE -> new Role[] {Role.WRITE};
            case READ, MCP, METRICS -> new Role[] {Role.READ};
            case ADMIN, PERMANENT_DELETION, OPERATOR -> new Role[] {Role.ADMIN};
            case ADMIN_OR_READ, UNPIN -> new Role[] {Role.ADMIN, Role.READ};
            case OPEN, INTERNAL -> throw new IllegalStateException(access + " has no role");
        };
    }

    /**
     * Checks that the request's token, if it needs one, has the role {@code admin} for a tenant.
     *
     * @throws RequestException PERMISSION_DENIED
     */
    public void requireAdmin(TenantId tenant) throws RequestException {
        if (token.isPresent() && !token.get().in(Role.ADMIN).has(tenant)) {
            throw denied(
                    "token " + caller() + " does not have the role admin for tenant " + tenant);
        }
    }

    private RequestException denied(String reason) {
        return AuthGate.denied(reason + ": " + token.orElseThrow().describe());
    }

    /**
     * The holder of the request's token, with the tenants for which it has the route's role; empty
     * if the route needs no token.
     */
    public Optional<Identity> identity() {
        return identity;
    }

    /** The caller's name for audit logs: that of its token, or {@code anonymous}. */
    public String caller() {
        return identity.map(Identity::name).orElse("anonymous");
    }

    /**
     * The tenants of the request, sorted, each once: those that it names, or else the only one of
     * its token.
     *
     * @throws RequestException INVALID_ARGUMENT for a malformed id. If no tenant is named,
     *     UNAUTHENTICATED; for spans UNAVAILABLE, so that a collector keeps them and retries
     */
    public List<TenantId> tenants() throws RequestException {
        if (!multitenancy) {
            return List.of(TenantId.SINGLE_TENANT);
        }
        if (named.isEmpty()
                && identity.isPresent()
                && identity.get().tenants().size() == 1
                && !identity.get().hasAllTenants()) {
            return List.copyOf(identity.get().tenants());
        }
        if (named.isEmpty() || !named.stream().allMatch(named.getFirst()::equals)) {
            throw new RequestException(
                    access == RoutePermission.WRITE
                            ? Status.Code.UNAVAILABLE
                            : Status.Code.UNAUTHENTICATED,
                    TenantId.MISSING);
        }
        return parse(named.getFirst());
    }

    /** The {@link #tenants} as in the header; empty without multitenancy or a valid tenant. */
    public Optional<String> tenantNames() {
        String names =
                tenantsIfValid().stream().map(TenantId::value).collect(Collectors.joining("|"));
        return Optional.of(names).filter(_ -> multitenancy && !names.isEmpty());
    }

    /**
     * The one tenant of the request.
     *
     * @throws RequestException as {@link #tenants}; INVALID_ARGUMENT if it names several
     */
    public TenantId tenant() throws RequestException {
        return only(tenants());
    }

    /**
     * The tenant that a request names in its path or in a parameter, unless the header names one.
     *
     * @param name null or empty if the request has none there
     * @throws RequestException as {@link #tenant()}; PERMISSION_DENIED if it is not the caller's
     */
    public TenantId tenantOr(String name) throws RequestException {
        return !multitenancy || !named.isEmpty() || name == null || name.isEmpty()
                ? tenant()
                : only(parse(name));
    }

    private List<TenantId> parse(String names) throws RequestException {
        List<TenantId> tenants;
        try {
            tenants = TenantId.parseAll(names);
        } catch (IllegalArgumentException e) {
            throw new RequestException(Status.Code.INVALID_ARGUMENT, e.getMessage());
        }
        for (TenantId tenant : tenants) {
            if (identity.isPresent() && !identity.get().has(tenant)) {
                throw denied("token " + caller() + " is not valid for tenant " + tenant);
            }
        }
        return tenants;
    }

    private static TenantId only(List<TenantId> tenants) throws RequestException {
        if (tenants.size() > 1) {
            throw new RequestException(Status.Code.INVALID_ARGUMENT, TenantId.SEVERAL);
        }
        return tenants.getFirst();
    }
}
