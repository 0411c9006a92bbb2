package io.tempo.lifecycle;

import io.tempo.lifecycle.ModelSpan.State;
import io.tempo.simulation.Client;
import io.tempo.simulation.Deployment;
import io.tempo.simulation.Deployment.Mode;
import io.tempo.simulation.SimulatedProcess;
import io.tempo.simulation.Simulation;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;

/** A simulated deployment with its oracle, and the ways in which events let time pass. */
final class Model implements AutoCloseable {

    static final List<String> TENANTS = List.of("shop", "blog");

    /** Background tasks run once for each tick. Longer ticks are cheaper, and less exact. */
    static final Duration LONG_TICK = Duration.ofHours(2);

    /** Shorter than any tenant's, so a tenant that wrongly falls back to it loses spans. */
    static final Duration WORKER_RETENTION = Duration.ofHours(2);

    private static final Duration LEASE_TAKEOVER = Duration.ofMinutes(3);
    private static final int MAX_TICKS_TO_FLUSH = 40;
    private static final int QUIET_TICKS = 12;
    private static final int MAX_TICKS_UNTIL_REST = 400;

    /** A block of a few spans has about 20 kB, and one of 100 spans 25 kB. */
    private static final Map<String, Integer> SIZES =
            Map.of(
                    "indexedBlockBytes", 22_000,
                    "copiedBlockBytes", 22_000,
                    "largeBlockBytes", 26_000,
                    "hashRangeBytes", 20_000,
                    "smallGroupBlocks", 2,
                    "fullGroupBlocks", 4,
                    "manyBlocks", 4,
                    "spooledTextBytes", 1000,
                    "spoolSampleBytes", 1000,
                    "commitMetadataLength", 40);

    final Simulation simulation;
    final Deployment deployment;
    final Oracle oracle;
    final Traffic traffic;
    final StorageChecks storage = new StorageChecks(this);
    final Senders senders = new Senders(this);
    final ReceiverTopic topic = new ReceiverTopic(this);
    final Tempo2Blocks tempo2 = new Tempo2Blocks(this);
    final RedactionEvents redactions = new RedactionEvents(this);
    final PinEvents pins = new PinEvents(this);
    final RetentionEvents retention = new RetentionEvents(this);
    final FaultEvents faults = new FaultEvents(this);
    final StoreEvents store = new StoreEvents(this);
    final ForeignObjects foreign = new ForeignObjects(this);
    final ClockEvents clocks = new ClockEvents(this);
    final ReplicaEvents replicas = new ReplicaEvents(this);
    final Coverage coverage;

    /** Of the running event, so that removing another event does not change this one. */
    Random random;

    /** The running event clears this if it finds nothing to act on. */
    boolean hasEffect;

    /** The policy of the entry "*". An entry that would inherit its own from it leaves that out. */
    Optional<Policy> wildcard = Optional.empty();

    private final Intervals intervals;
    private int shardSize;
    private boolean isInLongTick;

    /**
     * The default intervals, or short ones, with which a redaction ends within five minutes.
     *
     * @param retention the interval of retention, and how long it keeps the files of expired blocks
     */
    private record Intervals(Duration tick, Duration retention, Map<String, Object> settings) {
        static final Intervals DEFAULT =
                new Intervals(Duration.ofMinutes(2), Duration.ofHours(1), Map.of());
        static final Intervals SHORT =
                new Intervals(
                        Duration.ofSeconds(15),
                        Duration.ofMinutes(1),
                        Map.of(
                                "storage.trace.blocklist_poll", "15s",
                                "block_builder.consume_cycle_duration", "20s",
                                "live_store.complete_block_timeout", "1m",
                                "live_store.block_reclaim_grace", "15s",
                                "backend_scheduler.maintenance_interval", "15s",
                                "backend_scheduler.provider.retention.interval", "1m",
                                "backend_worker.compaction.compacted_block_retention", "1m"));
    }

