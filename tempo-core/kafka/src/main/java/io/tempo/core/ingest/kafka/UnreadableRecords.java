package io.tempo.core.ingest.kafka;

import io.micrometer.core.instrument.Counter;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.time.Duration;

/**
 * Counts and tells of records of the span log that are left out, since they are not what they
 * should be: the first at once, then at most one line in ten seconds. Thread-safe.
 */
public final class UnreadableRecords {

    private static final Logger log = LoggerFactory.getLogger(UnreadableRecords.class);
    private static final long LINE_EVERY_NANOS = Duration.ofSeconds(10).toNanos();

    private final Counter damaged;
    private final Counter withoutTenant;
    private long silentUntil = System.nanoTime();
    private long untold;

    /**
     * @param damaged counts records whose values cannot be used
     * @param withoutTenant counts records whose keys are no tenants' ids
     */
    public UnreadableRecords(Counter damaged, Counter withoutTenant) {
        this.damaged = damaged;
        this.withoutTenant = withoutTenant;
    }

    /** The value of a record cannot be decoded, or its spans cannot be taken. */
    public void damaged(ConsumerRecord<byte[], byte[]> record, String problem) {
        damaged.increment();
        tell(record, problem);
    }

    /** The key of a record is no tenant's id. */
    public void noTenant(ConsumerRecord<byte[], byte[]> record, String problem) {
        withoutTenant.increment();
        tell(record, "its key: " + problem);
    }

    private synchronized void tell(ConsumerRecord<byte[], byte[]> record, String problem) {
        untold++;
        long now = System.nanoTime();
        if (now - silentUntil < 0) {
            return;
        }
        silentUntil = now + LINE_EVERY_NANOS;
        log.error(
                "skipping the record at offset {} of partition {} of {} ({} skipped "
                        + "since the last such message): {}",
                record.offset(),
                record.partition(),
                record.topic(),
                untold,
                problem);
        untold = 0;
    }
}
