package io.tempo.distributor;

import io.tempo.core.config.KafkaReceiverConfig;
import io.tempo.core.ingest.kafka.client.KafkaClientSettings;
import io.tempo.core.tls.ClientTls;

import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;

import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;

/** Translates the Collector's keys of a Kafka receiver into the settings of Kafka's consumer. */
final class KafkaReceiverSettings {

    /** The longest wait for a connection to a broker, or for its answer. */
    static final Duration BROKER_TIME = Duration.ofSeconds(5);

    private static final int FETCH_BYTES = 16 << 20;

    private KafkaReceiverSettings() {}

    /**
     * The settings of the consumer.
     *
     * @param key the configuration key of the receiver's block
     * @throws IOException or {@link IllegalArgumentException} naming a key whose value cannot be
     *     used
     */
    static Map<String, Object> of(String key, KafkaReceiverConfig config) throws IOException {
        if (config.heartbeatInterval().compareTo(config.sessionTimeout()) >= 0) {
            throw new IOException(key + ".heartbeat_interval must be less than session_timeout");
        }
        Map<String, Object> settings =
                KafkaClientSettings.connection(config.brokers(), config.clientId(), BROKER_TIME);
        KafkaClientSettings.secure(settings, login(key, config.auth()), tls(key, config));
        KafkaClientSettings.setGroup(settings, config.groupId());
        // The consumer would also apply initial_offset when retention has deleted its position.
        settings.put(ConsumerConfig.AUTO_OFFSET_RESET_CONFIG, "none");
        settings.put(ConsumerConfig.ENABLE_AUTO_COMMIT_CONFIG, false);
        settings.put(ConsumerConfig.ALLOW_AUTO_CREATE_TOPICS_CONFIG, false);
        settings.put(ConsumerConfig.FETCH_MAX_BYTES_CONFIG, FETCH_BYTES);
        settings.put(ConsumerConfig.CLIENT_RACK_CONFIG, config.rackId());
        settings.put(
                ConsumerConfig.SESSION_TIMEOUT_MS_CONFIG, (int) config.sessionTimeout().toMillis());
        settings.put(
                ConsumerConfig.HEARTBEAT_INTERVAL_MS_CONFIG,
                (int) config.heartbeatInterval().toMillis());
        settings.put(ConsumerConfig.KEY_DESERIALIZER_CLASS_CONFIG, ByteArrayDeserializer.class);
        settings.put(ConsumerConfig.VALUE_DESERIALIZER_CLASS_CONFIG, ByteArrayDeserializer.class);
        return settings;
    }

    private static Map<String, Object> login(String key, KafkaReceiverConfig.Auth auth) {
        String prefix = key + (auth.sasl().isPresent() ? ".auth.sasl." : ".auth.plain_text.");
        return auth.sasl()
                .or(auth::plainText)
                .map(s ->
                        KafkaClientSettings.sasl(prefix, s.mechanism(), s.username(), s.password()))
                .orElse(Map.of());
    }

    private static Optional<ClientTls> tls(String key, KafkaReceiverConfig config)
            throws IOException {
        String block = key + (config.tls().isPresent() ? ".tls" : ".auth.tls");
        Optional<KafkaReceiverConfig.Tls> tls = config.tls().or(config.auth()::tls);
        return tls.isEmpty() || tls.get().insecure()
                ? Optional.empty()
                : Optional.of(ClientTls.of(block, tls.get()));
    }
}
