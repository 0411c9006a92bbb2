package io.tempo.benchmarks;

import com.fasterxml.jackson.databind.JsonNode;

import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

/** Measures what a server costs that has little to do. */
@Command(
        name = "footprint",
        description =
                "Runs servers side by side: empty, under a light load, with their first queries,"
                    + " and idle again. Prints their memory (proportional set size) and CPU time.")
final class IdleFootprintBenchmark implements Callable<Integer> {

    private static final int SAMPLE_SECONDS = 5;
    private static final int STOP_SECONDS = 90;

    @Parameters(
            paramLabel = "COMMAND",
            arity = "1..*",
            description = "each server's command as one argument: 'java -jar tempo.jar'")
    private List<String> commands = List.of();

    @Option(names = "--rate", description = "spans per second, of 1 kB each")
    private int rate = 200;

    @Option(names = "--empty", description = "seconds before the first span")
    private int emptySeconds = 60;

    @Option(names = "--seconds", description = "seconds of sending")
    private int loadSeconds = 1800;

    @Option(
            names = "--settle",
            description = "after the queries, waits until no block is written for so many seconds")
    private int quietSeconds = 400;

    @Option(names = "--idle", description = "seconds after that")
    private int idleSeconds = 180;

    /** A running server, and its starts. */
    private record Side(
            BenchmarkApiClient api, MeasuredServer server, double firstReadySeconds, Path blocks) {}

    @Override
    public Integer call() throws IOException, InterruptedException, ExecutionException {
        Path folder = Files.createTempDirectory("footprint");
        List<Side> sides = new ArrayList<>();
        ExecutorService threads = Executors.newCachedThreadPool();
        try {
            // One after the other, so that the starts do not compete for the processors.
            for (String command : commands) {
                sides.add(startTwice(command, folder.resolve("server-" + sides.size())));
            }
            List<Future<String>> results =
                    sides.stream().map(side -> threads.submit(() -> measure(side))).toList();
            for (int i = 0; i < sides.size(); i++) {
                System.out.printf("%s%n%s", commands.get(i), results.get(i).get());
            }
        } finally {
            threads.shutdownNow();
            sides.forEach(side -> side.server.kill());
        }
        ServerSetup.delete(folder);
        return 0;
    }

    private static Side startTwice(String command, Path folder)
            throws IOException, InterruptedException {
        ServerSetup setup = ServerSetup.withoutGenerator(List.of(command.split(" +")), folder);
        double firstReadySeconds;
        try (MeasuredServer first = setup.start()) {
            firstReadySeconds = first.readySeconds();
            // A graceful stop writes the start-up cache. Tempo's can hang so soon after its start.
            first.process().destroy();
            first.process().waitFor(STOP_SECONDS, TimeUnit.SECONDS);
            first.kill();
        }
        return new Side(
                setup.api(), setup.start(), firstReadySeconds, folder.resolve("data/blocks"));
    }

    private String measure(Side side) throws IOException, InterruptedException, ExecutionException {
        MeasuredServer server = side.server;
        TimeUnit.SECONDS.sleep(emptySeconds);
        long empty = ProcessCost.proportionalMegabytes(server.process());

        long start = Instant.now().getEpochSecond() - 60;
        double cpu = server.cpuSeconds();
        FleetSender.Sent sent;
        long loaded;
        double warmCpu;
        int warmUpSeconds = Math.min(IngestProgressPrinter.PERIOD_SECONDS, loadSeconds / 2);
        try (ScheduledExecutorService sampler = Executors.newScheduledThreadPool(2)) {
            Future<Double> warm =
                    sampler.schedule(server::cpuSeconds, warmUpSeconds, TimeUnit.SECONDS);
            Future<Long> samples = sampler.submit(() -> medianOfSecondHalf(server, loadSeconds));
            sent =
                    FleetSender.send(
                            side.api, rate, Duration.ofSeconds(loadSeconds), Duration.ofSeconds(5));
            loaded = samples.get();
            warmCpu = warm.get();
        }
        double warmUpShare = (warmCpu - cpu) / warmUpSeconds;
        double loadShare = (server.cpuSeconds() - warmCpu) / (loadSeconds - warmUpSeconds);
        String blockCounts = BucketFiles.blockCounts(side.blocks);

        double searchSeconds = query(side.api, start, sent.spans());
        BucketFiles.awaitQuiet(server::cpuSeconds, side.blocks, quietSeconds);
        String settledCounts = BucketFiles.blockCounts(side.blocks);
        cpu = server.cpuSeconds();
        long idle = medianOfSecondHalf(server, idleSeconds);
        return """
          ready after %.1f s (%.1f CPU s); at the first start, %.1f s
          MiB: %d empty, %d under load, %d idle again
          share of a core: %.1f%% in the first %d s of load, %.1f%% in the rest, %.1f%% idle
          after the load, %s
          before the idle time, %s
          after it, %s
          first search: %.2f s
        """
                .formatted(
                        server.readySeconds(),
                        server.readyCpuSeconds(),
                        side.firstReadySeconds,
                        empty,
                        loaded,
                        idle,
                        100 * warmUpShare,
                        warmUpSeconds,
                        100 * loadShare,
                        100 * (server.cpuSeconds() - cpu) / idleSeconds,
                        blockCounts,
                        settledCounts,
                        BucketFiles.blockCounts(side.blocks),
                        searchSeconds);
    }

    /** Memory rises and falls with collections and compactions, so one sample would be chance. */
    private static long medianOfSecondHalf(MeasuredServer server, int seconds)
            throws InterruptedException {
        TimeUnit.SECONDS.sleep(seconds / 2);
        long[] samples = new long[Math.max(1, seconds / 2 / SAMPLE_SECONDS)];
        for (int i = 0; i < samples.length; i++) {
            TimeUnit.SECONDS.sleep(SAMPLE_SECONDS);
            samples[i] = ProcessCost.proportionalMegabytes(server.process());
        }
        Arrays.sort(samples);
        return samples[samples.length / 2];
    }

    /** Searches, opens a trace, lists tags and counts; returns the seconds of the search. */
    private static double query(BenchmarkApiClient api, long start, long spans)
            throws IOException, InterruptedException {
        String tenant = MultiDayBlocks.TENANT;
        long end = Instant.now().getEpochSecond() + 60;
        long began = System.nanoTime();
        JsonNode found = api.query(tenant, "/api/search", "{ duration > 100ms }", start, end);
        double seconds = (System.nanoTime() - began) / 1e9;
        api.trace(tenant, found.at("/traces/0/traceID").asText());
        api.query(tenant, "/api/v2/search/tags", "", start, end);
        // The last spans end up to a few seconds after they are sent, and counts end at now.
        TimeUnit.SECONDS.sleep(SAMPLE_SECONDS + LiveIncidentBenchmark.HELD_SECONDS);
        long counted = api.count(tenant, start, end);
        if (counted != spans) {
            throw new IOException("%,d spans were sent, and %,d counted".formatted(spans, counted));
        }
        return seconds;
    }
}
