package io.tempo.core.config;

import io.tempo.core.config.schema.Section;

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

    static CompactionConfig of(Section s) {
        return new CompactionConfig(
                s.duration("compaction_window"),
                s.integer("max_compaction_objects"),
                s.number("max_block_bytes"));
    }
}
