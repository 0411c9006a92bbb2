package io.tempo.core.storage.pins;

import io.tempo.core.model.TenantId;
import io.tempo.core.model.TraceId;

import java.util.ArrayList;
import java.util.List;
import java.util.UUID;

/**
 * A pinned copy of a trace, which outlives retention. A trace has a pin for each time that it was
 * pinned.
 *
 * <p>A renewal is a later version of a pin, with more spans. Its id has the same upper half, and a
 * greater lower half.
 *
 * @param bytes the size of the object with its spans; 0 if that is missing
 * @param isCommitted whether it has both its spans and its marker, and no renewal has replaced it.
 *     Queries read no other pins
 */
public record Pin(TenantId tenant, TraceId trace, UUID id, long bytes, boolean isCommitted) {

    /** The key of its objects, without their extensions. */
    public String name() {
        return PinStore.folder(tenant, trace) + id;
    }

    /** The part of the {@link #name} that all versions of this pin share. */
    public String lineage() {
        return PinStore.folder(tenant, trace) + Long.toHexString(id.getMostSignificantBits());
    }

    /** Whether another pin is this one, or an earlier or later version of it. */
    boolean isVersionOf(Pin other) {
        return id.getMostSignificantBits() == other.id.getMostSignificantBits()
                && lineage().equals(other.lineage());
    }

    /** Returns this pin, marked as replaced by a renewal. */
    public Pin asReplaced() {
        return new Pin(tenant, trace, id, bytes, false);
    }

    /** The pins of a listing that count against the limits: the latest version of each. */
    public static List<Pin> counted(List<Pin> listed) {
        List<Pin> counted = new ArrayList<>();
        for (Pin pin : listed) {
            if (pin.bytes > 0) {
                if (!counted.isEmpty() && counted.getLast().isVersionOf(pin)) {
                    counted.removeLast();
                }
                counted.add(pin);
            }
        }
        return counted;
    }
}
