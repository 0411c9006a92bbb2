package io.tempo.core.ingest.kafka;

import org.apache.kafka.clients.consumer.OffsetAndTimestamp;
import org.apache.kafka.common.TopicPartition;

/**
 * Where to begin to read a partition of the span log so as to find the same sections as everybody
 * else.
 *
 * @param offset of the first record to read
 * @param aligned whether that begins a section; otherwise the first section that is known for sure
 *     begins with the first {@link SectionCutter.Cut#CYCLE} after it
 */
public record SectionStart(long offset, boolean aligned) {

    /** How far back is looked if Kafka cannot tell where a cycle begins. */
    private static final int MOST_CYCLES_EARLIER = 256;

    /**
     * Where to begin to have all sections of which any record is as young as this. Blocks while
     * Kafka is asked.
     *
     * @param unixMillis the oldest time that is wanted
     */
    public static SectionStart before(
            LogOffsetLookup log, TopicPartition partition, SectionSize size, long unixMillis) {
        long first = log.begin(partition);
        // Before the lookup by time, so that no record that arrives meanwhile is skipped.
        long end = log.end(partition);
        long cycle = size.cycleOf(lookupMillis(size, unixMillis));
        LogOffsetLookup.Found search = log.find(partition, size.startOf(cycle));
        for (int earlier = 1; search.failed(); earlier *= 2) {
            if (earlier > MOST_CYCLES_EARLIER) {
                return new SectionStart(first, true);
            }
            cycle -= earlier;
            search = log.find(partition, size.startOf(cycle));
        }
        OffsetAndTimestamp found = search.record();
        if (found != null) {
            boolean aligned = found.offset() <= first || size.cycleOf(found.timestamp()) > cycle;
            return new SectionStart(found.offset(), aligned);
        }
        // All records are older. The last of them tells whether the next is in a later cycle.
        return end <= first + 1 ? new SectionStart(first, true) : new SectionStart(end - 1, false);
    }

    /** The time that {@link #before} looks up first. */
    public static long lookupMillis(SectionSize size, long unixMillis) {
        // One cycle more: of two records in one batch that both have the very time that is looked
        // for Kafka may name the second. Then only who reads on knows where the next cycle begins.
        return size.startOf(size.cycleOf(unixMillis) - 1);
    }

    /**
     * The latest cycle of any record up to an offset: what {@link SectionCutter} must know of a
     * section that begins there. Blocks while Kafka is asked.
     *
     * @param offset of the record
     * @param timestampMillis of the record
     */
    public static long cycle(
            LogOffsetLookup log,
            TopicPartition partition,
            SectionSize size,
            long offset,
            long timestampMillis) {
        long cycle = size.cycleOf(timestampMillis);
        while (true) {
            // If it fails, a damaged batch begins the next cycle. It hardly lies before the offset.
            OffsetAndTimestamp later = log.find(partition, size.startOf(cycle + 1)).record();
            if (later == null || later.offset() >= offset) {
                return cycle;
            }
            cycle = size.cycleOf(later.timestamp());
        }
    }
}
