package io.tempo.core.ingest.kafka;

import org.apache.kafka.clients.consumer.CloseOptions;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.InterruptException;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.errors.WakeupException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/**
 * Reads the minutes before a reader's first record, to learn which later records repeat them.
 *
 * <p>It has a consumer of its own, so that damaged or deleted records in that range cannot disturb
 * the reader. The reader then goes on with what was learned, which only risks duplicates. Used by
 * the polling thread.
 */
final class DeduplicationWarmUp implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(DeduplicationWarmUp.class);

    private static final Duration POLL = Duration.ofMillis(100);

    /** After this time without a record, the warm-up checks whether the partition has a leader. */
    private static final Duration MAX_SILENCE = Duration.ofSeconds(30);

    private final LogOffsetLookup log;
    private final TopicPartition partition;
    private final ConsumerRecord<?, ?> first;
    private final long notBefore;
    private final Clock clock;
    private final DuplicateRecordDetector repeats = new DuplicateRecordDetector();
    private Optional<Consumer<?, ?>> consumer = Optional.empty();
    private Instant deadline;
    private boolean wasSilent;

    DeduplicationWarmUp(
            LogOffsetLookup log,
            TopicPartition partition,
            ConsumerRecord<?, ?> first,
            long notBefore,
            Clock clock) {
        this.log = log;
        this.partition = partition;
        this.first = first;
        this.notBefore = notBefore;
        this.clock = clock;
        this.deadline = clock.instant().plus(MAX_SILENCE);
    }

    /** Whether it leads up to this record. */
    boolean endsAt(ConsumerRecord<?, ?> record) {
        return first.offset() == record.offset() && first.timestamp() == record.timestamp();
    }

    /**
     * Polls once; returns the result if it is complete.
     *
     * @throws RetriableException if the partition does not answer now
     */
    Optional<DuplicateRecordDetector> step() {
        try {
            return (consumer.isPresent() || open()) && poll(consumer.get())
                    ? Optional.empty()
                    : Optional.of(repeats);
        } catch (WakeupException | InterruptException stopping) {
            throw stopping;
        } catch (KafkaException e) {
            if (e instanceof RetriableException && !UnreadableBatch.isOne(e)) {
                throw e;
            }
            LOG.warn(
                    "cannot read all records of {} in the minutes before offset {}; retries of"
                            + " their requests may count twice: {}",
                    partition,
                    first.offset(),
                    KafkaConnection.describe(e));
            return Optional.of(repeats);
        }
    }

    /** Returns false if there is nothing to read. */
    private boolean open() {
        long from =
                Math.max(
                        notBefore,
                        DuplicateRecordDetector.lookBack(
                                log, partition, first.offset(), first.timestamp()));
        if (from >= first.offset()) {
            return false;
        }
        consumer = Optional.of(log.newConsumer());
        consumer.get().assign(List.of(partition));
        consumer.get().seek(partition, from);
        deadline = clock.instant().plus(MAX_SILENCE);
        return true;
    }

    /** Returns whether more records remain. */
    private boolean poll(Consumer<?, ?> reader) {
        List<? extends ConsumerRecord<?, ?>> records = reader.poll(POLL).records(partition);
        for (ConsumerRecord<?, ?> record : records) {
            if (record.offset() >= first.offset()) {
                return false;
            }
            repeats.add(record);
        }
        if (!records.isEmpty() || clock.instant().isAfter(deadline)) {
            deadline = clock.instant().plus(MAX_SILENCE);
            checkProgress(records.isEmpty());
        }
        return records.isEmpty() || records.getLast().offset() + 1 < first.offset();
    }

    /**
     * Checks that the warm-up advances. An outage ends, but a broker that responds without serving
     * records may never recover.
     */
    private void checkProgress(boolean isSilent) {
        boolean again = wasSilent && isSilent;
        wasSilent = false;
        if (isSilent) {
            log.end(partition);
            wasSilent = true;
        }
        if (again) {
            throw new KafkaException("the partition's leader responds, but returns no records");
        }
    }

    @Override
    public void close() {
        consumer.ifPresent(open -> open.close(CloseOptions.timeout(Duration.ZERO)));
    }
}
