package io.tempo.core.server;

import com.linecorp.armeria.common.SessionProtocol;
import com.linecorp.armeria.common.TlsKeyPair;
import com.linecorp.armeria.server.ServerBuilder;

import io.netty.handler.ssl.ClientAuth;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.util.InsecureTrustManagerFactory;
import io.tempo.core.config.ListenerTlsConfig;
import io.tempo.core.config.ReceiversConfig;
import io.tempo.core.tls.PemSource;
import io.tempo.core.tls.TlsCiphers;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.security.cert.X509Certificate;
import java.util.List;

/**
 * How a listener speaks: in the clear, or TLS alone, with or without certificates of clients.
 * Immutable.
 */
public final class ListenerTls {

    /** HTTP/1.1 and HTTP/2 in the clear. */
    public static final ListenerTls NONE = new ListenerTls(null, ClientAuth.NONE, null, null, null);

    private final TlsKeyPair identity;
    private final ClientAuth clientAuth;

    /** Authorities of clients' certificates; null to take any certificate. */
    private final List<X509Certificate> authorities;

    private final List<String> ciphers;
    private final List<String> versions;

    private ListenerTls(
            TlsKeyPair identity,
            ClientAuth clientAuth,
            List<X509Certificate> authorities,
            List<String> ciphers,
            List<String> versions) {
        this.identity = identity;
        this.clientAuth = clientAuth;
        this.authorities = authorities;
        this.ciphers = ciphers;
        this.versions = versions;
    }

    /**
     * Of the process' own listeners.
     *
     * @param key of the block: {@code server.http_tls_config}
     * @param ciphers names as of the IANA, those of Go included; empty for Java's defaults
     * @param minVersion {@code VersionTLS12} or the like; "" for the default. What is older than
     *     1.2 is not spoken.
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
        TlsKeyPair identity =
                PemSource.identity(
                        PemSource.of(key, "cert", config.cert(), "cert_file", config.certFile()),
                        PemSource.of(
                                key, "key", config.key().value(), "key_file", config.keyFile()));
        PemSource authorities =
                clients
                        ? PemSource.of(
                                key,
                                "client_ca",
                                config.clientCa(),
                                "client_ca_file",
                                config.clientCaFile())
                        : null;
        String type = config.clientAuthType();
        boolean verified = type.equals("VerifyClientCertIfGiven") || type.startsWith("RequireAndV");
        if (verified && authorities == null) {
            throw new IOException(
                    "%s.client_auth_type %s needs client_ca or client_ca_file"
                            .formatted(key, type));
        }
        if (!verified && authorities != null) {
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
                identity,
                auth,
                authorities == null ? null : authorities.certificates(),
                TlsCiphers.known("server.tls_cipher_suites", ciphers),
                TlsCiphers.protocols(minVersion.equals("VersionTLS13")));
    }

    /**
     * Of a receiver.
     *
     * @param key of the block: {@code distributor.receivers.otlp.protocols.http.tls}
     * @throws IOException naming the key, and the file, that cannot be used
     */
    public static ListenerTls of(String key, ReceiversConfig.Tls config) throws IOException {
        TlsKeyPair identity =
                PemSource.identity(
                        PemSource.of(
                                key, "cert_pem", config.certPem(), "cert_file", config.certFile()),
                        PemSource.of(
                                key,
                                "key_pem",
                                config.keyPem().value(),
                                "key_file",
                                config.keyFile()));
        boolean clients = !config.clientCaFile().isEmpty();
        return new ListenerTls(
                identity,
                clients ? ClientAuth.REQUIRE : ClientAuth.NONE,
                clients
                        ? PemSource.read(key + ".client_ca_file", config.clientCaFile())
                                .certificates()
                        : null,
                TlsCiphers.known(key + ".cipher_suites", config.cipherSuites()),
                TlsCiphers.protocols(config.minVersion().equals("1.3")));
    }

    /** Makes a server listen at an address, in this way. */
    void listen(ServerBuilder server, InetSocketAddress address) {
        if (identity == null) {
            server.port(address, SessionProtocol.HTTP);
            return;
        }
        server.port(address, SessionProtocol.HTTPS).tls(identity).tlsCustomizer(this::customize);
    }

    private void customize(SslContextBuilder context) {
        context.protocols(versions).clientAuth(clientAuth);
        if (!ciphers.isEmpty()) {
            context.ciphers(ciphers);
        }
        if (authorities != null) {
            context.trustManager(authorities);
        } else if (clientAuth != ClientAuth.NONE) {
            context.trustManager(InsecureTrustManagerFactory.INSTANCE);
        }
    }

    /** Whether nothing but TLS is spoken. */
    public boolean enabled() {
        return identity != null;
    }
}
