package io.tempo.benchmarks;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * A server with Tempo's API, started by any command. Its working folder holds its data, and is kept
 * across restarts.
 */
final class MeasuredServer implements AutoCloseable {

    private static final long START_SECONDS = 300;
    private static final long STOP_SECONDS = 600;
    private static final int LOOK_MILLIS = 10;

    /** A server that uses less than this share of a processor is idle. */
    private static final double IDLE = 0.05;

    /** Longer than a backend-worker pauses between two jobs. */
    private static final int IDLE_SECONDS = 15;

    private static final int PATIENCE_SECONDS = 1800;

    private final Process process;
    private final Path output;
    private final double readySeconds;
    private final double readyCpuSeconds;

    private MeasuredServer(Process process, Path output, BenchmarkApiClient api)
            throws IOException, InterruptedException {
        this.process = process;
        this.output = output;
        long began = System.nanoTime();
        while (!api.isReady()) {
            if (!process.isAlive() || System.nanoTime() - began > START_SECONDS * 1_000_000_000L) {
                process.destroyForcibly();
                throw new IOException("the server is not ready; its output is in " + output);
            }
            Thread.sleep(LOOK_MILLIS);
        }
        readySeconds = (System.nanoTime() - began) / 1e9;
        readyCpuSeconds = ProcessCost.cpuSeconds(process);
    }

    /**
     * Starts the server, and waits until it accepts spans and queries.
     *
     * @param folder holds its data, output and cache, each in a subfolder
     */
    static MeasuredServer start(List<String> command, Path folder, BenchmarkApiClient api)
            throws IOException, InterruptedException {
        if (api.isReady()) {
            throw new IOException("another server answers at " + api + " already; end it first");
        }
        Path output = folder.resolve("output.log");
        ProcessBuilder builder =
                new ProcessBuilder(command)
                        .directory(Files.createDirectories(data(folder)).toFile())
                        .redirectErrorStream(true)
                        .redirectOutput(ProcessBuilder.Redirect.appendTo(output.toFile()));
        // A start-up cache of an earlier run would speed up the first start.
        builder.environment().put("XDG_CACHE_HOME", folder.resolve("cache").toString());
        return new MeasuredServer(builder.start(), output, api);
    }

    private static Path data(Path folder) {
        return folder.resolve("data");
    }

    /** The time since the process started. */
    double readySeconds() {
        return readySeconds;
    }

    double readyCpuSeconds() {
        return readyCpuSeconds;
    }

    double cpuSeconds() {
        return ProcessCost.cpuSeconds(process);
    }

    long peakMegabytes() {
        return ProcessCost.peakMegabytes(process);
    }

    long openFiles() throws IOException {
        return ProcessCost.openFiles(jvm());
    }

    /** Runs a full garbage collection. */
    void collectGarbage() throws IOException, InterruptedException {
        ProcessCost.collectGarbage(process);
    }

    Process process() {
        return process;
    }

    private ProcessHandle jvm() {
        return ProcessCost.jvm(process);
    }

    /** Ends the process as {@code kill -9} does, and waits for that. */
    void kill() {
        ProcessHandle jvm = jvm();
        close();
        jvm.onExit().join();
    }

    /** Waits until the server has been idle for a while, for at most half an hour. */
    void awaitIdle() throws InterruptedException {
        double before = cpuSeconds();
        for (int waited = 0; waited < PATIENCE_SECONDS; waited += IDLE_SECONDS) {
            TimeUnit.SECONDS.sleep(IDLE_SECONDS);
            double now = cpuSeconds();
            if (now - before < IDLE * IDLE_SECONDS) {
                return;
            }
            before = now;
        }
    }

    /**
     * Stops the process gracefully, so that all accepted spans are stored.
     *
     * @return the CPU seconds that it used from start to exit
     */
    double stop() throws IOException, InterruptedException {
        double cpu = cpuSeconds();
        process.destroy();
        long deadline = System.nanoTime() + STOP_SECONDS * 1_000_000_000L;
        while (!process.waitFor(LOOK_MILLIS, TimeUnit.MILLISECONDS)) {
            cpu = Math.max(cpu, cpuSeconds());
            if (System.nanoTime() > deadline) {
                throw new IOException("the server did not stop; its output is in " + output);
            }
        }
        return cpu;
    }

    @Override
    public void close() {
        process.descendants().forEach(ProcessHandle::destroyForcibly);
        process.destroyForcibly();
    }
}
