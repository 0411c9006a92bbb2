package io.tempo.core.ingest.kafka;

import io.tempo.core.config.IngestConfig;

import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.TopicPartitionInfo;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.errors.LeaderNotAvailableException;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * The topic of the span log, as the brokers describe it.
 *
 * @param id which tells it from a topic of the same name before or after it; zero from brokers that
 *     have no ids
 * @param partitions how many it has
 * @param replicas the lowest replication factor of its partitions
 */
public record SpanLogTopic(Uuid id, int partitions, int replicas) {

    /** A topic with more was probably made by Tempo, which creates 1,000 and uses a few. */
    static final int MAX_WITHOUT_SPARES = 256;

    private static final int MIN_USED = 12;

    /**
     * Asks the brokers for the topic, and creates it if there is none and the configuration allows
     * to; see {@link TopicCreation}. Processes that do this at the same time end up with one topic.
     *
     * @throws ExecutionException what the brokers, or the way to them, failed with
     * @throws TimeoutException if the brokers do not answer in time
     */
    public static SpanLogTopic ensure(Admin admin, IngestConfig.Kafka kafka)
            throws ExecutionException, TimeoutException, InterruptedException {
        try {
            return find(admin, kafka);
        } catch (ExecutionException e) {
            if (!(e.getCause() instanceof UnknownTopicOrPartitionException)
                    || !kafka.autoCreateTopicEnabled()) {
                throw e;
            }
        }
        new TopicCreation(admin, kafka).run();
        return find(admin, kafka);
    }

    /**
     * Whether two ids prove that a topic was recreated. Zero and null mean unknown: brokers can
     * begin to report the id of an existing topic after an upgrade.
     */
    public static boolean differ(Uuid a, Uuid b) {
        return isKnown(a) && isKnown(b) && !a.equals(b);
    }

    /** An ID as text; empty if it is unknown. */
    public static Optional<String> text(Uuid id) {
        return isKnown(id) ? Optional.of(id.toString()) : Optional.empty();
    }

    static boolean isKnown(Uuid id) {
        return id != null && !id.equals(Uuid.ZERO_UUID);
    }

    /** Asks the brokers for the topic; see {@link #ensure(Admin, IngestConfig.Kafka)}. */
    public static SpanLogTopic find(Admin admin, IngestConfig.Kafka kafka)
            throws ExecutionException, TimeoutException, InterruptedException {
        TopicDescription description = describe(admin, kafka);
        int replicas =
                description.partitions().stream().mapToInt(p -> p.replicas().size()).min().orElse(0);
        return new SpanLogTopic(description.topicId(), description.partitions().size(), replicas);
    }

    private static TopicDescription describe(Admin admin, IngestConfig.Kafka kafka)
            throws ExecutionException, TimeoutException, InterruptedException {
        return get(admin.describeTopics(List.of(kafka.topic())).allTopicNames(), kafka)
                .get(kafka.topic());
    }

    /**
     * Waits until the leaders of the partitions answer. A topic that was just made is known before
     * its leaders take records. Partitions that have lost all their brokers have no leader, and are
     * not waited for.
     *
     * @return the number of partitions up to the last that has had records
     * @throws ExecutionException also if there is no leader at all
     */
    static int awaitLeaders(Admin admin, IngestConfig.Kafka kafka)
            throws ExecutionException, TimeoutException, InterruptedException {
        Map<TopicPartition, OffsetSpec> led = new HashMap<>();
        for (TopicPartitionInfo partition : describe(admin, kafka).partitions()) {
            if (partition.leader() != null && !partition.leader().isEmpty()) {
                led.put(
                        new TopicPartition(kafka.topic(), partition.partition()),
                        OffsetSpec.latest());
            }
        }
        if (led.isEmpty()) {
            throw new ExecutionException(
                    new LeaderNotAvailableException("no partition has a leader"));
        }
        return get(admin.listOffsets(led).all(), kafka).entrySet().stream()
                .filter(end -> end.getValue().offset() > 0)
                .mapToInt(end -> end.getKey().partition() + 1)
                .max()
                .orElse(0);
    }

    /**
     * How many partitions, from the first on, distributors write to. Each gives blocks of its own,
     * so spare ones are left empty.
     *
     * @param withRecords the number of partitions up to the last that has had records
     */
    public static int used(IngestConfig.Kafka kafka, int partitions, int withRecords) {
        if (kafka.writePartitions() > 0) {
            return Math.min(kafka.writePartitions(), partitions);
        }
        return partitions > MAX_WITHOUT_SPARES ? Math.max(MIN_USED, withRecords) : partitions;
    }

    /** What a question about the topic failed with, in a few words. */
    static String describe(Throwable cause) {
        if (cause instanceof UnknownTopicOrPartitionException) {
            return "the topic does not exist";
        }
        return cause.getMessage() == null ? cause.getClass().getSimpleName() : cause.getMessage();
    }

    static <T> T get(KafkaFuture<T> answer, IngestConfig.Kafka kafka)
            throws ExecutionException, TimeoutException, InterruptedException {
        return answer.get(AdminSession.answerTime(kafka).toMillis(), TimeUnit.MILLISECONDS);
    }
}
