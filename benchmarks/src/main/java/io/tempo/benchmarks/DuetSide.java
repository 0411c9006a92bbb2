package io.tempo.benchmarks;

import com.fasterxml.jackson.databind.JsonNode;

import io.tempo.benchmarks.MarketplaceQueries.Question;
import io.tempo.core.block.BlockReader;
import io.tempo.core.index.IndexStore;
import io.tempo.core.model.TenantId;
import io.tempo.core.parquet.ColumnCache;
import io.tempo.core.storage.LocalObjectStore;
import io.tempo.core.storage.NoSuchObjectException;
import io.tempo.core.storage.blocks.BlockStore;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ExecutionException;
import java.util.stream.IntStream;

/**
 * One jar of a {@link DuetBenchmark}, with its own bucket and processes. It uses only what version
 * 0.8 offers. Steps return this object. For one thread at a time, except {@link #close}.
 */
final class DuetSide implements AutoCloseable {

    private static final Duration LATENCY = Duration.ofMillis(20);
    private static final Duration PATIENCE = Duration.ofMinutes(10);

    /** A process is idle if it uses less than this share of a processor during {@link #LOOK}. */
    private static final double IDLE = 0.05;

    private static final Duration LOOK = Duration.ofSeconds(2);

    /** A worker that finds no job at its start does not ask again, so ingest is measured alone. */
    private static final String NO_JOBS = "{min_period: 24h, max_period: 24h}";

    private static final String PROMPT_JOBS = "{min_period: 1s, max_period: 1s}";

    /** Merges all blocks of a tenant in one job, as soon as they are listed. */
    private static final String ONE_MERGE =
            "{compaction: {max_input_blocks: 1000, min_cycle_interval: 2s, compaction:"
                    + " {compaction_window: 24h}}}";

    private final String name;
    private final List<String> command;
    private final Path folder;
    private final ClusterOptions ports;
    private final boolean components;

    /** The spans that were sent, by tenant. */
    private final Map<String, Long> sent = new HashMap<>();

    private final Map<File, Long> spansByBlock = new HashMap<>();
    private Path blocks;
    private SlowBucket bucket;
    private BenchmarkDeployment deployment;
    private BenchmarkApiClient api;

    DuetSide(
            String name,
            List<String> command,
            Path parent,
            ClusterOptions ports,
            boolean components) {
        this.name = name;
        this.command = command;
        this.folder = parent.resolve(name);
        this.ports = ports;
        this.components = components;
    }

    DuetSide startForIngest() throws IOException, InterruptedException {
        List<String> targets =
                LocalCluster.TARGETS.stream()
                        .filter(target -> !target.equals("metrics-generator"))
                        .toList();
        start("ingest", targets, "30s", "{}", NO_JOBS);
        api = deployment.api(deployment.frontend());
        return this;
    }

    /** Starts again on an empty bucket, since a worker's settings cannot change while it runs. */
    DuetSide restartForCompaction() throws IOException, InterruptedException {
        close();
        start(
                "compaction",
                List.of("backend-scheduler", "backend-worker"),
                "5s",
                ONE_MERGE,
                PROMPT_JOBS);
        return this;
    }

    private void start(
            String stage, List<String> targets, String poll, String provider, String backoff)
            throws IOException, InterruptedException {
        Path home = folder.resolve(stage);
        blocks = home.resolve("bucket");
        bucket = new SlowBucket(blocks, new ClonedBlocks(), ports.bucketPort());
        bucket.setDelay(LATENCY);
        if (components) {
            Map<String, Object> settings =
                    Map.ofEntries(
                            Map.entry("tenants", true),
                            Map.entry("poll", poll),
                            Map.entry("retention", "336h"),
                            Map.entry("provider", provider),
                            Map.entry("backoff", backoff),
                            Map.entry("timeout", "10m"));
            deployment =
                    BenchmarkDeployment.start(
                            new LocalCluster(command, home, ports, targets, settings), bucket);
        } else {
            String settings =
                    """
                    query_frontend: {query_end_cutoff: 0s}
                    backend_scheduler: {local_work_path: work, provider: %s}
                    backend_worker: {backoff: %s}
                    """
                            .formatted(provider, backoff);
            deployment =
                    BenchmarkDeployment.start(
                            ServerSetup.forDuet(command, home, bucket, poll, settings, ports));
        }
    }

    /** Sends each request when it is due, and waits until all spans are in the bucket's blocks. */
    DuetSide ingest(String tenant, Iterator<FleetTraffic.Request> requests)
            throws IOException, InterruptedException, ExecutionException {
        FleetSender sender = new FleetSender(api, tenant);
        sender.send(requests);
        FleetSender.Sent result = sender.takeSent();
        if (!result.failures().isEmpty()) {
            throw result.failures().getFirst();
        }
        if (result.refusals() > 0) {
            throw new IOException(
                    result.refusals()
                            + " requests were refused, so the work differs; lower --rate");
        }
        sent.put(tenant, result.spans());
        await("all spans of " + tenant + " in blocks", () -> storedSpans(tenant) >= result.spans());
        checkStoredSpans(tenant);
        return this;
    }

