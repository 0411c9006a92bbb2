package io.tempo.core.testing;

import org.testcontainers.containers.GenericContainer;

import java.util.List;
import java.util.Map;

/** A Kafka broker of the project's image, in a container: where Docker runs. */
public final class KafkaContainer implements KafkaServer {

    private static final String IMAGE = "apache/kafka:4.4.0";
    private static final long READY_SECONDS = 120;

    private final int port;
    private final GenericContainer<?> container;

    private KafkaContainer(int port, GenericContainer<?> container) {
        this.port = port;
        this.container = container;
    }

    /** Starts a broker and waits until it is ready. */
    public static KafkaContainer run() {
        int port = FixedPorts.next();
        GenericContainer<?> container = new GenericContainer<>(IMAGE).withEnv(environment(port));
        // The broker tells clients its port, so that has to be the same outside.
        container.setPortBindings(List.of(port + ":" + port));
        MinioServer.start(container);
        KafkaContainer kafka = new KafkaContainer(port, container);
        kafka.awaitReady();
        return kafka;
    }

    private static Map<String, String> environment(int port) {
        return Map.ofEntries(
                Map.entry("KAFKA_NODE_ID", "1"),
                Map.entry("KAFKA_PROCESS_ROLES", "broker,controller"),
                Map.entry("KAFKA_CONTROLLER_QUORUM_VOTERS", "1@localhost:9093"),
                Map.entry("KAFKA_CONTROLLER_LISTENER_NAMES", "CONTROLLER"),
                Map.entry(
                        "KAFKA_LISTENERS",
                        "PLAINTEXT://0.0.0.0:" + port + ",CONTROLLER://localhost:9093"),
                Map.entry("KAFKA_ADVERTISED_LISTENERS", "PLAINTEXT://localhost:" + port),
                Map.entry(
                        "KAFKA_LISTENER_SECURITY_PROTOCOL_MAP",
                        "PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT"),
                Map.entry("KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR", "1"),
                Map.entry("KAFKA_OFFSETS_TOPIC_NUM_PARTITIONS", "1"),
                Map.entry("KAFKA_TRANSACTION_STATE_LOG_REPLICATION_FACTOR", "1"),
                Map.entry("KAFKA_TRANSACTION_STATE_LOG_MIN_ISR", "1"),
                Map.entry("KAFKA_GROUP_INITIAL_REBALANCE_DELAY_MS", "0"),
                Map.entry("KAFKA_GROUP_MIN_SESSION_TIMEOUT_MS", "1000"),
                Map.entry("KAFKA_AUTO_CREATE_TOPICS_ENABLE", "false"));
    }

    @Override
    public String address() {
        return "localhost:" + port;
    }

    @Override
    public void kill() {
        container.getDockerClient().killContainerCmd(container.getContainerId()).exec();
        Eventually.until("the broker is gone", () -> !container.isRunning());
    }

    @Override
    public void start() {
        container.getDockerClient().startContainerCmd(container.getContainerId()).exec();
        awaitReady();
    }

    private void awaitReady() {
        if (!answers(READY_SECONDS, container::isRunning)) {
            throw new AssertionError("the broker does not become ready:\n" + container.getLogs());
        }
    }

    @Override
    public void close() {
        container.stop();
    }
}
