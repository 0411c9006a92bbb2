package io.tempo.core.server;

import com.linecorp.armeria.common.SessionProtocol;
import com.linecorp.armeria.common.TlsKeyPair;
import com.linecorp.armeria.common.TlsProvider;
import com.linecorp.armeria.server.ServerBuilder;
import com.linecorp.armeria.server.ServerListener;
import com.linecorp.armeria.server.ServerTlsConfig;

import io.micrometer.core.instrument.MeterRegistry;
import io.netty.channel.group.ChannelGroup;
import io.netty.channel.group.ChannelMatcher;
import io.netty.channel.group.DefaultChannelGroup;
import io.netty.handler.ssl.ClientAuth;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslHandler;
import io.netty.handler.ssl.util.InsecureTrustManagerFactory;
import io.netty.util.concurrent.ImmediateEventExecutor;
import io.tempo.core.config.ListenerTlsConfig;
import io.tempo.core.config.ReceiversConfig;
import io.tempo.core.tasks.PeriodicTask;
import io.tempo.core.tls.PemSource;
import io.tempo.core.tls.ReloadingPem;
import io.tempo.core.tls.TlsCiphers;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

import javax.security.auth.x500.X500Principal;

/**
 * The TLS settings of a listener: plain text, or TLS with or without client certificates.
 * Certificate files are reloaded while it listens. Thread-safe.
 */
public final class ListenerTls {

    /** No TLS: HTTP/1.1 and HTTP/2 in plain text. */
    public static final ListenerTls NONE = new ListenerTls(null, ClientAuth.NONE, null, null);

    private static final Duration RELOAD_INTERVAL = Duration.ofSeconds(2);

    /** Armeria asks at each new connection, so a renewal takes effect without a restart. */
    private record Provider(ReloadingPem<Certificates> files) implements TlsProvider {
        @Override
        public TlsKeyPair keyPair(String hostname) {
            return files.value().identity();
        }

        @Override
        public List<X509Certificate> trustedCertificates(String hostname) {
            return files.value().authorities();
        }
    }

    /** {@code authorities} are those of clients, or null. */
    private record Certificates(TlsKeyPair identity, List<X509Certificate> authorities) {
        static Certificates parse(List<PemSource> pem) throws IOException {
            return new Certificates(
                    ordered(PemSource.identity(pem.get(0), pem.get(1))),
                    pem.size() > 2 ? pem.get(2).authorities() : null);
        }

        /** Java fails each handshake unless each certificate is followed by its issuer, once. */
        private static TlsKeyPair ordered(TlsKeyPair given) {
            List<X509Certificate> chain = new ArrayList<>(given.certificateChain().subList(0, 1));
            for (int i = 0; i < chain.size(); i++) {
                X500Principal issuer = chain.get(i).getIssuerX500Principal();
                given.certificateChain().stream()
                        .filter(one -> one.getSubjectX500Principal().equals(issuer) && !chain.contains(one))
                        .findFirst()
                        .ifPresent(chain::add);
            }
            return TlsKeyPair.of(given.privateKey(), chain);
        }
    }

    private final ReloadingPem<Certificates> certificates;
    private final ClientAuth clientAuth;
    private final List<String> ciphers;
    private final List<String> versions;

    private ListenerTls(
            ReloadingPem<Certificates> certificates,
            ClientAuth clientAuth,
            List<String> ciphers,
            List<String> versions) {
        this.certificates = certificates;
        this.clientAuth = clientAuth;
        this.ciphers = ciphers;
        this.versions = versions;
    }

    /**
     * Loads the TLS settings of one of the server's own listeners.
     *
     * @param key the configuration key of the block: {@code server.http_tls_config}
     * @param ciphers names as of the IANA, those of Go included; empty for Java's defaults
     * @param minVersion a name such as {@code VersionTLS12}; "" for the default. Versions before
     *     1.2 are never used.
     * @throws IOException naming the key, and the file, that cannot be used
     */
    public static ListenerTls of(
            String key, ListenerTlsConfig config, List<String> ciphers, String minVersion)
            throws IOException {
        boolean clients = !config.clientCa().isEmpty() || !config.clientCaFile().isEmpty();
        if (!config.enabled()) {
            if (config.key().isSet()
                    || !config.keyFile().isEmpty()
                    || clients
                    || !config.clientAuthType().isEmpty()) {
                throw new IOException(key + " has no cert or cert_file, without which TLS is off");
            }
            return NONE;
        }
        ReloadingPem<Certificates> certificates =
                new ReloadingPem<>(() -> read(key, config, clients), Certificates::parse);
        String type = config.clientAuthType();
        boolean verified = type.equals("VerifyClientCertIfGiven") || type.startsWith("RequireAndV");
        if (verified && !clients) {
            throw new IOException(
                    "%s.client_auth_type %s needs client_ca or client_ca_file"
                            .formatted(key, type));
        }
        if (!verified && clients) {
            throw new IOException(
                    "%s has a client CA, but client_auth_type %s checks no certificate; expected RequireAndVerifyClientCert or VerifyClientCertIfGiven"
                            .formatted(key, type.isEmpty() ? "is not set and" : type));
        }
        ClientAuth auth =
                switch (type) {
                    case "RequestClientCert", "VerifyClientCertIfGiven" -> ClientAuth.OPTIONAL;
                    case "RequireAnyClientCert", "RequireAndVerifyClientCert" -> ClientAuth.REQUIRE;
                    default -> ClientAuth.NONE;
                };
        return new ListenerTls(
                certificates,
                auth,
                TlsCiphers.known(key.replaceFirst("[^.]*$", "tls_cipher_suites"), ciphers),
                TlsCiphers.protocols(minVersion.equals("VersionTLS13")));
    }