    int blockCount(String tenant) {
        return BucketFiles.liveBlocks(blocks.resolve(tenant)).size();
    }

    /** The warm-up has too few spans for the checks of some queries. */
    DuetSide warmUp(String tenant, Question question) throws IOException, InterruptedException {
        api.status(tenant, question.uri(), BenchmarkApiClient.TIMEOUT);
        return this;
    }

    /** Returns the response, after checking it. */
    JsonNode query(String tenant, Question question) throws IOException, InterruptedException {
        JsonNode response = api.query(tenant, question.uri());
        try {
            question.check().accept(response);
        } catch (MarketplaceQueries.WrongAnswerException e) {
            throw new IOException(
                    "%s: %s, for %s".formatted(question.name(), e.getMessage(), question.uri()), e);
        }
        return response;
    }

    /**
     * Moves the blocks that ingest has written into the bucket, and waits until they are merged.
     */
    DuetSide compact(String tenant) throws IOException, InterruptedException {
        Path own = blocks.resolve(tenant);
        Files.move(folder.resolve("ingest/bucket").resolve(tenant), own);
        // Blocks on both sides of midnight are in different windows.
        await(
                "the compaction of " + tenant,
                () ->
                        BucketFiles.liveBlocks(own).size() <= days(tenant)
                                && BucketFiles.areCompacted(own, 0));
        checkStoredSpans(tenant);
        return this;
    }

    private long days(String tenant) throws IOException {
        Set<LocalDate> days = new HashSet<>();
        try (BlockStore store = openStore()) {
            for (File block : BucketFiles.liveBlocks(blocks.resolve(tenant))) {
                days.add(IndexStore.dayOf(store.meta(new TenantId(tenant), idOf(block))));
            }
        } catch (NoSuchObjectException replacedMeanwhile) {
            return 0;
        }
        return days.size();
    }

    private void checkStoredSpans(String tenant) throws IOException {
        long stored = storedSpans(tenant);
        if (stored != sent.get(tenant)) {
            throw new IOException(
                    "the blocks of %s have %,d spans, expected %,d"
                            .formatted(tenant, stored, sent.get(tenant)));
        }
    }

    private long storedSpans(String tenant) throws IOException {
        long spans = 0;
        for (File block : BucketFiles.liveBlocks(blocks.resolve(tenant))) {
            if (!spansByBlock.containsKey(block)) {
                spansByBlock.put(block, countSpans(new TenantId(tenant), idOf(block)));
            }
            spans += spansByBlock.get(block);
        }
        return spans;
    }

    private long countSpans(TenantId tenant, UUID id) throws IOException {
        try (BlockStore store = openStore()) {
            BlockReader block = store.open(store.meta(tenant, id));
            return IntStream.range(0, block.rowGroupCount())
                    .mapToLong(rowGroup -> block.table(rowGroup).spanCount())
                    .sum();
        }
    }

    private BlockStore openStore() throws IOException {
        return new BlockStore(new LocalObjectStore(blocks), 1 << 24, 1 << 20, new ColumnCache(0));
    }

    private static UUID idOf(File ofBlock) {
        return UUID.fromString(ofBlock.getParentFile().getName());
    }

    DuetSide awaitIdle() throws IOException, InterruptedException {
        Map<String, Double> before = new HashMap<>();
        await(
                "idle processes",
                () -> {
                    boolean idle = true;
                    for (Map.Entry<String, Process> each : deployment.processes().entrySet()) {
                        double now = ProcessCost.cpuSeconds(each.getValue());
                        Double earlier = before.put(each.getKey(), now);
                        idle &= earlier != null && now - earlier < IDLE * LOOK.toSeconds();
                    }
                    return idle;
                });
        return this;
    }

    /** Shrinks the heaps, as a server does by itself after a minute without work. */
    DuetSide collectGarbage() throws IOException, InterruptedException {
        for (Process process : deployment.processes().values()) {
            ProcessCost.collectGarbage(process);
        }
        return this;
    }

    List<ProcessHandle> jvms() {
        return deployment.processes().values().stream().map(ProcessCost::jvm).toList();
    }

    CostMeter startMeter() throws IOException, InterruptedException {
        return new CostMeter(deployment);
    }

    @FunctionalInterface
    private interface Condition {
        boolean holds() throws IOException;
    }

    private void await(String what, Condition condition) throws IOException, InterruptedException {
        Instant deadline = Instant.now().plus(PATIENCE);
        while (!condition.holds()) {
            if (!deployment.processes().values().stream().allMatch(Process::isAlive)) {
                throw new IOException("a process has ended; see the logs in " + folder);
            }
            if (Instant.now().isAfter(deadline)) {
                throw new IOException(
                        "gave up waiting for " + what + "; see the logs in " + folder);
            }
            Thread.sleep(LOOK);
        }
    }

    @Override
    public synchronized void close() {
        if (deployment != null) {
            deployment.close();
            deployment = null;
        }
        if (bucket != null) {
            bucket.close();
            bucket = null;
        }
    }

    @Override
    public String toString() {
        return "the " + name + " jar";
    }
}
