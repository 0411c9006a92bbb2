package io.tempo.core.auth;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.TlsKeyPair;
import com.linecorp.armeria.server.Server;
import com.nimbusds.jose.JWSAlgorithm;
import com.nimbusds.jose.JWSHeader;
import com.nimbusds.jose.crypto.MACSigner;
import com.nimbusds.jose.jwk.JWK;
import com.nimbusds.jose.jwk.JWKSet;
import com.nimbusds.jose.jwk.gen.RSAKeyGenerator;
import com.nimbusds.jwt.PlainJWT;
import com.nimbusds.jwt.SignedJWT;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tempo.core.config.AuthConfig;
import io.tempo.core.config.loader.TestConfigLoader;
import io.tempo.core.config.schema.ConfigException;
import io.tempo.core.model.TenantId;
import io.tempo.core.testing.Eventually;
import io.tempo.core.testing.MutableClock;
import io.tempo.core.testing.TestCertificates;
import io.tempo.core.testing.TestIssuer;

import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Date;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;

class AuthenticatorTest {

    private static final Identity ADA =
            new Identity("ada", Set.of(new TenantId("shop")), Set.of(Role.READ));

    private final MutableClock clock = new MutableClock(Instant.now());
    @AutoClose private final TestIssuer issuer = new TestIssuer();
    @AutoClose private Authenticator authenticator;
    @TempDir private Path folder;

    private static AuthConfig config(String auth) {
        return TestConfigLoader.loadYaml("test.yaml", "auth: " + auth)
                .config()
                .auth()
                .orElseThrow();
    }

    private void startWithIssuer(boolean multitenancy, String more) {
        String auth = "{oidc: {issuer: '%s', audience: tempo, %s}}".formatted(issuer.url(), more);
        authenticator =
                Authenticator.start(config(auth), multitenancy, clock, new SimpleMeterRegistry());
    }

    private Path write(String secret, Instant expires) throws IOException {
        String entry = new TokenList.Token(ADA, TokenSecrets.sha256(secret), expires).toYaml();
        return Files.writeString(folder.resolve("tokens.yaml"), "tokens: [" + entry + "]");
    }

    private void startWithFile(Path file) {
        authenticator =
                Authenticator.start(
                        config("{tokens_file: '" + file + "'}"),
                        true,
                        clock,
                        new SimpleMeterRegistry());
    }

    private Identity accepted(String secret) {
        return authenticator.authenticate(secret).join();
    }

    private AuthenticationException refused(String secret) {
        Throwable failure = catchThrowable(() -> accepted(secret));
        assertThat(failure).hasCauseInstanceOf(AuthenticationException.class);
        return (AuthenticationException) failure.getCause();
    }

    @Test
    void aListedTokenIsValidUntilItExpiresAndItsHashIsNoToken() throws IOException {
        startWithFile(write("first", clock.instant().plusSeconds(60)));
        assertThat(accepted("first")).isEqualTo(ADA);
        assertThat(refused(TokenSecrets.sha256("first"))).hasMessage("invalid token");
        clock.advance(Duration.ofSeconds(60));
        assertThat(refused("first")).hasMessageStartingWith("token ada expired at");
    }

    @Test
    void aBrokenOrMissingFileKeepsTheTokensAndAGoodOneReplacesThem() throws IOException {
        Path file = write("first", Instant.MAX);
        startWithFile(file);
        Files.writeString(file, "tokens: [{");
        authenticator.reload();
        assertThat(authenticator.lastReloadSuccessful()).isFalse();
        Files.delete(file);
        authenticator.reload();
        assertThat(accepted("first")).isEqualTo(ADA);

        write("second", Instant.MAX);
        Eventually.passes(
                "the file is reloaded",
                () -> assertThat(refused("first")).hasMessage("invalid token"));
        assertThat(authenticator.lastReloadSuccessful()).isTrue();
        assertThat(accepted("second")).isEqualTo(ADA);
    }

    /** The YAML library reads 1,024 characters at a time, and an emoji is two. */
    @Test
    void aTokenIsRevokedByAFileWithAnEmojiAtAnyPlace() throws IOException {
        TokensFile tokens = new TokensFile(write("0", Instant.MAX).toString(), true);
        for (int i = 1; i < 8; i++) {
            Path file = write("" + i, Instant.MAX);
            Files.writeString(
                    file, "#".repeat(1020 + i) + "\uD83D\uDD11\n" + Files.readString(file));
            tokens.reload();
            tokens.reload();
            assertThat(tokens.find(TokenSecrets.sha256("" + (i - 1)))).isEmpty();
        }
    }

