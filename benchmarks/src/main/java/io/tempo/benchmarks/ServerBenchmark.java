package io.tempo.benchmarks;

import io.tempo.core.load.Traffic;

import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

import java.io.File;
import java.io.IOException;
import java.math.BigDecimal;
import java.math.RoundingMode;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import java.util.concurrent.Callable;

/**
 * Measures a server with Tempo's API: starts it, sends spans, runs queries, and prints times and
 * resource usage. Linux only.
 */
@Command(
        name = "ServerBenchmark",
        description = {
            "Starts a server with Tempo's API several times, sends it spans and queries, and prints"
                    + " times and resource usage.",
            "It runs in a new folder, where it must keep its data: as it does by default, or by"
                    + " relative paths in its configuration.",
            "With --compare it runs two jars side by side on each shape of traffic instead, and"
                    + " prints the ratios of their CPU seconds."
        },
        mixinStandardHelpOptions = true,
        showDefaultValues = true,
        sortOptions = false)
public final class ServerBenchmark implements Callable<Integer> {

    private static final long MILLION = 1_000_000;
    private static final int STARTS = 3;
    private static final int FIRST_TRACES = 300;
    private static final int MORE_TRACES = 3_000;
    private static final int ROUNDS = 10;

    @Parameters(
            paramLabel = "COMMAND",
            arity = "0..*",
            description = "the server's command after --: -- java -jar tempo.jar")
    private List<String> command;

    @Option(names = "--api", description = "the address of its HTTP API")
    private URI api = URI.create("http://localhost:3200");

    @Option(names = "--otlp", description = "the address of its OTLP/HTTP receiver")
    private URI otlp = URI.create("http://localhost:4318");

    @Option(names = "--load-jar", description = "the tempo.jar whose loadgen sends the spans")
    private Path loadJar = Path.of("tempo-app", "target", "tempo.jar");

    @Option(
            names = "--millions",
            description = "millions of spans to warm it up, and as many to measure it then")
    private int millions = 6;

    @Option(
            names = "--compare",
            arity = "2",
            paramLabel = "JAR",
            description = "the baseline's tempo.jar, then the candidate's")
    private List<Path> compared;

    @Option(names = "--shapes", split = ",", description = "the shapes to compare on")
    private List<Traffic> shapes;

    @Option(names = "--scale", description = "multiplies the spans of each compared shape")
    private double scale = 1;

    @Option(names = "--untrained", description = "compare without trained start-up caches")
    private boolean untrained;

    /** A query to the server. */
    @FunctionalInterface
    private interface Question {
        void ask(String query, long startSeconds, long endSeconds)
                throws IOException, InterruptedException;
    }

    private ServerBenchmark() {}

    public static void main(String[] arguments) {
        BenchmarkCommand.run(new ServerBenchmark(), arguments);
    }

    @Override
    public Integer call() throws Exception {
        if ((command == null) == (compared == null)) {
            throw new IOException("give either a server's command after --, or --compare");
        }
        if (compared != null) {
            compare();
            return 0;
        }
        if (!Files.isRegularFile(loadJar)) {
            throw new IOException(loadJar + " is missing: run mvn -DskipTests package");
        }
        Path folder = Files.createTempDirectory("server-benchmark");
        List<String> absolute = ServerSetup.absolute(command);
        for (String word : absolute) {
            if (new File(word).isFile()) {
                print(
                        "size of " + Path.of(word).getFileName(),
                        0,
                        "MB",
                        Files.size(Path.of(word)) / 1e6);
            }
        }
        try (ServerApi server = new ServerApi(api, otlp)) {
            starts(absolute, folder, server);
            List<LoadRun> loads = firstSpans(absolute, folder, server);
            questions(absolute, folder, server, loads);
            warm(absolute, folder, server);
        }
        ServerSetup.delete(folder);
        return 0;
    }

    private void compare() throws IOException, InterruptedException {
        if (compared.size() != 2 || !(scale > 0)) {
            throw new IOException("--compare takes two jars, and --scale a positive number");
        }
        Path folder = Files.createTempDirectory("server-benchmark");
        ShapeComparison comparison = new ShapeComparison(compared, folder, scale);
        if (!untrained) {
            comparison.train();
        }
        comparison.run(shapes == null ? List.of(Traffic.values()) : shapes);
        ServerSetup.delete(folder);
    }

