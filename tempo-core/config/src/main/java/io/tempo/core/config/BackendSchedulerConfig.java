package io.tempo.core.config;

import java.time.Duration;
import java.util.Optional;

/**
 * Block {@code backend_scheduler}: which blocks are merged and deleted when.
 */
public record BackendSchedulerConfig(
        Work work,
        Duration maintenanceInterval,
        Provider provider) {

    /** How long finished and dead jobs are remembered. */
    public record Work(Duration pruneAge, Duration deadJobTimeout) {

    }

    /** The settings of the providers that create jobs. */
    public record Provider(Retention retention, Compaction compaction) {

    }

    /** The settings of retention jobs. */
    public record Retention(Duration interval) {

    }

    /**
     * The settings of compaction jobs.
     *
     * @param maxInputBlocks empty for tiered merges
     * @param maxCompactionLevel 0 for no limit
     */
    public record Compaction(
            CompactionConfig compaction,
            int maxJobsPerTenant,
            int minInputBlocks,
            Optional<Long> maxInputBlocks,
            int maxCompactionLevel,
            Duration minCycleInterval) {

        /** Stands for {@code max_input_blocks} while it is unset. */
        public static final int DEFAULT_INPUT_BLOCKS = 4;

    }
}
