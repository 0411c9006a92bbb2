package io.tempo.core.server;

import com.google.common.io.BaseEncoding;
import com.linecorp.armeria.common.Cookie;
import com.linecorp.armeria.common.HttpHeaderNames;
import com.linecorp.armeria.common.RequestHeaders;

import java.net.URLDecoder;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Optional;

/** Extracts the token from a request. A token in a URL is never accepted. */
public final class RequestTokens {

    private static final String COOKIE = "tempo_token";
    private static final Duration COOKIE_LIFETIME = Duration.ofDays(30);

    private RequestTokens() {}

    /** The bearer token (RFC 6750), or the password of basic authentication (RFC 7617). */
    public static Optional<String> authorization(RequestHeaders headers) {
        String header = headers.get(HttpHeaderNames.AUTHORIZATION, "");
        String secret = "";
        if (header.regionMatches(true, 0, "Bearer ", 0, 7)) {
            secret = header.substring(7).strip();
        } else if (header.regionMatches(true, 0, "Basic ", 0, 6)) {
            secret = password(header.substring(6).strip());
        }
        return secret.isEmpty() ? Optional.empty() : Optional.of(secret);
    }

    private static String password(String encoded) {
        try {
            String pair = new String(BaseEncoding.base64().decode(encoded), StandardCharsets.UTF_8);
            int colon = pair.indexOf(':');
            return colon < 0 ? "" : pair.substring(colon + 1);
        } catch (IllegalArgumentException notBase64) {
            return "";
        }
    }

    /** The ID token that Grafana forwards beside its user's access token, which may be opaque. */
    static Optional<String> idToken(RequestHeaders headers) {
        return Optional.ofNullable(headers.get("x-id-token"));
    }

    /** The token in the cookie of the web UI. */
    public static Optional<String> cookie(RequestHeaders headers) {
        try {
            return headers.cookies().stream()
                    .filter(cookie -> cookie.name().equals(COOKIE) && !cookie.value().isEmpty())
                    .findFirst()
                    .map(cookie -> URLDecoder.decode(cookie.value(), StandardCharsets.UTF_8));
        } catch (IllegalArgumentException malformed) {
            return Optional.empty();
        }
    }

    /**
     * The value of {@code Set-Cookie} that stores a token where scripts cannot read it.
     *
     * @param secret "" deletes the cookie
     * @param path the browser sends the cookie only below it
     * @param secure whether the browser sends the cookie only over TLS
     */
    public static String setCookie(String secret, String path, boolean secure) {
        return Cookie.secureBuilder(COOKIE, URLEncoder.encode(secret, StandardCharsets.UTF_8))
                .httpOnly(true)
                .sameSite("Strict")
                .secure(secure)
                .path(path)
                .maxAge(secret.isEmpty() ? 0 : COOKIE_LIFETIME.toSeconds())
                .build()
                .toSetCookieHeader();
    }
}
