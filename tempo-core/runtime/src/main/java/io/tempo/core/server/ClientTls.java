package io.tempo.core.server;

import com.linecorp.armeria.client.ClientFactoryBuilder;

import io.tempo.core.config.RemoteWriteConfig;

import java.io.IOException;
import java.security.cert.X509Certificate;
import java.util.List;

/** Client-side TLS, as Prometheus' {@code tls_config} describes it. */
public final class ClientTls {

    private ClientTls() {}

    /**
     * Applies the configured CA certificates and client certificate. The server name is not set
     * here.
     *
     * @param key of the block, for errors
     * @throws IOException naming the key, and the file, that cannot be used
     */
    public static void apply(String key, RemoteWriteConfig.Tls tls, ClientFactoryBuilder clients)
            throws IOException {
        boolean certificate = !tls.cert().isEmpty() || !tls.certFile().isEmpty();
        boolean secret = tls.key().isSet() || !tls.keyFile().isEmpty();
        if (certificate != secret) {
            throw new IOException(key + ": a certificate and its key must both be set");
        }
        if (certificate) {
            clients.tls(
                    PemSource.identity(
                            PemSource.of(key, "cert", tls.cert(), "cert_file", tls.certFile()),
                            PemSource.of(
                                    key, "key", tls.key().value(), "key_file", tls.keyFile())));
        }
        if (tls.insecureSkipVerify()) {
            clients.tlsNoVerify();
        } else if (!tls.ca().isEmpty() || !tls.caFile().isEmpty()) {
            List<X509Certificate> trusted =
                    PemSource.of(key, "ca", tls.ca(), "ca_file", tls.caFile()).certificates();
            clients.tlsCustomizer(context -> context.trustManager(trusted));
        }
    }
}
