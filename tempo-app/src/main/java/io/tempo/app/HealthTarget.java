package io.tempo.app;

import io.tempo.app.process.TempoProcess;
import io.tempo.core.config.Config;
import io.tempo.core.config.InternalServerConfig;
import io.tempo.core.config.ListenerTlsConfig;
import io.tempo.core.config.RemoteWriteConfig;
import io.tempo.core.config.schema.Secret;
import io.tempo.core.tls.ClientTls;

import java.io.IOException;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;

import javax.net.ssl.SSLContext;

/**
 * How the health check reaches the server of its own container.
 *
 * @param url the URL of {@code /ready}
 * @param certFile the client certificate to present; "" for none
 * @param keyFile its private key
 */
record HealthTarget(String url, String certFile, String keyFile) {

    /**
     * Chooses the API listener, or the internal listener if only that one accepts clients without a
     * certificate.
     */
    static HealthTarget of(Config config, TempoProcess process) {
        ListenerTlsConfig api = config.server().httpTlsConfig();
        InternalServerConfig internal = config.internalServer();
        if (requiresCertificate(api)
                && internal.enable()
                && internal.httpListenPort() != 0
                && !requiresCertificate(internal.httpTlsConfig())) {
            return of(process, internal.httpListenPort(), internal.httpTlsConfig());
        }
        return of(process, process.httpPort(), api);
    }

    private static HealthTarget of(TempoProcess process, int port, ListenerTlsConfig tls) {
        // Use the bound address, since the configured name may resolve to several containers.
        InetAddress address =
                process.servers().stream()
                        .flatMap(server -> server.activePorts().keySet().stream())
                        .filter(bound -> bound.getPort() == port)
                        .map(InetSocketAddress::getAddress)
                        .filter(bound -> !bound.isAnyLocalAddress())
                        .findFirst()
                        .orElse(InetAddress.getLoopbackAddress());
        String host =
                address instanceof Inet6Address
                        ? "[" + address.getHostAddress() + "]"
                        : address.getHostAddress();
        String url = (tls.enabled() ? "https://" : "http://") + host + ":" + port + "/ready";
        // Present the server's own certificate: it is the only one available, and is often signed
        // by the clients' CA.
        return requiresCertificate(tls) && !tls.certFile().isEmpty() && !tls.keyFile().isEmpty()
                ? new HealthTarget(url, absolute(tls.certFile()), absolute(tls.keyFile()))
                : new HealthTarget(url, "", "");
    }

    private static boolean requiresCertificate(ListenerTlsConfig tls) {
        return tls.clientAuthType().startsWith("Require");
    }

    private static String absolute(String file) {
        return Path.of(file).toAbsolutePath().toString();
    }

    /**
     * Accepts any certificate: the server's names are those that other machines use, and the probe
     * neither leaves the container nor sends a secret.
     *
     * @throws IOException if the client certificate cannot be read
     */
    SSLContext tls() throws IOException {
        var settings =
                new RemoteWriteConfig.Tls(
                        "",
                        "",
                        "",
                        certFile,
                        new Secret(""),
                        keyFile,
                        "",
                        /* insecureSkipVerify= */ true);
        return ClientTls.of("server.http_tls_config", settings).context();
    }
}
