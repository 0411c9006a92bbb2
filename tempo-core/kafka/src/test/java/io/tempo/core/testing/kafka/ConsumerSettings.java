package io.tempo.core.testing.kafka;

import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.ConsumerGroupMetadata;
import org.apache.kafka.clients.consumer.ConsumerPartitionAssignor;

import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The parsed settings of a simulated consumer.
 *
 * @param group null if it has none
 * @param instance null if it is no static member
 * @param reset where to begin without an offset: {@code earliest}, {@code latest} or {@code none}
 * @param autoCommitMillis between commits; 0 for none
 * @param answerMillis how long answers are waited for
 */
record ConsumerSettings(
        String clientId,
        String group,
        String instance,
        List<ConsumerPartitionAssignor> assignors,
        String reset,
        long autoCommitMillis,
        long sessionMillis,
        long maxPollMillis,
        long answerMillis,
        int maxPollRecords,
        int maxPartitionBytes) {

    /** No generation of a group. */
    static final int NO_GENERATION = -1;

    /**
     * A consumer's identity in its group.
     *
     * @param memberId "" if it has not joined
     */
    @SuppressWarnings("removal") // there is no other way to make one yet
    ConsumerGroupMetadata metadata(int generation, String memberId) {
        return new ConsumerGroupMetadata(
                group, generation, memberId, Optional.ofNullable(instance));
    }

    /** Reads settings as Kafka's consumer does, with its defaults and checks. */
    static ConsumerSettings of(Map<String, Object> settings) {
        Map<String, Object> all = ConsumerConfig.configDef().parse(settings);
        String group = (String) all.get(ConsumerConfig.GROUP_ID_CONFIG);
        boolean autoCommit =
                group != null && (boolean) all.get(ConsumerConfig.ENABLE_AUTO_COMMIT_CONFIG);
        return new ConsumerSettings(
                (String) all.get(ConsumerConfig.CLIENT_ID_CONFIG),
                group,
                (String) all.get(ConsumerConfig.GROUP_INSTANCE_ID_CONFIG),
                assignors(all, settings),
                (String) all.get(ConsumerConfig.AUTO_OFFSET_RESET_CONFIG),
                autoCommit ? number(all, ConsumerConfig.AUTO_COMMIT_INTERVAL_MS_CONFIG) : 0,
                number(all, ConsumerConfig.SESSION_TIMEOUT_MS_CONFIG),
                number(all, ConsumerConfig.MAX_POLL_INTERVAL_MS_CONFIG),
                number(all, ConsumerConfig.DEFAULT_API_TIMEOUT_MS_CONFIG),
                number(all, ConsumerConfig.MAX_POLL_RECORDS_CONFIG),
                number(all, ConsumerConfig.MAX_PARTITION_FETCH_BYTES_CONFIG));
    }

    @SuppressWarnings("unchecked")
    private static List<ConsumerPartitionAssignor> assignors(
            Map<String, Object> all, Map<String, Object> given) {
        return ConsumerPartitionAssignor.getAssignorInstances(
                (List<String>) all.get(ConsumerConfig.PARTITION_ASSIGNMENT_STRATEGY_CONFIG), given);
    }

    private static int number(Map<String, Object> all, String key) {
        return ((Number) all.get(key)).intValue();
    }
}
