package io.tempo.benchmarks;

import com.fasterxml.jackson.databind.JsonNode;

import io.tempo.benchmarks.MarketplaceQueries.Question;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletionService;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorCompletionService;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;

/**
 * Compares the costs of two jars. Both run at the same time, so a change in the machine's speed
 * affects both alike. Each phase is a fixed amount of work between two moments at which both are
 * idle; a window of time would catch one block more on one side.
 */
@Command(
        name = "duet",
        description =
                "Runs two jars at the same time on the same spans and queries, and prints the"
                        + " ratios of their costs. Exits with 1 if a result is wrong.")
final class DuetBenchmark implements Callable<Integer> {

    /** Shorter or thinner traffic lacks traces that the checked queries look for. */
    private static final int MIN_SECONDS = 60;

    private static final int MIN_BYTES_PER_SECOND = 1_000_000;

    private static final int WARM_UP_ROUNDS = 2;

    /**
     * By default, G1 sizes the heap and starts marking by the length of its pauses. Two equal jars
     * then differ by a sixth in memory, and by a third in the collector's time.
     */
    private static final List<String> REPEATABLE_HEAP =
            List.of("-Xmn256m", "-XX:GCTimeRatio=1", "-XX:-G1UseAdaptiveIHOP");

    /** The note on measurement noise, which docs/benchmarks.md repeats. */
    private static final String NOISE =
            """
            noise: with the same jar twice and default options, ratios differed from 1 by up to
              2% in CPU time, allocation and mean memory, 3% in live heap, and 6% in peak memory
            """;

    @Parameters(index = "0", paramLabel = "OLD", description = "the jar to compare with")
    private Path oldJar;

    @Parameters(index = "1", paramLabel = "NEW", description = "the jar to measure")
    private Path newJar;

    @Option(names = "--shape", description = "span size: narrow (355 bytes) or wide (1 kB)")
    private DuetLoad.Shape shape = DuetLoad.Shape.NARROW;

    @Option(
            names = "--components",
            description = "microservices mode, with a Kafka broker for each jar")
    private boolean components;

    @Option(
            names = "--rate",
            description =
                    "spans per second; 0 for 10,000 narrow or 2,500 wide, and half as many with"
                            + " --components")
    private int rate;

    @Option(
            names = "--seconds",
            description = "seconds of spans, a multiple of 30; the warm-up has half as many")
    private int seconds = 120;

    @Option(names = "--rounds", description = "rounds of queries, each on another time range")
    private int rounds = 6;

    @Option(
            names = "--jvm-option",
            paramLabel = "OPTION",
            description = "for both jars, such as -Xmx1g")
    private List<String> jvmOptions = new ArrayList<>();

    @Option(
            names = "--adaptive-heap",
            description =
                    "lets the heaps follow the garbage collector's pauses, as in production; more"
                            + " noise")
    private boolean adaptiveHeap;

    @Mixin private ClusterOptions ports = new ClusterOptions();

    private final ExecutorService threads = Executors.newCachedThreadPool();
    private List<DuetSide> sides;

    @FunctionalInterface
    private interface Step<T> {
        T run(DuetSide side) throws IOException, InterruptedException, ExecutionException;
    }

    @FunctionalInterface
    private interface Work {
        void run() throws IOException, InterruptedException;
    }

    @Override
    public Integer call() throws IOException, InterruptedException {
        if (rate == 0) {
            rate = (shape == DuetLoad.Shape.NARROW ? 10_000 : 2_500) / (components ? 2 : 1);
        }
        validate();
        Path folder = Files.createTempDirectory("duet");
        System.out.printf(
                "%s mode, %,d %s spans, %d rounds of queries; logs are in %s%n",
                components ? "microservices" : "monolithic",
                (long) rate * seconds,
                shape.name().toLowerCase(Locale.ROOT),
                rounds,
                folder);
        try (DuetSide old = new DuetSide("old", command(oldJar), folder, ports, components);
                DuetSide current =
                        new DuetSide("new", command(newJar), folder, ports.next(), components)) {
            sides = List.of(old, current);
            Runtime.getRuntime().addShutdownHook(new Thread(() -> sides.forEach(DuetSide::close)));
            run();
        } finally {
            threads.shutdownNow();
        }
        ServerSetup.delete(folder); // it stays after a failure, for the logs
        System.out.printf("%nall results were correct%n%s", NOISE);
        return 0;
    }

