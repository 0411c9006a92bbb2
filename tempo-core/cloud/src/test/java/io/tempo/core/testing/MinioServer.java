package io.tempo.core.testing;

import org.junit.jupiter.api.Assumptions;
import org.testcontainers.DockerClientFactory;
import org.testcontainers.containers.ContainerFetchException;
import org.testcontainers.containers.GenericContainer;
import org.testcontainers.containers.wait.strategy.Wait;

import java.time.Duration;

/** Silo, the fork of MinIO that has images, in a container: an S3 server where Docker runs. */
public final class MinioServer implements AutoCloseable {

    private static final int PORT = 9000;

    private final GenericContainer<?> container;

    private MinioServer(GenericContainer<?> container) {
        this.container = container;
    }

    /** With {@code -Ddocker=required}, tests fail where they would be skipped. */
    private static boolean isRequired() {
        return "required".equals(System.getProperty("docker"));
    }

    /** Whether containers can be run here. */
    public static boolean dockerRuns() {
        if (isRequired()) {
            return true;
        }
        try {
            return DockerClientFactory.instance().isDockerAvailable();
        } catch (RuntimeException e) {
            return false; // Testcontainers has a container of its own, whose image is not there
        }
    }

    /** Starts a container; gives the test up if no registry has its image for us now. */
    static void start(GenericContainer<?> container) {
        try {
            container.getDockerImageName(); // fetches it
        } catch (ContainerFetchException e) {
            Assumptions.assumeTrue(isRequired(), e + ": " + e.getCause());
            throw e;
        }
        container.start();
    }

    /** Starts one and waits until it is ready. */
    public static MinioServer run() {
        GenericContainer<?> container =
                new GenericContainer<>("pgsty/silo:RELEASE.2026-11-12T00-00-00Z")
                        .withExposedPorts(PORT)
                        .withEnv("MINIO_ROOT_USER", S3TestServer.ACCESS_KEY)
                        .withEnv("MINIO_ROOT_PASSWORD", S3TestServer.SECRET_KEY)
                        .withCommand("server", "/data")
                        .waitingFor(
                                Wait.forHttp("/minio/health/ready")
                                        .forPort(PORT)
                                        .withStartupTimeout(Duration.ofMinutes(3)));
        start(container);
        return new MinioServer(container);
    }

    /** The server, to make buckets on. */
    public S3TestServer server() {
        return S3TestServer.at(container.getMappedPort(PORT));
    }

    @Override
    public void close() {
        container.stop();
    }
}