    private static void print(String what, int decimals, String unit, double value) {
        BigDecimal rounded = BigDecimal.valueOf(value).setScale(decimals, RoundingMode.HALF_UP);
        System.out.printf("%-52s %s %s%n", what, rounded.toPlainString(), unit);
    }

    private static void starts(List<String> command, Path folder, ServerApi api) throws Exception {
        for (int i = 0; i < STARTS; i++) {
            try (MeasuredServer server = MeasuredServer.start(command, folder, api)) {
                String which = i == 0 ? "first start" : "later start";
                print("ready, " + which, 2, "s", server.readySeconds());
                print("CPU until ready, " + which, 2, "s", server.readyCpuSeconds());
                server.stop();
            }
        }
    }

    /** Two million spans, each million sent to a new process. */
    private List<LoadRun> firstSpans(List<String> command, Path folder, ServerApi api)
            throws Exception {
        LoadRun first;
        LoadRun second;
        try (MeasuredServer server = MeasuredServer.start(command, folder, api)) {
            first = LoadRun.send(loadJar, otlp, 1, MILLION);
            double cpu = server.stop() - server.readyCpuSeconds();
            print("CPU, first million spans of a process, until stored", 1, "s", cpu);
        }
        try (MeasuredServer server = MeasuredServer.start(command, folder, api)) {
            second = LoadRun.send(loadJar, otlp, 2, MILLION);
            server.stop();
        }
        double bytes = MeasuredServer.dataBytes(folder);
        print("bytes a span on disk", 1, "", bytes / (first.spans() + second.spans()));
        return List.of(first, second);
    }

    private static void questions(
            List<String> command, Path folder, ServerApi api, List<LoadRun> loads)
            throws Exception {
        Random random = new Random(1);
        try (MeasuredServer server = MeasuredServer.start(command, folder, api)) {
            for (int i = 0; i < FIRST_TRACES; i++) {
                api.echo(); // warms up the client
            }
            print(
                    "trace by id, mean of the first 300",
                    2,
                    "ms",
                    traces(api, loads, random, FIRST_TRACES));
            traces(api, loads, random, MORE_TRACES);
            print("trace by id, mean once warm", 2, "ms", traces(api, loads, random, 1_000));
            long start = loads.getFirst().startSeconds();
            long end = loads.getLast().endSeconds();
            double searches = best(QueryBenchmark.SEARCHES, api::search, start, end);
            print("twelve searches over two million spans", 2, "s", searches);
            double metrics = best(QueryBenchmark.METRICS, api::metrics, start, end);
            print("eight metrics queries over two million spans", 2, "s", metrics);
            print("peak memory while it answers", 0, "MB", (double) server.peakMegabytes());
            server.stop();
        }
    }

    /** The mean lookup time of this many random traces, in milliseconds. */
    private static double traces(ServerApi api, List<LoadRun> loads, Random random, int count)
            throws IOException, InterruptedException {
        long nanos = 0;
        for (int i = 0; i < count; i++) {
            byte[] id = loads.get(random.nextInt(loads.size())).anyTrace(random);
            long began = System.nanoTime();
            api.trace(id);
            nanos += System.nanoTime() - began;
        }
        return nanos / 1e6 / count;
    }

    /** The sum of each query's best time, in seconds. */
    private static double best(List<String> queries, Question question, long start, long end)
            throws IOException, InterruptedException {
        long sum = 0;
        for (String query : queries) {
            long best = Long.MAX_VALUE;
            for (int round = 0; round < ROUNDS; round++) {
                long began = System.nanoTime();
                question.ask(query, start, end);
                best = Math.min(best, System.nanoTime() - began);
            }
            sum += best;
        }
        return sum / 1e9;
    }

    private void warm(List<String> command, Path folder, ServerApi api) throws Exception {
        try (MeasuredServer server = MeasuredServer.start(command, folder, api)) {
            LoadRun.send(loadJar, otlp, 3, millions * MILLION);
            server.awaitIdle();
            double before = server.cpuSeconds();
            LoadRun load = LoadRun.send(loadJar, otlp, 4, millions * MILLION);
            server.awaitIdle();
            long peak = server.peakMegabytes();
            double cpu = server.stop() - before;
            print("CPU, a million spans once warm, until stored", 2, "s", cpu / millions);
            print("spans taken a second once warm", 0, "", load.spansPerSecond());
            print("peak memory while it takes spans", 0, "MB", (double) peak);
        }
    }
}
