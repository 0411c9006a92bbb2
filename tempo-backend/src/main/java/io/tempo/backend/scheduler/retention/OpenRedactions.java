package io.tempo.backend.scheduler.retention;

import io.tempo.core.model.TenantId;

import java.util.UUID;

/** What retention must know of redactions that are not done. */
public interface OpenRedactions {

    /** Whether the tenant has any. */
    boolean isOpen(TenantId tenant);

    /** Whether an expired block may become visible to queries again. */
    boolean allowsRestoring(TenantId tenant, UUID block);
}
