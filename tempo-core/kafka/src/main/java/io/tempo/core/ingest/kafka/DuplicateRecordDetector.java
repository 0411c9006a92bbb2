package io.tempo.core.ingest.kafka;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import io.tempo.core.ingest.RecentRequests;
import io.tempo.core.otlp.Fingerprint;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.internals.RecordHeader;

import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.Map;

/**
 * Recognizes the records of a partition that a retried request has written again.
 *
 * <p>A distributor puts the {@link Fingerprint} of each record into a header. A record is a
 * <em>repeat</em> if an earlier one has the same fingerprint and has not expired. A record expires
 * when any later one has a timestamp {@link RecentRequests#REMEMBERED} after the end of its minute,
 * or an offset about {@value #MAX_RECORDS} higher. This depends only on the records between the
 * two, so all readers decide alike if they first pass the records from {@link #lookBack} on. A
 * record that a reader has not seen can only make it keep a duplicate.
 *
 * <p>Records without the header are never repeats.
 *
 * <p>Memory: 21 to 43 bytes for each unexpired record. Not thread-safe.
 *
 * <p>The metrics-generator looks back only as far as its ingestion slack, the time in which it
 * still accepts spans. The fingerprints are kept outside the memory pool, because all readers must
 * remember the same ones. They take under 1.5 MB for a partition with 100 records per second, and
 * at most 25 MB. A block-builder has two copies.
 */
public final class DuplicateRecordDetector {

    private static final String HEADER = "fingerprint";
    private static final long MINUTE_MILLIS = 60_000;
    private static final long REMEMBERED_MINUTES = RecentRequests.REMEMBERED.toMinutes();

    /** Records expire together by ranges of this many offsets. */
    private static final int RANGE = 1 << 16;

    private static final int MAX_RECORDS = 8 * RANGE;

    /** Records that expire together. */
    private record Generation(long minute, long range) {
        static Generation of(long timestampMillis, long offset) {
            return new Generation(Math.floorDiv(timestampMillis, MINUTE_MILLIS), offset / RANGE);
        }

        /** The oldest minute and range that survive a record of this generation. */
        Generation oldestKept() {
            return new Generation(minute - REMEMBERED_MINUTES, range - MAX_RECORDS / RANGE);
        }
    }

    private final Map<Generation, FingerprintSet> generations = new HashMap<>();

    /** The header that a distributor gives a record. */
    public static Header header(byte[] key, byte[] value) {
        return new RecordHeader(HEADER, Fingerprint.of(key, value).toBytes());
    }

    /**
     * The first offset that can have an unexpired record when a reader arrives at a given one.
     * Blocks while Kafka is asked, and throws the exceptions of its consumer.
     *
     * @param timestampMillis the timestamp of the record at {@code offset}
     */
    static long lookBack(
            LogOffsetLookup log, TopicPartition partition, long offset, long timestampMillis) {
        Generation oldest = Generation.of(timestampMillis, offset).oldestKept();
        long byTime = log.firstSince(partition, oldest.minute * MINUTE_MILLIS);
        return Math.min(offset, Math.max(byTime, oldest.range * RANGE));
    }

    /** The counter of the repeats that readers have skipped. */
    public static Counter counter(MeterRegistry registry) {
        return registry.counter("tempo_ingest_repeated_records_total");
    }

    /**
     * Remembers the next record. Each record must be added once, in the order of offsets.
     *
     * @return false if it is a repeat
     */
    public boolean add(ConsumerRecord<?, ?> record) {
        Generation own = Generation.of(record.timestamp(), record.offset());
        Generation oldest = own.oldestKept();
        generations
                .keySet()
                .removeIf(other -> other.minute < oldest.minute || other.range < oldest.range);
        Header header = record.headers().lastHeader(HEADER);
        if (header == null
                || header.value() == null
                || header.value().length != Fingerprint.BYTES) {
            return true;
        }
        Fingerprint fingerprint = Fingerprint.read(ByteBuffer.wrap(header.value()));
        boolean seen = false;
        for (FingerprintSet fingerprints : generations.values()) {
            seen |= fingerprints.contains(fingerprint);
        }
        generations.computeIfAbsent(own, _ -> new FingerprintSet()).add(fingerprint);
        return !seen;
    }

    /** Returns an independent copy, for a reader that may have to rewind. */
    public DuplicateRecordDetector copy() {
        DuplicateRecordDetector copy = new DuplicateRecordDetector();
        generations.forEach((generation, set) -> copy.generations.put(generation, set.copy()));
        return copy;
    }
}
