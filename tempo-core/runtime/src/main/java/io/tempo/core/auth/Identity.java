package io.tempo.core.auth;

import static java.util.Collections.disjoint;
import static java.util.stream.Collectors.joining;
import static java.util.stream.Collectors.toUnmodifiableSet;

import com.google.common.base.Ascii;

import io.tempo.core.model.TenantId;

import java.util.Collection;
import java.util.List;
import java.util.Set;

/**
 * The authenticated holder of a token, with its tenants and roles.
 *
 * @param name for logs and error messages; never a secret
 * @param claims a description of those that the grants were read from; "" for a token of the file
 */
public record Identity(String name, List<Grant> grants, String claims) {

    /** The wildcard among the tenants of a token. */
    public static final TenantId ALL_TENANTS = new TenantId("*");

    private static final int MAX_SHOWN_VALUES = 10;
    private static final int MAX_SHOWN_LENGTH = 100;

    /**
     * Roles, and the tenants that they apply to.
     *
     * @param tenants {@link #ALL_TENANTS} stands for every tenant
     */
    public record Grant(Set<TenantId> tenants, Set<Role> roles) {

        /** Copies the sets. */
        public Grant {
            tenants = Set.copyOf(tenants);
            roles = Set.copyOf(roles);
        }

        @Override
        public String toString() {
            return "roles %s for tenants %s"
                    .formatted(
                            abridged(roles.stream().sorted().toList()),
                            abridged(tenants.stream().sorted().toList()));
        }
    }

    /** Copies the list. */
    public Identity {
        grants = List.copyOf(grants);
    }

    /** Creates an identity whose roles all apply to the same tenants. */
    public Identity(String name, Set<TenantId> tenants, Set<Role> roles) {
        this(name, List.of(new Grant(tenants, roles)), "");
    }

    /**
     * Returns this identity with only the grants that have one of some roles. Check tenants on the
     * result.
     */
    public Identity in(Role... roles) {
        List<Role> any = List.of(roles);
        List<Grant> kept = grants.stream().filter(g -> !disjoint(g.roles(), any)).toList();
        return kept.size() == grants.size() ? this : new Identity(name, kept, claims);
    }

    /** The tenants for which the token has any role. */
    public Set<TenantId> tenants() {
        return grants.size() == 1
                ? grants.getFirst().tenants()
                : grants.stream().flatMap(g -> g.tenants().stream()).collect(toUnmodifiableSet());
    }

    /** The roles that the token has for any tenant. */
    public Set<Role> roles() {
        return grants.stream().flatMap(g -> g.roles().stream()).collect(toUnmodifiableSet());
    }

    /** Whether the token is valid for every tenant. */
    public boolean hasAllTenants() {
        return tenants().contains(ALL_TENANTS);
    }

    /** Whether the token is valid for this tenant. */
    public boolean has(TenantId tenant) {
        return tenants().contains(tenant) || hasAllTenants();
    }

    /** Describes the token's tenants and roles in one line, to show its holder after a refusal. */
    public String describe() {
        return "it has "
                + grants.stream().map(Grant::toString).collect(joining(" and "))
                + (claims.isEmpty() ? "" : "; of its claims, " + claims);
    }

    /** The first of some values; a token may name hundreds of groups. */
    static String abridged(Collection<?> values) {
        int more = values.size() - MAX_SHOWN_VALUES;
        return values.stream()
                .limit(MAX_SHOWN_VALUES)
                .map(value -> Ascii.truncate(printable(value.toString()), MAX_SHOWN_LENGTH, "…"))
                .collect(joining(", ", "[", more > 0 ? " and " + more + " more]" : "]"));
    }

    /** Removes the characters of a text that could forge log lines. */
    static String printable(String text) {
        return text.replaceAll("[\\p{C}\\p{Zl}\\p{Zp}]", "?");
    }
}
