package io.tempo.core.auth;

import io.tempo.core.config.AuthConfig;
import io.tempo.core.files.FileFailure;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * The shared secret with which components and replicas authenticate to each other. During a
 * rotation there are several: the first is sent, and all are accepted. Immutable.
 */
public final class InternalToken {

    /** The instance for a configuration without a secret. */
    public static final InternalToken NONE = new InternalToken(List.of());

    /** The syntax of a bearer token (RFC 6750), and too long to guess. */
    private static final Pattern SECRET = Pattern.compile("[A-Za-z0-9._~+/-]{16,}=*");

    private final List<String> secrets;
    private final List<String> hashes;

    private InternalToken(List<String> secrets) {
        this.secrets = secrets;
        this.hashes = secrets.stream().map(TokenSecrets::sha256).toList();
    }

    /**
     * The configured secrets; {@link #NONE} if there are none.
     *
     * @throws IOException naming the key whose file or value cannot be used
     */
    public static InternalToken of(AuthConfig config) throws IOException {
        String file = config.internalTokenFile();
        if (file.isEmpty()) {
            return config.internalToken().isSet()
                    ? parse("auth.internal_token", config.internalToken().value())
                    : NONE;
        }
        if (config.internalToken().isSet()) {
            throw new IOException(
                    "auth.internal_token: set this key or internal_token_file, not both");
        }
        String text;
        try {
            text = Files.readString(Path.of(file));
        } catch (IOException e) {
            throw new IOException("auth.internal_token_file: " + FileFailure.describe(e), e);
        }
        return parse("auth.internal_token_file: " + file, text.replace("\uFEFF", ""));
    }

    private static InternalToken parse(String source, String text) throws IOException {
        List<String> secrets =
                text.lines().map(String::strip).filter(line -> !line.isEmpty()).toList();
        if (secrets.isEmpty() || !secrets.stream().allMatch(SECRET.asMatchPredicate())) {
            throw new IOException(
                    source
                            + ": expected a secret of at least 16 letters, digits or . _ ~ + / -,"
                            + " such as the output of: openssl rand -hex 32");
        }
        return new InternalToken(secrets);
    }

    /** The secret to send as a bearer token, if there is one. */
    public Optional<String> secret() {
        return secrets.stream().findFirst();
    }

    /** Whether a secret that a caller has sent is one of these. */
    public boolean accepts(String secret) {
        return hashes.contains(TokenSecrets.sha256(secret));
    }
}
