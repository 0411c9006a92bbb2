package io.tempo.metricsgen.kafka;

import io.tempo.core.config.Config;
import io.tempo.core.config.IngestConfig;
import io.tempo.core.config.MetricsGeneratorConfig;
import io.tempo.core.ingest.kafka.ConsumerGroups;
import io.tempo.core.ingest.kafka.SpanLogAssignor;
import io.tempo.core.ingest.kafka.client.KafkaClientSettings;

import org.apache.kafka.clients.CommonClientConfigs;
import org.apache.kafka.clients.consumer.ConsumerConfig;

import java.time.Duration;
import java.util.Map;

/**
 * The settings of the Kafka consumer with which a metrics-generator reads spans.
 *
 * @param instance the instance's name in the consumer group
 * @param group the consumer group
 * @param otlp whether record values are OTLP instead of Tempo's format
 * @param leaveOnClose whether its partitions are reassigned as soon as it stops, or only after the
 *     session timeout
 * @param sessionTimeout how long it may be silent before its partitions are reassigned
 */
record GeneratorConsumerSettings(
        IngestConfig.Kafka kafka,
        String instance,
        String group,
        boolean otlp,
        boolean leaveOnClose,
        Duration sessionTimeout) {

    /**
     * The session timeout. It is shorter than the ingestion slack, so that the next owner of a
     * partition misses no spans.
     */
    private static final Duration SESSION_TIMEOUT = Duration.ofSeconds(20);

    private static final int FETCH_BYTES = 16 << 20;
    private static final int FETCH_BYTES_OF_ONE = 4 << 20;
    private static final int ANSWER_MILLIS = 5_000;

    /**
     * @throws IllegalArgumentException naming the invalid configuration key
     */
    static GeneratorConsumerSettings of(Config config) {
        MetricsGeneratorConfig generator = config.metricsGenerator();
        IngestConfig.Kafka kafka = config.ingest().kafka();
        return new GeneratorConsumerSettings(
                kafka,
                generator.instanceId(),
                ConsumerGroups.metricsGenerators(kafka),
                generator.codec().equals("otlp"),
                generator.leaveConsumerGroupOnShutdown(),
                SESSION_TIMEOUT);
    }

    /** The properties of the Kafka consumer. */
    Map<String, Object> consumer() {
        Map<String, Object> map = KafkaClientSettings.reader(kafka, group);
        map.putIfAbsent(
                CommonClientConfigs.CLIENT_ID_CONFIG, "tempo-metrics-generator;" + instance);
        SpanLogAssignor.join(map, kafka, instance);
        int session = Math.toIntExact(sessionTimeout.toMillis());
        map.put(ConsumerConfig.SESSION_TIMEOUT_MS_CONFIG, session);
        map.put(ConsumerConfig.HEARTBEAT_INTERVAL_MS_CONFIG, Math.min(3_000, session / 3));
        map.put(ConsumerConfig.FETCH_MAX_BYTES_CONFIG, FETCH_BYTES);
        map.put(ConsumerConfig.MAX_PARTITION_FETCH_BYTES_CONFIG, FETCH_BYTES_OF_ONE);
        map.put(ConsumerConfig.DEFAULT_API_TIMEOUT_MS_CONFIG, ANSWER_MILLIS);
        return map;
    }
}
