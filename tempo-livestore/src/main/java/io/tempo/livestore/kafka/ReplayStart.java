package io.tempo.livestore.kafka;

import io.tempo.core.ingest.kafka.LogOffsetLookup;
import io.tempo.core.ingest.kafka.SectionSize;
import io.tempo.core.ingest.kafka.SectionStart;

import org.apache.kafka.common.TopicPartition;

import java.util.List;

/**
 * Where to begin to read a partition that has just become this process': early enough for all that
 * queries may ask for, for all that is in no block yet, and for all that is in blocks which a query
 * may not know yet.
 *
 * @param offset of the first record to read
 * @param aligned whether that begins a section
 * @param knownStart there or later, where a section begins for sure which is wanted; {@link
 *     #NOWHERE} if that is not known
 */
record ReplayStart(long offset, boolean aligned, long knownStart) {

    static final long NOWHERE = -1;

    ReplayStart {
        // Of what is known of earlier records nothing follows for those that are read.
        knownStart = knownStart < offset ? NOWHERE : knownStart;
    }

    /**
     * What is wanted; unix milliseconds.
     *
     * @param oldestMillis the oldest time that is always wanted
     * @param mostMillis the oldest time that may be wanted for other reasons
     */
    record Window(long oldestMillis, long mostMillis) {

        /** The times that {@link #find} may look up in every partition. */
        List<Long> lookupMillis(SectionSize size) {
            return List.of(SectionStart.lookupMillis(size, oldestMillis), SectionStart.lookupMillis(size, mostMillis), mostMillis);
        }
    }

    /**
     * Up to where a partition is in blocks. Sections begin at both offsets.
     *
     * @param offset up to where it is
     * @param unknownFrom from where on there may be blocks among these that some query does not
     *     know
     */
    record InBlocks(long offset, long unknownFrom) {

        /** There are no blocks of it. */
        static final InBlocks NOTHING = new InBlocks(0, 0);
    }

    /**
     * Finds the start. Blocks while Kafka is asked.
     *
     * @param inBlocks up to where the partition is in blocks
     */
    static ReplayStart find(
            LogOffsetLookup log,
            TopicPartition partition,
            SectionSize size,
            Window window,
            InBlocks inBlocks) {
        SectionStart byTime = SectionStart.before(log, partition, size, window.oldestMillis());
        long built = inBlocks.offset();
        long first = log.begin(partition);
        long needed = inBlocks.unknownFrom();
        if (needed >= byTime.offset()) {
            return of(byTime, first, built, needed);
        }
        SectionStart most = SectionStart.before(log, partition, size, window.mostMillis());
        // Without a record that recent, this clock may be days ahead, and the spans in no block new.
        if (needed < most.offset() && log.mayHaveRecordSince(partition, window.mostMillis())) {
            return of(most, first, built, built);
        }
        return needed < first
                ? new ReplayStart(first, built <= first, built)
                : new ReplayStart(needed, true, built);
    }

    /**
     * The first record that is left of a log whose beginning Kafka has deleted begins a section
     * only if that is lost to blocks as well: then all begin anew with it.
     */
    private static ReplayStart of(SectionStart start, long first, long inBlocks, long knownStart) {
        boolean inSection = first > 0 && start.offset() <= first && inBlocks > first;
        return new ReplayStart(start.offset(), start.aligned() && !inSection, knownStart);
    }

    /**
     * Skips what an earlier owner has released, whatever the clocks and the times of the records
     * are. A redaction may have removed these spans from the blocks since.
     *
     * @param released where a section begins; all before it is in blocks
     */
    ReplayStart notBefore(long released) {
        return released > offset ? new ReplayStart(released, true, knownStart) : this;
    }

    /**
     * Who tells the sections of what is read from here. Blocks while Kafka is asked.
     *
     * @param recordOffset of the first record that was read
     * @param timestampMillis of that record
     */
    SectionFollower follower(
            LogOffsetLookup log,
            TopicPartition partition,
            SectionSize size,
            long recordOffset,
            long timestampMillis) {
        long cycle = SectionStart.cycle(log, partition, size, recordOffset, timestampMillis);
        return new SectionFollower(size, partition.partition(), cycle, aligned, knownStart);
    }
}
