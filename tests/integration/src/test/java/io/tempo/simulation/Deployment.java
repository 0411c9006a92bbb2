package io.tempo.simulation;

import com.fasterxml.jackson.core.JsonPointer;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;

import io.tempo.core.testing.Eventually;
import io.tempo.core.testing.FixedPorts;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.Stream;

/**
 * The processes of one deployment mode in a {@link Simulation}, with multitenancy. Each is named by
 * its target and a number, as in {@code live-store-1}; in monolithic mode they are {@code all-0}
 * and, with replicas, {@code all-1}.
 */
public final class Deployment {

    public enum Mode {
        /** One process with a bucket. */
        MONOLITHIC,
        /** One process with a local folder as the store. */
        FOLDER,
        /** Two replicas with {@code peers.log: local}. */
        REPLICAS,
        /** Two replicas with {@code peers.log: bucket}. */
        BUCKET_LOG,
        MICROSERVICES;

        public boolean hasReplicas() {
            return this == REPLICAS || this == BUCKET_LOG;
        }
    }

    /** The topic between distributors and the other components. */
    public static final String SPAN_LOG = "spans";

    private static final List<String> COMPONENTS =
            List.of(
                    "distributor-0",
                    "distributor-1",
                    "block-builder-0",
                    "block-builder-1",
                    "live-store-0",
                    "live-store-1",
                    "backend-scheduler-0",
                    "query-frontend-0");

    /** These have the port of their server in their configuration, so they restart with it. */
    private static final Map<String, String> CLIENTS =
            Map.of("backend-scheduler", "backend-worker", "query-frontend", "querier");

    /**
     * A live-store announces its port before it listens, and no other test may answer on that of a
     * replica that has ended. Each start takes another one, since gRPC waits in real time before it
     * connects again to an address that has failed.
     */
    private static final List<Integer> PORTS = Stream.generate(FixedPorts::next).limit(90).toList();

    private static final int MAX_SECONDS_UNTIL_READY = 600;

    private static final ObjectMapper JSON = new ObjectMapper();

    private final Simulation simulation;
    private final Mode mode;
    private final Map<String, Object> settings;
    private final Path overrides;
    private final Storage storage;
    private final Map<String, SimulatedProcess> running = new LinkedHashMap<>();
    private final List<SimulatedProcess> unready = new ArrayList<>();
    private int usedPorts;

    /**
     * Starts all processes.
     *
     * @param settings configuration keys with dots, for all processes
     * @param overrides the entries of the runtime overrides file, by tenant
     */
    public Deployment(
            Simulation simulation,
            Mode mode,
            Map<String, Object> settings,
            Map<String, ?> overrides) {
        this.simulation = simulation;
        this.mode = mode;
        this.settings = settings;
        this.overrides = simulation.folder().resolve("overrides.yaml");
        setOverrides(overrides);
        this.storage =
                mode == Mode.FOLDER
                        ? simulation.newVolume(simulation.machine("all-0"))
                        : new BucketStorage(simulation.objects());
        List<String> names =
                switch (mode) {
                    case MONOLITHIC, FOLDER -> List.of("all-0");
                    case REPLICAS, BUCKET_LOG -> List.of("all-0", "all-1");
                    case MICROSERVICES -> COMPONENTS;
                };
        names.forEach(this::start);
    }

    public Mode mode() {
        return mode;
    }

    /** The bucket, or the {@link Volume} in the mode {@link Mode#FOLDER}. */
    public Storage storage() {
        return storage;
    }