    Model(Mode mode, long seed, Coverage coverage) throws IOException {
        this.coverage = coverage;
        random = new Random(seed);
        Instant start = Instant.parse("2024-01-05T00:00:00Z").plusSeconds(random.nextInt(86_400));
        simulation = new Simulation(seed, start, SIZES);
        intervals = random.nextBoolean() ? Intervals.SHORT : Intervals.DEFAULT;
        oracle = new Oracle(simulation::now, intervals.retention, intervals.retention);
        traffic = new Traffic(oracle);
        TENANTS.forEach(tenant -> oracle.setPolicy(tenant, Policy.random(random)));
        ReceiverTopic.THROTTLED.forEach(
                tenant -> oracle.setPolicy(tenant, new Policy(Duration.ofDays(2), List.of())));
        Map<String, Object> settings = new HashMap<>(intervals.settings);
        if (mode != Mode.MICROSERVICES) {
            // Local blocks then outlive a redaction, unless it deletes them.
            settings.remove("live_store.complete_block_timeout");
        }
        settings.putAll(topic.create());
        settings.put("backend_worker.compaction.block_retention", WORKER_RETENTION.toHours() + "h");
        settings.put("distributor.exceptions_from_logs", true);
        settings.put("storage.trace.block.bloom_filter_shard_size_bytes", 1024);
        settings.put("storage.trace.block.version", pick(List.of("vParquet4", "vParquet5")));
        settings.put("block_builder.partitions_per_instance", pick(List.of(0, 2)));
        if (random.nextInt(4) == 0) {
            settings.put("backend_scheduler.provider.compaction.max_input_blocks", 3);
        }
        deployment = new Deployment(simulation, mode, settings, overrides(Map.of()));
    }

    boolean hasShortIntervals() {
        return intervals.equals(Intervals.SHORT);
    }

    // ---- choices ----

    <T> T pick(List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }

    /** Mostly the same one, so that events meet. */
    String someTenant() {
        return TENANTS.get(random.nextInt(6) == 0 ? 1 : 0);
    }

    Instant now() {
        return simulation.now();
    }

    // ---- configuration ----

    /** Writes the oracle's policies to the overrides file, except for these wrong ones. */
    void writeOverrides(Map<String, Policy> mistakes) {
        deployment.setOverrides(overrides(mistakes));
    }

    void setShardSize(int partitions) {
        shardSize = partitions;
        writeOverrides(Map.of());
    }

    private Map<String, Object> overrides(Map<String, Policy> mistakes) {
        Map<String, Object> entries = new TreeMap<>();
        for (String tenant : TENANTS) {
            Policy policy = mistakes.getOrDefault(tenant, oracle.policy(tenant));
            entries.put(tenant, entry(policy, 10_000_000, 10_000_000));
        }
        for (String tenant : ReceiverTopic.THROTTLED) {
            entries.put(tenant, entry(oracle.policy(tenant), 1, ReceiverTopic.BURST_BYTES));
        }
        wildcard.ifPresent(policy -> entries.put("*", Map.of("compaction", policy.overrides())));
        return entries;
    }

    private Map<String, Object> entry(Policy policy, int bytesPerSecond, int burstBytes) {
        return Map.of(
                "compaction",
                wildcard.map(Policy::inherited).equals(Optional.of(policy))
                        ? Map.of()
                        : policy.overrides(),
                "pins",
                Map.of("max_pins", PinEvents.MAX_PINS),
                "ingestion",
                Map.of(
                        "rate_limit_bytes", bytesPerSecond,
                        "burst_size_bytes", burstBytes,
                        "tenant_shard_size", shardSize));
    }

    // ---- the bucket ----

    /** Leaves out the objects of other programs. */
    List<String> keys(String prefix) {
        return deployment.storage().keys(prefix).stream()
                .filter(key -> !foreign.contains(key))
                .toList();
    }

    boolean exists(String key) {
        return keys(folder(key)).contains(key);
    }

    byte[] read(String key) {
        return deployment.storage().read(key);
    }

    /** The folders of a tenant that have a file of this name, each with a final slash. */
    List<String> blocksWith(String tenant, String file) {
        return keys(tenant + "/").stream()
                .filter(key -> key.endsWith("/" + file))
                .map(Model::folder)
                .toList();
    }

    static String folder(String key) {
        return key.substring(0, key.lastIndexOf('/') + 1);
    }

    // ---- time ----

    /** Runs all background work that is due after some time, and restarts what has crashed. */
    void tick(Duration time) {
        senders.sendLateSpansBefore(now().plus(time));
        isInLongTick = time.compareTo(Intervals.DEFAULT.tick) > 0;
        if (isInLongTick && hasNewScheduler()) {
            // It gets the lease only now, and takes the time since the last pass for an outage.
            oracle.delayDeletionFrom(now().plus(time).plus(LONG_TICK));
        }
        if (time.compareTo(intervals.tick) > 0) {
            simulation.longTick(time, random);
        } else {
            simulation.tick(time, random);
        }
        isInLongTick = false;
        oracle.passes.ticked(now(), time);
        clocks.correctIfDue();
        deployment.restartDead();
    }

    private boolean hasNewScheduler() {
        return deployment.processes("backend-scheduler").stream()
                .anyMatch(process -> process.started().isAfter(now().minus(LEASE_TAKEOVER)));
    }

    /** Whether the running tick is so long that a crash in it looks like an outage. */
    boolean isInLongTick() {
        return isInLongTick;
    }

    /** Runs ticks that are shorter than most intervals. */
    void run(int ticks) {
        for (int i = 0; i < ticks; i++) {
            tick(intervals.tick);
        }
    }

