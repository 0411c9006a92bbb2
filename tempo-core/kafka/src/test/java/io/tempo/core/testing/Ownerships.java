package io.tempo.core.testing;

import io.tempo.core.ingest.kafka.PartitionOwnership;

import java.util.Collections;
import java.util.List;

/** Ownerships of partitions for tests. */
public final class Ownerships {

    private Ownerships() {}

    /** A span log of so many partitions, of whose live-stores nothing is known. */
    public static PartitionOwnership withoutOwners(int partitions) {
        return new PartitionOwnership(Collections.nCopies(partitions, List.of()));
    }
}
