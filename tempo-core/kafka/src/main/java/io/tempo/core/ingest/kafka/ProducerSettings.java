package io.tempo.core.ingest.kafka;

import io.tempo.core.config.IngestConfig;

import io.tempo.core.ingest.kafka.client.KafkaClientSettings;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.common.serialization.ByteArraySerializer;

import java.util.Map;

/** How records of the span log are produced. */
final class ProducerSettings {

    private static final int MIN_BATCH_BYTES = 64 << 10;

    /** Below the limit that brokers have for a batch by default. */
    private static final int MAX_BATCH_BYTES = 1_000_000;

    /** Five in flight and one being filled, with room for a backlog and for more partitions. */
    private static final int BATCHES_PER_PARTITION = 32;

    private ProducerSettings() {}

    /** After what time a record that is not acknowledged counts as not delivered. */
    static long deliveryMillis(IngestConfig.Kafka kafka) {
        return KafkaClientSettings.atLeast(kafka.writeTimeout(), 500);
    }

    /**
     * Settings of the producer.
     *
     * @param bufferBytes what it may hold in memory; at least two of the largest records are
     *     allowed
     */
    static Map<String, Object> of(IngestConfig.Kafka kafka, long bufferBytes) {
        Map<String, Object> settings = KafkaClientSettings.of(kafka);
        settings.put(ProducerConfig.KEY_SERIALIZER_CLASS_CONFIG, ByteArraySerializer.class);
        settings.put(ProducerConfig.VALUE_SERIALIZER_CLASS_CONFIG, ByteArraySerializer.class);
        settings.put(ProducerConfig.ACKS_CONFIG, "all");
        settings.put(ProducerConfig.ENABLE_IDEMPOTENCE_CONFIG, true);
        RecordSizes sizes = RecordSizes.of(kafka);
        settings.put(ProducerConfig.MAX_REQUEST_SIZE_CONFIG, sizes.request());
        // the client takes no record that is larger than its whole buffer
        settings.put(
                ProducerConfig.BUFFER_MEMORY_CONFIG, Math.max(bufferBytes, 2L * sizes.message()));
        settings.put(
                ProducerConfig.MAX_BLOCK_MS_CONFIG,
                KafkaClientSettings.atLeast(kafka.dialTimeout(), 100));
        int delivery = (int) deliveryMillis(kafka);
        settings.put(ProducerConfig.DELIVERY_TIMEOUT_MS_CONFIG, delivery);
        // The client refuses a wait that leaves no time for the request.
        int linger = (int) Math.min(kafka.producerLinger().toMillis(), delivery / 2);
        settings.put(ProducerConfig.LINGER_MS_CONFIG, linger);
        // half of it, so that a broker that hangs leaves time for a try at its successor
        settings.put(ProducerConfig.REQUEST_TIMEOUT_MS_CONFIG, (delivery - linger) / 2);
        // the client's preference: the least CPU for both sides
        String compression = kafka.producerCompression();
        settings.put(
                ProducerConfig.COMPRESSION_TYPE_CONFIG,
                compression.isEmpty() ? "lz4" : compression);
        return settings;
    }

    /**
     * The size of a batch, which the client allocates whole. A partition carries five batches in
     * one round trip, so slow brokers need large ones.
     */
    static int batchBytes(IngestConfig.Kafka kafka, long bufferBytes, int partitions) {
        long share = bufferBytes / BATCHES_PER_PARTITION / partitions;
        return Math.clamp(
                Math.min(share, RecordSizes.of(kafka).record()), MIN_BATCH_BYTES, MAX_BATCH_BYTES);
    }
}
