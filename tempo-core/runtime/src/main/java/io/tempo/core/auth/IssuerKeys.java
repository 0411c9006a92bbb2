package io.tempo.core.auth;

import com.nimbusds.jose.KeySourceException;
import com.nimbusds.jose.jwk.JWKSet;
import com.nimbusds.jose.jwk.source.JWKSetCacheRefreshEvaluator;
import com.nimbusds.jose.jwk.source.JWKSetSource;
import com.nimbusds.jose.jwk.source.JWKSetUnavailableException;
import com.nimbusds.jose.proc.SecurityContext;
import com.nimbusds.jose.util.DefaultResourceRetriever;
import com.nimbusds.jose.util.JSONObjectUtils;
import com.nimbusds.jose.util.ResourceRetriever;

import io.tempo.core.config.AuthConfig;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.net.URI;
import java.text.ParseException;

/**
 * Downloads the public keys of an issuer, from the configured address or from the one that OpenID
 * Connect Discovery 1.0 names. Nimbus adds caching and a rate limit around it. Thread-safe.
 */
final class IssuerKeys implements JWKSetSource<SecurityContext> {

    private static final Logger log = LoggerFactory.getLogger(IssuerKeys.class);
    private static final int TIMEOUT_MILLIS = 10_000;
    private static final int MAX_BYTES = 1 << 20;

    private final AuthConfig.Oidc config;
    private final ResourceRetriever http =
            new DefaultResourceRetriever(TIMEOUT_MILLIS, TIMEOUT_MILLIS, MAX_BYTES);
    private volatile boolean failing;

    /**
     * Checks the addresses; downloads nothing yet.
     *
     * @throws IllegalArgumentException naming the key of an address that is not HTTP
     */
    IssuerKeys(AuthConfig.Oidc config) {
        this.config = config;
        if (config.jwksUrl().isEmpty()) {
            address("auth.oidc.issuer", config.issuer());
        } else {
            address("auth.oidc.jwks_url", config.jwksUrl());
        }
    }

    /** Whether the last download failed. */
    boolean isFailing() {
        return failing;
    }

    @Override
    public JWKSet getJWKSet(JWKSetCacheRefreshEvaluator refresh, long now, SecurityContext context)
            throws KeySourceException {
        try {
            JWKSet keys = JWKSet.parse(download(keysAddress()));
            if (failing) {
                log.info("the keys of issuer {} are available again", config.issuer());
            }
            failing = false;
            return keys;
        } catch (IOException | ParseException | IllegalArgumentException e) {
            if (!failing) {
                log.error(
                        "cannot download the keys of issuer {}: {}", config.issuer(), e.toString());
            }
            failing = true;
            throw new JWKSetUnavailableException(e.getMessage(), e);
        }
    }

    private URI keysAddress() throws IOException, ParseException {
        if (!config.jwksUrl().isEmpty()) {
            return URI.create(config.jwksUrl());
        }
        String base = config.issuer().replaceFirst("/$", "");
        String metadata = download(URI.create(base + "/.well-known/openid-configuration"));
        return address(
                "jwks_uri", JSONObjectUtils.getString(JSONObjectUtils.parse(metadata), "jwks_uri"));
    }

    private String download(URI address) throws IOException {
        return http.retrieveResource(address.toURL()).getContent();
    }

    private static URI address(String key, String text) {
        String expected = key + ": expected an address such as https://login.example.com/realm";
        if (text == null || !text.matches("https?://[^/].*")) {
            throw new IllegalArgumentException(expected);
        }
        try {
            return URI.create(text);
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException(expected, e);
        }
    }

    @Override
    public void close() {}
}
