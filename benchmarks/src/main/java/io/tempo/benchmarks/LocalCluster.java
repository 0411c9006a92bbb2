package io.tempo.benchmarks;

import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.Socket;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SequencedMap;
import java.util.concurrent.TimeUnit;

/**
 * A Kafka broker and one process of each component, on the loopback address. The configuration
 * suits this project and Tempo. {@link #close} may be called from any thread.
 */
final class LocalCluster implements AutoCloseable {

    /** The cluster's targets, in the order of their ports. */
    static final List<String> TARGETS =
            List.of(
                    "query-frontend",
                    "querier",
                    "backend-scheduler",
                    "backend-worker",
                    "live-store",
                    "block-builder",
                    "metrics-generator",
                    "distributor");

    /** The names of further queriers, whose ports follow those of the targets. */
    static final List<String> MORE_QUERIERS = List.of("querier-2", "querier-3");

    static final int MAX_QUERIERS = 1 + MORE_QUERIERS.size();
    static final String BROKER = "kafka";

    /** The lines of {@code component.yaml} about which this project's components would warn. */
    private static final String ONLY_FOR_TEMPO = "(?m)^.* # only for Tempo\n";

    private static final Duration START = Duration.ofMinutes(30);

    // Distances from the first port; a component adds its number to the first two.
    private static final int GRPC = 10;
    private static final int GOSSIP = 20;
    private static final int KAFKA = 30;

    private final List<String> server;
    private final Path directory;
    private final Path kafkaJars;
    private final int port;
    private final int otlpPort;
    private final int partitions;
    private final List<String> targets;
    private final Map<String, Object> settings;
    private final SequencedMap<String, Process> processes = new LinkedHashMap<>();
    private String s3 = "";
    private volatile boolean closed;
    private boolean isInteractive;

    /**
     * A cluster that is not started yet.
     *
     * @param server the command that runs a component
     * @param directory for data and logs
     * @param generatesMetrics whether it has a metrics-generator
     */
    LocalCluster(
            List<String> server, Path directory, ClusterOptions options, boolean generatesMetrics) {
        this(
                server,
                directory,
                options,
                TARGETS.stream()
                        .filter(target -> generatesMetrics || !target.equals("metrics-generator"))
                        .toList(),
                Map.of("tenants", false, "poll", "30s", "retention", "336h"));
    }

    /**
     * A cluster of some of the components.
     *
     * @param settings the values of {@code tenants}, {@code poll} and {@code retention} in {@code
     *     component.yaml}, and optionally those of {@code provider}, {@code backoff} and {@code
     *     timeout}
     */
    LocalCluster(
            List<String> server,
            Path directory,
            ClusterOptions options,
            List<String> targets,
            Map<String, Object> settings) {
        this.server = server;
        this.directory = directory;
        this.kafkaJars = options.kafkaJars;
        this.port = options.port;
        this.otlpPort = options.otlpPort;
        this.partitions = options.partitions;
        this.targets = targets;
        this.settings = settings;
    }

    /** Where the blocks are stored without a bucket. */
    Path blocks() {
        return directory.resolve("blocks").toAbsolutePath();
    }

    /**
     * Returns when all components are ready.
     *
     * @param bucket host:port of a {@link SlowBucket}; empty to use a folder
     */
    void start(String bucket) throws IOException, InterruptedException {
        s3 = bucket;
        for (int own : List.of(port, port + KAFKA, otlpPort)) {
            if (isOpen(own)) {
                throw new IOException("port " + own + " is in use; see --port and --otlp-port");
            }
        }
        Instant deadline = Instant.now().plus(START);
        startBroker();
        tell(BROKER, "127.0.0.1:" + (port + KAFKA));
        while (!isOpen(port + KAFKA)) {
            pause(BROKER, deadline);
        }
        start(targets);
    }

    /**
     * Starts this project's components on a folder, and prints their addresses, what they wait for,
     * and their exits.
     */
    void serve() throws IOException, InterruptedException {
        isInteractive = true;
        start("");
    }

