package io.tempo.core.ingest.kafka;

import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRebalanceListener;
import org.apache.kafka.common.TopicPartition;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;

/**
 * The partitions of the span log that this process reads: assigned by its consumer group during
 * polls, or configured. Used by one thread, except for {@link #isKnown}.
 */
final class PartitionAssignment {

    private static final Logger LOG = LoggerFactory.getLogger(PartitionAssignment.class);

    private final Consumer<?, ?> consumer;
    private final String topic;
    private final java.util.function.Consumer<Collection<LogPartition>> beforeRevoked;
    private final java.util.function.Consumer<LogPartition> gone;
    private final Map<Integer, LogPartition> partitions = new TreeMap<>();

    /** Receives the partition events; null before the first assignment. */
    private SpanLogListener listener;

    /** The partitions that are to be read, if no group assigns them. */
    private List<Integer> fixed = List.of();

    private volatile boolean known;

    /**
     * @param beforeRevoked called for revoked partitions, in time to commit
     * @param gone called for each partition that is no longer read, for any reason
     */
    PartitionAssignment(
            Consumer<?, ?> consumer,
            String topic,
            java.util.function.Consumer<Collection<LogPartition>> beforeRevoked,
            java.util.function.Consumer<LogPartition> gone) {
        this.consumer = consumer;
        this.topic = topic;
        this.beforeRevoked = beforeRevoked;
        this.gone = gone;
    }

    void join(SpanLogListener told) {
        listener = told;
        consumer.subscribe(List.of(topic), new Membership());
    }

    /** Changes the assignment to those of the wanted partitions that are below {@code count}. */
    void assign(List<Integer> wanted, int count, SpanLogListener told) {
        listener = told;
        List<Integer> existing = wanted.stream().filter(p -> p < count).toList();
        if (known && existing.equals(fixed)) {
            return;
        }
        if (existing.size() < wanted.size()) {
            LOG.warn(
                    "topic {} has {} partitions, so some of {} do not exist; check the configured"
                            + " partitions",
                    topic,
                    count,
                    wanted);
        }
        fixed = existing;
        List<TopicPartition> names = fixed.stream().map(p -> new TopicPartition(topic, p)).toList();
        drop(consumer.assignment().stream().filter(name -> !names.contains(name)).toList());
        consumer.assign(names);
        begin(names.stream().filter(name -> !partitions.containsKey(name.partition())).toList());
        known = true;
    }

    SpanLogListener listener() {
        return listener;
    }

    /** Whether an assignment has been received, even an empty one. Thread-safe. */
    boolean isKnown() {
        return known;
    }

    /** The current partitions, by number. */
    Collection<LogPartition> partitions() {
        return List.copyOf(partitions.values());
    }

    /** The assigned partitions among these. */
    List<LogPartition> known(Collection<TopicPartition> names) {
        return names.stream()
                .map(name -> partitions.get(name.partition()))
                .filter(Objects::nonNull)
                .toList();
    }

    private final class Membership implements ConsumerRebalanceListener {

        @Override
        public void onPartitionsAssigned(Collection<TopicPartition> assigned) {
            begin(assigned);
            if (!assigned.isEmpty() || !known) {
                LOG.info("partitions assigned: {}", assigned);
            }
            known = true;
        }

        @Override
        public void onPartitionsRevoked(Collection<TopicPartition> revoked) {
            if (!revoked.isEmpty()) {
                LOG.info("partitions revoked: {}", revoked);
                beforeRevoked.accept(known(revoked));
                drop(revoked);
            }
        }

        @Override
        public void onPartitionsLost(Collection<TopicPartition> lost) {
            LOG.warn("partitions lost: {}", lost);
            drop(lost);
        }
    }

    private void begin(Collection<TopicPartition> which) {
        consumer.pause(which);
        for (TopicPartition name : which) {
            // Any position will do: the committed offset is irrelevant, and may be out of range.
            consumer.seek(name, 0);
            LogPartition partition = new LogPartition(name);
            partitions.put(name.partition(), partition);
            listener.assigned(partition);
        }
    }

    private void drop(Collection<TopicPartition> names) {
        for (LogPartition partition : known(names)) {
            partitions.remove(partition.number());
            gone.accept(partition);
            listener.revoked(partition);
            partition.gone();
        }
    }

    void beginAnew(Collection<TopicPartition> which) {
        drop(which);
        begin(which);
    }

    /** Drops all partitions. */
    void end() {
        drop(partitions().stream().map(LogPartition::topicPartition).toList());
    }
}
