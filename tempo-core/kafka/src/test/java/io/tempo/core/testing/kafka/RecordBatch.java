package io.tempo.core.testing.kafka;

import io.tempo.core.testing.BatchDamage;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.internals.RecordHeaders;
import org.apache.kafka.common.record.TimestampType;

import java.util.List;
import java.util.Optional;

/** Records that were appended together; the unit of corruption. */
final class RecordBatch {

    private final long firstOffset;
    private final int epoch;
    private final TimestampType timestampType;
    private final List<Entry> entries;
    private final long maxTimestamp;

    /** How it is damaged; null if it is whole. */
    private BatchDamage damage;

    /** A record; key and value may be null. */
    record Entry(long timestamp, byte[] key, byte[] value, Header[] headers) {

        Entry at(long newTimestamp) {
            return new Entry(newTimestamp, key, value, headers);
        }
    }

    RecordBatch(long firstOffset, int epoch, TimestampType timestampType, List<Entry> entries) {
        this.firstOffset = firstOffset;
        this.epoch = epoch;
        this.timestampType = timestampType;
        this.entries = List.copyOf(entries);
        this.maxTimestamp = entries.stream().mapToLong(Entry::timestamp).max().orElseThrow();
    }

    long firstOffset() {
        return firstOffset;
    }

    long lastOffset() {
        return firstOffset + entries.size() - 1;
    }

    int epoch() {
        return epoch;
    }

    long maxTimestamp() {
        return maxTimestamp;
    }

    Entry entry(long offset) {
        return entries.get((int) (offset - firstOffset));
    }

    BatchDamage damage() {
        return damage;
    }

    /** Damages it; the same damage twice leaves it as it was, as it does on a disk. */
    void damage(BatchDamage by) {
        damage = damage == by ? null : by;
    }

    void heal() {
        damage = null;
    }

    ConsumerRecord<byte[], byte[]> record(TopicPartition partition, long offset) {
        Entry entry = entry(offset);
        return new ConsumerRecord<>(
                partition.topic(),
                partition.partition(),
                offset,
                entry.timestamp(),
                timestampType,
                size(entry.key()),
                size(entry.value()),
                entry.key(),
                entry.value(),
                new RecordHeaders(entry.headers()),
                Optional.of(epoch));
    }

    /** Bytes of a key or value, as records tell them. */
    static int size(byte[] bytes) {
        return bytes == null ? ConsumerRecord.NULL_SIZE : bytes.length;
    }
}
