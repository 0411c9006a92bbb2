package io.tempo.core.ingest.kafka;

import io.tempo.core.config.IngestConfig;

import io.tempo.core.ingest.kafka.client.KafkaClientSettings;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.CorruptRecordException;
import org.apache.kafka.common.errors.TimeoutException;

import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * A batch of the span log whose bytes are not those that were written: its checksum is wrong, or
 * its header makes no sense. A consumer gives the records before it, and then fails at each poll
 * until the partition's position is another. It tells neither in a type of exception of its own nor
 * where the next batch begins, so the first is read from messages and the second tried out.
 */
public final class UnreadableBatch {

    /**
     * So often such a batch is tried until it is given up. With growing waits these are some
     * minutes, in which another broker, which has it whole, may come to lead the partition.
     */
    public static final int TRIES = 10;

    /** What the consumer's messages have in common with no others' (kafka-clients 4.3). */
    private static final List<String> MESSAGES =
            List.of(
                    "Received exception when fetching the next record from ",
                    "Encountered corrupt message when fetching offset ",
                    "Failed to make progress reading messages at ");

    private static final Duration POLL = Duration.ofMillis(500);
    private static final Duration ANSWER = Duration.ofSeconds(20);

    private UnreadableBatch() {}

    /** Whether a poll failed since what comes next in a partition is such a batch. */
    public static boolean isOne(KafkaException failure) {
        return failure instanceof CorruptRecordException
                || failure.getClass() == KafkaException.class
                        && failure.getMessage() != null
                        && MESSAGES.stream().anyMatch(failure.getMessage()::startsWith);
    }

    /**
     * The partition with the batch that a poll failed at.
     *
     * @param assigned to the consumer
     * @return empty if the failure does not tell, which is so where a batch's header is damaged and
     *     it is the first that was fetched. It is that whose position {@link #readableFrom} finds
     *     unreadable, and then the consumer fails even while that partition is paused, until its
     *     position is another
     */
    public static Optional<TopicPartition> partition(
            KafkaException failure, Collection<TopicPartition> assigned) {
        String message = failure.getMessage() == null ? "" : failure.getMessage();
        return assigned.stream()
                .filter(
                        partition ->
                                message.contains(" " + partition + ". ")
                                        || message.contains(" " + partition + "=")
                                        || message.endsWith(" " + partition))
                .findFirst();
    }

    /**
     * Settings of a consumer for {@link #readableFrom}, to be added to. It has no group, asks the
     * partition's leader, and is sent one batch at a time.
     *
     * @throws IllegalArgumentException as {@link KafkaClientSettings#of}
     */
    public static Map<String, Object> probe(IngestConfig.Kafka kafka) {
        Map<String, Object> settings = KafkaClientSettings.consumer(kafka);
        settings.put(ConsumerConfig.FETCH_MAX_BYTES_CONFIG, 1);
        settings.put(ConsumerConfig.MAX_PARTITION_FETCH_BYTES_CONFIG, 1);
        settings.put(ConsumerConfig.MAX_POLL_RECORDS_CONFIG, 1);
        return settings;
    }

    /**
     * Where a partition can be read again: offset by offset, since a step of more could go over a
     * batch between two that are damaged. Blocks while Kafka is asked, once for each offset.
     *
     * @param probe made with {@link #probe}; it is assigned the partition
     * @param from where reading failed
     * @param end of the log
     * @return {@code from} itself if it can be read now; {@code end} if nothing after it can
     * @throws KafkaException if Kafka does not answer, or with anything else than such batches
     */
    public static long readableFrom(
            Consumer<?, ?> probe, TopicPartition partition, long from, long end) {
        probe.assign(List.of(partition));
        long offset = from;
        while (offset < end && !isReadable(probe, partition, offset)) {
            offset++;
        }
        return offset;
    }

    private static boolean isReadable(Consumer<?, ?> probe, TopicPartition partition, long offset) {
        probe.seek(partition, offset);
        long deadline = System.nanoTime() + ANSWER.toNanos();
        try {
            while (probe.position(partition) == offset) {
                if (System.nanoTime() - deadline > 0) {
                    throw new TimeoutException(
                            "Kafka returns no records from offset %d of %s"
                                    .formatted(offset, partition));
                }
                probe.poll(POLL);
            }
            return true;
        } catch (KafkaException e) {
            if (isOne(e)) {
                return false;
            }
            throw e;
        }
    }
}
