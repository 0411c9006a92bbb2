package io.tempo.distributor;

import static io.tempo.distributor.KafkaReceiverSettings.BROKER_TIME;

import static java.util.stream.Collectors.toSet;

import com.google.common.collect.Maps;

import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.PartitionInfo;
import org.apache.kafka.common.TopicPartition;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;

/**
 * Applies a Kafka receiver's {@code initial_offset: latest}. It is for the topics that exist when
 * the receiver starts, and of which its group has no commit. Their ends are committed for all
 * partitions at once, also for those of other members. Any partition without a commit is therefore
 * new, and is read from its beginning. Not thread-safe.
 */
final class InitialOffsets {

    private static final Logger log = LoggerFactory.getLogger(InitialOffsets.class);

    private final boolean latest;

    /** The topics that may still need a commit; null until the brokers have named them. */
    private Set<String> topics;

    InitialOffsets(String initialOffset) {
        latest = initialOffset.equals("latest");
    }

    /** Whether {@link #found} has been called. */
    boolean knowsTopics() {
        return topics != null;
    }

    /** Notes the receiver's topics that exist now. One that has ever been missing is new. */
    void found(Collection<String> existing) {
        if (topics == null) {
            topics = new HashSet<>(latest ? existing : List.of());
        }
        topics.retainAll(existing);
    }

    /** Commits the ends of the topics that the group has never read. The consumer is a member. */
    void commit(Consumer<?, ?> consumer) {
        for (String topic : List.copyOf(topics)) {
            List<PartitionInfo> all = consumer.partitionsFor(topic, BROKER_TIME);
            // A partition without a leader must not delay the others; it is later read as a new
            // one.
            List<PartitionInfo> led =
                    all.stream().filter(p -> p.leader() != null && !p.leader().isEmpty()).toList();
            if (!led.isEmpty()
                    && consumer.committed(namesOf(all), BROKER_TIME).values().stream()
                            .allMatch(Objects::isNull)) {
                var ends = consumer.endOffsets(namesOf(led), BROKER_TIME);
                consumer.commitSync(
                        Maps.transformValues(ends, OffsetAndMetadata::new), BROKER_TIME);
                log.info(
                        "the consumer group has no committed offsets for topic {}; starting at its"
                                + " end (initial_offset: latest)",
                        topic);
            }
            topics.remove(topic);
        }
    }

    private static Set<TopicPartition> namesOf(List<PartitionInfo> partitions) {
        return partitions.stream()
                .map(one -> new TopicPartition(one.topic(), one.partition()))
                .collect(toSet());
    }
}
