package io.tempo.benchmarks;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** The processes that serve the blocks of a {@link SlowBucket}, in either deployment mode. */
interface BenchmarkDeployment extends AutoCloseable {

    /** The running processes by target, which is also their access key in the bucket. */
    Map<String, Process> processes();

    /** A client of a process, which stays open as long as this deployment. */
    BenchmarkApiClient api(String target);

    /** The target that takes queries. */
    String frontend();

    /** Restarts the processes that run queries, which empties their caches. */
    void restartQueryPath() throws IOException, InterruptedException;

    /** Restarts the process that takes queries, which empties its cache of results. */
    default void restartFrontend() throws IOException, InterruptedException {
        restartQueryPath();
    }

    @Override
    void close();

    /**
     * Starts a process in monolithic mode.
     *
     * @param retentionHours how long blocks are kept
     */
    static BenchmarkDeployment monolithic(
            List<String> command,
            Path folder,
            SlowBucket bucket,
            ClusterOptions options,
            long retentionHours)
            throws IOException, InterruptedException {
        String settings =
                """
                query_frontend:
                  query_end_cutoff: 0s
                  search: {max_duration: 0s}
                  metrics: {max_duration: 0s}
                backend_worker:
                  compaction: {block_retention: %dh}
                """
                        .formatted(retentionHours);
        return start(ServerSetup.withRarePolls(command, folder, bucket, settings, options));
    }

    /** Starts a process in monolithic mode, with any configuration. */
    static BenchmarkDeployment start(ServerSetup setup) throws IOException, InterruptedException {
        return new Monolithic(setup);
    }

    /** Starts a broker, and the components that store and query blocks, in microservices mode. */
    static BenchmarkDeployment microservices(
            List<String> command,
            Path folder,
            SlowBucket bucket,
            ClusterOptions options,
            long retentionHours,
            int queriers)
            throws IOException, InterruptedException {
        List<String> targets =
                new ArrayList<>(
                        List.of(
                                "query-frontend",
                                "querier",
                                "backend-scheduler",
                                "backend-worker",
                                "live-store"));
        targets.addAll(LocalCluster.MORE_QUERIERS.subList(0, queriers - 1));
        LocalCluster cluster =
                new LocalCluster(
                        ServerSetup.absolute(command),
                        folder,
                        options,
                        targets,
                        Map.of("tenants", true, "poll", "1h", "retention", retentionHours + "h"));
        return start(cluster, bucket);
    }

    /** Starts any components in microservices mode. */
    static BenchmarkDeployment start(LocalCluster cluster, SlowBucket bucket)
            throws IOException, InterruptedException {
        try {
            cluster.start("127.0.0.1:" + bucket.port());
            return new Microservices(cluster);
        } catch (IOException | InterruptedException | RuntimeException e) {
            cluster.close();
            throw e;
        }
    }

    /** One process with {@code -target=all}. */
    final class Monolithic implements BenchmarkDeployment {
        private final ServerSetup setup;
        private MeasuredServer server;

        private Monolithic(ServerSetup setup) throws IOException, InterruptedException {
            this.setup = setup;
            this.server = setup.start();
        }

        @Override
        public Map<String, Process> processes() {
            return Map.of(frontend(), server.process());
        }

        @Override
        public BenchmarkApiClient api(String target) {
            return setup.api();
        }

        @Override
        public String frontend() {
            return "all";
        }

        @Override
        public void restartQueryPath() throws IOException, InterruptedException {
            server.stop();
            server = setup.start();
        }

        @Override
        public void close() {
            server.kill();
            setup.close();
        }
    }

    /** One process for each component. */
    final class Microservices implements BenchmarkDeployment {
        private final LocalCluster cluster;
        private final Map<String, BenchmarkApiClient> apis = new LinkedHashMap<>();

        private Microservices(LocalCluster cluster) {
            this.cluster = cluster;
        }

        @Override
        public Map<String, Process> processes() {
            Map<String, Process> components = cluster.processes();
            components.remove(LocalCluster.BROKER);
            return components;
        }

        @Override
        public BenchmarkApiClient api(String target) {
            return apis.computeIfAbsent(target, cluster::api);
        }

        @Override
        public String frontend() {
            return "query-frontend";
        }

        @Override
        public void restartQueryPath() throws IOException, InterruptedException {
            cluster.restart(
                    processes().keySet().stream().filter(name -> name.startsWith("quer")).toList());
        }

        /** The frontend is ready as soon as one querier has connected, so wait for the others. */
        @Override
        public void restartFrontend() throws IOException, InterruptedException {
            cluster.restart(List.of(frontend()));
            for (String name : processes().keySet()) {
                if (name.startsWith("querier")) {
                    cluster.awaitReady(name);
                }
            }
        }

        @Override
        public void close() {
            apis.values().forEach(BenchmarkApiClient::close);
            cluster.close();
        }
    }
}
