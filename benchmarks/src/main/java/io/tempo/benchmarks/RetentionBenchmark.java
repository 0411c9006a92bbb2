package io.tempo.benchmarks;

import io.tempo.core.otlp.OtlpException;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.function.ToDoubleFunction;

/** Measures queries over a full retention period of large blocks. Linux only. */
@Command(
        name = "retention",
        description = {
            "Serves any number of large blocks as an S3 bucket with latency, lets the server's"
                    + " backend index them, and sends each query to a warm JVM with cold caches."
                    + " Prints the bucket requests, bytes, CPU and heap of each process, and checks"
                    + " the results. The exit code is 1 if a query fails or is wrong.",
            "The blocks are clones of a few originals; docs/internals/retention-benchmark.md says"
                    + " what that distorts. Originals and day files are kept for the next run."
        })
final class RetentionBenchmark implements Callable<Integer> {

    /** Longer than a backend-worker pauses between two jobs. */
    private static final Duration BACKEND_IDLE = Duration.ofSeconds(20);

    /** An idle process uses less than this share of a processor. */
    private static final double IDLE_SHARE = 0.03;

    private static final Duration STARTED = Duration.ofSeconds(2);
    private static final Duration ANSWERED = Duration.ofMillis(500);

    @Mixin private ServerOptions options;

    @Option(names = "--blocks", description = "number of blocks in the bucket")
    private int blocks = 6_000;

    @Option(names = "--days", description = "days that new originals cover")
    private int days = 14;

    @Option(names = "--originals", description = "number of new originals, spread over the days")
    private int originalCount = 336;

    @Option(names = "--spans", description = "spans per new original; a real block has 16000000")
    private long spans = 10_000;

    @Option(names = "--padded", description = "MiB to which each new original is padded")
    private long paddedMebibytes = 600;

    @Option(
            names = "--delay",
            description = "latency of the bucket during queries, in milliseconds")
    private int delayMillis = 20;

    @Option(names = "--components", description = "microservices mode, with a Kafka broker")
    private boolean components;

    @Option(names = "--queriers", description = "1 to 3, with --components")
    private int queriers = 1;

    @Option(
            names = "--expired",
            description =
                    "hours of the oldest blocks that retention removes first; then use --only"
                            + " 1,2,3,4")
    private int expiredHours;

    @Option(
            names = "--repeat",
            description =
                    "send each query again, with the caches of the queriers but a new"
                            + " query-frontend")
    private boolean repeats;

    @Option(
            names = "--baseline",
            description = "another tempo.jar, which runs in place of the command's for a ratio")
    private Path baseline;

    @Option(names = "--reindex", description = "first delete the day files of earlier runs")
    private boolean reindex;

    @Option(names = "--warm-up", description = "rounds of each query on another tenant's blocks")
    private int warmUpRounds = 2;

    @Option(names = "--keep-caches", description = "do not restart between queries")
    private boolean keepCaches;

    @Option(names = "--only", split = ",", description = "numbers of the queries to send")
    private List<Integer> only = List.of();

    @Mixin private ClusterOptions cluster;

    private RetentionData data;

    @Override
    public Integer call() throws IOException, InterruptedException, OtlpException {
        if (blocks < 2 || days < 1 || originalCount < 1 || spans < 1) {
            throw new IOException(
                    "--blocks must be at least 2, and --days, --originals and --spans at least 1");
        }
        if (queriers < 1
                || queriers > LocalCluster.MAX_QUERIERS
                || ((queriers > 1 || repeats) && !components)) {
            throw new IOException("--queriers must be 1 to 3; it and --repeat need --components");
        }
        if (baseline != null && options.command.stream().noneMatch(word -> word.endsWith(".jar"))) {
            throw new IOException("--baseline replaces the .jar in the command, which has none");
        }
        Path files = options.folder.resolve("originals");
        MultiDayBlocks wanted = MultiDayBlocks.untilNow(days, originalCount, spans * originalCount);
        TemplateBlocks originals = TemplateBlocks.in(files, wanted, paddedMebibytes << 20);
        data = RetentionData.of(originals, files, blocks);
        System.out.printf(
                "%,d blocks of %d days with %,d spans, cloned from %d originals%n",
                blocks, data.period().days(), data.spans(), originals.blocks().size());
        if (options.command.isEmpty()) {
            return 0;
        }
        Run run = new Run(options.command, "server");
        run.measure();
        if (baseline != null) {
            System.out.printf("%nBaseline: %s%n", baseline);
            data = RetentionData.of(originals, files, blocks);
            Run other =
                    new Run(
                            options.command.stream()
                                    .map(word -> word.endsWith(".jar") ? baseline.toString() : word)
                                    .toList(),
                            "baseline");
            other.measure();
            printRatios(run, other);
        }
        return run.hasFailed ? 1 : 0;
    }

