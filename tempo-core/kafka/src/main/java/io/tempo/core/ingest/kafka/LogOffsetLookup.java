package io.tempo.core.ingest.kafka;

import com.google.common.collect.Maps;

import io.tempo.core.config.IngestConfig;
import io.tempo.core.ingest.kafka.client.KafkaClients;

import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.OffsetAndTimestamp;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.TimeoutException;

import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;

/**
 * Looks up offsets of the span log: its start, its end, and by timestamp. Methods block, and throw
 * the exceptions of Kafka's consumer. Used by the consumer's thread.
 */
public final class LogOffsetLookup {

    private static final Duration POLL = Duration.ofMillis(500);
    private static final Duration ANSWER = Duration.ofSeconds(20);

    private final Consumer<?, ?> consumer;
    private final Supplier<? extends Consumer<?, ?>> others;

    // The offsets that prefetch() has looked up.
    private final Map<TopicPartition, Long> begins = new HashMap<>();
    private final Map<TopicPartition, Long> ends = new HashMap<>();
    private final Map<Long, Map<TopicPartition, OffsetAndTimestamp>> byTime = new HashMap<>();

    /**
     * @param consumer used for the lookups; its positions do not change
     * @param others creates temporary consumers without a group
     */
    public LogOffsetLookup(Consumer<?, ?> consumer, Supplier<? extends Consumer<?, ?>> others) {
        this.consumer = consumer;
        this.others = others;
    }

    static LogOffsetLookup of(
            IngestConfig.Kafka kafka, KafkaClients clients, Consumer<?, ?> consumer) {
        return new LogOffsetLookup(
                consumer,
                () -> {
                    Map<String, Object> settings = UnreadableBatch.probe(kafka);
                    settings.remove(ConsumerConfig.MAX_POLL_RECORDS_CONFIG);
                    return clients.consumer(settings);
                });
    }

    /** A consumer without a group, which the caller must close. */
    Consumer<?, ?> newConsumer() {
        return others.get();
    }

    /**
     * Looks up the start and end offsets of many partitions, and their offsets at some times, with
     * one request for each. The result caches these offsets, so use it only briefly. Lookups that
     * time out are repeated later for each partition, so that one partition's fault does not stop
     * the others.
     */
    public LogOffsetLookup prefetch(Collection<TopicPartition> partitions, List<Long> unixMillis) {
        LogOffsetLookup known = new LogOffsetLookup(consumer, others);
        try {
            known.begins.putAll(consumer.beginningOffsets(partitions));
            // Before the times, or a record that arrives in between would be skipped.
            known.ends.putAll(consumer.endOffsets(partitions));
            for (long time : unixMillis) {
                long wanted = Math.max(0, time);
                known.byTime.put(
                        wanted, consumer.offsetsForTimes(Maps.toMap(partitions, _ -> wanted)));
            }
        } catch (TimeoutException e) {
            return this;
        }
        return known;
    }

    /** The offset of the first record that has not been deleted. */
    public long begin(TopicPartition partition) {
        return (begins.containsKey(partition)
                        ? begins
                        : consumer.beginningOffsets(Set.of(partition)))
                .get(partition);
    }

    /** The offset after the last record. */
    public long end(TopicPartition partition) {
        return (ends.containsKey(partition) ? ends : consumer.endOffsets(Set.of(partition)))
                .get(partition);
    }

    /**
     * The offset of the first record of a time or later: the end of the log if there is none, and
     * its beginning if Kafka cannot tell.
     */
    public long firstSince(TopicPartition partition, long unixMillis) {
        // First, or a record that arrives after the lookup would lie before the end.
        long end = end(partition);
        Found found = find(partition, unixMillis);
        if (found.failed()) {
            return begin(partition);
        }
        return found.record() == null ? end : found.record().offset();
    }

    /** Whether the log has a record of a time or later; true if Kafka cannot tell. */
    public boolean mayHaveRecordSince(TopicPartition partition, long unixMillis) {
        Found found = find(partition, unixMillis);
        return found.failed() || found.record() != null;
    }

    /**
     * The result of a lookup by timestamp.
     *
     * @param record null if there is none
     * @param failed whether the lookup failed
     */
    record Found(OffsetAndTimestamp record, boolean failed) {}

    /**
     * Looks for the first record of a time or later. A broker fails at this if the first batch with
     * such a record is damaged ({@link UnreadableBatch}), and the client retries until it times
     * out. Redpanda before 25.2 does not look into compressed batches, and names the first record
     * of the batch though that may be older; then the batch is read.
     */
    Found find(TopicPartition partition, long unixMillis) {
        long wanted = Math.max(0, unixMillis);
        try {
            OffsetAndTimestamp found =
                    (byTime.containsKey(wanted)
                                    ? byTime.get(wanted)
                                    : consumer.offsetsForTimes(Map.of(partition, wanted)))
                            .get(partition);
            return found == null || found.timestamp() >= wanted
                    ? new Found(found, false)
                    : read(partition, found.offset(), wanted);
        } catch (TimeoutException e) {
            var _ =
                    consumer.endOffsets(
                            Set.of(partition)); // fails as well if the broker does not answer
            return new Found(null, true);
        }
    }

    private Found read(TopicPartition partition, long from, long unixMillis) {
        long end = end(partition);
        long deadline = System.nanoTime() + ANSWER.toNanos();
        try (Consumer<?, ?> reader = others.get()) {
            reader.assign(List.of(partition));
            reader.seek(partition, Math.max(from, begin(partition)));
            while (reader.position(partition) < end) {
                for (ConsumerRecord<?, ?> record : reader.poll(POLL).records(partition)) {
                    if (record.timestamp() >= unixMillis) {
                        return new Found(
                                new OffsetAndTimestamp(
                                        record.offset(), record.timestamp(), record.leaderEpoch()),
                                false);
                    }
                }
                if (System.nanoTime() - deadline > 0) {
                    throw new TimeoutException(
                            "timed out looking for a record with timestamp %d in %s from offset %d"
                                    .formatted(unixMillis, partition, from));
                }
            }
            return new Found(null, false);
        } catch (KafkaException e) {
            if (UnreadableBatch.isOne(e)) {
                return new Found(null, true);
            }
            throw e;
        }
    }
}
