package io.tempo.core.tls;

import java.io.IOException;
import java.net.Socket;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.CertPathBuilderException;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.Collection;
import java.util.function.Supplier;

import javax.net.ssl.SSLEngine;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509ExtendedTrustManager;

/**
 * A trust manager that fetches the client's trusted certificate authorities at each handshake.
 * Java's own trust manager does the checks, including that of the server's name. Thread-safe.
 */
final class ReloadingTrustManager extends X509ExtendedTrustManager {

    private interface Check {
        void run(X509ExtendedTrustManager authorities) throws CertificateException;
    }

    private final String name;
    private final Supplier<X509ExtendedTrustManager> current;

    /** {@code name} tells an operator where the authorities come from. */
    ReloadingTrustManager(String name, Supplier<X509ExtendedTrustManager> current) {
        this.name = name;
        this.current = current;
    }

    /**
     * Loads those of one file, which may be renewed.
     *
     * @throws IOException naming the key, and the file, that cannot be used
     */
    static ReloadingTrustManager of(ReloadingPem.Source source) throws IOException {
        ReloadingPem<X509ExtendedTrustManager> file =
                new ReloadingPem<>(source, pem -> trusting(pem.getFirst().authorities()));
        return new ReloadingTrustManager(source.read().getFirst().name(), file::reloaded);
    }

    static X509ExtendedTrustManager trusting(Collection<X509Certificate> authorities) {
        try {
            KeyStore store = KeyStore.getInstance(KeyStore.getDefaultType());
            store.load(null, null);
            for (X509Certificate authority : authorities) {
                store.setCertificateEntry("authority-" + store.size(), authority);
            }
            return trusting(store);
        } catch (GeneralSecurityException | IOException e) {
            throw new IllegalStateException("cannot create a trust store in memory", e);
        }
    }

    /** {@code store} is null for Java's own. */
    static X509ExtendedTrustManager trusting(KeyStore store) throws GeneralSecurityException {
        TrustManagerFactory factory = TrustManagerFactory.getInstance("PKIX");
        factory.init(store);
        return (X509ExtendedTrustManager) factory.getTrustManagers()[0];
    }

    private void check(X509Certificate[] chain, Check check) throws CertificateException {
        try {
            check.run(current.get());
        } catch (CertificateException e) {
            if (!(e.getCause() instanceof CertPathBuilderException)) {
                throw e;
            }
            throw new CertificateException(
                    "the server's certificate is signed by %s, which is not in %s"
                            .formatted(chain[chain.length - 1].getIssuerX500Principal(), name),
                    e);
        }
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String authType)
            throws CertificateException {
        check(chain, trusted -> trusted.checkServerTrusted(chain, authType));
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String authType, Socket socket)
            throws CertificateException {
        check(chain, trusted -> trusted.checkServerTrusted(chain, authType, socket));
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String authType, SSLEngine engine)
            throws CertificateException {
        check(chain, trusted -> trusted.checkServerTrusted(chain, authType, engine));
    }

    @Override
    public X509Certificate[] getAcceptedIssuers() {
        return current.get().getAcceptedIssuers();
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String authType)
            throws CertificateException {
        throw new CertificateException("these authorities verify only servers");
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String authType, Socket socket)
            throws CertificateException {
        checkClientTrusted(chain, authType);
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String authType, SSLEngine engine)
            throws CertificateException {
        checkClientTrusted(chain, authType);
    }
}
