package io.tempo.core.ingest.kafka;

import io.tempo.core.config.IngestConfig;

/**
 * Sizes in bytes that follow from {@code ingest.kafka.producer_max_record_size_bytes}. From its
 * default on, the setting is the record size, and the topic must accept a batch with one such
 * record. A smaller setting is treated as the brokers' limit for messages or whole requests, into
 * which everything must fit.
 *
 * @param record records are packed up to this size; a larger span is truncated
 * @param request the largest request of a producer, without its header
 * @param message the largest batch that the topic must accept
 */
record RecordSizes(int record, int request, int message) {

    private static final int LARGEST_RECORD = 15_983_616;
    private static final int LARGEST_MESSAGE = 16_000_000;

    /** The overhead of a record: its key and a batch header. */
    private static final int BATCH_OVERHEAD = LARGEST_MESSAGE - LARGEST_RECORD;

    /** The overhead of a request: its header, the client and topic names, and partition entries. */
    private static final int REQUEST_OVERHEAD = 4 << 10;

    static RecordSizes of(IngestConfig.Kafka kafka) {
        int most = kafka.producerMaxRecordSizeBytes();
        return most >= LARGEST_RECORD
                ? new RecordSizes(most, most + BATCH_OVERHEAD, most + BATCH_OVERHEAD)
                : new RecordSizes(most - BATCH_OVERHEAD, most - REQUEST_OVERHEAD, most);
    }
}
