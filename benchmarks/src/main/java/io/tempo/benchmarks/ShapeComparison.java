package io.tempo.benchmarks;

import io.tempo.core.load.LoadRequest;
import io.tempo.core.load.RequestSource;
import io.tempo.core.load.Traffic;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Compares the CPU seconds of two jars on each shape of traffic. Two new processes run at the same
 * time and get the same requests, so a machine whose speed varies slows both alike. CPU counts from
 * readiness to the end of the process, when everything is stored.
 */
final class ShapeComparison {

    /** The time in which the spans of a shape are sent, unless the servers are slower. */
    private static final double SECONDS = 40;

    private final List<Path> jars = new ArrayList<>();
    private final Path folder;
    private final double scale;

    /**
     * Copies the jars, so that no start-up cache beside them is used or changed.
     *
     * @param scale multiplies the spans of each shape, and the time in which they are sent
     */
    ShapeComparison(List<Path> baselineAndCandidate, Path folder, double scale) throws IOException {
        this.folder = folder;
        this.scale = scale;
        for (Path jar : baselineAndCandidate) {
            if (!Files.isRegularFile(jar)) {
                throw new IOException(jar + " is not a file");
            }
            Path own = Files.createDirectories(folder.resolve("jar-" + jars.size()));
            jars.add(Files.copy(jar, own.resolve("tempo.jar")));
        }
    }

    private static List<String> command(Path jar) {
        String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
        return List.of(java, "-jar", jar.toString());
    }

    /** Lets each jar make its start-up cache, as an installation does. */
    void train() throws IOException, InterruptedException {
        all(List.of(() -> train(jars.get(0)), () -> train(jars.get(1))));
    }

    private static Void train(Path jar) throws IOException, InterruptedException {
        List<String> command = new ArrayList<>(command(jar));
        command.add("train");
        Path output = jar.resolveSibling("train.log");
        ProcessBuilder training =
                new ProcessBuilder(command)
                        .redirectErrorStream(true)
                        .redirectOutput(output.toFile());
        if (training.start().waitFor() != 0) {
            throw new IOException("training failed; its output is in " + output);
        }
        return null;
    }

    /** Prints a line for each shape. */
    void run(List<Traffic> shapes) throws IOException, InterruptedException {
        System.out.println("shape        spans     MB  baseline CPU s  candidate CPU s  ratio");
        for (Traffic shape : shapes) {
            Path data = folder.resolve(shape.toString());
            try (ServerSetup first = ServerSetup.create(command(jars.get(0)), data.resolve("0"));
                    ServerSetup second =
                            ServerSetup.create(command(jars.get(1)), data.resolve("1"));
                    MeasuredServer baseline = first.start();
                    MeasuredServer candidate = second.start()) {
                Sent sent = new Sent();
                send(shape, List.of(first.api(), second.api()), sent);
                TimeUnit.SECONDS.sleep(2); // until the last spans have started
                check(shape, first.api(), sent);
                check(shape, second.api(), sent);
                List<Double> cpu =
                        all(List.of(() -> cpuUntilEnd(baseline), () -> cpuUntilEnd(candidate)));
                System.out.printf(
                        "%-8s %,9d %6.0f %15.1f %16.1f %6.2f%n",
                        shape,
                        sent.spans.get(),
                        sent.bytes.get() / 1e6,
                        cpu.get(0),
                        cpu.get(1),
                        cpu.get(1) / cpu.get(0));
            }
            ServerSetup.delete(data);
        }
    }

    private static double cpuUntilEnd(MeasuredServer server)
            throws IOException, InterruptedException {
        return server.stop() - server.readyCpuSeconds();
    }

    /** Totals of all connections. */
    private static final class Sent {
        final long startSeconds = Instant.now().getEpochSecond() - 900;
        final AtomicLong requests = new AtomicLong();
        final AtomicLong spans = new AtomicLong();
        final AtomicLong bytes = new AtomicLong();
        final ConcurrentMap<String, Long> spansByTenant = new ConcurrentHashMap<>();
    }

    private void send(Traffic shape, List<ServerApi> servers, Sent sent)
            throws IOException, InterruptedException {
        long begin = System.nanoTime();
        Callable<Void> connection =
                () -> {
                    RequestSource source = shape.requests(1);
                    while (sent.spans.get() < shape.spans() * scale) {
                        long number = sent.requests.getAndIncrement();
                        String tenant = tenant(shape, number);
                        LoadRequest request =
                                new LoadRequest(source, number, tenant, shape.isCompressed());
                        sent.bytes.addAndGet(request.encodedBytes());
                        sent.spansByTenant.merge(tenant, (long) request.spans(), Long::sum);
                        double part =
                                (double) sent.spans.getAndAdd(request.spans()) / shape.spans();
                        long due = begin + (long) (part * SECONDS * 1e9);
                        TimeUnit.NANOSECONDS.sleep(due - System.nanoTime());
                        for (ServerApi server : number % 2 == 0 ? servers : servers.reversed()) {
                            server.push(request);
                        }
                    }
                    return null;
                };
        all(Collections.nCopies(shape.connections(), connection));
    }

    private static String tenant(Traffic shape, long request) {
        return shape.tenant("tenant", request, Traffic.DEFAULT_TENANTS);
    }

    /** Counts the spans of the first tenant: a server that drops spans must not look cheap. */
    private static void check(Traffic shape, ServerApi server, Sent sent)
            throws IOException, InterruptedException {
        String tenant = tenant(shape, 0);
        long counted = server.count(tenant, sent.startSeconds, Instant.now().getEpochSecond() + 60);
        long expected = sent.spansByTenant.get(tenant);
        if (counted != expected) {
            throw new IOException(
                    "%s has %,d of %,d spans of %s".formatted(server, counted, expected, shape));
        }
    }

    /** Runs tasks at the same time. */
    private static <T> List<T> all(List<Callable<T>> tasks)
            throws IOException, InterruptedException {
        try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
            List<T> results = new ArrayList<>();
            for (Future<T> task : threads.invokeAll(tasks)) {
                results.add(task.get());
            }
            return results;
        } catch (ExecutionException e) {
            throw new IOException(e.getCause().toString(), e);
        }
    }
}
