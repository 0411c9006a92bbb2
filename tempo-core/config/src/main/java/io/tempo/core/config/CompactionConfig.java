package io.tempo.core.config;

import java.time.Duration;

/**
 * How blocks are made into fewer.
 *
 * @param compactionWindow blocks are only merged with others of the same window of time
 * @param maxCompactionObjects traces of a merged block at most
 * @param maxBlockBytes of a merged block at most
 */
public record CompactionConfig(
        Duration compactionWindow, int maxCompactionObjects, long maxBlockBytes) {
}
