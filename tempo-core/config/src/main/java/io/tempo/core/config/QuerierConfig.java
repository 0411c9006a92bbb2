package io.tempo.core.config;

import java.time.Duration;

/**
 * Block {@code querier}: the jobs that a query is cut into.
 *
 * @param maxConcurrentQueries jobs at a time
 */
public record QuerierConfig(
        Query search,
        Query traceById,
        PartitionRing partitionRing,
        int maxConcurrentQueries,
        FrontendWorker frontendWorker) {

    /**
     * The settings of one kind of query job.
     *
     * @param queryTimeout the longest that live-stores are waited for; zero for no limit
     */
    public record Query(Duration queryTimeout) {

    }

    /**
     * How a querier chooses among the live-stores of a partition.
     *
     * @param minimizeRequests whether one of a partition is asked, rather than all at once
     * @param hedgingDelay after which the next one is asked as well; zero for never
     * @param preferredZone whose live-stores are asked first; "" for none
     */
    public record PartitionRing(
            boolean minimizeRequests, Duration hedgingDelay, String preferredZone) {

    }

    /**
     * How a querier connects to the query-frontends from which it pulls jobs.
     *
     * @param frontendAddress host:port, all of whose addresses are used, or several of them with
     *     commas between; "" in a single process
     * @param parallelism jobs of each frontend at a time, where {@code matchMaxConcurrent} is off
     * @param id "" for the machine's name
     */
    public record FrontendWorker(
            String frontendAddress,
            Duration dnsLookupDuration,
            int parallelism,
            boolean matchMaxConcurrent,
            String id,
            GrpcClientConfig grpcClientConfig) {

    }
}
