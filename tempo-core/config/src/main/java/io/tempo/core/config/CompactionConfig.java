package io.tempo.core.config;

import java.time.Duration;

/**
 * The settings of compaction, which merges small blocks into larger ones.
 *
 * @param compactionWindow blocks are only merged with others of the same window of time
 * @param maxCompactionObjects traces of a merged block at most
 * @param maxBlockBytes the largest size of a merged block
 */
public record CompactionConfig(
        Duration compactionWindow, int maxCompactionObjects, long maxBlockBytes) {
}
