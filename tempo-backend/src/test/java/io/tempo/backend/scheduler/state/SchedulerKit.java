package io.tempo.backend.scheduler.state;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tempo.backend.job.JobKind;
import io.tempo.backend.redaction.RecentSpans;
import io.tempo.core.block.BlockMeta;
import io.tempo.core.config.OverrideLimits.TraceRetention;
import io.tempo.core.facts.FactsPart;
import io.tempo.core.index.IndexStore;
import io.tempo.core.model.TenantId;
import io.tempo.core.parquet.ColumnCache;
import io.tempo.core.storage.DiskCapacity;
import io.tempo.core.storage.ObjectStore;
import io.tempo.core.storage.blocks.BlockList;
import io.tempo.core.storage.blocks.BlockListPoller;
import io.tempo.core.storage.blocks.BlockStore;
import io.tempo.core.storage.lease.SharedState;
import io.tempo.core.testing.FaultyObjectStore;
import io.tempo.core.testing.MemoryObjectStore;
import io.tempo.core.testing.MutableClock;
import io.tempo.core.testing.TestBlocks;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;

/**
 * What the parts of a scheduler need, with simulated time and without workers. The data files of
 * its blocks have only zeros, so a test takes milliseconds.
 */
public final class SchedulerKit {

    public static final TenantId TENANT = new TenantId("tenant");
    public static final TenantId OTHER_TENANT = new TenantId("other");
    public static final int DATA_BYTES = 10_000;

    /** Longer than the files of a compacted block stay, and than the retention interval. */
    public static final Duration UNTIL_DUE = Duration.ofMinutes(61);

    public final MutableClock clock = new MutableClock(Instant.parse("2026-01-02T12:00:00Z"));

    /** The store without faults, for the test and the poller. */
    public final BlockStore store = blockStore(new MemoryObjectStore(clock));

    /** The store as the scheduler sees it. */
    public final FaultyObjectStore objects = new FaultyObjectStore(store.objects());

    public final BlockList list = new BlockList(clock);
    public final JobLock jobLock = new JobLock();
    public final SchedulerStateStore stateStore;

    /** Of the tenants that are not in {@link #policies}. */
    public CompactionPolicy policy = keepFor(Duration.ZERO);

    public final Map<TenantId, CompactionPolicy> policies = new HashMap<>();
    public DiskCapacity disk = DiskCapacity.ENDLESS;
    public final ScriptedRecentSpans recent = new ScriptedRecentSpans();

    // These take effect in the next context.
    public int maxJobsPerTenant = 1;
    public long maxBytes;
    public Duration bulkDeleteDelay = Duration.ofDays(1);
    private final BlockListPoller poller =
            new BlockListPoller(
                    store,
                    list,
                    TestBlocks.DEFAULT_POLLING,
                    _ -> true,
                    clock,
                    new SimpleMeterRegistry());
    private long nanos;
    private int ids;

    public SchedulerKit() throws IOException {
        SharedState shared =
                new SharedState(store.objects(), "state.json", "self", clock, () -> nanos);
        stateStore = new SchedulerStateStore(shared.tryAcquire().orElseThrow(), false);
        stateStore.change(state -> state.with(state.retention().withSince(Instant.EPOCH)));
    }

    private static BlockStore blockStore(ObjectStore objects) {
        return new BlockStore(objects, 0, 0, new ColumnCache(0));
    }

    /** A new context, as after a start of the process. */
    public SchedulerContext context() {
        return context("self", recent);
    }

    /** The context of a process on the same store. */
    public SchedulerContext context(String process, RecentSpans ofProcess) {
        Duration minute = Duration.ofMinutes(1);
        Duration hour = Duration.ofHours(1);
        SchedulerSettings settings =
                new SchedulerSettings(
                        new MergeLimits(hour, 1000, 1 << 30, 2, 4, 3),
                        SchedulerSettings.MANY_BLOCKS,
                        maxJobsPerTenant,
                        /* minCycleInterval= */ minute,
                        /* receivedBlocksInterval= */ minute,
                        /* deadJobTimeout= */ hour,
                        /* maintenanceInterval= */ minute,
                        /* rememberedJobs= */ hour,
                        /* retentionInterval= */ hour,
                        /* compactedRetention= */ hour,
                        /* retentionConcurrency= */ 1,
                        maxBytes,
                        bulkDeleteDelay,
                        /* leastFreeBytes= */ 0,
                        /* linked= */ Duration.ofMinutes(20),
                        /* listPropagation= */ Duration.ofMinutes(4));
        BlockStore faulty = blockStore(objects);
        return new SchedulerContext(
                settings,
                tenant -> policies.getOrDefault(tenant, policy),
                faulty,
                new IndexStore(faulty, 0, List.of(new FactsPart())),
                list,
                new BlockSizes(objects),
                new Clocks(clock, () -> nanos),
                new SchedulerMetrics(new SimpleMeterRegistry()),
                ofProcess,
                () -> disk.room(),
                process);
    }

    public static CompactionPolicy keepFor(Duration blocks, TraceRetention... traces) {
        return keep(new RetentionPolicy(blocks, "block_retention", List.of(traces), 0, false));
    }

    public static CompactionPolicy keep(RetentionPolicy retention) {
        return new CompactionPolicy(false, Duration.ZERO, retention);
    }

    public static CompactionPolicy disabled(CompactionPolicy policy) {
        return new CompactionPolicy(true, policy.window(), policy.retention());
    }

