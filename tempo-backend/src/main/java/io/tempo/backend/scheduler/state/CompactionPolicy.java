package io.tempo.backend.scheduler.state;

import java.time.Duration;

/**
 * A tenant's settings for compaction and retention.
 *
 * @param disabled whether its blocks are neither merged nor deleted
 * @param window blocks are merged with others that end in the same window; zero for that of {@link
 *     SchedulerSettings}
 * @param maxPinBytes the limit of all its pins together
 */
public record CompactionPolicy(
        boolean disabled, Duration window, RetentionPolicy retention, long maxPinBytes) {

    /** A policy that does not limit pins. */
    public CompactionPolicy(boolean disabled, Duration window, RetentionPolicy retention) {
        this(disabled, window, retention, Long.MAX_VALUE);
    }
}