    void runFor(Duration time) {
        for (long ticks = time.dividedBy(Intervals.DEFAULT.tick); ticks >= 0; ticks--) {
            tick(Intervals.DEFAULT.tick);
        }
    }

    /** Runs only a part of the due work, so that the next event meets it half done. */
    void runSomeSteps() {
        senders.sendLateSpansBefore(now().plus(intervals.tick));
        simulation.advance(Duration.ofMillis(random.nextLong(intervals.tick.toMillis())));
        for (int steps = random.nextInt(40); steps > 0 && simulation.step(random); ) {
            steps--;
        }
        deployment.restartDead();
    }

    /** Runs until the acknowledged spans are in the bucket, which a paused process can prevent. */
    void flush() {
        for (int ticks = 0; ticks < MAX_TICKS_TO_FLUSH && !storage.areAllStored(); ticks += 2) {
            run(2);
        }
    }

    /** Runs until the workers get no more jobs. Without input, that time must come. */
    void runUntilRest() {
        senders.sendLateSpansBefore(Instant.MAX);
        flush();
        awaitLastRetries();
        runUntilQuiet();
        // The flush waits for one copy of each span, so a second copy may be stored only by now.
        if (awaitLastRetries()) {
            runUntilQuiet();
        }
    }

    /**
     * The jobs that remove duplicates wait for the last retries, which takes longer than the quiet
     * time. Returns whether there are such jobs.
     */
    private boolean awaitLastRetries() {
        boolean waits = deployment.mode().hasReplicas() && hasPossibleDuplicates();
        if (waits) {
            runFor(Duration.ofMinutes(8));
        }
        return waits;
    }

    private void runUntilQuiet() {
        for (int ticks = 0, quiet = 0; quiet < QUIET_TICKS; ticks++) {
            if (ticks == MAX_TICKS_UNTIL_REST) {
                throw new AssertionError("endless work: workers get jobs without any input");
            }
            int jobs = simulation.jobs();
            run(1);
            quiet = simulation.jobs() == jobs ? quiet + 1 : 0;
        }
    }

    private boolean hasPossibleDuplicates() {
        return keys("").stream()
                .filter(key -> key.endsWith("/meta.json"))
                .anyMatch(key ->
                        new String(read(key), StandardCharsets.UTF_8)
                                .contains("possibleDuplicates"));
    }

    /** Runs for hours or days, and checks on the way that spans expire neither early nor late. */
    void pass(Duration time) {
        senders.sendLateSpansBefore(Instant.MAX);
        tempo2.storeHeldBlocks();
        flush();
        // Block-builders commit, and live-stores learn of it.
        run(2);
        for (long tick = 1; tick <= Math.ceilDiv(time.toMinutes(), LONG_TICK.toMinutes()); tick++) {
            tick(LONG_TICK);
            redactions.follow();
            if (tick % 4 == 0) {
                query(TENANTS.getFirst(), false).checkSome(1);
                storage.checkErased();
                coverage.look(this);
            }
        }
        run(2);
    }

    // ---- checks ----

    /** Lists and checks a tenant's visible spans, as one query-frontend or replica shows them. */
    QueryChecks query(String tenant, boolean isAtRest) {
        deployment.awaitReady(random);
        redactions.follow();
        List<Client> apis = deployment.queryApis();
        Client api = apis.size() == 1 ? apis.getFirst() : pick(apis);
        Queries queries = new Queries(api.asTenant(tenant), now());
        return new QueryChecks(this, queries, VisibleSpans.scan(this, queries, tenant, isAtRest));
    }

    /** Lets all work end, and then checks everything without any tolerance. */
    void checkAtRest() {
        tempo2.storeHeldBlocks();
        deployment.processes().forEach(SimulatedProcess::resume);
        clocks.correct();
        store.awaitRepairs();
        while (oracle.mayHideAll()) {
            pass(LONG_TICK);
        }
        redactions.awaitAll();
        topic.awaitConsumed();
        runUntilRest();
        for (String tenant : oracle.tenants()) {
            QueryChecks checks = query(tenant, true);
            checks.checkSome(TENANTS.contains(tenant) ? Integer.MAX_VALUE : 0);
        }
        for (ModelSpan span : oracle.spans().filter(s -> s.state == State.QUEUED).toList()) {
            span.state = topic.hasDeleted(span) ? State.IN_DOUBT : State.STORED;
            span.latestArrival = now();
            if (oracle.mustBeKept(span)) {
                throw new AssertionError("skipped by the Kafka receiver: " + span);
            }
        }
        storage.checkErased();
        storage.checkStored();
        pins.check();
        coverage.look(this);
    }

    @Override
    public void close() throws IOException {
        simulation.close();
    }
}
