package io.tempo.core.testing;

import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.server.Server;
import com.nimbusds.jose.JOSEException;
import com.nimbusds.jose.JWSAlgorithm;
import com.nimbusds.jose.JWSHeader;
import com.nimbusds.jose.crypto.ECDSASigner;
import com.nimbusds.jose.crypto.RSASSASigner;
import com.nimbusds.jose.jwk.Curve;
import com.nimbusds.jose.jwk.JWK;
import com.nimbusds.jose.jwk.JWKSet;
import com.nimbusds.jose.jwk.RSAKey;
import com.nimbusds.jose.jwk.gen.ECKeyGenerator;
import com.nimbusds.jwt.JWTClaimsSet;
import com.nimbusds.jwt.SignedJWT;

import java.time.Instant;
import java.util.Date;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicInteger;

/** An OpenID Connect issuer on a free port: its discovery document, its key, and signed tokens. */
public final class TestIssuer implements AutoCloseable {

    public static final String AUDIENCE = "tempo";

    private final Server server;
    private final AtomicInteger downloads = new AtomicInteger();
    private volatile JWK key = newKey();
    private volatile boolean down;

    public TestIssuer() {
        server =
                TestServers.builder()
                        .service(
                                "/realm/.well-known/openid-configuration",
                                (ctx, req) ->
                                        HttpResponse.ofJson(Map.of("jwks_uri", url() + "/keys")))
                        .service("/realm/keys", (ctx, req) -> keys())
                        .build();
        server.start().join();
    }

    private HttpResponse keys() {
        downloads.incrementAndGet();
        return down
                ? HttpResponse.of(HttpStatus.SERVICE_UNAVAILABLE)
                : HttpResponse.ofJson(new JWKSet(key).toJSONObject());
    }

    /** An elliptic-curve key that no issuer has yet. */
    public static JWK newKey() {
        try {
            return new ECKeyGenerator(Curve.P_256).keyID(UUID.randomUUID().toString()).generate();
        } catch (JOSEException e) {
            throw new AssertionError(e);
        }
    }

    public String url() {
        return "http://127.0.0.1:" + server.activeLocalPort() + "/realm";
    }

    /** Replaces the issuer's key. */
    public void rotateTo(JWK next) {
        key = next;
    }

    public void setDown(boolean isDown) {
        down = isDown;
    }

    /** How often the keys were requested. */
    public int downloads() {
        return downloads.get();
    }

    /** Valid claims of the user {@code ada}, who may read the tenant {@code shop}. */
    public JWTClaimsSet.Builder claims() {
        return new JWTClaimsSet.Builder()
                .issuer(url())
                .audience(AUDIENCE)
                .subject("ada")
                .expirationTime(Date.from(Instant.now().plusSeconds(3600)))
                .claim("tenants", List.of("shop"))
                .claim("roles", List.of("read"));
    }

    public String sign(JWTClaimsSet.Builder claims) {
        return sign(claims, key);
    }

    public static String sign(JWTClaimsSet.Builder claims, JWK key) {
        boolean rsa = key instanceof RSAKey;
        JWSHeader header =
                new JWSHeader.Builder(rsa ? JWSAlgorithm.RS256 : JWSAlgorithm.ES256)
                        .keyID(key.getKeyID())
                        .build();
        SignedJWT jwt = new SignedJWT(header, claims.build());
        try {
            jwt.sign(rsa ? new RSASSASigner(key.toRSAKey()) : new ECDSASigner(key.toECKey()));
        } catch (JOSEException e) {
            throw new AssertionError(e);
        }
        return jwt.serialize();
    }

    @Override
    public void close() {
        server.stop().join();
    }
}
