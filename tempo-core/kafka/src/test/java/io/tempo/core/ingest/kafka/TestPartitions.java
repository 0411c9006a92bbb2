package io.tempo.core.ingest.kafka;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.TopicPartition;

import java.util.List;

/** Partitions of a span log as a reader has them, with records but without a log. */
public final class TestPartitions {

    private TestPartitions() {}

    /** A partition that is read from its beginning; of its records these have been fetched. */
    public static LogPartition with(
            TopicPartition name, List<ConsumerRecord<byte[], byte[]>> records) {
        LogPartition partition = new LogPartition(name);
        partition.readFrom(0);
        if (!records.isEmpty()) {
            partition.add(records);
        }
        return partition;
    }
}
