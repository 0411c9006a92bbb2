package io.tempo.backend.scheduler.index;

import io.tempo.core.model.TenantId;

import java.time.Duration;
import java.util.Set;
import java.util.UUID;

/** Tells the index scheduler which blocks compaction and retention will change. Thread-safe. */
public interface UpcomingBlockChanges {

    /** How long after its end a compaction window stays open for late blocks. */
    Duration LATE = Duration.ofMinutes(5);

    /** The live blocks that are in a job, or that could be merged now. */
    Set<UUID> changing(TenantId tenant);

    /** The length of the tenant's compaction window; zero if its blocks are not compacted. */
    Duration window(TenantId tenant);

    /** Whether some traces expire before their block, so that merges drop them. */
    boolean dropsTraces(TenantId tenant);
}