    @Test
    void reloadingGoesOnAfterAFileOnWhichTheYamlLibraryThrows() throws IOException {
        Path file = write("first", Instant.MAX);
        startWithFile(file);
        Files.writeString(file, "tokens: \"\\UFFFFFFFF\"");
        Eventually.until("the reload fails", () -> !authenticator.lastReloadSuccessful());
        assertThat(catchThrowable(() -> new TokensFile(file.toString(), true)))
                .isInstanceOf(ConfigException.class)
                .hasMessageContaining("not valid YAML");

        Files.writeString(file, "tokens: []");
        Eventually.passes("the token is revoked", () -> refused("first"));
    }

    @Test
    void aFileThatDiffersAtEveryReadStillRevokes() throws IOException {
        TokensFile tokens = new TokensFile(write("first", Instant.MAX).toString(), true);
        for (int read = 1; read <= 5; read++) {
            assertThat(tokens.find(TokenSecrets.sha256("first"))).isPresent();
            write("version " + read, Instant.MAX);
            tokens.reload();
        }
        assertThat(tokens.find(TokenSecrets.sha256("first"))).isEmpty();
        assertThat(tokens.find(TokenSecrets.sha256("version 5"))).isPresent();
    }

    @Test
    void aHalfWrittenFileRevokesNothing() throws IOException {
        Path file = write("first", Instant.MAX);
        TokensFile tokens = new TokensFile(file.toString(), true);
        Files.writeString(file, "tokens:\n");
        for (int i = 0; i < 2; i++) {
            assertThat(catchThrowable(tokens::reload)).hasMessageContaining("write tokens: []");
        }
        write("the first line of several", Instant.MAX);
        tokens.reload();
        assertThat(tokens.find(TokenSecrets.sha256("first"))).isPresent();
    }

    @Test
    void theIssuersTokensAreAcceptedAcrossARotationOfItsKey() throws Exception {
        startWithIssuer(true, "");
        String token = issuer.sign(issuer.claims());
        assertThat(accepted(token).grants()).isEqualTo(ADA.grants());
        assertThat(authenticator.authenticate(token)).as("cached").isDone();

        issuer.rotateTo(new RSAKeyGenerator(2048).keyID("next").generate());
        String next = issuer.sign(issuer.claims());
        assertThat(accepted(next).grants()).isEqualTo(ADA.grants());
        assertThat(refused(issuer.sign(issuer.claims().audience("other"))))
                .hasMessageContaining("aud");
    }

    @Test
    void tokensThatTheIssuerDidNotMeanForThisServerAreRefused() throws Exception {
        startWithIssuer(true, "");
        SignedJWT hmac = new SignedJWT(new JWSHeader(JWSAlgorithm.HS256), issuer.claims().build());
        hmac.sign(new MACSigner(new byte[32]));
        Date past = Date.from(Instant.now().minusSeconds(600));
        Date future = Date.from(Instant.now().plusSeconds(600));
        for (String token :
                List.of(
                        "a.b.c",
                        "..",
                        issuer.sign(issuer.claims().issuer("http://127.0.0.1/other")),
                        issuer.sign(issuer.claims().audience("other")),
                        issuer.sign(issuer.claims().expirationTime(past)),
                        issuer.sign(issuer.claims().expirationTime(null)),
                        issuer.sign(issuer.claims().notBeforeTime(future)),
                        new PlainJWT(issuer.claims().build()).serialize(),
                        hmac.serialize())) {
            assertThat(refused(token).isTemporary()).as(token).isFalse();
        }
        int downloads = issuer.downloads();
        List<String> forged =
                Stream.generate(() -> TestIssuer.sign(issuer.claims(), TestIssuer.newKey()))
                        .limit(20)
                        .toList();
        for (var check : forged.stream().map(authenticator::authenticate).toList()) {
            assertThatThrownBy(check::join)
                    .hasMessageContaining("not signed by a key of the issuer");
        }
        assertThat(issuer.downloads() - downloads).as("they share downloads").isLessThan(10);
    }

