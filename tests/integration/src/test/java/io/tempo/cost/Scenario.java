package io.tempo.cost;

import io.tempo.benchmarks.Workload;
import io.tempo.benchmarks.Workload.Export;
import io.tempo.core.storage.ObjectInfo;
import io.tempo.cost.Cost.Count;
import io.tempo.simulation.Client;
import io.tempo.simulation.Client.Response;
import io.tempo.simulation.Deployment;
import io.tempo.simulation.Deployment.Mode;
import io.tempo.simulation.Simulation;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Queue;
import java.util.Random;
import java.util.function.Supplier;

/** One deployment with one workload. Its methods are the phases, and add their costs to figures. */
final class Scenario implements AutoCloseable {

    /** The spans end in two compaction windows, shortly before their day does. */
    static final Instant START = Instant.parse("2024-01-05T22:59:30Z");

    /** By then the spans are in the bucket, and the tasks that write them are idle. */
    private static final Instant FLUSHED = START.plus(Duration.ofMinutes(3));

    /** The exports of this last part of the workload are left for {@link #ingestRest}. */
    private static final Duration HELD_BACK = Duration.ofSeconds(10);

    private static final String TENANT = "market";

    /** A task with a shorter interval runs once in each tick. */
    private static final Duration TICK = Duration.ofSeconds(5);

    /** Small blocks get an index, and merged ones trace copies too, as at a real rate. */
    private static final Map<String, Integer> SIZES =
            Map.of("indexedBlockBytes", 32 << 10, "copiedBlockBytes", 256 << 10);

    /** A minute of spans makes several blocks. */
    private static final Map<String, Object> SETTINGS =
            Map.of(
                    "live_store.max_block_duration", "15s",
                    "block_builder.consume_cycle_duration", "30s",
                    "ingest.kafka.auto_create_topic_default_partitions", 2);

    /** With a random order, a new task would change the order of all others. */
    private static final Random FIRST =
            new Random() {
                @Override
                public int nextInt(int bound) {
                    return 0;
                }
            };

    private final String mode;
    private final Workload workload;
    private final Figures figures;
    private final Simulation simulation;
    private final Deployment deployment;
    private final Queue<Export> unsent;
    private int sentSpans;

    Scenario(Mode mode, Workload workload, Figures figures) throws IOException {
        this.mode = mode.name().toLowerCase(Locale.ROOT);
        this.workload = workload;
        this.figures = figures;
        unsent = new ArrayDeque<>(workload.exports());
        simulation = new Simulation(1, START.minusSeconds(30), SIZES);
        deployment = new Deployment(simulation, mode, SETTINGS, Map.of());
        deployment.awaitReady(FIRST);
        runUntil(START, TICK);
        simulation.observeSteps(this::measureStep);
        Meter.takeAll();
    }

    // ---- phases ----

    /**
     * Sends most spans, and waits until they are only in the bucket, compacted and in a day file.
     */
    void ingest() {
        sendUntil(START.plus(Workload.LENGTH).minus(HELD_BACK));
        runUntil(FLUSHED, TICK);
        // Without a budget for these, a new task could do any amount of work for each span.
        Cost otherTasks = Meter.take(Stage.UPKEEP);
        runUntil(START.plus(Duration.ofMinutes(15)), Duration.ofMinutes(1));
        while (simulation.now().isBefore(START.plus(Duration.ofHours(3)))) {
            simulation.longTick(Duration.ofMinutes(10), FIRST);
        }
        // The consumers' sessions have expired in these long ticks.
        runUntil(simulation.now().plus(Duration.ofMinutes(2)), TICK);
        deployment.awaitReady(FIRST);

        String row = "%s, %s spans, ".formatted(mode, workload.name());
        for (Stage stage :
                List.of(
                        Stage.INGEST,
                        Stage.BLOCK_WRITING,
                        Stage.INDEXING,
                        Stage.COMPACTION,
                        Stage.DAY_FILES)) {
            Cost cost = Meter.take(stage);
            figures.put(
                    row + stage.label(),
                    "allocatedBytesPerSpan",
                    perSpan(cost.get(Count.ALLOCATED_BYTES)));
            figures.put(
                    row + stage.label(),
                    "requestsPerMillionSpans",
                    perSpan(1_000_000 * cost.get(Count.BUCKET_REQUESTS)));
        }
        addUpkeep(row + "other tasks", otherTasks);
        long stored = simulation.objects().list("").stream().mapToLong(ObjectInfo::size).sum();
        figures.put(row + "bucket", "storedBytesPer100Spans", perSpan(100 * stored));
        workload.checkSpanCount(this::get, sentSpans);
    }

    /**
     * Sends the remaining spans late, so that each query meets recent data, stored blocks, their
     * day file, and traces that are split between these.
     */
    void ingestRest() {
        sendUntil(Instant.MAX);
        deployment.awaitReady(FIRST);
    }

