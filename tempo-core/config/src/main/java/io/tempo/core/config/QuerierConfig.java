package io.tempo.core.config;

import io.tempo.core.config.schema.Section;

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

    static QuerierConfig of(Section s) {
        return new QuerierConfig(
                Query.of(s.section("search")),
                Query.of(s.section("trace_by_id")),
                PartitionRing.of(s.section("partition_ring")),
                s.integer("max_concurrent_queries"),
                FrontendWorker.of(s.section("frontend_worker")));
    }

    /**
     * A kind of job.
     *
     * @param queryTimeout the longest that live-stores are waited for; zero for no limit
     */
    public record Query(Duration queryTimeout) {

        static Query of(Section s) {
            return new Query(s.duration("query_timeout"));
        }
    }

    /**
     * Which live-stores are asked.
     *
     * @param minimizeRequests whether one of a partition is asked, rather than all at once
     * @param hedgingDelay after which the next one is asked as well; zero for never
     * @param preferredZone whose live-stores are asked first; "" for none
     */
    public record PartitionRing(
            boolean minimizeRequests, Duration hedgingDelay, String preferredZone) {

        static PartitionRing of(Section s) {
            return new PartitionRing(
                    s.bool("minimize_requests"),
                    s.duration("hedging_delay"),
                    s.text("preferred_zone"));
        }
    }

    /**
     * Where jobs come from.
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

        static FrontendWorker of(Section s) {
            return new FrontendWorker(
                    s.text("frontend_address"),
                    s.duration("dns_lookup_duration"),
                    s.integer("parallelism"),
                    s.bool("match_max_concurrent"),
                    s.text("id"),
                    GrpcClientConfig.of(s.section("grpc_client_config")));
        }
    }
}
