package io.tempo.querier.sources;

import io.tempo.core.ingest.kafka.PartitionOwnership;
import io.tempo.core.peers.MembershipSnapshot;
import io.tempo.core.recent.RecentData;
import java.util.function.Supplier;

/** The location of the recent data that a query-frontend queries. */
public sealed interface RecentSource {

    /** All recent data is in this process. */
    record InProcess(RecentData data) implements RecentSource {}

    /**
     * Recent data is in live-stores, by partition of the span log. Queriers choose which of them to
     * ask.
     *
     * @param owners says how many partitions there are, and which may share a job
     */
    record Partitions(Supplier<PartitionOwnership> owners) implements RecentSource {}

    /** Recent data is in replicas, including this one. */
    record Peers(Supplier<MembershipSnapshot> membership) implements RecentSource {}
}