    private static void printRatios(Run run, Run baseline) {
        System.out.printf(
                "%n%-40s %9s %9s %9s %9s %9s%n",
                "Baseline divided by server", "s", "jobs", "CPU s", "reads", "MB");
        List<ToDoubleFunction<DeploymentCost>> figures =
                List.of(
                        DeploymentCost::seconds,
                        cost -> (double) cost.jobs(),
                        cost -> cost.total(DeploymentCost.Part::cpuSeconds),
                        cost -> cost.total(part -> (double) part.bucket().reads()),
                        cost -> cost.total(part -> (double) part.bucket().bytes()));
        run.costs.forEach((name, cost) -> {
            DeploymentCost other = baseline.costs.get(name);
            StringBuilder row = new StringBuilder("%-40s".formatted(name));
            for (ToDoubleFunction<DeploymentCost> figure : figures) {
                double own = figure.applyAsDouble(cost);
                row.append(
                        other == null || own == 0
                                ? " %9s".formatted("-")
                                : " %9.1f".formatted(figure.applyAsDouble(other) / own));
            }
            System.out.println(row);
        });
    }

    /** The measurements of one version. */
    private final class Run {
        private final List<String> program;
        private final Path own;

        /** The costs of the queries that returned correct results. */
        private final Map<String, DeploymentCost> costs = new LinkedHashMap<>();

        private boolean hasFailed;

        Run(List<String> program, String name) {
            this.program = program;
            this.own = options.folder.resolve(name + "-" + blocks);
        }

        void measure() throws IOException, InterruptedException {
            Path written = own.resolve("bucket");
            Path state = own.resolve(components ? "microservices" : "monolithic");
            for (Path stale : reindex ? List.of(own) : List.of(state)) {
                if (Files.exists(stale)) {
                    ServerSetup.delete(stale);
                }
            }
            BucketFiles.forgetSchedulers(written);
            data.clones().writeTenantIndex(RetentionData.HISTORY, written);
            // As in a running system, the oldest blocks are about to expire.
            long age = (Instant.now().getEpochSecond() - data.period().startSeconds()) / 3600;
            long hours = expiredHours > 0 ? age - expiredHours : age + 2;
            long began = System.nanoTime();
            try (SlowBucket bucket = new SlowBucket(written, data.clones(), cluster.bucketPort());
                    BenchmarkDeployment deployment =
                            components
                                    ? BenchmarkDeployment.microservices(
                                            program, state, bucket, cluster, hours, queriers)
                                    : BenchmarkDeployment.monolithic(
                                            program, state, bucket, cluster, hours)) {
                awaitIdle(deployment, bucket, BACKEND_IDLE);
                System.out.printf("%-40s %s%n", "", DeploymentCost.COLUMNS);
                DeploymentCost setUp =
                        DeploymentCost.of(deployment, bucket).withSeconds(secondsSince(began));
                print("   start and indexing, without latency", setUp, deployment, true, "");
                System.out.printf(
                        "%-40s %.1f MB%n",
                        "   day files", (double) BucketFiles.indexBytes(written) / 1e6);
                List<RetentionQuery> queries = RetentionQuery.all(data);
                boolean isFirst = true;
                for (int number = 1; number <= queries.size(); number++) {
                    if (only.isEmpty() || only.contains(number)) {
                        RetentionQuery query = queries.get(number - 1);
                        prepare(query, isFirst || !keepCaches, deployment, bucket);
                        measure(
                                "%2d %s".formatted(number, query.name()),
                                query,
                                deployment,
                                bucket);
                        if (repeats) {
                            deployment.restartFrontend();
                            bucket.awaitQuiet(STARTED);
                            measure("%2d again".formatted(number), query, deployment, bucket);
                        }
                        isFirst = false;
                    }
                }
            }
        }

