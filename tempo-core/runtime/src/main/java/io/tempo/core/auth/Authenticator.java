package io.tempo.core.auth;

import io.micrometer.core.instrument.MeterRegistry;
import io.tempo.core.config.AuthConfig;
import io.tempo.core.config.schema.ConfigException;
import io.tempo.core.tasks.PeriodicTask;

import java.time.Clock;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * Finds the identity of a token, in the tokens file or by the issuer's signature. A token of the
 * file costs one SHA-256 and one lookup. Thread-safe.
 */
public final class Authenticator implements AutoCloseable {

    private static final Duration RELOAD_INTERVAL = Duration.ofSeconds(1);

    private final Clock clock;
    private final Optional<TokensFile> file;
    private final Optional<JwtVerifier> jwts;
    private final PeriodicTask reloader;

    private Authenticator(
            AuthConfig config, boolean multitenancy, Clock clock, MeterRegistry metrics) {
        this.clock = clock;
        this.file =
                config.tokensFile().isEmpty()
                        ? Optional.empty()
                        : Optional.of(new TokensFile(config.tokensFile(), multitenancy));
        this.jwts = config.oidc().map(oidc -> new JwtVerifier(oidc, multitenancy, clock, metrics));
        this.reloader =
                new PeriodicTask(
                        "tokens-reload",
                        "cannot reload auth.tokens_file, the previous tokens stay valid",
                        metrics,
                        () -> file.orElseThrow().reload());
    }

    /**
     * Reads the tokens file and starts to reload it. The issuer is not asked before a token of its
     * own arrives.
     *
     * @throws ConfigException if the file cannot be read or has a mistake
     * @throws IllegalArgumentException naming the key of {@code auth.oidc} that cannot be used
     */
    public static Authenticator start(
            AuthConfig config, boolean multitenancy, Clock clock, MeterRegistry metrics) {
        Authenticator started = new Authenticator(config, multitenancy, clock, metrics);
        if (started.file.isPresent()) {
            started.reloader.start(RELOAD_INTERVAL);
        }
        return started;
    }

    /**
     * Checks a token without blocking.
     *
     * @return the token's identity, or a failure with {@link AuthenticationException}
     */
    public CompletableFuture<Identity> authenticate(String secret) {
        String hash = TokenSecrets.sha256(secret);
        Optional<TokenList.Token> listed = file.flatMap(tokens -> tokens.find(hash));
        if (listed.isPresent()) {
            TokenList.Token token = listed.get();
            return clock.instant().isBefore(token.expires())
                    ? CompletableFuture.completedFuture(token.identity())
                    : refuse("token " + token.identity().name() + " expired at " + token.expires());
        }
        return jwts.isPresent() && JwtVerifier.looksLikeJwt(secret)
                ? jwts.get().verify(secret, hash)
                : refuse("invalid token");
    }

    private static CompletableFuture<Identity> refuse(String reason) {
        return CompletableFuture.failedFuture(new AuthenticationException(reason));
    }

    /** Whether the tokens file was valid when it was last read. True without a file. */
    public boolean lastReloadSuccessful() {
        return reloader.problem().isEmpty();
    }

    void reload() {
        reloader.runOnce();
    }

    @Override
    public void close() {
        reloader.close();
        jwts.ifPresent(JwtVerifier::close);
    }
}
