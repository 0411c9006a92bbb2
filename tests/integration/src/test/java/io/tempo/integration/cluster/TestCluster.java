package io.tempo.integration.cluster;

import com.fasterxml.jackson.databind.JsonNode;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tempo.app.config.ServerConfigLoader;
import io.tempo.app.process.StartException;
import io.tempo.app.process.TempoProcess;
import io.tempo.core.storage.ObjectStore;
import io.tempo.core.storage.s3.S3ObjectStore;
import io.tempo.core.testing.ChildJvm;
import io.tempo.core.testing.Eventually;
import io.tempo.core.testing.FixedPorts;
import io.tempo.core.testing.KafkaServer;
import io.tempo.core.testing.S3TestServer;
import io.tempo.integration.MainProcess;
import io.tempo.integration.SplitOrders;
import io.tempo.integration.TempoClient;
import io.tempo.integration.TestTempo;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * A tempo of single components, with a real Kafka broker and a real S3 server. Each has a process of
 * its own, except second ones of a kind that no test kills any more: those share this process,
 * which spares their start. Members keep their ports and their configuration when they are started
 * again.
 */
final class TestCluster implements AutoCloseable {

    private static final int PARTITIONS = 3;

    private final Path folder;
    private final KafkaServer broker;
    private final String bucket;
    private final int s3Port;
    private final int[] frontendPorts = {FixedPorts.next(), FixedPorts.next()};
    private int frontends;
    private final Map<String, Member> members = new LinkedHashMap<>();

    /** One component. */
    final class Member {

        private final String target;
        private final String name;
        private final int http = FixedPorts.next();
        private final int grpc;
        private final int otlp = FixedPorts.next();
        private final Path home;
        private boolean shares;
        private TempoProcess part;
        private ChildJvm process;
        private Path temporary;

        /**
         * @param home for its files; relative to the cluster's folder
         * @param shares whether it runs in this process
         */
        private Member(String target, String name, int grpc, String home, boolean shares)
                throws IOException {
            this.target = target;
            this.shares = shares;
            this.name = name;
            this.grpc = grpc;
            this.home = Files.createDirectories(folder.resolve(home));
        }

        String target() {
            return target;
        }

        private String zone() {
            int zone = name.indexOf("zone-");
            return zone < 0 ? "" : name.substring(zone, zone + "zone-a".length());
        }

        /** Starts it, and does not wait until it is ready. */
        void start() throws IOException, StartException {
            Path file = home.resolve("tempo.yaml");
            Files.writeString(file, yaml(this));
            List<String> arguments = List.of("-target=" + target, "-config.file=" + file);
            if (shares) {
                part = TempoProcess.start(ServerConfigLoader.load(arguments));
                return;
            }
            // One that was killed has left its files.
            temporary = Files.createTempDirectory(home, "tmp");
            process =
                    MainProcess.command(arguments.toArray(String[]::new))
                            .options("-Djava.io.tmpdir=" + temporary)
                            .start(home.resolve("output.log"));
        }

        /** Waits until it says that it is ready. */
        void awaitReady() {
            try (TempoClient client = client()) {
                if (shares) {
                    client.awaitReady();
                } else {
                    client.awaitReady(process);
                }
            }
        }

        /**
         * Starts it after {@link #kill}: in this process if another of its kind still has one of its
         * own.
         */
        void startAgain() throws IOException, StartException {
            shares = processes().stream().filter(other -> other.target.equals(target)).count() > 1;
            start();
        }

        private boolean runs() {
            return part != null || process != null;
        }

        private void end() {
            if (part != null) {
                part.close();
            }
            if (process != null) {
                process.close();
            }
        }

        /** {@code kill -9}; returns when the process is gone. */
        void kill() {
            process.kill();
        }

        /** {@code SIGTERM}, which is not waited for. */
        void askToEnd() {
            process.askToEnd();
        }

        /** Waits until the process has ended; gives the exit code. */
        int awaitEnd() {
            return process.awaitEnd();
        }

        /** Asks this component's HTTP port, and sends to its OTLP port. */
        TempoClient client() {
            return new TempoClient(http, otlp);
        }

        String output() {
            return process.output();
        }

        /** Where it keeps its temporary files since its last start. */
        Path temporary() {
            return temporary;
        }

        @Override
        public String toString() {
            return name;
        }
    }

    private TestCluster(Path folder, KafkaServer broker, S3TestServer s3) {
        this.folder = folder;
        this.broker = broker;
        this.bucket = s3.newBucket();
        this.s3Port = s3.port();
    }

    /**
     * Starts a distributor, three live-stores in two zones, a block-builder, two query-frontends
     * and two queriers, and waits until all are ready. The broker is closed with them.
     */
    static TestCluster start(Path folder, KafkaServer broker, S3TestServer s3)
            throws IOException, StartException {
        TestCluster cluster = new TestCluster(folder, broker, s3);
        try {
            // Processes first: they start while the others do.
            cluster.add("distributor", "distributor-0");
            cluster.add("query-frontend", "query-frontend-0");
            cluster.add("live-store", "live-store-zone-a-0");
            cluster.add("live-store", "live-store-zone-b-0");
            cluster.add("block-builder", "block-builder-0");
            cluster.add("querier", "querier-0");
            cluster.share("query-frontend", "query-frontend-1");
            cluster.share("live-store", "live-store-zone-a-1");
            cluster.share("querier", "querier-1");
            for (Member member : cluster.members.values()) {
                member.start();
            }
            for (Member member : cluster.members.values()) {
                member.awaitReady();
            }
            return cluster;
        } catch (Throwable t) {
            cluster.close();
            throw t;
        }
    }

