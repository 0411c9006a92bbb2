package io.tempo.backend.redaction;

import java.util.List;
import java.util.Optional;
import java.util.UUID;

/**
 * The replicas that share a store, as one of them currently knows them.
 *
 * @param self empty until this instance has joined
 * @param isComplete false if there may be further instances
 */
public record ReplicaSnapshot(Optional<Instance> self, List<Instance> others, boolean isComplete) {

    public ReplicaSnapshot {
        others = List.copyOf(others);
    }

    /**
     * One run (incarnation) of a replica.
     *
     * @param name stays the same as long as the instance keeps its disk
     * @param hasLocalLog whether its disk has spans that a restart would bring back
     */
    public record Instance(String name, UUID incarnation, boolean hasLocalLog) {}
}
