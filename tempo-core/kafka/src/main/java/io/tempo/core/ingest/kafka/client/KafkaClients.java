package io.tempo.core.ingest.kafka.client;

import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.Producer;

import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The factory of all Kafka clients, which tests replace to simulate a broker. Settings are those of
 * Kafka's own clients. Thread-safe.
 */
public interface KafkaClients {

    /** Clients that connect to brokers. */
    KafkaClients REAL = new SelfRecreatingClients(direct(), System::currentTimeMillis);

    private static KafkaClients direct() {
        return new KafkaClients() {
            @Override
            public Consumer<byte[], byte[]> consumer(Map<String, Object> settings) {
                return new KafkaConsumer<>(settings);
            }

            @Override
            public Producer<byte[], byte[]> producer(Map<String, Object> settings) {
                return new KafkaProducer<>(settings);
            }

            @Override
            public Admin admin(Map<String, Object> settings) {
                return Admin.create(settings);
            }

            @Override
            public List<String> unreachableBrokers(Map<String, Object> settings) {
                return UnreachableBrokers.find(settings);
            }

            @Override
            public Optional<StaleLeaderCheck> leaderCheck(Map<String, Object> settings) {
                return Optional.of(new StaleLeaderCheck(settings));
            }
        };
    }

    Consumer<byte[], byte[]> consumer(Map<String, Object> settings);

    Producer<byte[], byte[]> producer(Map<String, Object> settings);

    Admin admin(Map<String, Object> settings);

    /** A check of leaders, which the caller closes; empty for a log whose leaders are never stale. */
    default Optional<StaleLeaderCheck> leaderCheck(Map<String, Object> settings) {
        return Optional.empty();
    }

    /**
     * The addresses that brokers advertise and that do not answer, as host:port. Blocks for
     * seconds.
     */
    default List<String> unreachableBrokers(Map<String, Object> settings) {
        return List.of();
    }

    /** Finds out why a client with these settings has timed out. Blocks for seconds. */
    default String explainTimeout(Map<String, Object> settings) {
        List<String> advertised = unreachableBrokers(settings);
        return advertised.isEmpty()
                ? "no broker is reachable"
                : "a broker answers, but advertises %s, which is not reachable from here; correct the brokers' advertised.listeners"
                        .formatted(String.join(", ", advertised));
    }
}