    private void validate() throws IOException {
        for (Path jar : List.of(oldJar, newJar)) {
            if (!Files.isRegularFile(jar)) {
                throw new IOException(jar + " is not a file; expected the jar of a server");
            }
        }
        if (seconds < MIN_SECONDS || seconds % (2 * MarketplaceQueries.STEP) != 0) {
            throw new IOException(
                    "--seconds is %d; expected a multiple of 30, from %d"
                            .formatted(seconds, MIN_SECONDS));
        }
        int minRate = MIN_BYTES_PER_SECOND / (shape == DuetLoad.Shape.NARROW ? 250 : 1_000);
        if (rate < minRate) {
            throw new IOException("--rate is %d; expected at least %d".formatted(rate, minRate));
        }
        int maxRounds = DuetLoad.ranges(0, seconds).size();
        if (rounds < 1 || rounds > maxRounds) {
            throw new IOException(
                    "--rounds is %d; expected 1 to %d for %d seconds"
                            .formatted(rounds, maxRounds, seconds));
        }
        if (components && !Files.isDirectory(ports.kafkaJars)) {
            throw new IOException(ports.kafkaJars + " is not a folder; see --kafka-jars");
        }
    }

    private List<String> command(Path jar) {
        List<String> command = new ArrayList<>();
        command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
        // Otherwise a JVM would see only the half that it has at the moment.
        command.add("-XX:ActiveProcessorCount=" + Runtime.getRuntime().availableProcessors());
        command.addAll(adaptiveHeap ? List.of() : REPEATABLE_HEAP);
        command.addAll(jvmOptions);
        command.addAll(List.of("-jar", jar.toAbsolutePath().toString()));
        return command;
    }

    private void run() throws IOException, InterruptedException {
        both(DuetSide::startForIngest);
        DuetLoad warmUp = load(MultiDayBlocks.WARM_UP_TENANT, seconds / 2);
        ingest(warmUp);
        for (DuetLoad.Range range : warmUp.ranges().stream().limit(WARM_UP_ROUNDS).toList()) {
            for (Question question : warmUp.questions(range)) {
                both(side -> side.warmUp(warmUp.tenant(), question));
            }
        }

        settle();
        // Only now, or the first spans would be overdue and arrive in a burst.
        DuetLoad load = load(MultiDayBlocks.TENANT, seconds);
        measure("Ingest", () -> ingest(load));
        // Blocks are cut by the clock, and each has a fixed cost.
        List<Integer> blocks = both(side -> side.blockCount(load.tenant()));
        System.out.printf(
                "blocks in the bucket: %d old, %d new%n", blocks.getFirst(), blocks.getLast());
        settle();
        measure("Queries", () -> query(load));

        both(DuetSide::restartForCompaction);
        both(side -> side.compact(warmUp.tenant()));
        settle();
        measure("Compaction", () -> both(side -> side.compact(load.tenant())));
    }

    private DuetLoad load(String tenant, int length) {
        long first =
                Math.ceilDiv(Instant.now().getEpochSecond(), MarketplaceQueries.STEP)
                        * MarketplaceQueries.STEP;
        return DuetLoad.of(shape, tenant, first, length, rate);
    }

    private void ingest(DuetLoad load) throws IOException, InterruptedException {
        both(side -> side.ingest(load.tenant(), load.requests()));
    }

    private void query(DuetLoad load) throws IOException, InterruptedException {
        for (DuetLoad.Range range : load.ranges().subList(0, rounds)) {
            for (Question question : load.questions(range)) {
                List<JsonNode> responses = both(side -> side.query(load.tenant(), question));
                load.compare(question, responses.getFirst(), responses.getLast());
            }
        }
    }

    private void settle() throws IOException, InterruptedException {
        both(DuetSide::awaitIdle);
        // Otherwise a phase's peak memory would be the heap that the phase before it has left.
        both(DuetSide::collectGarbage);
        both(DuetSide::awaitIdle);
    }

    private void measure(String phase, Work work) throws IOException, InterruptedException {
        List<CostMeter> meters = both(DuetSide::startMeter);
        try (var _ = new CpuAffinitySwapper(sides.getFirst().jvms(), sides.getLast().jvms())) {
            work.run();
            both(DuetSide::awaitIdle);
            List<PhaseCost> costs = both(side -> meters.get(sides.indexOf(side)).finish());
            System.out.print(PhaseCost.compare(phase, costs.getFirst(), costs.getLast()));
        } finally {
            meters.forEach(CostMeter::close);
        }
    }

    /** Runs a step on both sides at once, and fails as soon as one does. */
    private <T> List<T> both(Step<T> step) throws IOException, InterruptedException {
        CompletionService<T> ended = new ExecutorCompletionService<>(threads);
        List<Future<T>> results =
                sides.stream().map(side -> ended.submit(() -> run(step, side))).toList();
        for (int i = 0; i < results.size(); i++) {
            try {
                ended.take().get();
            } catch (ExecutionException e) {
                results.forEach(other -> other.cancel(true));
                throw new IOException(e.getCause().getMessage(), e.getCause());
            }
        }
        return results.stream().map(Future::resultNow).toList();
    }

    /** Names the jar in a failure. */
    private static <T> T run(Step<T> step, DuetSide side) throws IOException, InterruptedException {
        try {
            return step.run(side);
        } catch (IOException e) {
            throw new IOException(side + ": " + e.getMessage(), e);
        } catch (ExecutionException | RuntimeException e) {
            throw new IOException(side + ": " + e, e);
        }
    }
}
