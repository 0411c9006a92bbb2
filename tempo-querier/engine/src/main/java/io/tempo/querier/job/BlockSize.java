package io.tempo.querier.job;

import io.tempo.core.block.BlockMeta;

/**
 * Measures the size of blocks, for comparison with the limits beyond which a query reads only a
 * sample.
 */
public final class BlockSize {
    /** About twice the stored size of an ordinary trace. */
    private static final long TRACE_BYTES = 1_000;

    private BlockSize() {}

    /**
     * Returns the traces of a block, or its kilobytes if these are more. The number of jobs follows
     * the bytes, so a tenant with few but large traces needs the limits too.
     */
    public static long inTraces(BlockMeta block) {
        return Math.max(block.totalObjects(), block.size() / TRACE_BYTES);
    }
}
