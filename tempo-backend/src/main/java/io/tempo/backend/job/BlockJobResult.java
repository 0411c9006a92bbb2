package io.tempo.backend.job;

import io.tempo.core.block.BlockMeta;

import java.util.UUID;

/** What has become of a {@link BlockJob}. */
public sealed interface BlockJobResult {

    /**
     * The new block is written, and waits to be published.
     *
     * @param output what its {@code meta.json} is to say; null if no trace stays, so that there is
     *     no block
     */
    record Rewritten(BlockMeta output) implements BlockJobResult {}

    /**
     * No block was written: nothing is to be dropped, or traces were only to be counted.
     *
     * @param found how many traces are to be dropped
     */
    record Unchanged(long found) implements BlockJobResult {}

    /**
     * An input cannot be read. The others are not to blame.
     *
     * @param reason names the object, and says what is wrong with it
     */
    record Damaged(UUID input, String reason) implements BlockJobResult {}

    /** Something else went wrong, and may not the next time. */
    record Failed(String reason) implements BlockJobResult {}

    /** The worker stops before the job is done. */
    record Returned() implements BlockJobResult {}
}
