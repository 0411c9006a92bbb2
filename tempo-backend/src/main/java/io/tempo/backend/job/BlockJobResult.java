package io.tempo.backend.job;

import io.tempo.core.block.BlockMeta;
import io.tempo.core.index.IndexEntry;

import java.util.List;
import java.util.UUID;

/** The outcome of a {@link BlockJob}. */
public sealed interface BlockJobResult {

    /**
     * The new block is written and waits to be published.
     *
     * @param output the content of its {@code meta.json}; null if no trace is left
     */
    record Rewritten(BlockMeta output) implements BlockJobResult {}

    /**
     * No block was written: there was nothing to drop, or the job only searches.
     *
     * @param found the number of matching traces
     */
    record Unchanged(long found) implements BlockJobResult {}

    /**
     * A search has written its list without the fragments in some of the other blocks. The list has
     * only traces that match whatever those blocks contain.
     *
     * @param found the number of listed traces
     * @param unreadable the other blocks that could not be read, at least one
     * @param reason describes the first failure
     */
    record PartlySearched(long found, List<UUID> unreadable, String reason)
            implements BlockJobResult {

        public PartlySearched {
            unreadable = List.copyOf(unreadable);
        }
    }

    /**
     * The job failed because one input block is unreadable.
     *
     * @param reason names the object and the damage
     */
    record Damaged(UUID input, String reason) implements BlockJobResult {}

    /**
     * Nothing was merged, because a trace would become too large for one block, or a block has
     * unknown columns.
     *
     * @param inputs the blocks that must not be merged, at least one; the others may be merged
     * @param reason names the trace and its size, or the column
     */
    record Oversized(List<UUID> inputs, String reason) implements BlockJobResult {

        public Oversized {
            inputs = List.copyOf(inputs);
        }
    }

    /**
     * The result of an index job.
     *
     * @param files the index files that the job has stored
     * @param problem why inputs are in none of them; empty if all are, or the job was stopped
     */
    record Indexed(List<IndexEntry> files, String problem) implements BlockJobResult {
        public Indexed {
            files = List.copyOf(files);
        }
    }

    /** Another failure, which may be transient. */
    record Failed(String reason) implements BlockJobResult {}

    /** The worker was stopped before the job was done. */
    record Returned() implements BlockJobResult {}
}
