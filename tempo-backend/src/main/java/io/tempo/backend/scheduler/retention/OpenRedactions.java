package io.tempo.backend.scheduler.retention;

import io.tempo.core.model.TenantId;

import java.util.UUID;

/** Tells retention about unfinished redactions. */
public interface OpenRedactions {

    /** Whether the tenant has an unfinished redaction. */
    boolean isOpen(TenantId tenant);

    /** Whether an expired block may become visible to queries again. */
    boolean allowsRestoring(TenantId tenant, UUID block);
}
