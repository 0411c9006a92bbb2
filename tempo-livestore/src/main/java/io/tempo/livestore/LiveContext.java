package io.tempo.livestore;

import java.time.Clock;

/** What the parts of a live store share. */
record LiveContext(
        LiveStoreSettings settings,
        TenantPolicy policy,
        Clock clock,
        LiveStoreMetrics metrics,
        LiveMemory memory,
        WriteProblems problems) {

    LiveContext(LiveStoreSettings settings, TenantPolicy policy, Clock clock, LiveStoreMetrics metrics, LiveMemory memory) {
        this(settings, policy, clock, metrics, memory, new WriteProblems(metrics.registry));
    }
}
