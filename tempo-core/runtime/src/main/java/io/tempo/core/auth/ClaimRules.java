package io.tempo.core.auth;

import static java.util.stream.Collectors.toSet;

import io.tempo.core.auth.Identity.Grant;
import io.tempo.core.config.AuthConfig;
import io.tempo.core.model.TenantId;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Turns the claims of a verified token into tenants and roles: those that {@code tenants_claim} and
 * {@code roles_claim} name, and those of the {@code mappings} that match. Immutable.
 */
final class ClaimRules {

    /** The claims whose strings are lists of words, according to their specifications. */
    private static final Set<String> SCOPES = Set.of("scope", "scp");

    private record Mapping(String claim, Set<String> values, Grant grant) {}

    private final AuthConfig.Oidc config;
    private final boolean multitenancy;
    private final List<Mapping> mappings = new ArrayList<>();

    /** The claims that matter, in the order of the configuration. */
    private final Set<String> names = new LinkedHashSet<>();

    /**
     * Checks the mappings.
     *
     * @throws IllegalArgumentException naming the key of one that cannot be used
     */
    ClaimRules(AuthConfig.Oidc config, boolean multitenancy) {
        this.config = config;
        this.multitenancy = multitenancy;
        names.add(config.tenantsClaim());
        names.add(config.rolesClaim());
        for (AuthConfig.ClaimMapping mapping : config.mappings()) {
            mappings.add(read("auth.oidc.mappings[" + mappings.size() + "]", mapping));
            names.add(mapping.claim());
        }
    }

    private static Mapping read(String key, AuthConfig.ClaimMapping mapping) {
        if (mapping.values().isEmpty()
                || (mapping.tenants().isEmpty() && mapping.roles().isEmpty())) {
            throw new IllegalArgumentException(key + ": expected values, and tenants or roles");
        }
        Set<TenantId> tenants;
        try {
            tenants = mapping.tenants().stream().map(TenantId::new).collect(toSet());
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException(key + ".tenants: " + e.getMessage(), e);
        }
        Set<Role> roles = roles(mapping.roles().stream());
        return new Mapping(
                mapping.claim(), Set.copyOf(mapping.values()), new Grant(tenants, roles));
    }

    Identity identity(Map<String, Object> claims) {
        Optional<Object> named = claim(claims, config.tenantsClaim());
        Set<TenantId> tenants = new HashSet<>(words(named).flatMap(ClaimRules::tenant).toList());
        if (named.isEmpty() && !multitenancy) {
            tenants.add(TenantId.SINGLE_TENANT);
        }
        Set<Role> roles = new HashSet<>(roles(words(claim(claims, config.rolesClaim()))));
        List<Grant> grants = new ArrayList<>();
        for (Mapping mapping : mappings) {
            if (!matches(mapping, claims)) {
                continue;
            }
            Grant grant = mapping.grant();
            if (grant.tenants().isEmpty() || grant.roles().isEmpty()) {
                tenants.addAll(grant.tenants());
                roles.addAll(grant.roles());
            } else {
                // Kept apart, or the admin of one tenant would be admin of all that it may read.
                grants.add(grant);
            }
        }
        if (grants.isEmpty() || !tenants.isEmpty() || !roles.isEmpty()) {
            grants.add(new Grant(tenants, roles));
        }
        String name =
                Stream.of("preferred_username", "email", "sub")
                        .map(claims::get)
                        .filter(String.class::isInstance)
                        .map(text -> Identity.printable(text.toString()))
                        .findFirst()
                        .orElse("unnamed");
        return new Identity(name, grants, describe(claims));
    }

    private static boolean matches(Mapping mapping, Map<String, Object> claims) {
        // Some issuers let users enter any address.
        if (mapping.claim().equals("email")
                && String.valueOf(claims.get("email_verified")).equals("false")) {
            return false;
        }
        Optional<Object> claim = claim(claims, mapping.claim());
        Stream<String> values = SCOPES.contains(mapping.claim()) ? words(claim) : values(claim);
        return values.anyMatch(mapping.values()::contains);
    }

    private String describe(Map<String, Object> claims) {
        return names.stream()
                .map(name -> {
                    Optional<Object> claim = claim(claims, name);
                    return claim.isEmpty()
                            ? name + " is missing"
                            : name + " is " + Identity.abridged(values(claim).toList());
                })
                .collect(Collectors.joining(", "));
    }

    /**
     * A claim by a path of names joined by dots. The names may have dots themselves, as URLs,
     * client ids and {@code kubernetes.io} do, so every split is tried.
     */
    private static Optional<Object> claim(Map<?, ?> claims, String path) {
        Optional<Object> found = Optional.ofNullable(claims.get(path));
        for (int dot = path.indexOf('.');
                found.isEmpty() && dot >= 0;
                dot = path.indexOf('.', dot + 1)) {
            if (claims.get(path.substring(0, dot)) instanceof Map<?, ?> inner) {
                found = claim(inner, path.substring(dot + 1));
            }
        }
        return found;
    }

    /** The elements of an array, or a single value, as text. */
    private static Stream<String> values(Optional<Object> claim) {
        return claim.stream()
                .flatMap(value -> value instanceof List<?> list ? list.stream() : Stream.of(value))
                .map(String::valueOf);
    }

    /** The strings of an array, or the parts of a string between spaces and commas. */
    private static Stream<String> words(Optional<Object> claim) {
        return switch (claim.orElse("")) {
            case List<?> list ->
                    list.stream().filter(String.class::isInstance).map(Object::toString);
            case String text -> Stream.of(text.split("[ ,]+"));
            default -> Stream.empty();
        };
    }

    private static Set<Role> roles(Stream<String> words) {
        return words.flatMap(word -> Role.named(word).stream()).collect(toSet());
    }

    /**
     * Keycloak writes a group as its path, {@code /shop}. Subgroups and other values of a claim
     * such as {@code groups} cannot be tenant ids.
     */
    private static Stream<TenantId> tenant(String word) {
        try {
            return Stream.of(new TenantId(word.startsWith("/") ? word.substring(1) : word));
        } catch (IllegalArgumentException e) {
            return Stream.empty();
        }
    }
}
