package io.tempo.benchmarks;

import com.linecorp.armeria.common.HttpMethod;
import com.linecorp.armeria.common.HttpRequest;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.common.RequestHeaders;
import com.linecorp.armeria.server.HttpService;
import com.linecorp.armeria.server.Server;
import com.linecorp.armeria.server.ServiceRequestContext;
import com.nimbusds.jose.JWSAlgorithm;
import com.nimbusds.jose.JWSHeader;
import com.nimbusds.jose.crypto.RSASSASigner;
import com.nimbusds.jose.jwk.JWKSet;
import com.nimbusds.jose.jwk.RSAKey;
import com.nimbusds.jose.jwk.gen.RSAKeyGenerator;
import com.nimbusds.jwt.JWTClaimsSet;
import com.nimbusds.jwt.SignedJWT;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tempo.core.auth.Authenticator;
import io.tempo.core.auth.InternalToken;
import io.tempo.core.auth.TokenSecrets;
import io.tempo.core.config.AuthConfig;
import io.tempo.core.config.loader.ConfigLoader;
import io.tempo.core.server.Access;
import io.tempo.core.server.Gate;

import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.BenchmarkMode;
import org.openjdk.jmh.annotations.Fork;
import org.openjdk.jmh.annotations.Measurement;
import org.openjdk.jmh.annotations.Mode;
import org.openjdk.jmh.annotations.OutputTimeUnit;
import org.openjdk.jmh.annotations.Param;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.State;
import org.openjdk.jmh.annotations.TearDown;
import org.openjdk.jmh.annotations.Warmup;

import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/**
 * The cost of admitting one request with spans: without tokens, with one of 1,000 tokens of a file,
 * and with a JSON Web Token. The cost does not depend on the size of the request.
 */
@State(Scope.Benchmark)
@BenchmarkMode(Mode.AverageTime)
@OutputTimeUnit(TimeUnit.MICROSECONDS)
@Fork(value = 1, jvmArgs = "--sun-misc-unsafe-memory-access=allow")
@Warmup(iterations = 3, time = 2)
@Measurement(iterations = 5, time = 1)
public class GateBenchmark {

    private static final int TOKENS = 1000;
    private static final HttpResponse ADMITTED = HttpResponse.of(HttpStatus.OK);

    @Param({"none", "file", "jwt"})
    public String token;

    private Server issuer;
    private Path file;
    private Authenticator tokens;
    private HttpService route;
    private ServiceRequestContext ctx;

    @Setup
    public void prepare() throws Exception {
        RSAKey key = new RSAKeyGenerator(2048).generate();
        issuer =
                Server.builder()
                        .http(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
                        .service("/", (c, r) -> HttpResponse.ofJson(new JWKSet(key).toJSONObject()))
                        .build();
        issuer.start().join();
        StringBuilder list = new StringBuilder("tokens:\n");
        String listed = "";
        for (int i = 0; i < TOKENS; i++) {
            listed = TokenSecrets.generate();
            list.append(
                    "- {name: a, sha256: '%s', tenants: [shop], roles: [write]}\n"
                            .formatted(TokenSecrets.sha256(listed)));
        }
        file = Files.writeString(Files.createTempFile("tokens", ".yaml"), list);
        String yaml =
                "auth: {tokens_file: '%s', oidc: {issuer: a, audience: b, jwks_url: 'http://127.0.0.1:%d/'}}"
                        .formatted(file, issuer.activeLocalPort());
        AuthConfig auth = ConfigLoader.loadYaml("benchmark", yaml).config().auth().orElseThrow();
        tokens = Authenticator.start(auth, true, Clock.systemUTC(), new SimpleMeterRegistry());
        String secret = token.equals("jwt") ? jwt(key) : listed;
        tokens.authenticate(secret).join();
        Optional<Authenticator> required =
                token.equals("none") ? Optional.empty() : Optional.of(tokens);
        Gate gate =
                new Gate(
                        new Gate.Rules(true, List.of(), required, InternalToken.NONE, false),
                        new SimpleMeterRegistry());
        route = Access.WRITE.apply((c, r) -> ADMITTED).decorate(gate);
        ctx =
                ServiceRequestContext.of(
                        HttpRequest.of(
                                RequestHeaders.builder(HttpMethod.POST, "/v1/traces")
                                        .add("authorization", "Bearer " + secret)
                                        .add("x-scope-orgid", "shop")
                                        .build()));
        if (!admit().equals(ADMITTED)) {
            throw new IllegalStateException("the request was refused");
        }
    }

    private static String jwt(RSAKey key) throws Exception {
        Map<String, Object> claims =
                Map.of(
                        "iss", "a",
                        "aud", "b",
                        "exp", Instant.now().plusSeconds(3600).getEpochSecond(),
                        "tenants", "shop",
                        "roles", "write");
        SignedJWT jwt =
                new SignedJWT(new JWSHeader(JWSAlgorithm.RS256), JWTClaimsSet.parse(claims));
        jwt.sign(new RSASSASigner(key));
        return jwt.serialize();
    }

    @TearDown
    public void stop() throws Exception {
        tokens.close();
        issuer.stop().join();
        Files.delete(file);
    }

    /** Checks the origin, the token, its role and the tenant. */
    @Benchmark
    public HttpResponse admit() throws Exception {
        return route.serve(ctx, ctx.request());
    }
}
