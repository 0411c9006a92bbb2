package io.tempo.core.testing;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.util.Base64;

/** Certificates that sign themselves, made by the JDK's keytool, as PEM files. */
public final class TestCertificates {

    /** Of the keys in {@link Pair#keys}. */
    public static final String PASSWORD = "changeit";

    private TestCertificates() {}

    /**
     * A certificate and its key.
     *
     * @param certificate in PEM
     * @param key in PEM
     * @param keys both once more, under the certificate's name
     */
    public record Pair(Path certificate, Path key, KeyStore keys) {}

    /**
     * Makes a certificate and writes it and its key to {@code NAME.crt} and {@code NAME.key}.
     *
     * @param subjects as keytool takes them: {@code dns:host} or {@code ip:address}
     */
    public static Pair make(Path folder, String name, String... subjects) {
        try {
            Path store = folder.resolve(name + ".p12");
            keytool(
                    folder.resolve(name + ".log"),
                    "-genkeypair",
                    "-alias",
                    name,
                    "-keyalg",
                    "EC",
                    "-dname",
                    "CN=" + name,
                    "-ext",
                    "san=" + String.join(",", subjects),
                    "-validity",
                    "2",
                    "-storetype",
                    "PKCS12",
                    "-keystore",
                    store.toString(),
                    "-storepass",
                    PASSWORD);
            KeyStore keys = KeyStore.getInstance("PKCS12");
            try (InputStream in = Files.newInputStream(store)) {
                keys.load(in, PASSWORD.toCharArray());
            }
            return new Pair(
                    pem(
                            folder.resolve(name + ".crt"),
                            "CERTIFICATE",
                            keys.getCertificate(name).getEncoded()),
                    pem(
                            folder.resolve(name + ".key"),
                            "PRIVATE KEY",
                            keys.getKey(name, PASSWORD.toCharArray()).getEncoded()),
                    keys);
        } catch (IOException | GeneralSecurityException e) {
            throw new AssertionError(e);
        }
    }

    private static void keytool(Path output, String... arguments) {
        try (ChildJvm keytool =
                ChildJvm.of("sun.security.tools.keytool.Main", arguments)
                        // Thousands of rounds of hashing would protect a key that is no secret.
                        .options(
                                "-Dkeystore.pkcs12.keyPbeIterationCount=1",
                                "-Dkeystore.pkcs12.certPbeIterationCount=1",
                                "-Dkeystore.pkcs12.macIterationCount=1")
                        .classPath(output.getParent().toString())
                        .start(output)) {
            if (keytool.awaitEnd() != 0) {
                throw new AssertionError(keytool);
            }
        }
    }

    private static Path pem(Path file, String label, byte[] content) throws IOException {
        String text = Base64.getMimeEncoder(64, new byte[] {'\n'}).encodeToString(content);
        return Files.writeString(
                file, "-----BEGIN " + label + "-----\n" + text + "\n-----END " + label + "-----\n");
    }
}
