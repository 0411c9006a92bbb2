package io.tempo.core.auth;

import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.security.SecureRandom;
import java.util.Base64;
import java.util.HexFormat;

/**
 * Generates and hashes the secrets of tokens. A secret has 256 random bits, so it needs no salt and
 * no slow hash. Secrets are only ever compared by hash: the time that a comparison takes reveals
 * nothing of them.
 */
public final class TokenSecrets {

    /** The prefix of all secrets, by which people and secret scanners recognize a token. */
    private static final String PREFIX = "tempo_";

    private TokenSecrets() {}

    /** A new secret of URL-safe ASCII characters. */
    public static String generate() {
        byte[] random = new byte[32];
        new SecureRandom().nextBytes(random);
        return PREFIX + Base64.getUrlEncoder().withoutPadding().encodeToString(random);
    }

    /** The SHA-256 of the UTF-8 bytes of a secret, as 64 lower-case hexadecimal digits. */
    public static String sha256(String secret) {
        try {
            MessageDigest digest = MessageDigest.getInstance("SHA-256");
            return HexFormat.of().formatHex(digest.digest(secret.getBytes(StandardCharsets.UTF_8)));
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("every Java runtime has SHA-256", e);
        }
    }
}
