package io.tempo.blockbuilder;


import io.tempo.core.ingest.kafka.SpanLogAssignor;
import io.tempo.core.ingest.kafka.client.KafkaClientSettings;
import org.apache.kafka.clients.CommonClientConfigs;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.common.serialization.ByteArraySerializer;

import java.util.Map;

/** How the block-builder's clients of Kafka are set up. */
final class ClientSettings {

    /** Records that are in memory beside the section's columns; each may have 16 MB. */
    private static final int RECORDS_PER_POLL = 8;

    /** Compressed bytes that are fetched ahead. */
    private static final int FETCH_BYTES = 8 << 20;

    /**
     * What a fetch at the end of a partition waits for more. Until it has been answered the same
     * broker is asked for no other partition.
     */
    private static final int FETCH_WAIT_MILLIS = 10;

    static final int ANSWER_MILLIS = 20_000;

    /** More than writing the blocks of a section may take. */
    private static final int POLL_INTERVAL_MILLIS = 15 * 60_000;

    private ClientSettings() {}

    /**
     * Of the client that reads records and commits offsets, and is a member of the group where that
     * has members.
     */
    static Map<String, Object> consumer(BlockBuilderSettings settings) {
        Map<String, Object> map = KafkaClientSettings.reader(settings.kafka(), settings.group());
        map.putIfAbsent(
                CommonClientConfigs.CLIENT_ID_CONFIG,
                "tempo-block-builder;" + settings.instanceId());
        map.put(ConsumerConfig.MAX_POLL_RECORDS_CONFIG, RECORDS_PER_POLL);
        map.put(ConsumerConfig.MAX_PARTITION_FETCH_BYTES_CONFIG, FETCH_BYTES);
        map.put(ConsumerConfig.FETCH_MAX_BYTES_CONFIG, FETCH_BYTES);
        map.put(ConsumerConfig.FETCH_MAX_WAIT_MS_CONFIG, FETCH_WAIT_MILLIS);
        if (settings.partitions().isEmpty()) {
            SpanLogAssignor.join(map, settings.kafka(), settings.instanceId());
            map.put(ConsumerConfig.MAX_POLL_INTERVAL_MS_CONFIG, POLL_INTERVAL_MILLIS);
            // A rebalance can take that long, and the client warns of a shorter idle time.
            map.put(ConsumerConfig.CONNECTIONS_MAX_IDLE_MS_CONFIG, (long) POLL_INTERVAL_MILLIS);
        }
        map.put(ConsumerConfig.DEFAULT_API_TIMEOUT_MS_CONFIG, ANSWER_MILLIS);
        return map;
    }

    /** Of the client that writes ticks. */
    static Map<String, Object> producer(BlockBuilderSettings settings) {
        Map<String, Object> map = KafkaClientSettings.of(settings.kafka());
        map.put(ProducerConfig.KEY_SERIALIZER_CLASS_CONFIG, ByteArraySerializer.class);
        map.put(ProducerConfig.VALUE_SERIALIZER_CLASS_CONFIG, ByteArraySerializer.class);
        map.put(ProducerConfig.ACKS_CONFIG, "all");
        map.put(ProducerConfig.LINGER_MS_CONFIG, 0);
        map.put(ProducerConfig.MAX_BLOCK_MS_CONFIG, ANSWER_MILLIS);
        map.put(ProducerConfig.REQUEST_TIMEOUT_MS_CONFIG, ANSWER_MILLIS / 2);
        map.put(ProducerConfig.DELIVERY_TIMEOUT_MS_CONFIG, ANSWER_MILLIS);
        map.put(ProducerConfig.BUFFER_MEMORY_CONFIG, 1L << 20);
        return map;
    }
}
