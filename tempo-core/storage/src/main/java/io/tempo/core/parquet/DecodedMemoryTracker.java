package io.tempo.core.parquet;

import io.tempo.core.parquet.schema.PhysicalType;

import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Reports to a {@link ReadThrottle} how much heap the decoded pages of a file's view take. A chunk
 * that is decoded again replaces its earlier form, so only its largest form counts. Only the
 * throttle's thread may use it.
 */
final class DecodedMemoryTracker {

    private static final int LEVEL_BYTES = 2;

    private final ReadThrottle gate;

    /**
     * The bytes counted so far, by the chunk's offset; the negated offset stands for its
     * dictionary.
     */
    private final Map<Long, Long> counted = new HashMap<>();

    DecodedMemoryTracker(ReadThrottle gate) {
        this.gate = gate;
    }

    void dictionary(ChunkMeta chunk, Page page) {
        count(-chunk.start(), page.uncompressed());
    }

    /** Counts data pages, of which the rows that are kept make up a share from 0 to 1. */
    void data(ChunkMeta chunk, List<Page> pages, double share) {
        boolean isText = chunk.leaf().type() == PhysicalType.BYTE_ARRAY;
        long bytes = 0;
        for (Page page : pages) {
            long values = (long) page.entries() - Math.max(0, page.nulls());
            bytes += (long) LEVEL_BYTES * page.entries();
            bytes += isText ? Integer.BYTES * values + page.uncompressed() : Long.BYTES * values;
        }
        count(chunk.start(), (long) (bytes * share));
    }

    /** Counts the rows that have been collected from several pages so far. */
    void gathered(ChunkMeta chunk, RowGatherer rows) {
        count(chunk.start(), rows.memoryBytes());
    }

    private void count(long key, long bytes) {
        // Views without a gate may be shared among threads.
        if (!gate.equals(ReadThrottle.OPEN)) {
            long more = Math.max(0, bytes - counted.getOrDefault(key, 0L));
            counted.merge(key, more, Long::sum);
            gate.beforeDecode(more);
        }
    }
}
