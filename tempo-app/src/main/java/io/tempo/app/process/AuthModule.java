package io.tempo.app.process;

import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.tempo.core.auth.Authenticator;
import io.tempo.core.auth.InternalToken;
import io.tempo.core.config.AuthConfig;
import io.tempo.core.config.Config;
import io.tempo.core.config.Target;
import io.tempo.core.config.schema.ConfigException;
import io.tempo.core.server.AuthGate;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Clock;
import java.util.List;
import java.util.Optional;

/** Sets up the authentication of a process from the configuration block {@code auth}. */
final class AuthModule implements AutoCloseable {

    private static final Logger log = LoggerFactory.getLogger(AuthModule.class);

    private final Optional<Authenticator> tokens;
    private final AuthGate gate;

    /**
     * Reads the configured files.
     *
     * @throws IOException or IllegalArgumentException naming the key that cannot be used
     */
    AuthModule(Config config, Clock clock, MeterRegistry metrics) throws IOException {
        Optional<AuthConfig> auth = config.auth();
        InternalToken internal =
                auth.isEmpty() ? InternalToken.NONE : internalToken(config, auth.get());
        try {
            tokens =
                    auth.filter(AuthConfig::requiresTokens)
                            .map(a ->
                                    Authenticator.start(
                                            a, config.multitenancyEnabled(), clock, metrics));
        } catch (ConfigException e) {
            throw new IOException("auth.tokens_file: " + e.getMessage(), e);
        }
        tokens.ifPresent(authenticator ->
                Gauge.builder(
                                "tempo_auth_tokens_last_reload_successful",
                                () -> authenticator.lastReloadSuccessful() ? 1 : 0)
                        .register(metrics));
        gate =
                new AuthGate(
                        new AuthGate.Rules(
                                config.multitenancyEnabled(),
                                config.server().allowedHosts(),
                                tokens,
                                internal,
                                auth.map(AuthConfig::protectMetrics).orElse(false),
                                config.redactionEnabled()),
                        metrics);
    }

    private static InternalToken internalToken(Config config, AuthConfig auth) throws IOException {
        InternalToken token = InternalToken.of(auth);
        boolean missing = token.secret().isEmpty();
        // An unset environment variable must not leave the server open.
        if (!auth.requiresTokens() && (missing || auth.protectMetrics())) {
            throw new IllegalArgumentException("auth: expected tokens_file or oidc");
        }
        if (missing && hasInternalCalls(config)) {
            throw new IllegalArgumentException(
                    "auth.internal_token: is required, or internal_token_file: components and peers"
                            + " authenticate to each other with this shared secret");
        }
        return token;
    }

    private static boolean hasInternalCalls(Config config) {
        Target target = config.target();
        return switch (target) {
            case QUERY_FRONTEND, QUERIER, LIVE_STORE, BACKEND_SCHEDULER, BACKEND_WORKER -> true;
            case ALL -> config.peers().enabled();
            case DISTRIBUTOR, BLOCK_BUILDER, METRICS_GENERATOR -> false;
        };
    }

    AuthGate gate() {
        return gate;
    }

    /** Warns if a listener that needs no token can be reached from other machines. */
    static void warnIfExposed(AuthGate gate) {
        List<Integer> ports =
                exposedPorts(
                        gate.servers().stream()
                                .flatMap(server -> server.activePorts().keySet().stream())
                                .toList());
        if (!gate.requiresTokens() && !ports.isEmpty()) {
            log.warn(
                    "ports {} are open beyond localhost without authentication: anyone who can"
                            + " connect has access to the traces of every tenant. Set"
                            + " auth.tokens_file, unless the network, a proxy or client"
                            + " certificates protect these ports (see docs/security.md)",
                    ports);
        }
    }

    /** Warns if a UDP receiver can be reached from other machines. UDP cannot check tokens. */
    static void warnIfUdpExposed(List<InetSocketAddress> addresses) {
        List<Integer> ports = exposedPorts(addresses);
        if (!ports.isEmpty()) {
            log.warn(
                    "UDP ports {} are open beyond localhost and cannot check tokens: anyone who can"
                            + " reach them can store spans (see docs/security.md)",
                    ports);
        }
    }

    private static List<Integer> exposedPorts(List<InetSocketAddress> addresses) {
        return addresses.stream()
                .filter(address -> !address.getAddress().isLoopbackAddress())
                .map(InetSocketAddress::getPort)
                .distinct()
                .toList();
    }

    @Override
    public void close() {
        tokens.ifPresent(Authenticator::close);
    }
}
