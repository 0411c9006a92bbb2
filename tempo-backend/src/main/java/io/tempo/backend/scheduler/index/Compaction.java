package io.tempo.backend.scheduler.index;

import io.tempo.core.model.TenantId;

import java.time.Duration;
import java.util.Set;
import java.util.UUID;

/** What compaction and retention are going to do with a tenant's blocks. Thread-safe. */
public interface Compaction {

    /** Blocks of a window still arrive this long after its end; then it is closed. */
    Duration LATE = Duration.ofMinutes(5);

    /** The live blocks that are in a job, or that could be merged now. */
    Set<UUID> changing(TenantId tenant);

    /** The length of the windows within which blocks are merged; zero if they are not. */
    Duration window(TenantId tenant);

    /** Whether some traces expire before their block, so that merges drop them. */
    boolean dropsTraces(TenantId tenant);
}
