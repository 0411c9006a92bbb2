package io.tempo.backend.scheduler.state;

import java.time.Duration;

/**
 * A tenant's settings for compaction and retention.
 *
 * @param disabled whether its blocks are neither merged nor deleted
 * @param window blocks are merged with others that end in the same window; zero for that of {@link
 *     SchedulerSettings}
 */
public record CompactionPolicy(boolean disabled, Duration window, RetentionPolicy retention) {}
