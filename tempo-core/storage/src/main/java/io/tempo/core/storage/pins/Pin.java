package io.tempo.core.storage.pins;

import io.tempo.core.model.TenantId;
import io.tempo.core.model.TraceId;

import java.util.UUID;

/**
 * One copy of a trace, as a listing shows it. A trace has a pin for each time that it was pinned.
 *
 * @param bytes of the object with its spans; 0 if that is missing
 * @param isCommitted whether it has both its spans and its marker. Queries read no other pins
 */
public record Pin(TenantId tenant, TraceId trace, UUID id, long bytes, boolean isCommitted) {

    /** The key of its objects, without their extensions. */
    public String name() {
        return PinStore.folder(tenant, trace) + id;
    }
}
