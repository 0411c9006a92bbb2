package io.tempo.core.ingest.kafka.client;

import com.google.common.reflect.Reflection;

import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.producer.Producer;

import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.LongSupplier;

/**
 * Creates Kafka clients that recreate themselves when the standard ones would stall: after the wall
 * clock was set back, and when a consumer's fetches are too slow for its request timeout. Requests
 * that are pending during a clock step fail. Consumers keep their partitions and positions.
 * Thread-safe.
 */
public final class SelfRecreatingClients implements KafkaClients {

    private final KafkaClients clients;
    private final ClockRollbackDetector clock;

    /**
     * Wraps a factory of clients.
     *
     * @param wallMillis the clock of these clients, in Unix milliseconds
     */
    public SelfRecreatingClients(KafkaClients clients, LongSupplier wallMillis) {
        this(clients, new ClockRollbackDetector(wallMillis));
    }

    SelfRecreatingClients(KafkaClients clients, ClockRollbackDetector clock) {
        this.clients = clients;
        this.clock = clock;
    }

    @Override
    @SuppressWarnings("unchecked") // the handler delegates to a consumer of bytes
    public Consumer<byte[], byte[]> consumer(Map<String, Object> settings) {
        return Reflection.newProxy(
                Consumer.class, new SelfRecreatingConsumer(clients, settings, clock));
    }

    @Override
    @SuppressWarnings("unchecked") // the handler delegates to a producer of bytes
    public Producer<byte[], byte[]> producer(Map<String, Object> settings) {
        Map<String, Object> copy = new HashMap<>(settings);
        return Reflection.newProxy(
                Producer.class,
                new SelfRecreatingClient<>(
                        () -> clients.producer(copy), old -> old.close(Duration.ZERO), clock));
    }

    @Override
    public Admin admin(Map<String, Object> settings) {
        Map<String, Object> copy = new HashMap<>(settings);
        return Reflection.newProxy(
                Admin.class,
                new SelfRecreatingClient<>(
                        () -> clients.admin(copy), old -> old.close(Duration.ZERO), clock));
    }

    @Override
    public List<String> unreachableBrokers(Map<String, Object> settings) {
        return clients.unreachableBrokers(settings);
    }

    @Override
    public Optional<StaleLeaderCheck> leaderCheck(Map<String, Object> settings) {
        return clients.leaderCheck(settings);
    }
}
