package io.tempo.core.ingest.kafka;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.nimbusds.jwt.JWTClaimsSet;
import com.nimbusds.jwt.PlainJWT;

import io.tempo.core.config.loader.ConfigLoader;
import io.tempo.core.ingest.kafka.client.KafkaClientSettings;
import io.tempo.core.ingest.kafka.client.MskIamLogin;
import io.tempo.core.testing.Eventually;
import io.tempo.core.testing.FullSuite;
import io.tempo.core.testing.SharedBroker;

import org.apache.kafka.clients.admin.Admin;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.ResourceLock;

import software.amazon.msk.auth.iam.IAMLoginModule;

import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.concurrent.FutureTask;

import javax.security.sasl.Sasl;

/** Sign-in with tokens at a real broker, and the message that AWS's brokers would get. */
@ResourceLock(SharedBroker.LOCK)
@FullSuite
class KafkaLoginTest {

    @TempDir private Path folder;

    private static Map<String, Object> settings(String mechanism, String keys) {
        String yaml =
                "ingest: {kafka: {address: '%s', sasl_mechanism: %s, %s}}"
                        .formatted(SharedBroker.get().saslAddress(), mechanism, keys);
        return KafkaClientSettings.admin(
                ConfigLoader.fromYaml(yaml).ingest().kafka(), Duration.ofSeconds(60));
    }

    private static Admin withToken(String keys) {
        return Admin.create(settings("OAUTHBEARER", "sasl_oauthbearer_" + keys));
    }

    private static String token(long secondsLeft) {
        long end = Instant.now().getEpochSecond() + secondsLeft;
        return new PlainJWT(new JWTClaimsSet.Builder().subject("a").claim("exp", end).build())
                .serialize();
    }

    private static String json(long secondsLeft) {
        return "{\"Token\": \"%s\", \"Extensions\": {\"pool\": \"a\"}}"
                .formatted(token(secondsLeft));
    }

    private static String signIn(Admin admin) {
        return admin.describeCluster()
                .nodes()
                .toCompletionStage()
                .handle((_, failure) -> failure == null ? "signed in" : failure.getMessage())
                .toCompletableFuture()
                .join();
    }

    @Test
    void aConfiguredTokenSignsIn() {
        try (Admin admin = withToken("token: " + token(3_600))) {
            assertThat(signIn(admin)).isEqualTo("signed in");
        }
    }

    @Test
    void aFileIsReadAtEachSignIn() throws Exception {
        Path file = Files.writeString(folder.resolve("token"), "a-secret");
        try (Admin admin = withToken("file_path: " + file)) {
            assertThat(signIn(admin))
                    .contains(file + ": expected a JSON object with the field token")
                    .doesNotContain("a-secret");
            Files.writeString(file, json(-60));
            Eventually.until("it has expired", () -> signIn(admin).contains("invalid_token"));
            Files.writeString(file, json(3_600));
            Eventually.until("the new one counts", () -> signIn(admin).equals("signed in"));
        }
    }

    @Test
    void aSocketIsAskedForTheToken() throws Exception {
        Path socket = folder.resolve("s");
        try (ServerSocketChannel server = ServerSocketChannel.open(StandardProtocolFamily.UNIX)) {
            server.bind(UnixDomainSocketAddress.of(socket));
            Thread.startVirtualThread(
                    new FutureTask<>(() -> {
                        while (true) {
                            try (SocketChannel client = server.accept()) {
                                client.read(ByteBuffer.allocate(1_000));
                                client.write(UTF_8.encode("HTTP/1.1 200 OK\r\n\r\n" + json(3_600)));
                            }
                        }
                    }));
            try (Admin admin = withToken("http_socket_path: " + socket)) {
                assertThat(signIn(admin)).isEqualTo("signed in");
            }
        }
    }

    @Test
    void awsKeysSignTheRequest() throws Exception {
        Map<String, Object> settings =
                settings(
                        "AWS_MSK_IAM",
                        "sasl_msk_iam_access_key: KEY, sasl_msk_iam_secret_key: hidden,"
                                + " sasl_msk_iam_session_token: SESSION");
        MskIamLogin login = new MskIamLogin();
        login.configure(settings, "AWS_MSK_IAM", List.of());
        Class.forName(IAMLoginModule.class.getName());
        // Nothing connects to this name. It tells the region, so the library asks nobody for that.
        String broker = "b-1.kafka.eu-west-1.invalid";
        byte[] message =
                Sasl.createSaslClient(
                                new String[] {"AWS_MSK_IAM"},
                                null,
                                "kafka",
                                broker,
                                settings,
                                login)
                        .evaluateChallenge(new byte[0]);
        assertThat(new String(message, UTF_8))
                .containsPattern("KEY/\\d{8}/eu-west-1/kafka-cluster")
                .contains("x-amz-signature", "SESSION")
                .doesNotContain("hidden");
        assertThatThrownBy(() -> settings("AWS_MSK_IAM", "sasl_msk_iam_access_key: KEY"))
                .hasMessageContaining("with sasl_msk_iam_secret_key");
    }
}