    private void add(String target, String name) throws IOException {
        members.put(name, new Member(target, name, grpcPort(target), name, false));
    }

    private void share(String target, String name) throws IOException {
        members.put(name, new Member(target, name, grpcPort(target), name, true));
    }

    private int grpcPort(String target) {
        return target.equals("query-frontend") ? frontendPorts[frontends++] : FixedPorts.next();
    }

    /** Another process under the name of a member, whose place it takes; not started yet. */
    Member namesake(Member member) throws IOException {
        Member other =
                new Member(
                        member.target,
                        member.name,
                        FixedPorts.next(),
                        member.name + "-namesake",
                        false);
        members.put(member.name, other);
        return other;
    }

    /** Adds a member later on, which shares this process; not started yet. */
    Member added(String target, String name) throws IOException {
        share(target, name);
        return member(name);
    }

    Member member(String name) {
        return members.get(name);
    }

    List<Member> members() {
        return new ArrayList<>(members.values());
    }

    /** Those with a process of their own. */
    List<Member> processes() {
        return members.values().stream().filter(member -> !member.shares).toList();
    }

    /**
     * Waits until the live-stores of a live-store's zone have all partitions, each read up to its
     * end: then the other zone can be missed. One that has none yet is about to be given some by
     * the others. Returns at once for other components.
     */
    void awaitPartitionsRead(Member liveStore) {
        if (!liveStore.target.equals("live-store")) {
            return;
        }
        Eventually.value(
                "all partitions are read in " + liveStore.zone(),
                () -> partitionsRead(liveStore.zone()),
                read -> read >= PARTITIONS);
    }

    /** None if there is a live-store without partitions. */
    private int partitionsRead(String zone) throws IOException, InterruptedException {
        int read = 0;
        for (Member member : members.values()) {
            if (!member.runs() || !member.zone().equals(zone)) {
                continue;
            }
            try (TempoClient client = member.client()) {
                JsonNode all =
                        client.json("/partition-ring", "Accept", "application/json")
                                .path("own_partitions");
                if (all.isEmpty()) {
                    return 0;
                }
                for (JsonNode own : all) {
                    boolean running = own.path("state").asText().equals("running");
                    read += running && own.path("lag_records").asLong() == 0 ? 1 : 0;
                }
            }
        }
        return read;
    }

    KafkaServer broker() {
        return broker;
    }

    /**
     * The keys of {@code storage.trace} for the bucket, as {@link TestTempo#startOn} takes them.
     */
    String storage() {
        return "backend: s3\n    blocklist_poll: 1s\n    s3: " + S3TestServer.yaml(s3Port, bucket);
    }

    /** What is in the bucket; to be closed by the caller. */
    ObjectStore objects() throws IOException {
        String yaml = "storage:\n  trace:\n    " + storage();
        return S3ObjectStore.open(
                "storage.trace.s3",
                ServerConfigLoader.loadYaml("test.yaml", yaml).config().storage().trace().s3(),
                new SimpleMeterRegistry());
    }

    private String yaml(Member member) {
        return """
        server:
          http_listen_address: localhost
          http_listen_port: %1$d
          http_server_write_timeout: 5m
          grpc_listen_address: localhost
          grpc_listen_port: %2$d
        distributor:
          receivers:
            otlp:
              protocols:
                http:
                  endpoint: localhost:%3$d
        ingest:
          kafka:
            address: %4$s
            topic: tempo
            auto_create_topic_default_partitions: %5$d
        live_store:
          ring:
            instance_id: %6$s
            instance_addr: localhost
            instance_zone: "%11$s"
          wal:
            path: %7$s/live
          commit_interval: 500ms
          max_block_duration: 2s
          max_trace_idle: 200ms
          flush_check_period: 100ms
        block_builder:
          instance_id: %6$s
          consume_cycle_duration: 5s
          wal:
            path: %7$s/block-builder
        query_frontend:
          query_end_cutoff: 0s
          search:
            max_duration: 0
            max_spans_per_span_set: 0
          metrics:
            max_duration: 0
        querier:
          frontend_worker:
            frontend_address: localhost:%8$d,localhost:%10$d
            dns_lookup_duration: 1s
          partition_ring:
            preferred_zone: zone-a
        storage:
          trace:
            %9$s
        %12$s
        """
                .formatted(
                        member.http,
                        member.grpc,
                        member.otlp,
                        broker.address(),
                        PARTITIONS,
                        member.name,
                        member.home,
                        frontendPorts[0],
                        storage(),
                        frontendPorts[1],
                        member.zone(),
                        SplitOrders.LIMITS);
    }

    @Override
    public void close() {
        members.values().forEach(Member::end);
        broker.close();
    }
}
