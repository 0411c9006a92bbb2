package io.tempo.core.config;

import io.tempo.core.config.schema.Section;
import io.tempo.core.files.FileFailure;

import java.io.IOException;
import java.nio.file.AccessMode;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.List;

/**
 * TLS towards another server: the {@code tls_*} keys of gRPC clients, Kafka and S3. Paths are of
 * PEM files; "" for the system's own.
 *
 * @param tlsCipherSuites Go's names; empty for the defaults
 * @param tlsMinVersion {@code VersionTLS12} or the like; "" for the default
 */
public record ClientTlsConfig(
        String tlsCertPath,
        String tlsKeyPath,
        String tlsCaPath,
        String tlsServerName,
        boolean tlsInsecureSkipVerify,
        List<String> tlsCipherSuites,
        String tlsMinVersion) {

    static ClientTlsConfig of(Section s) {
        return new ClientTlsConfig(
                s.text("tls_cert_path"),
                s.text("tls_key_path"),
                s.text("tls_ca_path"),
                s.text("tls_server_name"),
                s.bool("tls_insecure_skip_verify"),
                s.texts("tls_cipher_suites"),
                s.text("tls_min_version"));
    }

    /**
     * Makes sure that the files are there and can be read, and that a certificate has its key. What
     * is in the files is not looked at.
     *
     * @param block the part of the configuration that these keys are in, for errors: {@code
     *     storage.trace.s3}
     * @throws IOException naming the key, the file and the reason
     */
    public void checkFiles(String block) throws IOException {
        if (tlsCertPath.isEmpty() != tlsKeyPath.isEmpty()) {
            throw new IOException(
                    block
                            + ": tls_cert_path and tls_key_path must both be set, but only one is");
        }
        checkFile(block + ".tls_cert_path", tlsCertPath);
        checkFile(block + ".tls_key_path", tlsKeyPath);
        if (!tlsInsecureSkipVerify) {
            checkFile(block + ".tls_ca_path", tlsCaPath);
        }
    }

    private static void checkFile(String key, String path) throws IOException {
        if (path.isEmpty()) {
            return;
        }
        try {
            Path file = Path.of(path);
            file.getFileSystem().provider().checkAccess(file, AccessMode.READ);
            if (Files.isDirectory(file)) {
                throw new FileSystemException(path, null, "is a folder, expected a file");
            }
        } catch (InvalidPathException e) {
            throw new IOException(key + ": " + e.getMessage(), e);
        } catch (IOException e) {
            throw FileFailure.of(key, e);
        }
    }
}
