package io.tempo.core.config;

import io.tempo.core.config.schema.Section;

import java.time.Duration;

/**
 * Block {@code backend_worker}: does what the scheduler says.
 *
 * @param backendSchedulerAddr host:port; "" in a single process
 */
public record BackendWorkerConfig(
        String backendSchedulerAddr,
        BackoffConfig backoff,
        RetentionConfig compaction,
        Duration finishOnShutdownTimeout) {

    static BackendWorkerConfig of(Section s) {
        return new BackendWorkerConfig(
                s.text("backend_scheduler_addr"),
                BackoffConfig.of(s.section("backoff")),
                RetentionConfig.of(s.section("compaction")),
                s.duration("finish_on_shutdown_timeout"));
    }
}