    private void tell(String name, String news) {
        if (isInteractive && !closed) {
            System.out.printf("%-18s %s%n", name, news);
        }
    }

    /** Kills some components, starts them again, and returns when they are ready. */
    void restart(List<String> some) throws IOException, InterruptedException {
        for (String target : some) {
            Process process = processes().get(target);
            ProcessHandle jvm = ProcessCost.jvm(process);
            jvm.destroyForcibly();
            process.destroyForcibly().waitFor();
            jvm.onExit().join();
        }
        start(some);
    }

    private void start(List<String> some) throws IOException, InterruptedException {
        for (String target : some) {
            List<String> command = new ArrayList<>(server);
            command.add("-target=" + (MORE_QUERIERS.contains(target) ? "querier" : target));
            command.add("-config.file=" + configure(target, "component.yaml"));
            launch(target, command);
            tell(target, address(target).toString());
        }
        awaitReady(some);
    }

    /** Returns when a component is ready. */
    void awaitReady(String target) throws IOException, InterruptedException {
        awaitReady(List.of(target));
    }

    private void awaitReady(List<String> some) throws IOException, InterruptedException {
        Instant deadline = Instant.now().plus(START);
        Map<String, String> told = new HashMap<>();
        List<String> awaited = new ArrayList<>(some);
        while (true) {
            for (String target : List.copyOf(awaited)) {
                String state = readiness(target);
                if (!state.equals(told.put(target, state))) {
                    tell(target, state);
                }
                if (state.startsWith("ready")) {
                    awaited.remove(target);
                }
            }
            if (awaited.isEmpty()) {
                return;
            }
            pause(awaited.getFirst(), deadline);
        }
    }

    private int portOf(String name) {
        int more = MORE_QUERIERS.indexOf(name);
        return port + (more < 0 ? TARGETS.indexOf(name) : TARGETS.size() + more);
    }

    private String readiness(String target) throws InterruptedException {
        try (BenchmarkApiClient api = api(target)) {
            return api.readiness();
        } catch (IOException notYet) {
            return "starting";
        }
    }

    private void startBroker() throws IOException {
        Path formatted =
                Files.createDirectories(directory.resolve("kafka/data")).resolve("meta.properties");
        Files.writeString(
                formatted,
                "version=1\ncluster.id=local\nnode.id=1\ndirectory.id=AAAAAAAAAAAAAAAAAAAB1Q\n");
        String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
        launch(
                BROKER,
                List.of(
                        java,
                        "-Xmx384m",
                        "-XX:+UseSerialGC",
                        "-XX:TieredStopAtLevel=1",
                        "-cp",
                        kafkaJars + "/*",
                        "kafka.Kafka",
                        configure(BROKER, "broker.properties").toString()));
    }

    /** Fills in a resource, and writes it into the folder of a process. */
    private Path configure(String name, String resource) throws IOException {
        Path folder = Files.createDirectories(directory.resolve(name)).toAbsolutePath();
        int own = portOf(name);
        Map<String, Object> values =
                new HashMap<>(Map.of("provider", "{}", "backoff", "{}", "timeout", "30s"));
        values.putAll(settings);
        values.putAll(
                Map.ofEntries(
                        Map.entry("name", name),
                        Map.entry("folder", folder),
                        Map.entry("blocks", blocks()),
                        Map.entry("http", own),
                        Map.entry("grpc", own + GRPC),
                        Map.entry("gossip", own + GOSSIP),
                        Map.entry("seed", address("live-store").getPort() + GOSSIP),
                        Map.entry("frontend", port + GRPC),
                        Map.entry("scheduler", address("backend-scheduler").getPort() + GRPC),
                        Map.entry("kafka", port + KAFKA),
                        Map.entry("controller", port + KAFKA + 1),
                        Map.entry("otlpHttp", otlpPort),
                        Map.entry("otlpGrpc", otlpPort - 1),
                        Map.entry("partitions", partitions),
                        Map.entry("backend", s3.isEmpty() ? "local" : "s3"),
                        Map.entry("s3", s3)));
        try (InputStream template = LocalCluster.class.getResourceAsStream(resource)) {
            String text = new String(template.readAllBytes(), StandardCharsets.UTF_8);
            if (isInteractive) {
                text = text.replaceAll(ONLY_FOR_TEMPO, "");
            }
            for (Map.Entry<String, Object> value : values.entrySet()) {
                text = text.replace("<" + value.getKey() + ">", value.getValue().toString());
            }
            return Files.writeString(folder.resolve(resource), text);
        }
    }

