package io.tempo.backend.scheduler.retention;

import io.tempo.core.block.BlockMeta;

import java.io.IOException;
import java.util.HashSet;
import java.util.Set;
import java.util.UUID;

/**
 * The blocks for which a step of retention has failed in one pass. A fault on one object can last,
 * so the pass continues with the other blocks and reports the failure at its end. Thread-safe.
 */
final class FailedBlocks {
    private final Set<UUID> blocks = new HashSet<>();
    private IOException first;

    /** A step for one block. */
    interface Step {
        void run() throws IOException;
    }

    /**
     * Runs a step, and records its failure.
     *
     * @return whether it succeeded
     * @throws IOException only if the thread is interrupted
     */
    boolean attempt(UUID block, Step step) throws IOException {
        try {
            step.run();
            return true;
        } catch (IOException e) {
            if (Thread.currentThread().isInterrupted()) {
                throw e;
            }
            add(block, e);
            return false;
        }
    }

    synchronized void add(UUID block, IOException cause) {
        blocks.add(block);
        if (first == null) {
            first = cause;
        }
    }

    /**
     * Whether a block has failed or replaces one that has. Without its successor, a replaced block
     * could be taken for the only copy of its spans. A block that is held back counts as failed.
     */
    synchronized boolean holdBack(BlockMeta block) {
        if (!blocks.isEmpty() && block.replaces().stream().anyMatch(blocks::contains)) {
            blocks.add(block.blockId());
        }
        return blocks.contains(block.blockId());
    }

    synchronized boolean isEmpty() {
        return blocks.isEmpty();
    }

    /** Throws the first failure, if there is one. */
    synchronized void report() throws IOException {
        if (blocks.size() > 1) {
            throw new IOException(
                    "%s (%d blocks are affected)".formatted(first.getMessage(), blocks.size()),
                    first);
        }
        if (first != null) {
            throw first;
        }
    }
}