    /** Runs a query or page twice. The first run finds in the caches what earlier queries left. */
    void query(String name) {
        for (String run : List.of("first", "repeated")) {
            String row = String.join(", ", mode, name, run);
            Meter.take(Stage.QUERY);
            try {
                workload.queries().get(name).accept(this::get);
            } catch (RuntimeException e) {
                throw new AssertionError("wrong result of " + row + ": " + e.getMessage(), e);
            }
            addQuery(row, Meter.take(Stage.QUERY));
        }
    }

    /** Runs a query or page once, on a workload that may be too small for its checks. */
    void warmUp(String name) {
        try {
            workload.queries().get(name).accept(this::get);
        } catch (RuntimeException expected) {
            // The query has run.
        }
    }

    void idle(Duration time) {
        Meter.takeAll();
        // The polls between processes are slow to simulate.
        Duration tick = deployment.mode() == Mode.MONOLITHIC ? TICK : TICK.multipliedBy(4);
        runUntil(simulation.now().plus(time), tick);
        addUpkeep(mode + ", idle hour", Meter.takeAll());
    }

    @Override
    public void close() throws IOException {
        simulation.close();
    }

    // ---- measuring ----

    /** Sends one request in each tick, as a collector would. */
    private void sendUntil(Instant end) {
        Client receiver = deployment.receiver(FIRST).asTenant(TENANT);
        while (!unsent.isEmpty() && simulation.now().isBefore(end)) {
            simulation.tick(TICK, FIRST);
            // Concatenated protobuf messages are one message.
            ByteArrayOutputStream batch = new ByteArrayOutputStream();
            while (!unsent.isEmpty() && !unsent.peek().due().isAfter(simulation.now())) {
                sentSpans += unsent.peek().spans();
                batch.writeBytes(unsent.remove().body());
            }
            byte[] body = batch.toByteArray();
            Response response =
                    measure(
                            Stage.INGEST,
                            () -> receiver.post("/v1/traces", "application/x-protobuf", body));
            if (!response.isOk()) {
                throw new AssertionError("spans were refused: " + response);
            }
        }
    }

    private void runUntil(Instant end, Duration tick) {
        while (simulation.now().isBefore(end)) {
            simulation.tick(tick, FIRST);
        }
    }

    private void measureStep(String task, Runnable step) {
        if (task.equals("disk-check")) {
            // Its work depends on how full the real disk is.
            step.run();
            return;
        }
        int jobs = simulation.jobs();
        Cost began = Meter.begin();
        step.run();
        // Index jobs have charged their own stages.
        Meter.charge(simulation.jobs() > jobs ? Stage.COMPACTION : stageOf(task), began);
    }

    private Stage stageOf(String task) {
        if (simulation.now().isAfter(FLUSHED)) {
            return Stage.UPKEEP;
        }
        return switch (task) {
            case "live-store-poll", "live-store-sweep", "live-store-sync" -> Stage.INGEST;
            case "live-store-blocks-0", "live-store-uploads-0", "block-builder" ->
                    Stage.BLOCK_WRITING;
            default -> Stage.UPKEEP;
        };
    }

    private Response get(String uri) {
        Client api = deployment.queryApi().asTenant(TENANT);
        return measure(Stage.QUERY, () -> api.get(uri));
    }

    /** Charges the servers' work on a request, without that of the client. */
    private static Response measure(Stage stage, Supplier<Response> request) {
        Cost began = Meter.begin();
        long own = Meter.ownAllocation();
        Response response = request.get();
        Meter.count(Count.ALLOCATED_BYTES, own - Meter.ownAllocation());
        Meter.charge(stage, began);
        return response;
    }

    private void addUpkeep(String row, Cost cost) {
        figures.put(row, "requests", cost.get(Count.BUCKET_REQUESTS));
        figures.put(row, "allocatedKB", cost.get(Count.ALLOCATED_BYTES) / 1000);
    }

    private void addQuery(String row, Cost cost) {
        figures.put(row, "jobs", cost.get(Count.JOBS));
        figures.put(row, "rounds", cost.get(Count.ROUNDS));
        figures.put(row, "reads", cost.get(Count.BUCKET_REQUESTS));
        figures.put(row, "readBytes", cost.get(Count.READ_BYTES));
        if (deployment.mode() == Mode.MICROSERVICES) {
            figures.put(row, "jobBytes", cost.get(Count.JOB_BYTES));
            figures.put(row, "resultBytes", cost.get(Count.RESULT_BYTES));
        }
        figures.put(row, "allocatedKB", cost.get(Count.ALLOCATED_BYTES) / 1000);
    }

    private long perSpan(long amount) {
        return Math.round((double) amount / sentSpans);
    }
}
