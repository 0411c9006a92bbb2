package io.tempo.core.testing.kafka;

import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;

import java.util.ArrayList;
import java.util.List;

/** Records of a producer that go to a partition together. */
final class ProducerBatch {

    /** The largest overhead of a batch, and of a record beside its key and value. */
    private static final int BATCH_OVERHEAD = 61;

    private static final int RECORD_OVERHEAD = 21;

    private final TopicPartition partition;
    private final List<RecordBatch.Entry> entries = new ArrayList<>();
    private final List<Acknowledgement> acknowledgements = new ArrayList<>();
    private int bytes = BATCH_OVERHEAD;

    ProducerBatch(TopicPartition partition) {
        this.partition = partition;
    }

    /** The size of a record in a batch of its own. */
    static int bytes(ProducerRecord<byte[], byte[]> record) {
        int bytes = BATCH_OVERHEAD + RECORD_OVERHEAD;
        bytes += Math.max(0, RecordBatch.size(record.key()));
        bytes += Math.max(0, RecordBatch.size(record.value()));
        for (Header header : record.headers()) {
            bytes += header.key().length() + Math.max(0, RecordBatch.size(header.value()));
        }
        return bytes;
    }

    TopicPartition partition() {
        return partition;
    }

    int bytes() {
        return bytes;
    }

    List<RecordBatch.Entry> entries() {
        return entries;
    }

    void add(
            ProducerRecord<byte[], byte[]> record,
            int recordBytes,
            long nowMillis,
            Acknowledgement acknowledgement) {
        Long timestamp = record.timestamp();
        entries.add(
                new RecordBatch.Entry(
                        timestamp == null ? nowMillis : timestamp,
                        record.key(),
                        record.value(),
                        record.headers().toArray()));
        acknowledgements.add(acknowledgement);
        bytes += recordBytes - BATCH_OVERHEAD;
    }

    /** The size on the wire; only an estimate if that is far below a limit. */
    int compressedBytes(String compression, int limit) {
        if (bytes <= limit / 2) {
            return bytes;
        }
        SimpleRecord[] records =
                entries.stream()
                        .map(e -> new SimpleRecord(e.timestamp(), e.key(), e.value(), e.headers()))
                        .toArray(SimpleRecord[]::new);
        return MemoryRecords.withRecords(Compression.of(compression).build(), records)
                .sizeInBytes();
    }

    /** Completes all acknowledgements; the failure is null on success. */
    void answer(Long firstOffset, RuntimeException failure) {
        for (int i = 0; i < entries.size(); i++) {
            if (failure == null) {
                acknowledgements.get(i).succeed(partition, firstOffset, i, entries.get(i));
            } else {
                acknowledgements.get(i).fail(partition, failure);
            }
        }
    }
}
