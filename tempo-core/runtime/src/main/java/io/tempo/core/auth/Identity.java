package io.tempo.core.auth;

import io.tempo.core.model.TenantId;

import java.util.Set;

/**
 * The holder of a valid token.
 *
 * @param name for logs and error messages; never a secret
 * @param tenants the tenants that the roles apply to; {@link #ALL_TENANTS} stands for every tenant
 */
public record Identity(String name, Set<TenantId> tenants, Set<Role> roles) {

    /** The wildcard among the tenants of a token. */
    public static final TenantId ALL_TENANTS = new TenantId("*");

    /** Copies the sets. */
    public Identity {
        tenants = Set.copyOf(tenants);
        roles = Set.copyOf(roles);
    }

    /** Whether the token is valid for every tenant. */
    public boolean hasAllTenants() {
        return tenants.contains(ALL_TENANTS);
    }

    /** Whether the token is valid for this tenant. */
    public boolean has(TenantId tenant) {
        return tenants.contains(tenant) || hasAllTenants();
    }
}
