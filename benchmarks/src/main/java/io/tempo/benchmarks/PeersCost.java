package io.tempo.benchmarks;

import io.tempo.core.load.LoadRequest;
import io.tempo.core.load.LoadShape;
import io.tempo.core.otlp.OtlpScanner;

import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.IntStream;

/**
 * Compares three identical instances with one process: CPU for each span, the time of a request,
 * and the time of small queries. All servers run side by side and are measured in turns, so that
 * other load on the machine affects them alike. The store is a folder. Linux only.
 */
@Command(name = "PeersCost", mixinStandardHelpOptions = true)
public final class PeersCost implements Callable<Integer> {
    private static final int SENDERS = 12;
    private static final int SPANS_PER_REQUEST =
            LoadShape.DEFAULT_TRACES_PER_REQUEST * LoadShape.DEFAULT_SPANS_PER_TRACE;
    private static final int BLOCK_SECONDS = 10;
    private static final int TIMED_REQUESTS = 100;

    @Option(names = "--folder", required = true, description = "an empty folder for the data")
    private Path folder;

    @Option(names = "--spans", description = "to warm up, and as many to measure (default: 2M)")
    private int spans = 2_000_000;

    @Option(names = "--queries", description = "to warm up, and as many to measure (default: 500)")
    private int queries = 500;

    @Parameters(arity = "1..*", description = "the server's command, with absolute paths")
    private List<String> command;

    private final List<Setup> setups = new ArrayList<>();
    private final Random random = new Random(1);
    private long requests;

    /** Servers that act as one. */
    private record Setup(String name, List<MeasuredServer> servers, List<ServerApi> apis) {
        ServerApi api(long turn) {
            return apis.get((int) (turn % apis.size()));
        }

        double cpuSeconds() {
            return servers.stream().mapToDouble(MeasuredServer::cpuSeconds).sum();
        }
    }

    @FunctionalInterface
    private interface Call {
        void run(ServerApi api) throws Exception;
    }

    public static void main(String[] arguments) {
        BenchmarkCommand.run(new PeersCost(), arguments);
    }

    @Override
    public Integer call() throws Exception {
        try {
            start("one process", 1, "{enabled: false}");
            start("3 x log: local", 3, "{enabled: true}");
            start("3 x log: bucket", 3, "{enabled: true, log: bucket}");
            System.out.printf("%-32s", "");
            setups.forEach(setup -> System.out.printf("%22s", setup.name));
            System.out.println();
            ingest();
            print("CPU s for a million spans", ingest());
            timeRequestsAndQueries();
        } finally {
            for (Setup setup : setups) {
                setup.servers.forEach(MeasuredServer::close);
                setup.apis.forEach(ServerApi::close);
            }
        }
        return 0;
    }

    private void start(String name, int count, String peers) throws Exception {
        Setup setup = new Setup(name, new ArrayList<>(), new ArrayList<>());
        Path home = folder.toAbsolutePath().resolve("setup-" + setups.size());
        setups.add(setup);
        for (int i = 0; i < count; i++) {
            int http = freePort();
            int otlp = freePort();
            Path own = Files.createDirectories(home.resolve("server-" + i));
            Path yaml = own.resolve("tempo.yaml");
            Files.writeString(
                    yaml,
                    """
                    peers: %s
                    server:
                      {http_listen_address: 127.0.0.1, http_listen_port: %d,
                       grpc_listen_address: 127.0.0.1, grpc_listen_port: 0}
                    distributor: {receivers: {otlp: {protocols: {http: {endpoint: "127.0.0.1:%d"}}}}}
                    live_store: {wal: {path: live}, max_block_duration: %ds}
                    storage: {trace: {backend: local, local: {path: "%s/blocks"}}}
                    overrides:
                      defaults:
                        ingestion:
                          {rate_limit_bytes: 2000000000, burst_size_bytes: 2000000000,
                           max_traces_per_user: 0}
                        compaction: {compaction_disabled: true}
                    """
                            .formatted(peers, http, otlp, BLOCK_SECONDS, home));
            List<String> line = new ArrayList<>(command);
            line.add("-config.file=" + yaml);
            ServerApi api =
                    new ServerApi(
                            URI.create("http://127.0.0.1:" + http),
                            URI.create("http://127.0.0.1:" + otlp));
            setup.apis.add(api);
            setup.servers.add(MeasuredServer.start(line, own, api));
        }
    }

