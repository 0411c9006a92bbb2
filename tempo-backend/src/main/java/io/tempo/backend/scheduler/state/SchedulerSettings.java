package io.tempo.backend.scheduler.state;

import io.tempo.backend.scheduler.retention.RetentionHolds;
import io.tempo.core.config.BackendSchedulerConfig;
import io.tempo.core.config.Config;
import io.tempo.core.config.LiveStoreConfig;
import io.tempo.core.config.RetentionConfig;
import io.tempo.core.config.loader.LoadedConfig;
import io.tempo.core.storage.blocks.BlockListPoller;

import java.time.Duration;

/**
 * The scheduler's configuration.
 *
 * @param limits the limits of merges
 * @param manyBlocks with more live blocks of all tenants, small ones are merged in {@link
 *     WideCompactionWindows}
 * @param maxJobsPerTenant merges of a tenant that are planned at a time
 * @param minCycleInterval from one plan to the next
 * @param receivedBlocksInterval how often new blocks of received data join the plan
 * @param deadJobTimeout after which a job is given up although its worker is alive
 * @param maintenanceInterval how often jobs are checked and blocks expire
 * @param rememberedJobs how long finished jobs are shown
 * @param retentionInterval how often files are deleted
 * @param compactedRetention how long the files of compacted blocks stay
 * @param retentionConcurrency blocks that are deleted at a time
 * @param maxBytes the limit on the size of all tenants' blocks; 0 for no limit
 * @param bulkDeleteDelay the length of a {@linkplain RetentionHolds hold}
 * @param leastFreeBytes the free space to keep on the blocks' disk; with less, live-stores are
 *     about to refuse spans
 * @param linked how long live-stores keep a block, with hard links to its files
 * @param listPropagation how long other processes may read blocks that were replaced
 */
public record SchedulerSettings(
        MergeLimits limits,
        int manyBlocks,
        int maxJobsPerTenant,
        Duration minCycleInterval,
        Duration receivedBlocksInterval,
        Duration deadJobTimeout,
        Duration maintenanceInterval,
        Duration rememberedJobs,
        Duration retentionInterval,
        Duration compactedRetention,
        int retentionConcurrency,
        long maxBytes,
        Duration bulkDeleteDelay,
        long leastFreeBytes,
        Duration linked,
        Duration listPropagation) {

    /** Queries may be planned with a list of blocks that is this many polls old. */
    private static final int POLLS = 4;

    private static final int DEFAULT_CONCURRENCY = 10;

    /**
     * From this number on, a store has many blocks. It is far below the block list's limit, which
     * replaced blocks count towards too.
     */
    public static final int MANY_BLOCKS = 20_000;

    /** Merges are tiered unless the configuration says how many blocks one may have. */
    public static SchedulerSettings of(LoadedConfig loaded) {
        Config config = loaded.config();
        boolean tiered =
                config.backendScheduler().provider().compaction().maxInputBlocks().isEmpty();
        return of(config, MANY_BLOCKS, tiered);
    }

    public static SchedulerSettings of(Config config, int manyBlocks, boolean tiered) {
        BackendSchedulerConfig scheduler = config.backendScheduler();
        BackendSchedulerConfig.Compaction provider = scheduler.provider().compaction();
        RetentionConfig worker = config.backendWorker().compaction();
        LiveStoreConfig live = config.liveStore();
        Duration poll = config.storage().trace().blocklistPoll();
        MergeLimits limits =
                new MergeLimits(
                        provider.compaction().compactionWindow(),
                        provider.compaction().maxCompactionObjects(),
                        provider.compaction().maxBlockBytes(),
                        provider.minInputBlocks(),
                        provider.maxInputBlocks()
                                .map(most -> Math.clamp(most, 0, Integer.MAX_VALUE))
                                .orElse(BackendSchedulerConfig.Compaction.DEFAULT_INPUT_BLOCKS),
                        provider.maxCompactionLevel());
        return new SchedulerSettings(
                tiered ? limits.asTiered() : limits,
                manyBlocks,
                provider.maxJobsPerTenant(),
                provider.minCycleInterval(),
                poll,
                scheduler.work().deadJobTimeout(),
                scheduler.maintenanceInterval(),
                scheduler.work().pruneAge(),
                scheduler.provider().retention().interval(),
                longer(worker.compactedBlockRetention(), poll.multipliedBy(POLLS)),
                worker.retentionConcurrency() == 0
                        ? DEFAULT_CONCURRENCY
                        : worker.retentionConcurrency(),
                worker.maxBytes(),
                worker.bulkDeleteDelay(),
                2 * live.maxBlockBytes() * live.assuredWriters(),
                live.completeBlockTimeout().plus(live.blockReclaimGrace()),
                poll.multipliedBy(POLLS));
    }

    /** How long other processes may trust a block list that lacks a new block. */
    public Duration listValidity() {
        return BlockListPoller.reliableFor(/* interval= */ receivedBlocksInterval);
    }

    private static Duration longer(Duration a, Duration b) {
        return a.compareTo(b) < 0 ? b : a;
    }
}
