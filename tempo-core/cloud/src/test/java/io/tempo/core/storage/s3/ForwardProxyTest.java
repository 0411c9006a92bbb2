package io.tempo.core.storage.s3;

import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tempo.core.proxy.ForwardProxy;
import io.tempo.core.proxy.HttpProxies;
import io.tempo.core.testing.S3Faults;
import io.tempo.core.testing.S3Faults.Refusal;
import io.tempo.core.testing.S3TestServer;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.Random;

/** S3 behind the proxy of {@code HTTP_PROXY}. */
@Tag("slow")
class ForwardProxyTest {

    private static final Refusal LOGIN_REQUIRED =
            new Refusal(
                    "407 Proxy Authentication Required",
                    "Proxy-Authenticate: Basic realm=\"proxy\"",
                    "");

    private static S3ObjectStore open(int port, S3Faults proxy, String exceptions)
            throws IOException {
        String url = "http://me:pw@127.0.0.1:" + proxy.port();
        return TestBucket.open(
                TestBucket.config(S3TestServer.yaml(port, S3TestServer.shared().newBucket())),
                Duration.ofSeconds(60),
                new SimpleMeterRegistry(),
                new HttpProxies(ForwardProxy.parse("proxy", url, exceptions), Optional.empty()));
    }

    @Test
    void writesAndReadsThroughAProxyWithALogin(@TempDir Path folder) throws IOException {
        byte[] small = {1, 2, 3};
        byte[] large = new byte[TestBucket.PART + 1];
        new Random(1).nextBytes(large);
        try (S3Faults proxy = new S3Faults(S3TestServer.shared().port())) {
            proxy.refuse(request ->
                    request.header("Proxy-Authorization").equals(Optional.of("Basic bWU6cHc="))
                            ? Optional.empty()
                            : Optional.of(LOGIN_REQUIRED));
            try (S3ObjectStore store = open(S3TestServer.shared().port(), proxy, "")) {
                store.put("t/small", small);
                store.put("t/large", Files.write(folder.resolve("large"), large));
                assertThat(store.get("t/small")).isEqualTo(small);
                assertThat(store.get("t/large")).isEqualTo(large);
            }
            assertThat(proxy.count("PUT http://localhost:")).isPositive();
            assertThat(proxy.requests())
                    .noneMatch(request -> request.header("Upgrade").isPresent())
                    .as("a proxy removes its headers, so they must not be signed")
                    .noneMatch(request ->
                            request.header("Authorization")
                                    .orElseThrow()
                                    .matches(".*(connection|proxy).*"));
        }
    }

    @Test
    void reachesTheProxysExceptionsDirectlyAndWithoutItsLogin() throws IOException {
        try (S3Faults proxy = new S3Faults(S3TestServer.shared().port());
                S3Faults server = new S3Faults(S3TestServer.shared().port());
                S3ObjectStore store = open(server.port(), proxy, "localhost")) {
            assertThat(store.list("")).isEmpty();
            assertThat(proxy.requests()).isEmpty();
            assertThat(server.requests())
                    .isNotEmpty()
                    .noneMatch(request -> request.header("Proxy-Authorization").isPresent());
        }
    }
}