    private static int freePort() throws IOException {
        try (ServerSocket socket = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            return socket.getLocalPort();
        }
    }

    /** Sends the same spans to each setup; returns its CPU seconds a million, until stored. */
    private double[] ingest() throws Exception {
        long first = requests;
        requests += spans / SPANS_PER_REQUEST;
        double[] cpu = new double[setups.size()];
        for (int s = 0; s < cpu.length; s++) {
            Setup setup = setups.get(s);
            double before = setup.cpuSeconds();
            long sent = 0;
            try (ExecutorService threads = Executors.newFixedThreadPool(SENDERS)) {
                List<Callable<Long>> senders =
                        IntStream.range(0, SENDERS)
                                .<Callable<Long>>mapToObj(i -> () -> send(setup, first + i))
                                .toList();
                for (Future<Long> sender : threads.invokeAll(senders)) {
                    sent += sender.get();
                }
            }
            Thread.sleep((BLOCK_SECONDS + 5) * 1000L);
            setup.servers.getFirst().awaitIdle();
            cpu[s] = (setup.cpuSeconds() - before) / sent * 1e6;
        }
        return cpu;
    }

    private long send(Setup setup, long first) throws IOException, InterruptedException {
        LoadShape shape = new LoadShape(1);
        long sent = 0;
        for (long request = first; request < requests; request += SENDERS) {
            push(setup.api(request), shape, request);
            sent += shape.spanCount();
        }
        return sent;
    }

    private static void push(ServerApi api, LoadShape shape, long number)
            throws IOException, InterruptedException {
        api.push(new LoadRequest(shape, number, "single-tenant", false));
    }

    private void timeRequestsAndQueries() throws Exception {
        LoadShape small = new LoadShape(2, 10, 10);
        long start = Instant.now().getEpochSecond();
        // Steady traffic keeps the log busy, so that a request waits for the next write.
        Thread traffic = Thread.ofPlatform().daemon().start(this::sendSteadily);
        print(
                "request of 100 spans, ms",
                medianMillis(TIMED_REQUESTS, 100, api -> push(api, small, requests++)));
        traffic.interrupt();
        traffic.join();

        byte[] trace = OtlpScanner.scan(new LoadShape(1).request(0, 0)).traceId(0).toBytes();
        long end = Instant.now().getEpochSecond() + 10;
        timeQuery("trace by id", api -> api.trace(trace));
        timeQuery("search", api -> api.search("{ status = error }", start, end));
        timeQuery("rate()", api -> api.metrics("{ } | rate()", start, end));
    }

    private void sendSteadily() {
        LoadShape shape = new LoadShape(3, 10, 2);
        try {
            for (long request = 0; ; request++) {
                for (Setup setup : setups) {
                    push(setup.api(request), shape, request);
                }
            }
        } catch (InterruptedException done) {
            Thread.currentThread().interrupt();
        } catch (IOException e) {
            System.err.println("the steady traffic has failed: " + e.getMessage());
        }
    }

    private void timeQuery(String name, Call query) throws Exception {
        medianMillis(queries, 0, query);
        double[] before = setups.stream().mapToDouble(Setup::cpuSeconds).toArray();
        print(name + ", ms", medianMillis(queries, 0, query));
        double[] cpu = new double[before.length];
        Arrays.setAll(cpu, s -> (setups.get(s).cpuSeconds() - before[s]) / queries * 1e3);
        print(name + ", CPU ms", cpu);
    }

    /** Calls the setups in turns, after a random pause of up to {@code pauseMillis} each. */
    private double[] medianMillis(int count, int pauseMillis, Call call) throws Exception {
        double[][] millis = new double[setups.size()][count];
        for (int turn = 0; turn < count; turn++) {
            for (int s = 0; s < millis.length; s++) {
                Thread.sleep(random.nextInt(pauseMillis + 1));
                long began = System.nanoTime();
                call.run(setups.get(s).api(turn));
                millis[s][turn] = (System.nanoTime() - began) / 1e6;
            }
        }
        return Arrays.stream(millis)
                .mapToDouble(times -> Arrays.stream(times).sorted().toArray()[count / 2])
                .toArray();
    }

    private static void print(String what, double[] values) {
        System.out.printf("%-32s", what);
        for (double value : values) {
            System.out.printf("%22s", "%.1f (x%.2f)".formatted(value, value / values[0]));
        }
        System.out.println();
    }
}
