package io.tempo.core.server;

import com.linecorp.armeria.common.TlsKeyPair;
import com.linecorp.armeria.common.TlsProvider;

import io.tempo.core.tls.PemSource;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Optional;

/**
 * The certificate and key of a listener, and the authorities of its clients. Armeria asks for them
 * at each new connection, so a renewal takes effect without a restart. Thread-safe.
 */
final class ListenerCertificates implements TlsProvider {

    private static final Logger LOG = LoggerFactory.getLogger(ListenerCertificates.class);

    /** The configured PEM, as it is at one time. */
    record Pem(PemSource certificate, PemSource key, Optional<PemSource> authorities) {}

    /** Reads the files that the configuration names. */
    @FunctionalInterface
    interface Source {
        Pem read() throws IOException;
    }

    private record Loaded(Pem pem, TlsKeyPair identity, List<X509Certificate> authorities) {

        static Loaded of(Pem pem) throws IOException {
            return new Loaded(
                    pem,
                    PemSource.identity(pem.certificate(), pem.key()),
                    pem.authorities().isEmpty() ? null : pem.authorities().get().certificates());
        }
    }

    private final Source source;
    private volatile Loaded loaded;

    /**
     * Loads them.
     *
     * @throws IOException naming the key, and the file, that cannot be used
     */
    ListenerCertificates(Source source) throws IOException {
        this.source = source;
        this.loaded = Loaded.of(source.read());
    }

    /**
     * Loads them again if a file has changed.
     *
     * @throws IOException as the constructor, also between the replacement of the certificate and
     *     that of its key; the previous ones stay in use
     */
    void reload() throws IOException {
        Pem pem = source.read();
        if (!pem.equals(loaded.pem())) {
            loaded = Loaded.of(pem);
            LOG.info(
                    "reloaded {}, which is valid until {}",
                    pem.certificate(),
                    loaded.identity().certificateChain().getFirst().getNotAfter().toInstant());
        }
    }

    /** Whether the certificates of clients are checked against authorities. */
    boolean verifiesClients() {
        return loaded.authorities() != null;
    }

    @Override
    public TlsKeyPair keyPair(String hostname) {
        return loaded.identity();
    }

    @Override
    public List<X509Certificate> trustedCertificates(String hostname) {
        return loaded.authorities();
    }
}