    /** Advances the wall clock and the monotonic clock, and polls. */
    public void pass(Duration time) throws IOException {
        nanos += time.toNanos();
        setClockForward(time);
    }

    /** Changes only the wall clock, and polls. */
    public void setClockForward(Duration time) throws IOException {
        clock.advance(time);
        poll();
    }

    public void poll() throws IOException {
        poller.poll();
    }

    // ---- blocks ----

    /** A live block of received spans that has just ended. */
    public BlockMeta block() throws IOException {
        return block(Duration.ZERO);
    }

    public BlockMeta block(Duration age) throws IOException {
        return block(TENANT, age);
    }

    public BlockMeta block(TenantId tenant, Duration age) throws IOException {
        return publish(meta(tenant, "vParquet5", clock.instant().minus(age), 0));
    }

    /** The meta of a block that is not stored yet. */
    public BlockMeta meta(TenantId tenant, String format, Instant end, int level) {
        UUID id = new UUID(0, ++ids);
        return new BlockMeta(
                format, id, tenant.value(), end, end, 1, DATA_BYTES, level, 1, 1, 1, List.of(), 1);
    }

    public BlockMeta publish(BlockMeta block) throws IOException {
        store.objects().put(key(block, BlockStore.DATA), new byte[DATA_BYTES]);
        store.publish(block);
        poll();
        return block;
    }

    /** Publishes a block that replaces others, without marking these. */
    public BlockMeta publishSuccessor(BlockMeta... inputs) throws IOException {
        BlockMeta first = inputs[0];
        List<UUID> replaced = new ArrayList<>();
        for (BlockMeta input : inputs) {
            replaced.add(input.blockId());
            replaced.addAll(input.replaces());
        }
        return publish(
                meta(tenantOf(first), first.format(), first.endTime(), first.compactionLevel() + 1)
                        .withReplaces(replaced));
    }

    /** Commits a merge, and returns its output. */
    public BlockMeta merge(BlockMeta... inputs) throws IOException {
        BlockMeta output = publishSuccessor(inputs);
        for (BlockMeta input : inputs) {
            put(input, BlockStore.SUCCESSOR, output.blockId().toString());
            markCompacted(input);
        }
        return output;
    }

    /** Marks a block without naming a successor, as after all its traces were dropped. */
    public BlockMeta markCompacted(BlockMeta block) throws IOException {
        store.markCompacted(tenantOf(block), block.blockId());
        poll();
        return block;
    }

    /** Adds a block with a damaged meta, which makes the tenant's block list incomplete. */
    public BlockMeta damagedBlock() throws IOException {
        BlockMeta block = meta(TENANT, "vParquet5", clock.instant(), 0);
        put(block, BlockStore.META, "damaged");
        poll();
        return block;
    }

    /** Deletes a block behind the scheduler's back, without a poll. */
    public void lose(BlockMeta block) throws IOException {
        store.delete(tenantOf(block), block.blockId());
    }

    public void put(BlockMeta block, String name, String content) throws IOException {
        store.objects().put(key(block, name), content.getBytes(UTF_8));
    }

    public void delete(BlockMeta block, String name) throws IOException {
        store.objects().delete(key(block, name));
    }

    public boolean has(BlockMeta block, String name) throws IOException {
        return store.has(tenantOf(block), block.blockId(), name);
    }

    public boolean isLive(BlockMeta block) throws IOException {
        return has(block, BlockStore.META);
    }

    public boolean hasData(BlockMeta block) throws IOException {
        return has(block, BlockStore.DATA);
    }

    public static String key(BlockMeta block, String name) {
        return BlockStore.key(tenantOf(block), block.blockId(), name);
    }

    private static TenantId tenantOf(BlockMeta block) {
        return new TenantId(block.tenantId());
    }

    // ---- jobs and faults ----

    /**
     * Assigns a job on a block.
     *
     * @param redaction null for a merge
     */
    public RunningJob startJob(BlockMeta input, UUID redaction) throws IOException {
        RunningJob job =
                new RunningJob(
                        UUID.randomUUID(),
                        JobKind.COMPACTION,
                        tenantOf(input),
                        List.of(input.blockId()),
                        UUID.randomUUID(),
                        "worker",
                        clock.instant(),
                        redaction);
        stateStore.change(state -> state.with(job));
        return job;
    }

    public RunningJob startJob(BlockMeta input) throws IOException {
        return startJob(input, null);
    }

    public void endJob(RunningJob job) throws IOException {
        stateStore.change(state -> state.without(job));
    }

    public void loseLease() {
        stateStore.close();
    }

    /** Makes one of the scheduler's operations fail on the keys with a prefix. */
    public void fail(String operation, String prefix) {
        objects.failWhen((attempted, key) -> {
            if (attempted.equals(operation) && key.startsWith(prefix)) {
                throw new IOException("no answer for " + key);
            }
        });
    }

    /** Something that happens in the middle of the scheduler's work. */
    public interface Event {
        void happen() throws IOException;
    }

    /** Lets something happen once, before an operation of the scheduler on a key. */
    public void before(String operation, String key, Event event) {
        objects.failWhen((attempted, other) -> {
            if (attempted.equals(operation) && other.equals(key)) {
                objects.heal();
                event.happen();
            }
        });
    }

    /** Collects the keys of one of the scheduler's operations from now on. */
    public List<String> record(String operation) {
        List<String> keys = new CopyOnWriteArrayList<>();
        objects.failWhen((attempted, key) -> {
            if (attempted.equals(operation)) {
                keys.add(key);
            }
        });
        return keys;
    }
}
