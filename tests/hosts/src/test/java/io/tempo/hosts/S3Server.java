package io.tempo.hosts;

import static org.assertj.core.api.Assertions.assertThat;

import io.tempo.core.testing.S3TestServer;

import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.auth.credentials.StaticCredentialsProvider;
import software.amazon.awssdk.http.apache5.Apache5HttpClient;
import software.amazon.awssdk.http.apache5.ProxyConfiguration;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.S3Object;

import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** S3Proxy on a host, with the bucket and the keys that the compose files use. */
record S3Server(Host host, Tls tls) {

    private static final String BUCKET = "tempo";
    private static final String ACCESS_KEY = "tempo";
    private static final String SECRET_KEY = "tempo-secret";
    private static final int PORT = 9000;
    private static final int TLS_PORT = 9443;

    private static final String SETTINGS =
            """
            s3proxy.authorization=aws-v2-or-v4
            s3proxy.identity=%s
            s3proxy.credential=%s
            s3proxy.endpoint=http://0.0.0.0:%d
            jclouds.provider=transient-nio2
            jclouds.identity=none
            jclouds.credential=none
            """
                    .formatted(ACCESS_KEY, SECRET_KEY, PORT);

    /** Starts the server, and waits until it has the bucket. */
    static S3Server start(Network network, String name, Tls tls) throws IOException {
        Path jars = network.volume("jars-of-" + name);
        String classPath =
                Files.readString(TempoImage.checkout("tests/servers/s3proxy/target/classpath"));
        for (String jar : classPath.strip().split(":", -1)) {
            Files.copy(Path.of(jar), jars.resolve(Path.of(jar).getFileName()));
        }
        List<String> command = new ArrayList<>(List.of("java"));
        command.addAll(Container.SMALL_JVM);
        command.addAll(
                List.of(
                        "-Dlogback.configurationFile=/logging.xml",
                        "-cp",
                        "/s3proxy/*",
                        "org.gaul.s3proxy.Main"));
        command.addAll(List.of("--properties", "/settings"));
        Container container =
                new Container(command)
                        .mount("/s3proxy", jars)
                        .mount("/logging.xml", network.file(S3TestServer.LOGGING))
                        .mount("/settings", network.file(SETTINGS + tls.s3Settings(TLS_PORT)));
        S3Server server = new S3Server(network.start(name, tls.mountIn(container)), tls);
        try (S3Client client = server.client()) {
            server.host.await("it has a bucket", () -> client.createBucket(b -> b.bucket(BUCKET)));
        }
        return server;
    }

    /** The variables by which the files in {@code config/} find the bucket. */
    Map<String, String> environment() {
        return Map.of(
                "S3_ENDPOINT", host.name() + ":" + (tls.isEnabled() ? TLS_PORT : PORT),
                "S3_BUCKET", BUCKET,
                "S3_ACCESS_KEY", ACCESS_KEY,
                "S3_SECRET_KEY", SECRET_KEY,
                "S3_INSECURE", Boolean.toString(!tls.isEnabled()));
    }

    /** Waits until the bucket has a block of the default tenant. */
    void awaitBlock() {
        try (S3Client client = client()) {
            host.await(
                    "it has a block",
                    () ->
                            assertThat(client.listObjectsV2(b -> b.bucket(BUCKET)).contents())
                                    .extracting(S3Object::key)
                                    .anyMatch(key -> key.matches("single-tenant/.*/meta\\.json")));
        }
    }

    private S3Client client() {
        ProxyConfiguration noProxy =
                ProxyConfiguration.builder().useEnvironmentVariableValues(false).build();
        return S3Client.builder()
                .httpClientBuilder(Apache5HttpClient.builder().proxyConfiguration(noProxy))
                .endpointOverride(URI.create("http://" + host.address() + ":" + PORT))
                .region(Region.US_EAST_1)
                .forcePathStyle(true)
                .credentialsProvider(
                        StaticCredentialsProvider.create(
                                AwsBasicCredentials.create(ACCESS_KEY, SECRET_KEY)))
                .build();
    }
}