    private static List<PemSource> read(String key, ListenerTlsConfig config, boolean clients)
            throws IOException {
        List<PemSource> pem = new ArrayList<>();
        pem.add(PemSource.of(key, "cert", config.cert(), "cert_file", config.certFile()));
        pem.add(PemSource.of(key, "key", config.key().value(), "key_file", config.keyFile()));
        if (clients) {
            pem.add(
                    PemSource.of(
                            key, "client_ca", config.clientCa(), "client_ca_file", config.clientCaFile()));
        }
        return pem;
    }

    /**
     * Loads the TLS settings of a receiver.
     *
     * @param key the configuration key of the block: {@code
     *     distributor.receivers.otlp.protocols.http.tls}
     * @throws IOException naming the key, and the file, that cannot be used
     */
    public static ListenerTls of(String key, ReceiversConfig.Tls config) throws IOException {
        return new ListenerTls(
                new ReloadingPem<>(() -> read(key, config), Certificates::parse),
                config.clientCaFile().isEmpty() ? ClientAuth.NONE : ClientAuth.REQUIRE,
                TlsCiphers.known(key + ".cipher_suites", config.cipherSuites()),
                TlsCiphers.protocols(config.minVersion().equals("1.3")));
    }

    private static List<PemSource> read(String key, ReceiversConfig.Tls config) throws IOException {
        List<PemSource> pem = new ArrayList<>();
        pem.add(PemSource.of(key, "cert_pem", config.certPem(), "cert_file", config.certFile()));
        pem.add(PemSource.of(key, "key_pem", config.keyPem().value(), "key_file", config.keyFile()));
        if (!config.clientCaFile().isEmpty()) {
            pem.add(PemSource.read(key + ".client_ca_file", config.clientCaFile()));
        }
        return pem;
    }

    /** Makes a server listen at an address with these TLS settings. */
    @SuppressWarnings("deprecation") // without "unsafe" ciphers, Armeria demands RSA with AES-128
    void listen(ServerBuilder server, InetSocketAddress address, MeterRegistry metrics) {
        if (!enabled()) {
            server.port(address, SessionProtocol.HTTP);
            return;
        }
        PeriodicTask reloader =
                new PeriodicTask(
                        "certificate-reload",
                        "cannot reload a listener's certificate, the previous one stays in use",
                        metrics,
                        certificates::reload);
        // Armeria would wait for all of the time to stop if a client has not begun its handshake.
        ChannelGroup connections = new DefaultChannelGroup(ImmediateEventExecutor.INSTANCE);
        ChannelMatcher silent = channel -> channel.pipeline().get(SslHandler.class) == null;
        server.port(address, SessionProtocol.HTTPS)
                .childChannelPipelineCustomizer(pipeline -> connections.add(pipeline.channel()))
                .tlsProvider(
                        new Provider(certificates),
                        ServerTlsConfig.builder()
                                .clientAuth(clientAuth)
                                .allowsUnsafeCiphers(!ciphers.isEmpty())
                                .tlsCustomizer(this::customize)
                                .build())
                .serverListener(
                        ServerListener.builder()
                                .whenStarted(_ -> reloader.start(RELOAD_INTERVAL))
                                .whenStopping(_ -> reloader.close())
                                .whenStopping(_ -> connections.close(silent))
                                .build());
    }

    private void customize(SslContextBuilder context) {
        context.protocols(versions).clientAuth(clientAuth);
        if (!ciphers.isEmpty()) {
            context.ciphers(ciphers);
        }
        if (clientAuth != ClientAuth.NONE && certificates.value().authorities() == null) {
            context.trustManager(InsecureTrustManagerFactory.INSTANCE);
        }
    }

    /** Whether nothing but TLS is spoken. */
    public boolean enabled() {
        return certificates != null;
    }
}
