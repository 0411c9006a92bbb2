package io.tempo.core.tls;

import com.linecorp.armeria.common.TlsKeyPair;

import io.tempo.core.files.FileFailure;

import org.bouncycastle.asn1.pkcs.PrivateKeyInfo;
import org.bouncycastle.openssl.PEMKeyPair;
import org.bouncycastle.openssl.PEMParser;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.StringReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.InvalidKeyException;
import java.security.KeyFactory;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.security.interfaces.RSAKey;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

import javax.net.ssl.SSLException;

/**
 * Certificates or a key in PEM, given in the configuration as text or as a file.
 *
 * @param name the key of the configuration, and the file if it is one
 */
public record PemSource(String name, String pem) {

    private static final Logger LOG = LoggerFactory.getLogger(PemSource.class);

    private static final long MAX_BYTES = 1 << 20;

    private static final Pattern CERTIFICATE =
            Pattern.compile("-----BEGIN CERTIFICATE-----[^-]*-----END CERTIFICATE-----");

    /**
     * The one of two keys that is set.
     *
     * @throws IOException if none or both are, or the file cannot be read
     */
    public static PemSource of(
            String block, String textKey, String text, String fileKey, String file)
            throws IOException {
        if (file.isEmpty() && text.isEmpty()) {
            throw new IOException(
                    "%s.%s is not set: TLS needs a certificate and its key"
                            .formatted(block, fileKey));
        }
        if (!file.isEmpty() && !text.isEmpty()) {
            throw new IOException(
                    "%s.%s and %s are both set; expected one of them"
                            .formatted(block, textKey, fileKey));
        }
        return file.isEmpty()
                ? new PemSource(block + "." + textKey, text)
                : read(block + "." + fileKey, file);
    }

    /**
     * The content of a file.
     *
     * @param key the configuration key that names the file
     * @throws IOException naming the key, the file and the reason
     */
    public static PemSource read(String key, String file) throws IOException {
        try {
            Path path = Path.of(file);
            if (Files.isDirectory(path)) {
                throw new FileSystemException(file, null, "is a folder, expected a file");
            }
            if (Files.size(path) > MAX_BYTES) {
                throw new FileSystemException(file, null, "is larger than 1 MiB");
            }
            return new PemSource(
                    key + " " + file, Files.readString(path, StandardCharsets.ISO_8859_1));
        } catch (IOException | InvalidPathException e) {
            throw new IOException(key + ": " + FileFailure.describe(e), e);
        }
    }

    /**
     * Parses a certificate chain and its private key.
     *
     * @throws IOException if they are not, do not belong together, or cannot be used for TLS
     */
    public static TlsKeyPair identity(PemSource certificate, PemSource key) throws IOException {
        List<X509Certificate> chain = certificate.certificates();
        PKCS8EncodedKeySpec encoded = key.privateKey();
        try {
            // Java's TLS needs the key in Java's own classes.
            PublicKey known = chain.getFirst().getPublicKey();
            PrivateKey parsed = KeyFactory.getInstance(known.getAlgorithm()).generatePrivate(encoded);
            // Armeria checks the pair, except for RSA keys that are restricted to some PSS parameters.
            if (known instanceof RSAKey rsa && !rsa.getModulus().equals(((RSAKey) parsed).getModulus())) {
                throw new InvalidKeyException("the moduli differ");
            }
            TlsKeyPair pair = TlsKeyPair.of(parsed, chain);
            TrialHandshake.run(parsed, chain.getFirst());
            return pair;
        } catch (SSLException e) {
            throw new IOException(
                    key.name + " cannot be used for TLS; expected RSA with 2,048 bits or more,"
                            + " EC on P-256, P-384 or P-521, or Ed25519",
                    e);
        } catch (GeneralSecurityException | IllegalArgumentException e) {
            throw new IOException(key.name + " is not the key of " + certificate.name, e);
        }
    }

    private PKCS8EncodedKeySpec privateKey() throws IOException {
        String problem = name + " is not a private key in PEM without a passphrase";
        try (PEMParser parser = new PEMParser(new StringReader(trimmed()))) {
            for (Object block = parser.readObject(); block != null; block = parser.readObject()) {
                Object content = block instanceof PEMKeyPair pair ? pair.getPrivateKeyInfo() : block;
                if (content instanceof PrivateKeyInfo key) {
                    return new PKCS8EncodedKeySpec(key.getEncoded());
                }
            }
        } catch (IOException | IllegalArgumentException | IllegalStateException e) {
            throw new IOException(problem, e);
        }
        throw new IOException(problem);
    }

    /**
     * The certificates, at least one.
     *
     * @throws IOException if it is something else
     */
    public List<X509Certificate> certificates() throws IOException {
        try {
            List<X509Certificate> certificates =
                    CertificateFactory.getInstance("X.509")
                            .generateCertificates(withoutKeys())
                            .stream()
                            .map(X509Certificate.class::cast)
                            .toList();
            if (!certificates.isEmpty()) {
                return certificates;
            }
        } catch (CertificateException notOne) {
            throw new IOException(name + " is not a certificate in PEM", notOne);
        }
        throw new IOException(name + " has no certificate in PEM");
    }

    /**
     * The certificates of a bundle of authorities, at least one. Damaged ones are skipped with a
     * warning.
     *
     * @throws IOException if none can be read
     */
    public List<X509Certificate> authorities() throws IOException {
        List<String> blocks = certificateBlocks();
        List<X509Certificate> readable = new ArrayList<>();
        List<Integer> damaged = new ArrayList<>();
        for (int i = 0; i < blocks.size(); i++) {
            try {
                readable.addAll(new PemSource(name, blocks.get(i)).certificates());
            } catch (IOException _) {
                damaged.add(i + 1);
            }
        }
        if (readable.isEmpty()) {
            // This reads a file in DER format, or else reports what is wrong.
            return certificates();
        }
        if (!damaged.isEmpty()) {
            LOG.warn("{}: skipping the damaged certificates number {}", name, damaged);
        }
        return List.copyOf(readable);
    }

    private List<String> certificateBlocks() {
        return CERTIFICATE.matcher(trimmed()).results().map(MatchResult::group).toList();
    }

    /**
     * Returns the content without private keys. One file may have both certificates and a key,
     * which Java's parser refuses.
     */
    private ByteArrayInputStream withoutKeys() {
        List<String> blocks = certificateBlocks();
        String text = blocks.isEmpty() ? pem : String.join("\n", blocks);
        return new ByteArrayInputStream(text.getBytes(StandardCharsets.ISO_8859_1));
    }

    /** Editors and templates leave spaces around lines, and a byte order mark before the first. */
    private String trimmed() {
        return pem.replaceFirst("^\u00EF\u00BB\u00BF", "")
                .lines()
                .map(String::strip)
                .collect(Collectors.joining("\n", "", "\n"));
    }

    /** Describes the source without its content, which may be a private key. */
    @Override
    public String toString() {
        return name;
    }
}
