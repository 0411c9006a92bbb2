package io.tempo.core.ingest.kafka;

import io.tempo.core.config.IngestConfig;

import io.tempo.core.ingest.kafka.client.KafkaClientSettings;
import io.tempo.core.ingest.kafka.client.KafkaClients;
import org.apache.kafka.clients.admin.Admin;

import java.time.Duration;
import java.util.Map;

/** A client for a few questions. Closing it does not wait for what nobody answers. */
final class AdminSession implements AutoCloseable {

    private final Admin admin;

    AdminSession(KafkaClients clients, IngestConfig.Kafka kafka) {
        this(clients, KafkaClientSettings.admin(kafka, answerTime(kafka)));
    }

    AdminSession(KafkaClients clients, Map<String, Object> settings) {
        admin = clients.admin(settings);
    }

    /** How long an answer is waited for. */
    static Duration answerTime(IngestConfig.Kafka kafka) {
        return Duration.ofMillis(KafkaClientSettings.atLeast(kafka.writeTimeout(), 1_000));
    }

    Admin admin() {
        return admin;
    }

    @Override
    public void close() {
        admin.close(Duration.ZERO);
    }

    /** As {@link KafkaClients#explainTimeout}. */
    static String explainTimeout(KafkaClients clients, IngestConfig.Kafka kafka) {
        return clients.explainTimeout(KafkaClientSettings.admin(kafka, answerTime(kafka)));
    }
}