    @Test
    void anUnreachableIssuerIsATemporaryFailureOnlyForUnknownKeys() {
        startWithIssuer(true, "");
        issuer.setDown(true);
        String token = issuer.sign(issuer.claims());
        assertThat(refused(token).isTemporary()).isTrue();

        issuer.setDown(false);
        Eventually.until(
                "the issuer is asked again",
                () -> authenticator.authenticate(token).handle((id, e) -> e == null).join());
        issuer.setDown(true);
        int downloads = issuer.downloads();
        assertThat(accepted(issuer.sign(issuer.claims().subject("bob"))).name()).isEqualTo("bob");
        assertThat(issuer.downloads()).isEqualTo(downloads);

        // Senders drop their spans after a 401.
        issuer.rotateTo(TestIssuer.newKey());
        for (int i = 0; i < 5; i++) {
            assertThat(refused(issuer.sign(issuer.claims())).isTemporary()).isTrue();
        }
        clock.advance(Duration.ofHours(7));
        assertThat(refused(token).isTemporary()).as("a key of long ago").isTrue();
    }

    @Test
    void claimsMayBeNestedOrNamedByAUrlAndHaveOtherValues() {
        startWithIssuer(true, "tenants_claim: 'https://a.example/t', roles_claim: realm.roles");
        String token =
                issuer.sign(
                        issuer.claims()
                                .claim("email", "ada@a.example\nforged")
                                .claim("https://a.example/t", "shop, /staff/eu")
                                .claim("realm", Map.of("roles", List.of("offline", "read", 7))));
        assertThat(accepted(token).name()).isEqualTo("ada@a.example?forged");
        assertThat(accepted(token).grants()).isEqualTo(ADA.grants());
        assertThat(accepted(issuer.sign(issuer.claims())).grants())
                .containsExactly(new Identity.Grant(Set.of(), Set.of()));
    }

    @Test
    void anIssuerWithAPrivateAuthorityNeedsItsFile() throws Exception {
        TestCertificates.Pair pair = TestCertificates.make(folder, "issuer", "ip:127.0.0.1");
        JWK key = TestIssuer.newKey();
        try (Server keys =
                Server.builder()
                        .https(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
                        .tls(TlsKeyPair.of(pair.key().toFile(), pair.certificate().toFile()))
                        .service(
                                "/keys",
                                (_, _) -> HttpResponse.ofJson(new JWKSet(key).toJSONObject()))
                        .build()) {
            keys.start().join();
            String url = "jwks_url: 'https://127.0.0.1:" + keys.activeLocalPort() + "/keys'";
            String token = TestIssuer.sign(issuer.claims(), key);
            startWithIssuer(true, url);
            assertThat(refused(token).isTemporary()).isTrue();
            authenticator.close();

            startWithIssuer(true, url + ", ca_file: '" + pair.certificate() + "'");
            assertThat(accepted(token).name()).isEqualTo("ada");
        }
    }

    @Test
    void withoutMultitenancyATokenNeedsNoTenantsClaim() {
        startWithIssuer(false, "jwks_url: '" + issuer.url() + "/keys'");
        assertThat(accepted(issuer.sign(issuer.claims().claim("tenants", null))).tenants())
                .containsExactly(TenantId.SINGLE_TENANT);
    }

    @Test
    void theFirstInternalTokenIsSentAndAllAreAccepted() throws IOException {
        Path file =
                Files.writeString(
                        folder.resolve("secret"), "0123456789abcdef\r\nfedcba9876543210\n\n");
        InternalToken token = InternalToken.of(config("{internal_token_file: '" + file + "'}"));
        assertThat(token.secret()).contains("0123456789abcdef");
        assertThat(token.accepts("fedcba9876543210")).isTrue();
        assertThat(token.accepts("")).isFalse();
        assertThatThrownBy(() -> InternalToken.of(config("{internal_token: hunter2}")))
                .hasMessageContaining("at least 16")
                .hasMessageNotContaining("hunter2");
    }

    /** Taken for no secret, it would admit every call between components. */
    @Test
    void anEmptyInternalTokenFileIsRefused() throws IOException {
        Path file = Files.writeString(folder.resolve("secret"), "\n");

        assertThatThrownBy(() -> InternalToken.of(config("{internal_token_file: '" + file + "'}")))
                .hasMessageContaining("expected a secret");
    }

    @Test
    void theInternalTokenIsOptionalAndHasOneSource() throws IOException {
        assertThat(InternalToken.of(config("{tokens_file: tokens.yaml}")).secret()).isEmpty();
        assertThatThrownBy(() ->
                        InternalToken.of(config("{internal_token: a, internal_token_file: b}")))
                .hasMessageContaining("not both");
    }

    @Test
    void aJwtIsAnInvalidTokenWithoutAnIssuer() throws IOException {
        startWithFile(write("first", Instant.MAX));

        assertThat(refused("a.b.c")).hasMessage("invalid token");
    }
}
