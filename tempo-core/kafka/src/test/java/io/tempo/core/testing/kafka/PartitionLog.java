package io.tempo.core.testing.kafka;

import io.tempo.core.testing.BatchDamage;

import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.consumer.OffsetAndTimestamp;
import org.apache.kafka.common.errors.CorruptRecordException;
import org.apache.kafka.common.errors.OffsetOutOfRangeException;
import org.apache.kafka.common.record.TimestampType;

import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;

/** The records of a partition, as its leader has them. */
final class PartitionLog {

    /** By the offsets of their last records. */
    private final NavigableMap<Long, RecordBatch> batches = new TreeMap<>();

    /** Where the records of each leader begin. */
    private final NavigableMap<Integer, Long> epochs = new TreeMap<>();

    private long begin;
    private long end;
    private int epoch = -1;
    private boolean led;

    PartitionLog() {
        elect();
    }

    /** A broker becomes its leader. */
    void elect() {
        led = true;
        epoch++;
        epochs.values().removeIf(start -> start >= end);
        epochs.put(epoch, end);
    }

    /** It has no leader until {@link #elect}. */
    void loseLeader() {
        led = false;
    }

    boolean isLed() {
        return led;
    }

    int epoch() {
        return epoch;
    }

    /** The first offset that has not been deleted. */
    long begin() {
        return begin;
    }

    /** The offset that the next record gets. */
    long end() {
        return end;
    }

    /** Appends a batch; gives the offset of its first record. */
    long append(TimestampType type, List<RecordBatch.Entry> entries) {
        RecordBatch batch = new RecordBatch(end, epoch, type, entries);
        batches.put(batch.lastOffset(), batch);
        end = batch.lastOffset() + 1;
        return batch.firstOffset();
    }

    /** The batch with an offset, or the next; null if there is none. */
    RecordBatch batch(long offset) {
        Map.Entry<Long, RecordBatch> found = batches.ceilingEntry(offset);
        return found == null ? null : found.getValue();
    }

    /**
     * Deletes the records before an offset; -1 is the end.
     *
     * @throws OffsetOutOfRangeException if the log ends before it
     */
    void deleteBefore(long offset) {
        long to = offset == -1 ? end : offset;
        if (to > end || to < 0) {
            throw new OffsetOutOfRangeException(
                    "The requested offset is not within the range of offsets maintained by the"
                            + " server.");
        }
        begin = Math.max(begin, to);
        batches.headMap(begin).clear();
    }

    /** Loses the batch with an offset and all after it. */
    void truncate(long offset) {
        RecordBatch first = batches.ceilingEntry(offset).getValue();
        end = first.firstOffset();
        begin = Math.min(begin, end);
        batches.tailMap(end).clear();
    }

    /** Damages the batch with an offset. */
    void damage(BatchDamage damage, long offset) {
        if (damage == BatchDamage.CUT) {
            truncate(offset);
        } else {
            batches.ceilingEntry(offset).getValue().damage(damage);
        }
    }

    /** All batches are as they were written. */
    void heal() {
        batches.values().forEach(RecordBatch::heal);
    }

    /**
     * Finds the first record of a time or later.
     *
     * @param within whether to look for it in the first batch that has one, or to name that batch's
     *     first record
     * @return null if there is none
     * @throws CorruptRecordException if it is in a batch that cannot be read
     */
    OffsetAndTimestamp find(long timestamp, boolean within) {
        for (RecordBatch batch : batches.values()) {
            if (batch.maxTimestamp() < timestamp) {
                continue;
            }
            if (batch.damage() == BatchDamage.RECORDS) {
                throw new CorruptRecordException("the batch at offset " + batch.firstOffset());
            }
            for (long o = Math.max(begin, batch.firstOffset()); o <= batch.lastOffset(); o++) {
                long found = batch.entry(o).timestamp();
                if (found >= timestamp || !within) {
                    return new OffsetAndTimestamp(o, found, Optional.of(batch.epoch()));
                }
            }
        }
        return null;
    }

    /** The record with the latest timestamp; null if there is none. */
    OffsetAndTimestamp latest() {
        return batches.values().stream().mapToLong(RecordBatch::maxTimestamp).max().stream()
                .mapToObj(latest -> find(latest, true))
                .findFirst()
                .orElse(null);
    }

    /**
     * Where the records of a leader end, or those of the last before it that wrote any.
     *
     * @return empty if nothing is known of such
     */
    Optional<OffsetAndMetadata> endOfEpoch(int of) {
        if (epochs.isEmpty() || of > epochs.lastKey()) {
            return Optional.empty();
        }
        if (of == epochs.lastKey()) {
            return Optional.of(new OffsetAndMetadata(end, Optional.of(of), ""));
        }
        long start = epochs.higherEntry(of).getValue();
        Integer floor = epochs.floorKey(of);
        return Optional.of(
                new OffsetAndMetadata(start, Optional.of(floor == null ? of : floor), ""));
    }
}
