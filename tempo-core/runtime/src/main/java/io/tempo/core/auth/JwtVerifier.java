package io.tempo.core.auth;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import com.nimbusds.jose.JOSEException;
import com.nimbusds.jose.JOSEObjectType;
import com.nimbusds.jose.JWSAlgorithm;
import com.nimbusds.jose.KeySourceException;
import com.nimbusds.jose.jwk.source.JWKSourceBuilder;
import com.nimbusds.jose.proc.BadJOSEException;
import com.nimbusds.jose.proc.DefaultJOSEObjectTypeVerifier;
import com.nimbusds.jose.proc.JWSVerificationKeySelector;
import com.nimbusds.jose.proc.SecurityContext;
import com.nimbusds.jwt.JWTClaimsSet;
import com.nimbusds.jwt.SignedJWT;
import com.nimbusds.jwt.proc.BadJWTException;
import com.nimbusds.jwt.proc.DefaultJWTClaimsVerifier;
import com.nimbusds.jwt.proc.DefaultJWTProcessor;

import io.tempo.core.config.AuthConfig;
import io.tempo.core.model.TenantId;

import java.text.ParseException;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Verifies JSON Web Tokens (RFC 7519) of one issuer. A signature costs far more than the rest of a
 * request's checks, so accepted tokens are cached for a minute. Thread-safe.
 */
final class JwtVerifier {

    /** Bounds the time until a key that the issuer has withdrawn is noticed. */
    private static final Duration KEYS_LIFETIME = Duration.ofMinutes(5);

    /** Known keys are used for this long while the issuer is unreachable. */
    private static final Duration OUTAGE = Duration.ofHours(6);

    /** A token with an unknown key triggers a download, but only twice in this time. */
    private static final Duration DOWNLOAD_INTERVAL = Duration.ofSeconds(1);

    private static final Duration DOWNLOAD_WAIT = Duration.ofSeconds(25);
    private static final Duration CACHE_LIFETIME = Duration.ofMinutes(1);

    /** Characters of all cached tokens, which are larger than their identities. */
    private static final int CACHE_SIZE = 4 << 20;

    private static final int MAX_LENGTH = 64 << 10;
    private static final String INVALID = "invalid token";

    private record Accepted(Identity identity, Instant expires, int length) {}

    private final AuthConfig.Oidc config;
    private final boolean multitenancy;
    private final Clock clock;
    private final IssuerKeys keys;
    private final DefaultJWTProcessor<SecurityContext> processor = new DefaultJWTProcessor<>();
    private final Cache<String, Accepted> accepted =
            Caffeine.newBuilder()
                    .maximumWeight(CACHE_SIZE)
                    .<String, Accepted>weigher((hash, token) -> token.length())
                    .expireAfterWrite(CACHE_LIFETIME)
                    .build();

    JwtVerifier(AuthConfig.Oidc config, boolean multitenancy, Clock clock) {
        this.config = config;
        this.multitenancy = multitenancy;
        this.clock = clock;
        this.keys = new IssuerKeys(config);
        // No HMAC: its key would be the issuer's public one.
        Set<JWSAlgorithm> algorithms = new HashSet<>(JWSAlgorithm.Family.RSA);
        algorithms.addAll(JWSAlgorithm.Family.EC);
        processor.setJWSKeySelector(
                new JWSVerificationKeySelector<>(
                        algorithms,
                        JWKSourceBuilder.create(keys)
                                .cache(KEYS_LIFETIME.toMillis(), DOWNLOAD_WAIT.toMillis())
                                .refreshAheadCache(false)
                                .rateLimited(DOWNLOAD_INTERVAL.toMillis())
                                .outageTolerant(OUTAGE.toMillis())
                                .build()));
        processor.setJWSTypeVerifier(
                new DefaultJOSEObjectTypeVerifier<>(
                        JOSEObjectType.JWT,
                        new JOSEObjectType("at+jwt"),
                        new JOSEObjectType("application/at+jwt"),
                        null));
        processor.setJWTClaimsSetVerifier(
                new DefaultJWTClaimsVerifier<>(
                        config.audience(),
                        new JWTClaimsSet.Builder().issuer(config.issuer()).build(),
                        Set.of("exp")));
    }

