package io.tempo.core.auth;

import io.tempo.core.config.AuthConfig;
import io.tempo.core.config.schema.ConfigException;

import java.time.Clock;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

/**
 * Finds the identity of a token, in the tokens file or by the issuer's signature. A token of the
 * file costs one SHA-256 and one lookup. Thread-safe.
 */
public final class Authenticator implements AutoCloseable {

    private static final Duration RELOAD_INTERVAL = Duration.ofSeconds(2);

    private final Clock clock;
    private final Optional<TokensFile> file;
    private final Optional<JwtVerifier> jwts;
    private final ScheduledExecutorService reloader =
            Executors.newSingleThreadScheduledExecutor(
                    Thread.ofVirtual().name("tokens-reload").factory());

    private Authenticator(AuthConfig config, boolean multitenancy, Clock clock) {
        this.clock = clock;
        this.file =
                config.tokensFile().isEmpty()
                        ? Optional.empty()
                        : Optional.of(new TokensFile(config.tokensFile(), multitenancy));
        this.jwts = config.oidc().map(oidc -> new JwtVerifier(oidc, multitenancy, clock));
    }

    /**
     * Reads the tokens file and starts to reload it. The issuer is not asked before a token of its
     * own arrives.
     *
     * @throws ConfigException if the file cannot be read or has a mistake
     * @throws IllegalArgumentException naming the key of a malformed address
     */
    @SuppressWarnings("FutureReturnValueIgnored") // a reload handles its own failures
    public static Authenticator start(AuthConfig config, boolean multitenancy, Clock clock) {
        Authenticator started = new Authenticator(config, multitenancy, clock);
        long millis = RELOAD_INTERVAL.toMillis();
        started.reloader.scheduleWithFixedDelay(
                started::reload, millis, millis, TimeUnit.MILLISECONDS);
        return started;
    }

    /**
     * Checks a token without blocking.
     *
     * @return its identity, or a failure with {@link AuthenticationException}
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
        return file.map(TokensFile::lastReloadSuccessful).orElse(true);
    }

    void reload() {
        file.ifPresent(TokensFile::reload);
    }

    @Override
    public void close() {
        reloader.shutdown();
    }
}
