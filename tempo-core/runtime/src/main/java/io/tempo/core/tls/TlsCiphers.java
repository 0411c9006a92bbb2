package io.tempo.core.tls;

import java.io.IOException;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

import javax.net.ssl.SSLContext;

/** Names of cipher suites and protocol versions. */
public final class TlsCiphers {

    private TlsCiphers() {}

    /** The versions of TLS to speak. Java refuses those before 1.2. */
    public static List<String> protocols(boolean newestOnly) {
        return newestOnly ? List.of("TLSv1.3") : List.of("TLSv1.3", "TLSv1.2");
    }

    /**
     * The names as Java has them.
     *
     * @param key of the configuration, for errors
     * @throws IOException if there is none of that name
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
        for (String name : names) {
            // Go has two names that lack their end.
            String full = name.endsWith("_CHACHA20_POLY1305") ? name + "_SHA256" : name;
            if (!supported.contains(full)) {
                throw new IOException(key + ": unknown cipher suite " + name);
            }
            known.add(full);
        }
        return List.copyOf(known);
    }
}