    /** Whether a secret has the form of a signed JSON Web Token. */
    static boolean looksLikeJwt(String secret) {
        return secret.length() <= MAX_LENGTH && secret.chars().filter(c -> c == '.').count() == 2;
    }

    /**
     * As {@link Authenticator#authenticate}; a token that is not cached is verified on a thread.
     */
    CompletableFuture<Identity> verify(String token, String sha256) {
        Accepted known = accepted.getIfPresent(sha256);
        if (known != null && clock.instant().isBefore(known.expires())) {
            return CompletableFuture.completedFuture(known.identity());
        }
        CompletableFuture<Identity> result = new CompletableFuture<>();
        Thread.startVirtualThread(
                () -> {
                    try {
                        JWTClaimsSet claims = claims(token);
                        Identity identity = identity(claims);
                        Instant expires = claims.getExpirationTime().toInstant();
                        accepted.put(sha256, new Accepted(identity, expires, token.length()));
                        result.complete(identity);
                    } catch (AuthenticationException | RuntimeException | Error e) {
                        result.completeExceptionally(e);
                    }
                });
        return result;
    }

    private JWTClaimsSet claims(String token) throws AuthenticationException {
        try {
            return processor.process(parse(token), null);
        } catch (BadJWTException e) {
            // Claims are checked after the signature, so the reason goes to a holder of the token.
            throw new AuthenticationException(INVALID + ": " + e.getMessage());
        } catch (KeySourceException e) {
            if (keys.isFailing()) {
                throw new AuthenticationException(
                        "cannot verify the token: the issuer's keys are unavailable", true);
            }
            // The rate limit: the keys were downloaded just now, and this one was not among them.
            throw new AuthenticationException(INVALID + ": not signed by a key of the issuer");
        } catch (BadJOSEException | JOSEException e) {
            throw new AuthenticationException(INVALID + ": not signed by a key of the issuer");
        }
    }

    /** Rejects other issuers before their unknown keys cause a download. */
    private SignedJWT parse(String token) throws AuthenticationException {
        try {
            SignedJWT jwt = SignedJWT.parse(token);
            if (!config.issuer().equals(jwt.getJWTClaimsSet().getIssuer())) {
                throw new AuthenticationException(INVALID + ": its issuer is not auth.oidc.issuer");
            }
            return jwt;
        } catch (ParseException | RuntimeException e) {
            throw new AuthenticationException(INVALID);
        }
    }

    private Identity identity(JWTClaimsSet verified) {
        Map<String, Object> claims = verified.getClaims();
        Optional<Object> named = claim(claims, config.tenantsClaim());
        Set<TenantId> tenants =
                named.isEmpty() && !multitenancy
                        ? Set.of(TenantId.SINGLE_TENANT)
                        : words(named).flatMap(JwtVerifier::tenant).collect(Collectors.toSet());
        Set<Role> roles =
                words(claim(claims, config.rolesClaim()))
                        .flatMap(word -> Role.named(word).stream())
                        .collect(Collectors.toSet());
        String name =
                Stream.of("preferred_username", "email", "sub")
                        .map(claims::get)
                        .filter(String.class::isInstance)
                        .map(text -> text.toString().replaceAll("[\\p{C}\\p{Zl}\\p{Zp}]", "?"))
                        .findFirst()
                        .orElse("unnamed");
        return new Identity(name, tenants, roles);
    }

    /** A claim by its whole name, which may be a URL with dots, or else by a path of names. */
    private static Optional<Object> claim(Map<?, ?> claims, String name) {
        Object value = claims.get(name);
        int dot = name.indexOf('.');
        if (value == null
                && dot > 0
                && claims.get(name.substring(0, dot)) instanceof Map<?, ?> inner) {
            return claim(inner, name.substring(dot + 1));
        }
        return Optional.ofNullable(value);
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

    /** Claims such as {@code groups} also have values that cannot be tenant ids. */
    private static Stream<TenantId> tenant(String word) {
        try {
            return Stream.of(new TenantId(word));
        } catch (IllegalArgumentException e) {
            return Stream.empty();
        }
    }
}
