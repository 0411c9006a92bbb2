package io.tempo.core.tls;

import com.google.common.base.Splitter;
import com.google.common.base.Suppliers;

import io.tempo.core.files.FileFailure;

import org.slf4j.LoggerFactory;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.KeyStoreException;
import java.security.Provider;
import java.security.Security;
import java.security.cert.X509Certificate;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;

import javax.net.ssl.ManagerFactoryParameters;
import javax.net.ssl.TrustManager;
import javax.net.ssl.TrustManagerFactorySpi;
import javax.net.ssl.X509ExtendedTrustManager;

/**
 * The certificate authorities that clients trust by default: those of Java, of the system's bundle,
 * of {@code SSL_CERT_FILE} and of {@code SSL_CERT_DIR}. They are read once, at the first handshake.
 * Libraries create their own clients, so this replaces Java's default. Thread-safe.
 */
public final class SystemTrustStore extends Provider {

    private static final long serialVersionUID = 1;
    private static final String ALGORITHM = "SystemPKIX";

    /** The paths of the CA bundles of Debian and Alpine, Red Hat, SUSE, and macOS. */
    private static final List<String> BUNDLES =
            List.of(
                    "/etc/ssl/certs/ca-certificates.crt",
                    "/etc/pki/tls/certs/ca-bundle.crt",
                    "/etc/ssl/ca-bundle.pem",
                    "/etc/ssl/cert.pem");

    private SystemTrustStore(Map<String, String> environment) {
        super(ALGORITHM, "1", "trusts the system's authorities");
        TrustManager system =
                new ReloadingTrustManager(
                        "the system's authorities, SSL_CERT_FILE or SSL_CERT_DIR",
                        Suppliers.memoize(() -> load(environment)));
        putService(
                new Service(this, "TrustManagerFactory", ALGORITHM, "", null, null) {
                    @Override
                    public Object newInstance(Object parameter) {
                        return new Factory(system);
                    }
                });
    }

    /** Applies to the clients that the process creates from now on, unless it has a trust store. */
    public static void install() {
        if (System.getProperty("javax.net.ssl.trustStore") == null) {
            Security.addProvider(new SystemTrustStore(System.getenv()));
            Security.setProperty("ssl.TrustManagerFactory.algorithm", ALGORITHM);
        }
    }

    static X509ExtendedTrustManager load(Map<String, String> environment) {
        Set<X509Certificate> all = new HashSet<>();
        try {
            all.addAll(contentOf(null));
        } catch (GeneralSecurityException e) {
            warn("Java's trust store: " + e.getMessage());
        }
        BUNDLES.stream()
                .filter(bundle -> Files.exists(Path.of(bundle)))
                .limit(1)
                .forEach(bundle -> add("the system's bundle", bundle, all));
        String file = environment.getOrDefault("SSL_CERT_FILE", "");
        if (!file.isEmpty()) {
            add("SSL_CERT_FILE", file, all);
        }
        for (String folder :
                Splitter.on(File.pathSeparator)
                        .omitEmptyStrings()
                        .split(environment.getOrDefault("SSL_CERT_DIR", ""))) {
            try (Stream<Path> files = Files.list(Path.of(folder))) {
                files.forEach(one -> addIfCertificate(one, all));
            } catch (IOException e) {
                warn("SSL_CERT_DIR: " + FileFailure.describe(e));
            }
        }
        return ReloadingTrustManager.trusting(all);
    }

    /** {@code store} is null for Java's own. */
    private static Set<X509Certificate> contentOf(KeyStore store) throws GeneralSecurityException {
        return Set.copyOf(List.of(ReloadingTrustManager.trusting(store).getAcceptedIssuers()));
    }

    private static void add(String name, String file, Set<X509Certificate> all) {
        try {
            all.addAll(PemSource.read(name, file).authorities());
        } catch (IOException e) {
            warn(e.getMessage());
        }
    }

    private static void addIfCertificate(Path file, Set<X509Certificate> all) {
        try {
            all.addAll(PemSource.read("SSL_CERT_DIR", file.toString()).authorities());
        } catch (IOException other) {
            // Such folders also hold keys, revocation lists and further folders.
        }
    }

    /** The variables are also there for other programs, so a bad one stops nothing. */
    private static void warn(String problem) {
        LoggerFactory.getLogger(SystemTrustStore.class).warn("ignoring {}", problem);
    }

    private static final class Factory extends TrustManagerFactorySpi {

        private final TrustManager system;
        private TrustManager chosen;

        Factory(TrustManager system) {
            this.system = system;
        }

        @Override
        protected void engineInit(KeyStore store) throws KeyStoreException {
            try {
                // The default SSLContext passes Java's own store to other providers, not null.
                boolean isDefault = store == null || contentOf(store).equals(contentOf(null));
                chosen = isDefault ? system : ReloadingTrustManager.trusting(store);
            } catch (GeneralSecurityException e) {
                throw new KeyStoreException(e);
            }
        }

        @Override
        protected void engineInit(ManagerFactoryParameters parameters) {
            throw new UnsupportedOperationException("expected a key store");
        }

        @Override
        protected TrustManager[] engineGetTrustManagers() {
            return new TrustManager[] {chosen};
        }
    }
}
