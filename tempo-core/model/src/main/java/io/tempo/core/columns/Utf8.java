package io.tempo.core.columns;

import java.nio.charset.StandardCharsets;

/** Helpers for UTF-8 text in byte arrays. */
public final class Utf8 {

    private Utf8() {}

    /**
     * Whether bytes are well-formed UTF-8: shortest forms only, no surrogates, at most U+10FFFF
     * (RFC 3629).
     */
    public static boolean isValid(byte[] bytes, int offset, int length) {
        return com.google.common.base.Utf8.isWellFormed(bytes, offset, length);
    }

    /** The bytes with everything that is not UTF-8 replaced by U+FFFD. */
    public static byte[] repair(byte[] bytes, int offset, int length) {
        return new String(bytes, offset, length, StandardCharsets.UTF_8)
                .getBytes(StandardCharsets.UTF_8);
    }
}
