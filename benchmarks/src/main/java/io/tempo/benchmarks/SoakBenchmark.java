package io.tempo.benchmarks;

import io.tempo.core.load.TrafficPattern;

import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletionService;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorCompletionService;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.ToDoubleFunction;

/** Runs all shapes of traffic with queries for an hour, and judges the server. Linux only. */
@Command(
        name = "soak",
        description = {
            "Sends all shapes of traffic and queries to a new server, then kills and restarts it.",
            "Exits with 0 if no request failed, every span was counted once at all times, and"
                    + " the heap after collection and the open files were flat in the second half.",
            "Caches of blocks fill slowly up to their limits, so they are subtracted from the heap."
        })
final class SoakBenchmark implements Callable<Integer> {

    private static final int SAMPLES = 40;

    /** By how much the median of the last quarter may exceed that of the third. */
    private static final double GROWTH = 0.1;

    private static final double HEAP_NOISE_MEGABYTES = 4;

    /** Files of blocks are open during queries, and logs until their next sync. */
    private static final double FILES_NOISE = 32;

    @Parameters(
            paramLabel = "COMMAND",
            arity = "1..*",
            description = "the server's command after --: -- java -jar tempo.jar")
    private List<String> command;

    @Option(
            names = "--minutes",
            description = "duration; the heap grows for the first 25, until blocks are released")
    private double minutes = 60;

    @Option(
            names = "--tenants",
            description = "quiet tenants, in addition to one for each other shape")
    private int tenants = TrafficPattern.DEFAULT_TENANTS;

    @Option(names = "--scale", description = "multiplies the rates, about 570 spans per second")
    private double scale = 1;

    private record Sample(double heapMegabytes, long openFiles) {}

    private double spansPerSecond(TrafficPattern shape) {
        return scale
                * switch (shape) {
                    case BULK, FLEET -> 200;
                    case GENAI -> 1;
                    case KEYS -> 50;
                    case LONG -> 20;
                    case TENANTS -> tenants / 5.0;
                };
    }

    @Override
    public Integer call() throws IOException, InterruptedException {
        if (!(minutes > 0 && scale > 0 && tenants > 0)) {
            throw new IOException("--minutes, --tenants and --scale take positive numbers");
        }
        Path folder = Files.createTempDirectory("soak");
        System.out.println("The server's data and output are in " + folder);
        boolean passed;
        try (ServerSetup setup = ServerSetup.create(command, folder)) {
            passed = run(setup);
        } catch (IOException e) {
            System.out.println(e.getMessage() == null ? e : e.getMessage());
            passed = false;
        }
        System.out.println(passed ? "PASSED" : "FAILED");
        if (passed) {
            ServerSetup.delete(folder);
        }
        return passed ? 0 : 1;
    }

    private boolean run(ServerSetup setup) throws IOException, InterruptedException {
        List<SoakSender> senders = new ArrayList<>();
        for (TrafficPattern shape : TrafficPattern.values()) {
            senders.add(new SoakSender(shape, spansPerSecond(shape), tenants, setup.api()));
        }
        boolean flat;
        try (MeasuredServer server = setup.start()) {
            List<Sample> samples = send(senders, server, setup.api());
            System.out.printf(
                    "server: %.3f cores on average, at most %d MB resident%n",
                    server.cpuSeconds() / minutes / 60, server.peakMegabytes());
            boolean heap = isFlat("heap, MB", samples, Sample::heapMegabytes, HEAP_NOISE_MEGABYTES);
            flat = isFlat("open files", samples, Sample::openFiles, FILES_NOISE) && heap;
            checkCounts(senders, "at the end");
            server.kill();
        }
        try (MeasuredServer _ = setup.start()) {
            for (int waited = 0; !setup.api().saysReady(); waited++) {
                if (waited == 600) {
                    throw new IOException("the server is not ready ten minutes after its restart");
                }
                TimeUnit.SECONDS.sleep(1);
            }
            checkCounts(senders, "after kill -9");
        }
        senders.forEach(System.out::println);
        return flat;
    }

    /** Runs the senders to the end, and takes samples meanwhile. */
    private List<Sample> send(
            List<SoakSender> senders, MeasuredServer server, BenchmarkApiClient api)
            throws IOException, InterruptedException {
        long begin = System.nanoTime();
        long nanos = (long) (minutes * 60e9);
        List<Sample> samples = new ArrayList<>();
        ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();
        try {
            CompletionService<Void> ended = new ExecutorCompletionService<>(threads);
            for (SoakSender sender : senders) {
                ended.submit(() -> {
                    sender.run(begin, begin + nanos);
                    return null;
                });
            }
            System.out.println("minute  heap MB  caches MB  open files  CPU s");
            for (int running = senders.size(); running > 0; ) {
                long due = begin + nanos / SAMPLES * samples.size() + nanos / SAMPLES / 2;
                Future<Void> sender = ended.poll(due - System.nanoTime(), TimeUnit.NANOSECONDS);
                if (sender == null) {
                    samples.add(sample(server, api, (System.nanoTime() - begin) / 60e9));
                } else {
                    sender.get();
                    running--;
                }
            }
        } catch (ExecutionException e) {
            throw new IOException(e.getCause().toString(), e);
        } finally {
            threads.shutdownNow();
        }
        TimeUnit.SECONDS.sleep(2); // until the last spans have started
        return samples;
    }

    private static Sample sample(MeasuredServer server, BenchmarkApiClient api, double minute)
            throws IOException, InterruptedException {
        long files = server.openFiles();
        server.collectGarbage();
        String metrics = api.scrape();
        double caches = sum(metrics, "tempodb_cache_bytes") / 1e6;
        double heap = sum(metrics, "jvm_gc_live_data_size_bytes") / 1e6;
        if (heap == 0) {
            throw new IOException("the server does not report its heap after collection");
        }
        System.out.printf(
                "%6.1f %8.1f %10.1f %11d %6.0f%n",
                minute, heap - caches, caches, files, server.cpuSeconds());
        return new Sample(heap - caches, files);
    }

    private static double sum(String metrics, String name) {
        return metrics.lines()
                .filter(line -> line.startsWith(name + " ") || line.startsWith(name + "{"))
                .mapToDouble(line -> Double.parseDouble(line.substring(line.lastIndexOf(' '))))
                .sum();
    }

    private static boolean isFlat(
            String name, List<Sample> samples, ToDoubleFunction<Sample> value, double noise) {
        int n = samples.size();
        double third = median(samples.subList(n / 2, n * 3 / 4), value);
        double last = median(samples.subList(n * 3 / 4, n), value);
        boolean flat = last <= third + Math.max(third * GROWTH, noise);
        System.out.printf(
                "%s: %.1f in the third quarter, %.1f in the last: %s%n",
                name, third, last, flat ? "flat" : "GROWING");
        return flat;
    }

    private static double median(List<Sample> samples, ToDoubleFunction<Sample> value) {
        double[] sorted = samples.stream().mapToDouble(value).sorted().toArray();
        return sorted.length == 0 ? Double.NaN : sorted[sorted.length / 2];
    }

    private static void checkCounts(List<SoakSender> senders, String when)
            throws IOException, InterruptedException {
        for (SoakSender sender : senders) {
            sender.checkCounts();
        }
        System.out.println("every span is counted once " + when);
    }
}
