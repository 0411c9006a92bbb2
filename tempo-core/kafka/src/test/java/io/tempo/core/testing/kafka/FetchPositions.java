package io.tempo.core.testing.kafka;

import io.tempo.core.testing.BatchDamage;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.LogTruncationException;
import org.apache.kafka.clients.consumer.NoOffsetForPartitionException;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.consumer.OffsetOutOfRangeException;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.CorruptRecordException;
import org.apache.kafka.common.errors.RetriableException;

import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;

/**
 * A consumer's partitions, its positions in them, and its fetches. Guarded by the timeline's lock.
 */
final class FetchPositions {

    private static final String EARLIEST = "earliest";
    private static final String NONE = "none";

    private final Cluster cluster;
    private final ConsumerSettings settings;

    /** In the order in which they are read. */
    private final Map<TopicPartition, Position> positions = new LinkedHashMap<>();

    /** A consumer's position in a partition. */
    private static final class Position {
        /** Of the next record; -1 if that is not known. */
        long offset = -1;

        /** In which the record before it was written. */
        Optional<Integer> epoch = Optional.empty();

        /** The leader that knows this position. */
        int checkedBy = -1;

        /** The pending offset reset; null if there is none. */
        String reset;

        boolean paused;

        /** The unreadable batch that was fetched; null if there is none. */
        Unreadable kept;
    }

    /**
     * A damaged batch that a consumer has fetched, and keeps until its position is another.
     *
     * @param header whether its header was read first: then the consumer does not know whose it is
     */
    private record Unreadable(long offset, boolean header) {}

    FetchPositions(Cluster cluster, ConsumerSettings settings) {
        this.cluster = cluster;
        this.settings = settings;
    }

    Set<TopicPartition> assigned() {
        return new HashSet<>(positions.keySet());
    }

    /** Those that it has already stay as they are. */
    void assign(Collection<TopicPartition> partitions) {
        positions.keySet().retainAll(Set.copyOf(partitions));
        partitions.forEach(partition -> positions.computeIfAbsent(partition, _ -> new Position()));
    }

    private Position position(TopicPartition partition) {
        Position position = positions.get(partition);
        if (position == null) {
            throw new IllegalStateException("No current assignment for partition " + partition);
        }
        return position;
    }

    void pause(Collection<TopicPartition> partitions, boolean paused) {
        partitions.forEach(partition -> position(partition).paused = paused);
    }

    Set<TopicPartition> paused() {
        Set<TopicPartition> paused = assigned();
        paused.removeIf(partition -> !positions.get(partition).paused);
        return paused;
    }

    void seek(TopicPartition partition, long offset, Optional<Integer> epoch) {
        Position position = position(partition);
        position.offset = offset;
        position.epoch = epoch;
        position.checkedBy = -1;
        position.reset = null;
    }

    /**
     * Resets partitions to their start or end at the next use.
     *
     * @param reset as the setting
     */
    void reset(Collection<TopicPartition> partitions, String reset) {
        for (TopicPartition partition : partitions.isEmpty() ? assigned() : partitions) {
            position(partition).reset = reset;
        }
    }

    /** Positions that are known, as they would be committed. */
    Map<TopicPartition, OffsetAndMetadata> consumed() {
        Map<TopicPartition, OffsetAndMetadata> consumed = new LinkedHashMap<>();
        positions.forEach((partition, position) -> {
            if (position.offset >= 0 && position.reset == null) {
                consumed.put(partition, new OffsetAndMetadata(position.offset, position.epoch, ""));
            }
        });
        return consumed;
    }

    /**
     * The next offset of a partition; asks for it if it is not known.
     *
     * @throws RetriableException if there is no answer now
     * @throws NoOffsetForPartitionException if there is none
     */
    long offset(TopicPartition partition) {
        Position position = position(partition);
        if (position.offset < 0 && position.reset == null) {
            OffsetAndMetadata committed =
                    settings.group() == null
                            ? null
                            : cluster.group(settings.group()).offsets().get(partition);
            if (committed != null) {
                position.offset = committed.offset();
                position.epoch = committed.leaderEpoch();
            } else if (settings.reset().equals(NONE)) {
                throw new NoOffsetForPartitionException(partition);
            } else {
                position.reset = settings.reset();
            }
        }
        if (position.reset != null) {
            PartitionLog log = cluster.leader(partition);
            seek(
                    partition,
                    position.reset.equals(EARLIEST) ? log.begin() : log.end(),
                    Optional.empty());
        }
        return position.offset;
    }

    /** Whether a position with an epoch was sought, and not yet compared with the log. */
    boolean needsValidation(TopicPartition partition) {
        Position position = position(partition);
        return position.reset == null && position.epoch.isPresent() && position.checkedBy < 0;
    }

    /**
     * Compares the epoch of a position with the log; returns whether it is valid.
     *
     * @throws RetriableException if there is no answer now
     */
    boolean validate(TopicPartition partition) {
        return hasSameEpochs(partition, position(partition), cluster.leader(partition));
    }

