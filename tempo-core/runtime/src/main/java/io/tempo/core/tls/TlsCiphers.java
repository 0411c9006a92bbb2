package io.tempo.core.tls;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Set;

import javax.net.ssl.SSLContext;

/** Names of cipher suites and protocol versions. */
public final class TlsCiphers {

    private static final Logger LOG = LoggerFactory.getLogger(TlsCiphers.class);

    private static final List<String> TLS_13 =
            List.of(
                    "TLS_AES_128_GCM_SHA256",
                    "TLS_AES_256_GCM_SHA384",
                    "TLS_CHACHA20_POLY1305_SHA256");

    /** Suites that Go has, and that Java disables by default. */
    private static final Set<String> WEAK =
            Set.of(
                    "TLS_RSA_WITH_AES_128_GCM_SHA256",
                    "TLS_RSA_WITH_AES_256_GCM_SHA384",
                    "TLS_RSA_WITH_AES_128_CBC_SHA",
                    "TLS_RSA_WITH_AES_128_CBC_SHA256",
                    "TLS_RSA_WITH_AES_256_CBC_SHA",
                    "TLS_RSA_WITH_3DES_EDE_CBC_SHA",
                    "TLS_RSA_WITH_RC4_128_SHA",
                    "TLS_ECDHE_RSA_WITH_3DES_EDE_CBC_SHA",
                    "TLS_ECDHE_RSA_WITH_RC4_128_SHA",
                    "TLS_ECDHE_ECDSA_WITH_RC4_128_SHA");

    private TlsCiphers() {}

    /** The versions of TLS to speak. Java refuses those before 1.2. */
    public static List<String> protocols(boolean newestOnly) {
        return newestOnly ? List.of("TLSv1.3") : List.of("TLSv1.3", "TLSv1.2");
    }

    /**
     * The suites to enable for a configured list, by Java's names. As in Go, the list restricts TLS
     * 1.2, so the suites of TLS 1.3 are added unless it names one. Suites that Java has disabled
     * are skipped with a warning.
     *
     * @param key the configuration key, for errors
     * @throws IOException if a name is unknown, or Java has disabled all of the suites
     */
    public static List<String> known(String key, List<String> names) throws IOException {
        if (names.isEmpty()) {
            return List.of();
        }
        Set<String> supported;
        try {
            supported =
                    Set.of(SSLContext.getDefault().getSupportedSSLParameters().getCipherSuites());
        } catch (NoSuchAlgorithmException e) {
            throw new IOException(key + ": Java has no TLS: " + e.getMessage(), e);
        }
        List<String> known = new ArrayList<>();
        List<String> disabled = new ArrayList<>();
        for (String name : names) {
            // Go has two names that lack their end.
            String full = name.endsWith("_CHACHA20_POLY1305") ? name + "_SHA256" : name;
            if (!supported.contains(full) && !WEAK.contains(full)) {
                throw new IOException(key + ": unknown cipher suite " + name);
            }
            (supported.contains(full) ? known : disabled).add(full);
        }
        if (known.isEmpty()) {
            throw new IOException(
                    key + " has only suites that Java disables as weak; expected one with ECDHE"
                            + " and AES-GCM or ChaCha20");
        }
        if (!disabled.isEmpty()) {
            LOG.warn("{}: skipping {}, which Java disables as weak", key, disabled);
        }
        if (Collections.disjoint(known, TLS_13)) {
            known.addAll(0, TLS_13.stream().filter(supported::contains).toList());
        }
        // Go ignores the order, but a Java server takes the first match. HTTP/2 forbids CBC.
        known.sort(Comparator.comparing(suite -> suite.contains("_CBC_")));
        return List.copyOf(known);
    }
}
