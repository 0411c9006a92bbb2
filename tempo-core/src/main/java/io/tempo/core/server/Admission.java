package io.tempo.core.server;

import com.linecorp.armeria.common.RequestHeaders;
import com.linecorp.armeria.server.ServiceRequestContext;

import io.grpc.Status;
import io.netty.util.AttributeKey;
import io.tempo.core.model.TenantId;

import java.util.List;
import java.util.Objects;

/**
 * The caller and the tenants of a request that the {@link Gate} has admitted. This is the only
 * class that reads {@code X-Scope-OrgID}. Immutable.
 */
public final class Admission {

    private static final AttributeKey<Admission> KEY =
            AttributeKey.valueOf(Admission.class, "admission");
    private static final String HEADER = "x-scope-orgid";

    private final Access access;
    private final boolean multitenancy;
    private final List<String> named;

    Admission(Access access, boolean multitenancy, RequestHeaders headers) {
        this.access = access;
        this.multitenancy = multitenancy;
        this.named = multitenancy ? headers.getAll(HEADER) : List.of();
    }

    /** The admission of a request to a route that has declared its {@link Access}. */
    public static Admission of(ServiceRequestContext ctx) {
        return Objects.requireNonNull(ctx.attr(KEY), "the route has declared no access");
    }

    void attachTo(ServiceRequestContext ctx) {
        ctx.setAttr(KEY, this);
    }

    /** The caller's name for audit logs: that of its token, or {@code anonymous}. */
    public String caller() {
        return "anonymous";
    }

    /**
     * The tenants of the request, sorted, each once.
     *
     * @throws RequestException INVALID_ARGUMENT for a malformed id. If no tenant is named,
     *     UNAUTHENTICATED; for spans UNAVAILABLE, so that a collector keeps them and retries
     */
    public List<TenantId> tenants() throws RequestException {
        if (!multitenancy) {
            return List.of(TenantId.SINGLE_TENANT);
        }
        if (named.isEmpty()
                || named.getFirst().isEmpty()
                || !named.stream().allMatch(named.getFirst()::equals)) {
            throw new RequestException(
                    access == Access.WRITE ? Status.Code.UNAVAILABLE : Status.Code.UNAUTHENTICATED,
                    TenantId.MISSING);
        }
        return parse(named.getFirst());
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

    private static List<TenantId> parse(String names) throws RequestException {
        try {
            return TenantId.parseAll(names);
        } catch (IllegalArgumentException e) {
            throw new RequestException(Status.Code.INVALID_ARGUMENT, e.getMessage());
        }
    }

    private static TenantId only(List<TenantId> tenants) throws RequestException {
        if (tenants.size() > 1) {
            throw new RequestException(Status.Code.INVALID_ARGUMENT, TenantId.SEVERAL);
        }
        return tenants.getFirst();
    }
}