    OptionalLong lag(TopicPartition partition) {
        Position position = position(partition);
        try {
            return position.offset < 0 || position.reset != null
                    ? OptionalLong.empty()
                    : OptionalLong.of(cluster.leader(partition).end() - position.offset);
        } catch (RetriableException noAnswer) {
            return OptionalLong.empty();
        }
    }

    // ---- reading ----

    /**
     * The next records; none if there are none, or the brokers are down.
     *
     * @throws KafkaException if the next batch of a partition cannot be read
     */
    Map<TopicPartition, List<ConsumerRecord<byte[], byte[]>>> fetch() {
        positions.forEach(FetchPositions::failAtKept);
        Map<TopicPartition, List<ConsumerRecord<byte[], byte[]>>> fetched = new LinkedHashMap<>();
        int room = settings.maxPollRecords();
        for (TopicPartition partition : List.copyOf(positions.keySet())) {
            Position position = positions.get(partition);
            if (position.paused || room == 0 || !hasOffset(partition)) {
                continue;
            }
            try {
                List<ConsumerRecord<byte[], byte[]>> records = read(partition, position, room);
                if (!records.isEmpty()) {
                    fetched.put(partition, records);
                    room -= records.size();
                    positions.remove(partition);
                    positions.put(partition, position); // the others are next
                }
            } catch (KafkaException e) {
                if (fetched.isEmpty()) {
                    throw e;
                }
                return fetched; // it fails again when these have been taken
            }
        }
        return fetched;
    }

    private boolean hasOffset(TopicPartition partition) {
        try {
            cluster.leader(partition);
            return offset(partition) >= 0;
        } catch (RetriableException noAnswer) {
            return false;
        }
    }

    private static void failAtKept(TopicPartition partition, Position position) {
        Unreadable kept = position.kept;
        if (kept == null) {
            return;
        }
        if (kept.offset() != position.offset || position.reset != null) {
            position.kept = null;
        } else if (kept.header()) {
            throw new CorruptRecordException("Invalid magic found in record: 87");
        } else if (!position.paused) {
            throw new KafkaException(
                    "Received exception when fetching the next record from %s. If needed, please seek past the record to continue consumption."
                            .formatted(partition));
        }
    }

    private List<ConsumerRecord<byte[], byte[]>> read(
            TopicPartition partition, Position position, int most) {
        PartitionLog log = cluster.leader(partition);
        if (!isInLog(partition, position, log)) {
            return List.of();
        }
        List<ConsumerRecord<byte[], byte[]>> records = new ArrayList<>();
        long bytes = 0;
        while (records.size() < most && bytes < settings.maxPartitionBytes()) {
            RecordBatch batch = log.batch(position.offset);
            if (batch == null) {
                break;
            }
            if (batch.damage() != null) {
                boolean header = batch.damage() == BatchDamage.VERSION && records.isEmpty();
                position.kept = new Unreadable(position.offset, header);
                if (records.isEmpty()) {
                    failAtKept(partition, position);
                }
                break;
            }
            long offset = Math.max(position.offset, batch.firstOffset());
            for (; offset <= batch.lastOffset() && records.size() < most; offset++) {
                ConsumerRecord<byte[], byte[]> record = batch.record(partition, offset);
                records.add(record);
                bytes += Math.max(0, record.serializedValueSize());
            }
            position.offset = offset;
            position.epoch = Optional.of(batch.epoch());
            position.checkedBy = log.epoch();
        }
        return List.copyOf(records);
    }

    private boolean hasSameEpochs(TopicPartition partition, Position position, PartitionLog log) {
        if (position.epoch.isPresent() && position.checkedBy != log.epoch()) {
            Optional<OffsetAndMetadata> end = log.endOfEpoch(position.epoch.get());
            if (end.isEmpty() || end.get().offset() < position.offset) {
                truncated(partition, position, end);
                return false;
            }
            position.checkedBy = log.epoch();
        }
        return true;
    }

    /** Whether the log still has the next record and the one before it. */
    private boolean isInLog(TopicPartition partition, Position position, PartitionLog log) {
        if (!hasSameEpochs(partition, position, log)) {
            return false;
        }
        if (position.offset >= log.begin() && position.offset <= log.end()) {
            return true;
        }
        if (settings.reset().equals(NONE)) {
            throw new OffsetOutOfRangeException(
                    "Fetch position %d is out of range for partition %s"
                            .formatted(position.offset, partition),
                    Map.of(partition, position.offset));
        }
        position.reset = settings.reset();
        return false;
    }

    private void truncated(
            TopicPartition partition, Position position, Optional<OffsetAndMetadata> end) {
        if (settings.reset().equals(NONE)) {
            throw new LogTruncationException(
                    Map.of(partition, position.offset),
                    end.map(e -> Map.of(partition, e)).orElse(Map.of()));
        }
        if (end.isPresent()) {
            seek(partition, end.get().offset(), end.get().leaderEpoch());
        } else {
            position.reset = settings.reset();
        }
    }
}
