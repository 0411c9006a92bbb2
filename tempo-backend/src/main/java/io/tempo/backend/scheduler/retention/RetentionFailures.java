package io.tempo.backend.scheduler.retention;

import io.tempo.core.block.BlockMeta;

import java.io.IOException;
import java.util.HashSet;
import java.util.Set;
import java.util.UUID;

/**
 * Collects the blocks for which a retention step failed in one pass. A failure of one object can be
 * permanent, so the pass continues with the other blocks and reports it at the end. Thread-safe.
 */
final class RetentionFailures {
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
     * Whether a block must be skipped, because it or a block that it replaces has failed. Without
     * its successor, a replaced block could be mistaken for the only copy of its spans. A skipped
     * block is recorded as failed too.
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
