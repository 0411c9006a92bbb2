package io.tempo.core.ingest.kafka;

import java.time.Duration;
import java.util.List;

/**
 * What a live-store reads and holds of the span log, for people to read.
 *
 * @param group whose members share out the partitions
 * @param topic of the span log
 * @param unready why it is not ready; "" if it is
 * @param partitions those that are its own, ascending
 */
public record LiveStoreStatus(
        LiveStoreMember member,
        String group,
        String topic,
        String unready,
        List<Partition> partitions) {

    public LiveStoreStatus {
        partitions = List.copyOf(partitions);
    }

    /** How far a partition is. */
    public enum State {
        /** What was written before is still being read. */
        REPLAYING,
        /** It has been read up to its end, and is read on. */
        RUNNING
    }

    /**
     * A partition. An offset that is not known is -1.
     *
     * @param begin offset of the first record that Kafka has of it
     * @param committed up to where reading has been committed
     * @param current offset of the record that is read next
     * @param end offset that the next record gets that is written
     * @param lag no record that is still to be read is older
     * @param sections that are held
     * @param firstSection offset of the first record that is held
     */
    public record Partition(
            int partition,
            State state,
            long begin,
            long committed,
            long current,
            long end,
            Duration lag,
            int sections,
            long firstSection) {

        /** Records that are still to be read. */
        public long backlog() {
            return current < 0 ? 0 : Math.max(0, end - current);
        }
    }
}