    private synchronized void launch(String name, List<String> command) throws IOException {
        if (closed) {
            throw new IOException("stopped");
        }
        ProcessBuilder builder =
                new ProcessBuilder(command)
                        .redirectErrorStream(true)
                        .redirectOutput(log(name).toFile());
        if (!isInteractive) {
            // A class archive of an earlier run would add about 40 MiB to each process.
            Path cache = directory.resolve(name).resolve("cache").toAbsolutePath();
            builder.environment().put("XDG_CACHE_HOME", cache.toString());
        }
        processes.put(name, builder.start());
        var _ =
                processes
                        .get(name)
                        .onExit()
                        .thenAccept(ended ->
                                tell(
                                        name,
                                        "exited with code "
                                                + ended.exitValue()
                                                + ", see "
                                                + log(name)));
    }

    private static boolean isOpen(int port) {
        try (Socket _ = new Socket(InetAddress.getLoopbackAddress(), port)) {
            return true;
        } catch (IOException refused) {
            return false;
        }
    }

    /** Fails if a process has ended. */
    void checkRunning() throws IOException {
        for (Map.Entry<String, Process> each : processes().entrySet()) {
            if (!each.getValue().isAlive()) {
                throw new IOException(each.getKey() + " has ended, see " + log(each.getKey()));
            }
        }
    }

    private void pause(String awaited, Instant deadline) throws IOException, InterruptedException {
        checkRunning();
        if (Instant.now().isAfter(deadline)) {
            throw new IOException("gave up waiting for " + awaited + ", see " + log(awaited));
        }
        Thread.sleep(1_000);
    }

    Path log(String name) {
        return directory.resolve(name + ".log");
    }

    /** The distributor's OTLP/HTTP address. */
    URI otlp() {
        return URI.create("http://127.0.0.1:" + otlpPort);
    }

    /** A component's HTTP address. */
    URI address(String target) {
        return URI.create("http://127.0.0.1:" + portOf(target));
    }

    /** A new client of a component. */
    BenchmarkApiClient api(String target) {
        return new BenchmarkApiClient(address(target), otlp());
    }

    /** The broker, then the components by target. */
    synchronized Map<String, Process> processes() {
        return new LinkedHashMap<>(processes);
    }

    /** The CPU seconds that each process has used so far. */
    Map<String, Double> cpuSeconds() {
        Map<String, Double> used = new LinkedHashMap<>();
        processes().forEach((name, process) -> used.put(name, ProcessCost.cpuSeconds(process)));
        return used;
    }

    /** The CPU seconds of all processes, with the broker. */
    double totalCpuSeconds() {
        return processes().values().stream().mapToDouble(ProcessCost::cpuSeconds).sum();
    }

    /** The sum of the peaks of resident memory, with the broker. */
    long peakMegabytes() {
        return processes().values().stream().mapToLong(ProcessCost::peakMegabytes).sum();
    }

    @Override
    public synchronized void close() {
        closed = true;
        // The components need the broker to stop cleanly.
        processes.values().stream().skip(1).forEach(Process::destroy);
        for (Process process : processes.reversed().values()) {
            if (process.equals(processes.get(BROKER))) {
                process.destroy();
            }
            process.onExit().completeOnTimeout(process, 15, TimeUnit.SECONDS).join();
            process.descendants().forEach(ProcessHandle::destroyForcibly);
            process.destroyForcibly();
        }
        processes.clear();
    }
}
