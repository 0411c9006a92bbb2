package io.tempo.livestore.kafka;

import io.tempo.core.config.Config;
import io.tempo.core.config.IngestConfig;
import io.tempo.core.config.LiveStoreConfig;
import io.tempo.core.ingest.kafka.BlocksKnown;
import io.tempo.core.ingest.kafka.ConsumerGroups;
import io.tempo.core.ingest.kafka.LiveStoreMember;
import io.tempo.core.ingest.kafka.SectionSize;

import io.tempo.core.ingest.kafka.SpanLogAssignor;
import io.tempo.core.ingest.kafka.client.KafkaClientSettings;
import org.apache.kafka.clients.CommonClientConfigs;
import org.apache.kafka.clients.consumer.ConsumerConfig;

import java.time.Duration;
import java.util.Map;

/**
 * What a live-store over Kafka is told.
 *
 * @param member who it is, as others see it
 * @param group whose members share out the partitions: those of one zone
 * @param size of sections
 * @param keep how long records are kept, at least
 * @param afterBlocks how long they are kept after they have become blocks, at least, so that no
 *     query misses them that does not know the blocks yet
 * @param commitInterval between commits; zero for one each time something was read
 * @param leaveOnClose whether others take over its partitions at once when it stops, or only if it
 *     does not come back in time
 * @param sessionTimeout after which others take over its partitions if nothing is heard of it
 * @param askInterval how often Kafka is asked for the end of the log
 */
record KafkaLiveStoreSettings(
        IngestConfig.Kafka kafka,
        LiveStoreMember member,
        String group,
        SectionSize size,
        Duration keep,
        Duration afterBlocks,
        Duration commitInterval,
        Duration readinessTargetLag,
        Duration readinessMaxWait,
        boolean leaveOnClose,
        Duration sessionTimeout,
        Duration askInterval) {

    private static final Duration ASK_INTERVAL = Duration.ofSeconds(1);

    private static final int FETCH_BYTES = 50 << 20;

    /** A poll decompresses its records before any limit sees them, and each can have megabytes. */
    private static final int RECORDS_PER_POLL = 16;

    /**
     * A broker collects records until it has this many bytes, or for {@link #FETCH_WAIT_MILLIS}.
     * Otherwise each batch of each distributor costs a fetch, which is dearer than its records.
     */
    private static final int LEAST_FETCH_BYTES = 256 << 10;

    private static final int FETCH_WAIT_MILLIS = 100;

    /**
     * What the client keeps in memory of all partitions, compressed: of those that are paused it
     * keeps what it has fetched, and goes on fetching others.
     */
    private static final int FETCHED_BYTES = 64 << 20;

    private static final int MOST_FETCHED_OF_ONE = 8 << 20;
    private static final int LEAST_FETCHED_OF_ONE = 64 << 10;

    /** While the client that reads waits for an answer about one partition, it reads no other. */
    private static final int READER_ANSWER_MILLIS = 5_000;

    static KafkaLiveStoreSettings of(Config config, String advertisedAddress) {
        LiveStoreConfig live = config.liveStore();
        IngestConfig.Kafka kafka = config.ingest().kafka();
        String instance = live.ring().instanceId();
        return new KafkaLiveStoreSettings(
                kafka,
                new LiveStoreMember(instance, live.ring().instanceZone(), advertisedAddress),
                ConsumerGroups.liveStores(kafka, instance),
                SectionSize.of(config.blockBuilder()),
                live.completeBlockTimeout(),
                BlocksKnown.untilKnown(config),
                live.commitInterval(),
                live.readinessTargetLag(),
                live.readinessMaxWait(),
                live.removeOwnerOnShutdown(),
                live.sessionTimeout(),
                ASK_INTERVAL);
    }

    /**
     * How long ago records may have been written that are read when a partition comes: those that
     * are kept, and those of sections that have become blocks so lately that some query does not
     * know them.
     */
    Duration window() {
        Duration lately = afterBlocks.plus(size.cycle());
        return keep.compareTo(lately) > 0 ? keep : lately;
    }

    /**
     * Of the client that reads the log as a member of the group.
     *
     * @param partitions how many the topic has
     */
    Map<String, Object> consumer(int partitions) {
        Map<String, Object> map = KafkaClientSettings.reader(kafka, group);
        map.put(CommonClientConfigs.CLIENT_ID_CONFIG, member.clientId(kafka.clientId()));
        SpanLogAssignor.join(map, kafka, member.instance());
        int session = Math.toIntExact(sessionTimeout.toMillis());
        map.put(ConsumerConfig.SESSION_TIMEOUT_MS_CONFIG, session);
        map.put(ConsumerConfig.HEARTBEAT_INTERVAL_MS_CONFIG, Math.min(3_000, session / 3));
        int ofOne = Math.clamp(FETCHED_BYTES / partitions, LEAST_FETCHED_OF_ONE, MOST_FETCHED_OF_ONE);
        // One partition may be the only one in use, and its backlog must end the broker's wait.
        map.put(ConsumerConfig.FETCH_MIN_BYTES_CONFIG, Math.min(LEAST_FETCH_BYTES, ofOne));
        map.put(ConsumerConfig.FETCH_MAX_WAIT_MS_CONFIG, FETCH_WAIT_MILLIS);
        map.put(ConsumerConfig.FETCH_MAX_BYTES_CONFIG, FETCH_BYTES);
        map.put(ConsumerConfig.MAX_PARTITION_FETCH_BYTES_CONFIG, ofOne);
        map.put(ConsumerConfig.MAX_POLL_RECORDS_CONFIG, RECORDS_PER_POLL);
        map.put(ConsumerConfig.DEFAULT_API_TIMEOUT_MS_CONFIG, READER_ANSWER_MILLIS);
        return map;
    }
}