    /** Writes the runtime overrides file, which each process reloads within ten seconds. */
    public void setOverrides(Map<String, ?> byTenant) {
        try {
            Files.writeString(overrides, JSON.writeValueAsString(Map.of("overrides", byTenant)));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    // ---- processes ----

    public List<SimulatedProcess> processes() {
        return List.copyOf(running.values());
    }

    /** The running processes that contain a component, such as {@code live-store}. */
    public List<SimulatedProcess> processes(String target) {
        return processes().stream()
                .filter(process ->
                        mode != Mode.MICROSERVICES || target(process.name()).equals(target))
                .toList();
    }

    private static String target(String name) {
        return name.substring(0, name.lastIndexOf('-'));
    }

    private static String sibling(String name, String target) {
        return target + name.substring(name.lastIndexOf('-'));
    }

    /** Starts a process, with the worker of a scheduler and the querier of a frontend. */
    public void start(String name) {
        Machine machine = simulation.machine(name);
        running.put(name, simulation.start(machine, configuration(machine)));
        unready.add(running.get(name));
        if (CLIENTS.containsKey(target(name))) {
            start(sibling(name, CLIENTS.get(target(name))));
        }
    }

    /** Shuts a process down in order, unless it is dead, after its worker or querier. */
    public void stop(String name) {
        if (CLIENTS.containsKey(target(name))) {
            stop(sibling(name, CLIENTS.get(target(name))));
        }
        simulation.stop(running.remove(name));
    }

    /** Ends a process as {@code kill -9} does. */
    public void kill(String name) {
        running.get(name).die();
        stop(name);
    }

    /** Restarts the processes that have crashed. */
    public void restartDead() {
        for (SimulatedProcess process : processes()) {
            if (process.isDead() && running.containsValue(process)) {
                stop(process.name());
                start(process.name());
            }
        }
    }

    /**
     * Lets seconds pass until new processes are ready, and acknowledged spans can be queried. In
     * monolithic mode without replicas, no time passes unless the process is new.
     */
    public void awaitReady(Random order) {
        if (mode.hasReplicas()) {
            // Without a recent heartbeat, all results would be marked.
            passASecond(order);
        }
        if (mode == Mode.MICROSERVICES) {
            // The live-stores learn the end of the log in one second, and read it in the next.
            passASecond(order);
            passASecond(order);
            unready.addAll(processes("live-store"));
        }
        // A process that was paused during its start cannot become ready until it resumes.
        for (int second = 0; !unready.stream().allMatch(SimulatedProcess::isPaused); second++) {
            if (second == MAX_SECONDS_UNTIL_READY) {
                throw new AssertionError("not ready: " + client(unready.getFirst()).get("/ready"));
            }
            passASecond(order);
            unready.removeIf(process -> !running.containsValue(process) || isReady(process));
        }
    }

    private void passASecond(Random order) {
        simulation.tick(Duration.ofSeconds(1), order);
        restartDead();
    }

    public boolean isReady(SimulatedProcess process) {
        if (target(process.name()).equals("querier")) {
            // It connects in real time.
            Eventually.until("the querier is ready", () -> client(process).get("/ready").isOk());
        }
        return client(process).get("/ready").isOk();
    }

    // ---- clients ----

    private Client client(SimulatedProcess process) {
        return new Client(simulation, process, process.server().httpPort());
    }

    /** A client of the HTTP API of the query-frontend, or of a replica that is not paused. */
    public Client queryApi() {
        return queryApis().getFirst();
    }

    /** A client of the HTTP API of each query-frontend or replica that is not paused. */
    public List<Client> queryApis() {
        return processes("query-frontend").stream()
                .filter(p -> !p.isPaused())
                .map(this::client)
                .toList();
    }

    /** A client of a random distributor's OTLP/HTTP receiver. */
    public Client receiver(Random random) {
        List<SimulatedProcess> all = processes("distributor");
        SimulatedProcess chosen = all.get(random.nextInt(all.size()));
        return new Client(simulation, chosen, chosen.server().otlpHttpPort());
    }

    // ---- configuration ----

    private String configuration(Machine machine) {
        String name = machine.name();
        Path disk = machine.disk().root();
        Map<String, Object> keys = new LinkedHashMap<>();
        keys.put("target", target(name));
        keys.put("multitenancy_enabled", true);
        keys.put("server.http_listen_address", "127.0.0.1");
        keys.put("server.http_listen_port", 0);
        keys.put("server.grpc_listen_address", "127.0.0.1");
        keys.put("server.grpc_listen_port", 0);
        keys.put("distributor.receivers.otlp.protocols.http.endpoint", "127.0.0.1:0");
        keys.put("live_store.wal.path", disk.resolve("wal").toString());
        keys.put("live_store.shutdown_marker_dir", disk.resolve("marker").toString());
        keys.put("overrides.per_tenant_override_config", overrides.toString());
        // The product opens the simulated bucket in place of this one.
        keys.put("storage.trace.backend", "s3");
        keys.put("storage.trace.s3.bucket", "traces");
        keys.put("storage.trace.s3.endpoint", "127.0.0.1:1");
        keys.put("storage.trace.s3.access_key", "simulated");
        keys.put("storage.trace.s3.secret_key", "simulated");
        keys.put("storage.trace.local.path", disk.resolve("blocks").toString());
        if (storage instanceof Volume volume) {
            keys.keySet().removeIf(key -> key.startsWith("storage.trace.s3."));
            keys.put("storage.trace.backend", "local");
            keys.put("storage.trace.local.path", volume.mountPoint().toString());
        }
        if (mode.hasReplicas()) {
            keys.put("peers.enabled", true);
            keys.put("peers.log", mode == Mode.BUCKET_LOG ? "bucket" : "local");
            keys.put("server.grpc_listen_port", nextPort());
        }
        if (mode == Mode.MICROSERVICES) {
            addMicroservicesKeys(name, keys);
        }
        keys.putAll(settings);
        if (keys.containsKey("distributor.receivers.kafka.brokers")) {
            keys.put("distributor.receivers.kafka.client_id", name + "-receiver");
        }
        ObjectNode root = JSON.createObjectNode();
        keys.forEach((key, value) -> {
            int dot = Math.max(0, key.lastIndexOf('.'));
            String section = dot == 0 ? "" : "/" + key.substring(0, dot).replace('.', '/');
            root.withObject(JsonPointer.compile(section))
                    .set(key.substring(dot == 0 ? 0 : dot + 1), JSON.<JsonNode>valueToTree(value));
        });
        return root.toString();
    }

    private void addMicroservicesKeys(String name, Map<String, Object> keys) {
        keys.put("ingest.kafka.address", simulation.kafka().address());
        keys.put("ingest.kafka.topic", SPAN_LOG);
        keys.put("ingest.kafka.client_id", name);
        keys.put("live_store.ring.instance_id", name);
        keys.put("block_builder.instance_id", name);
        keys.put("querier.frontend_worker.id", name);
        keys.put("ingest.kafka.auto_create_topic_default_partitions", 4);
        switch (target(name)) {
            case "live-store" -> {
                keys.put("server.grpc_listen_port", nextPort());
                keys.put("live_store.ring.instance_addr", "127.0.0.1");
            }
            case "querier" ->
                    keys.put(
                            "querier.frontend_worker.frontend_address",
                            grpcAddress(sibling(name, "query-frontend")));
            case "backend-worker" ->
                    keys.put(
                            "backend_worker.backend_scheduler_addr",
                            grpcAddress(sibling(name, "backend-scheduler")));
            default -> {}
        }
    }

    private int nextPort() {
        return PORTS.get(usedPorts++ % PORTS.size());
    }

    private String grpcAddress(String name) {
        return "127.0.0.1:" + running.get(name).server().grpcPort();
    }
}
