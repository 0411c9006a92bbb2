package io.tempo.querier.sources;

import io.tempo.core.ingest.kafka.PartitionOwnership;
import io.tempo.core.peers.MembershipSnapshot;
import io.tempo.core.recent.RecentData;
import java.util.function.Supplier;

/** Where a query-frontend's recent data is. */
public sealed interface RecentSource {

    /** All in this process. */
    record InProcess(RecentData data) implements RecentSource {}

    /**
     * In live-stores, by partition of the span log. Queriers choose which of them to ask.
     *
     * @param owners says how many partitions there are, and which may share a job
     */
    record Partitions(Supplier<PartitionOwnership> owners) implements RecentSource {}

    /** In identical instances, this one included. */
    record Peers(Supplier<MembershipSnapshot> membership) implements RecentSource {}
}
