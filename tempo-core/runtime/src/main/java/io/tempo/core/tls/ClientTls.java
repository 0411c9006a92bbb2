package io.tempo.core.tls;

import com.linecorp.armeria.client.ClientFactoryBuilder;

import io.netty.handler.ssl.JdkSslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import io.netty.handler.ssl.util.InsecureTrustManagerFactory;
import io.tempo.core.config.ClientTlsConfig;
import io.tempo.core.config.KafkaReceiverConfig;
import io.tempo.core.config.RemoteWriteConfig;

import java.io.IOException;
import java.util.List;
import java.util.Optional;

import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.X509KeyManager;
import javax.net.ssl.X509TrustManager;

/**
 * The loaded and validated TLS settings of a client. Tempo, Prometheus and the Collector each have
 * their own configuration keys for them. All factory methods take the block's key, and throw an
 * {@link IOException} that names the key and the unusable file. The files are read again for each
 * handshake, so renewed certificates need no restart. Thread-safe.
 *
 * @param identity the client's certificate and key
 * @param authorities to trust; empty for the {@link SystemTrustStore}
 * @param skipVerify whether any certificate of a server is accepted
 * @param serverName that the server's certificate must have; "" for the host's. Callers apply it
 * @param ciphers the cipher suites by their Java names; empty for the defaults
 */
public record ClientTls(
        Optional<X509KeyManager> identity,
        Optional<X509TrustManager> authorities,
        boolean skipVerify,
        String serverName,
        List<String> ciphers,
        List<String> protocols) {

    /** The system's authorities, and no certificate of the client. */
    public static final ClientTls DEFAULT = trusting(Optional.empty());

    /** Loads the settings from Tempo's {@code tls_*} keys. */
    public static ClientTls of(String block, ClientTlsConfig tls) throws IOException {
        return new ClientTls(
                identity(
                        block,
                        "tls_cert_path",
                        tls.tlsCertPath(),
                        "tls_key_path",
                        tls.tlsKeyPath()),
                authorities(block + ".tls_ca_path", tls.tlsCaPath(), tls.tlsInsecureSkipVerify()),
                tls.tlsInsecureSkipVerify(),
                tls.tlsServerName(),
                TlsCiphers.known(block + ".tls_cipher_suites", tls.tlsCipherSuites()),
                TlsCiphers.protocols(tls.tlsMinVersion().equals("VersionTLS13")));
    }

    /** Loads the settings from the Collector's block {@code tls}. */
    public static ClientTls of(String block, KafkaReceiverConfig.Tls tls) throws IOException {
        return new ClientTls(
                identity(block, "cert_file", tls.certFile(), "key_file", tls.keyFile()),
                authorities(block + ".ca_file", tls.caFile(), tls.insecureSkipVerify()),
                tls.insecureSkipVerify(),
                tls.serverNameOverride(),
                List.of(),
                TlsCiphers.protocols(tls.minVersion().equals("1.3")));
    }

    /** Loads the settings from Prometheus' {@code tls_config}, which also accepts inline PEM. */
    public static ClientTls of(String block, RemoteWriteConfig.Tls tls) throws IOException {
        boolean hasCertificate = !tls.cert().isEmpty() || !tls.certFile().isEmpty();
        if (hasCertificate != (tls.key().isSet() || !tls.keyFile().isEmpty())) {
            throw new IOException(block + ": a certificate and its key must both be set");
        }
        Optional<X509KeyManager> identity =
                hasCertificate
                        ? Optional.of(new ClientCertificate(() -> identityOf(block, tls)))
                        : Optional.empty();
        ReloadingPem.Source authorities =
                () -> List.of(PemSource.of(block, "ca", tls.ca(), "ca_file", tls.caFile()));
        return new ClientTls(
                identity,
                tls.insecureSkipVerify() || (tls.ca().isEmpty() && tls.caFile().isEmpty())
                        ? Optional.empty()
                        : Optional.of(ReloadingTrustManager.of(authorities)),
                tls.insecureSkipVerify(),
                tls.serverName(),
                List.of(),
                TlsCiphers.protocols(false));
    }

    private static List<PemSource> identityOf(String block, RemoteWriteConfig.Tls tls)
            throws IOException {
        return List.of(
                PemSource.of(block, "cert", tls.cert(), "cert_file", tls.certFile()),
                PemSource.of(block, "key", tls.key().value(), "key_file", tls.keyFile()));
    }

    /**
     * Loads settings that only trust the certificate authorities in a file.
     *
     * @param file "" for the system's
     */
    public static ClientTls trusting(String key, String file) throws IOException {
        return trusting(authorities(key, file, /* skipVerify= */ false));
    }

    private static ClientTls trusting(Optional<X509TrustManager> authorities) {
        return new ClientTls(
                Optional.empty(), authorities, false, "", List.of(), TlsCiphers.protocols(false));
    }

    private static Optional<X509KeyManager> identity(
            String block, String certKey, String certFile, String keyKey, String keyFile)
            throws IOException {
        if (certFile.isEmpty() != keyFile.isEmpty()) {
            throw new IOException(
                    "%s: %s and %s must both be set, but only one is"
                            .formatted(block, certKey, keyKey));
        }
        ReloadingPem.Source files =
                () ->
                        List.of(
                                PemSource.read(block + "." + certKey, certFile),
                                PemSource.read(block + "." + keyKey, keyFile));
        return certFile.isEmpty() ? Optional.empty() : Optional.of(new ClientCertificate(files));
    }

    private static Optional<X509TrustManager> authorities(
            String key, String file, boolean skipVerify) throws IOException {
        return file.isEmpty() || skipVerify
                ? Optional.empty()
                : Optional.of(ReloadingTrustManager.of(() -> List.of(PemSource.read(key, file))));
    }

    /** Sets up Armeria's clients. */
    @SuppressWarnings("deprecation") // without "unsafe" ciphers, Armeria demands RSA with AES-128
    public void applyTo(ClientFactoryBuilder clients) {
        clients.tlsAllowUnsafeCiphers(!ciphers.isEmpty());
        if (skipVerify) {
            clients.tlsNoVerify();
        }
        clients.tlsCustomizer(context -> {
            context.protocols(protocols);
            identity.ifPresent(context::keyManager);
            authorities.ifPresent(context::trustManager);
            if (!ciphers.isEmpty()) {
                context.ciphers(ciphers);
            }
        });
    }

    /** The certificates, for clients that use Java's TLS; they also need {@link #parameters}. */
    public SSLContext context() throws SSLException {
        SslContextBuilder builder = SslContextBuilder.forClient().sslProvider(SslProvider.JDK);
        identity.ifPresent(builder::keyManager);
        if (skipVerify) {
            builder.trustManager(InsecureTrustManagerFactory.INSTANCE);
        } else {
            authorities.ifPresent(builder::trustManager);
        }
        return ((JdkSslContext) builder.build()).context();
    }

    /** The versions, the cipher suites, and the check of the server's name. */
    public SSLParameters parameters() {
        SSLParameters parameters =
                new SSLParameters(
                        ciphers.isEmpty() ? null : ciphers.toArray(String[]::new),
                        protocols.toArray(String[]::new));
        parameters.setEndpointIdentificationAlgorithm(skipVerify ? null : "HTTPS");
        return parameters;
    }

    /** Describes the settings without the private key. */
    @Override
    public String toString() {
        return "TLS " + protocols;
    }
}
