package io.tempo.core.auth;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import com.nimbusds.jose.JOSEException;
import com.nimbusds.jose.JOSEObjectType;
import com.nimbusds.jose.JWSAlgorithm;
import com.nimbusds.jose.KeySourceException;
import com.nimbusds.jose.proc.BadJOSEException;
import com.nimbusds.jose.proc.DefaultJOSEObjectTypeVerifier;
import com.nimbusds.jose.proc.JWSVerificationKeySelector;
import com.nimbusds.jose.proc.SecurityContext;
import com.nimbusds.jwt.JWTClaimsSet;
import com.nimbusds.jwt.SignedJWT;
import com.nimbusds.jwt.proc.BadJWTException;
import com.nimbusds.jwt.proc.DefaultJWTClaimsVerifier;
import com.nimbusds.jwt.proc.DefaultJWTProcessor;

import io.micrometer.core.instrument.MeterRegistry;
import io.tempo.core.config.AuthConfig;

import java.text.ParseException;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/**
 * Verifies JSON Web Tokens (RFC 7519) of one issuer. A signature costs far more than the rest of a
 * request's checks, so accepted tokens are cached for a minute. Thread-safe.
 */
final class JwtVerifier implements AutoCloseable {

    private static final Duration CACHE_LIFETIME = Duration.ofMinutes(1);

    /**
     * The cache's size, in characters of all cached tokens, which are larger than their identities.
     */
    private static final int CACHE_SIZE = 4 << 20;

    private static final int MAX_LENGTH = 64 << 10;
    private static final String INVALID = "invalid token";

    private record Accepted(Identity identity, Instant expires, int length) {}

    private final AuthConfig.Oidc config;
    private final ClaimRules rules;
    private final Clock clock;
    private final IssuerKeys keys;
    private final DefaultJWTProcessor<SecurityContext> processor = new DefaultJWTProcessor<>();
    private final Cache<String, Accepted> accepted =
            Caffeine.newBuilder()
                    .maximumWeight(CACHE_SIZE)
                    .<String, Accepted>weigher((hash, token) -> token.length())
                    .expireAfterWrite(CACHE_LIFETIME)
                    .build();

    JwtVerifier(AuthConfig.Oidc config, boolean multitenancy, Clock clock, MeterRegistry metrics) {
        this.config = config;
        this.rules = new ClaimRules(config, multitenancy);
        this.clock = clock;
        this.keys = new IssuerKeys(config, clock, metrics);
        // No HMAC: its key would be the issuer's public one.
        Set<JWSAlgorithm> algorithms = new HashSet<>(JWSAlgorithm.Family.RSA);
        algorithms.addAll(JWSAlgorithm.Family.EC);
        processor.setJWSKeySelector(new JWSVerificationKeySelector<>(algorithms, keys));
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
     * Verifies a token, as {@link Authenticator#authenticate} describes. An uncached token is
     * verified on another thread.
     */
    CompletableFuture<Identity> verify(String token, String sha256) {
        Accepted known = accepted.getIfPresent(sha256);
        if (known != null && clock.instant().isBefore(known.expires())) {
            return CompletableFuture.completedFuture(known.identity());
        }
        CompletableFuture<Identity> result = new CompletableFuture<>();
        Thread.startVirtualThread(() -> {
            try {
                JWTClaimsSet claims = claims(token);
                Identity identity = rules.identity(claims.getClaims());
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
            throw new AuthenticationException(
                    "cannot verify the token: the issuer's keys are unavailable", true);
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

    @Override
    public void close() {
        keys.close();
    }
}