        /** A process can also compute for a long time between two requests. */
        private static void awaitIdle(
                BenchmarkDeployment deployment, SlowBucket bucket, Duration time)
                throws InterruptedException {
            Collection<Process> processes = deployment.processes().values();
            double used;
            do {
                double before = processes.stream().mapToDouble(ProcessCost::cpuSeconds).sum();
                bucket.awaitQuiet(time);
                used = processes.stream().mapToDouble(ProcessCost::cpuSeconds).sum() - before;
            } while (used > IDLE_SHARE * processes.size() * (double) time.toSeconds());
        }

        private void prepare(
                RetentionQuery query,
                boolean restarts,
                BenchmarkDeployment deployment,
                SlowBucket bucket)
                throws IOException, InterruptedException {
            bucket.setDelay(Duration.ZERO);
            if (restarts) {
                deployment.restartQueryPath();
                bucket.awaitQuiet(STARTED);
            }
            BenchmarkApiClient api = deployment.api(deployment.frontend());
            for (int round = 0; round < warmUpRounds; round++) {
                // Another range each time, since a cached response would warm nothing up.
                String uri = query.uri(data.period().endSeconds() - 60L * round);
                api.status(RetentionData.WARM_UP, uri, BenchmarkApiClient.TIMEOUT);
            }
            bucket.awaitQuiet(ANSWERED);
            bucket.setDelay(Duration.ofMillis(delayMillis));
        }

        private void measure(
                String name,
                RetentionQuery query,
                BenchmarkDeployment deployment,
                SlowBucket bucket)
                throws IOException, InterruptedException {
            BenchmarkApiClient api = deployment.api(deployment.frontend());
            DeploymentCost before = DeploymentCost.of(deployment, bucket);
            long began = System.nanoTime();
            String problem = "";
            try {
                query.check()
                        .accept(
                                api.query(
                                        query.tenant(),
                                        query.uri(data.period().endSeconds()),
                                        BenchmarkApiClient.TIMEOUT,
                                        query.mayBePartial()
                                                ? BenchmarkApiClient.Accepted.PARTIAL
                                                : BenchmarkApiClient.Accepted.COMPLETE));
            } catch (IOException | MarketplaceQueries.WrongAnswerException e) {
                problem = "FAILED: " + String.valueOf(e.getMessage()).replace('\n', ' ');
            }
            double seconds = secondsSince(began);
            // Reads that the response did not wait for count too.
            bucket.awaitQuiet(ANSWERED);
            DeploymentCost cost = DeploymentCost.of(deployment, bucket).since(before, seconds);
            print(name, cost, deployment, false, problem);
            if (problem.isEmpty()) {
                costs.put(name, cost);
            } else {
                hasFailed = true;
            }
        }

        private static void print(
                String name,
                DeploymentCost cost,
                BenchmarkDeployment deployment,
                boolean all,
                String note)
                throws IOException, InterruptedException {
            System.out.printf(
                    "%-40s %s  %s%n", name, cost.row(deployment, deployment.frontend()), note);
            for (String target : cost.byProcess().keySet()) {
                if (!target.equals(deployment.frontend())
                        && (all || target.startsWith("querier"))) {
                    System.out.printf("%-40s %s%n", "", cost.row(deployment, target));
                }
            }
        }

        private static double secondsSince(long nanos) {
            return (double) (System.nanoTime() - nanos) / 1e9;
        }
    }
}
