package io.tempo.core.ingest.kafka.client;

import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;

import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;

/**
 * A copy of a consumer's partitions, positions and pauses, from which its successor continues.
 * Kafka's consumer itself does not reveal the leader epochs of its positions. Not thread-safe.
 */
final class ConsumerState {

    /** Moves a consumer to a position. */
    interface Seek {
        void apply(Consumer<?, ?> consumer, TopicPartition partition);
    }

    private final Set<TopicPartition> assigned = new HashSet<>();
    private final Set<TopicPartition> paused = new HashSet<>();

    /** Lacks the partitions that are still at the group's committed offset. */
    private final Map<TopicPartition, Seek> positions = new HashMap<>();

    Set<TopicPartition> assigned() {
        return new HashSet<>(assigned);
    }

    Set<TopicPartition> paused() {
        return new HashSet<>(paused);
    }

    void add(Collection<TopicPartition> partitions) {
        assigned.addAll(partitions);
    }

    void remove(Collection<TopicPartition> partitions) {
        partitions.forEach(partition -> {
            assigned.remove(partition);
            paused.remove(partition);
            positions.remove(partition);
        });
    }

    /** Replaces the assignment. Partitions that stay keep their state. */
    void assign(Collection<TopicPartition> partitions) {
        remove(assigned.stream().filter(partition -> !partitions.contains(partition)).toList());
        add(partitions);
    }

    void pause(Collection<TopicPartition> partitions) {
        paused.addAll(partitions);
    }

    void resume(Collection<TopicPartition> partitions) {
        partitions.forEach(paused::remove);
    }

    void seek(TopicPartition partition, OffsetAndMetadata offset) {
        positions.put(partition, (consumer, name) -> consumer.seek(name, offset));
    }

    /** Records a seek. As in Kafka's API, an empty collection means all partitions. */
    void seek(Collection<TopicPartition> partitions, Seek seek) {
        (partitions.isEmpty() ? assigned : partitions).forEach(name -> positions.put(name, seek));
    }

    /** Applies this state to a consumer that has these partitions. */
    void restore(Consumer<?, ?> consumer) {
        consumer.pause(paused);
        positions.forEach((partition, seek) -> seek.apply(consumer, partition));
    }
}
