package io.tempo.core.config;

import io.tempo.core.config.schema.Section;

import java.time.Duration;
import java.util.Optional;

/**
 * Block {@code backend_scheduler}: which blocks are merged and deleted when.
 */
public record BackendSchedulerConfig(
        Work work,
        Duration maintenanceInterval,
        Provider provider) {

    static BackendSchedulerConfig of(Section s) {
        return new BackendSchedulerConfig(
                Work.of(s.section("work")),
                s.duration("maintenance_interval"),
                Provider.of(s.section("provider")));
    }

    /** How long finished and dead jobs are remembered. */
    public record Work(Duration pruneAge, Duration deadJobTimeout) {

        static Work of(Section s) {
            return new Work(s.duration("prune_age"), s.duration("dead_job_timeout"));
        }
    }

    /** Where jobs come from. */
    public record Provider(Retention retention, Compaction compaction) {

        static Provider of(Section s) {
            return new Provider(
                    Retention.of(s.section("retention")),
                    Compaction.of(s.section("compaction")));
        }
    }

    /** Retention jobs. */
    public record Retention(Duration interval) {

        static Retention of(Section s) {
            return new Retention(s.duration("interval"));
        }
    }

    /**
     * Compaction jobs.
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

        static Compaction of(Section s) {
            return new Compaction(
                    CompactionConfig.of(s.section("compaction")),
                    s.integer("max_jobs_per_tenant"),
                    s.integer("min_input_blocks"),
                    Optional.ofNullable((Long) s.get("max_input_blocks")),
                    s.integer("max_compaction_level"),
                    s.duration("min_cycle_interval"));
        }
    }
}
