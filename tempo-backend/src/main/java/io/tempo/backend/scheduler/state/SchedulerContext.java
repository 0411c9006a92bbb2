package io.tempo.backend.scheduler.state;

import io.micrometer.core.instrument.MeterRegistry;
import io.tempo.backend.redaction.RecentSpans;
import io.tempo.core.config.Config;
import io.tempo.core.config.StorageBackend;
import io.tempo.core.config.StorageConfig;
import io.tempo.core.config.loader.LoadedConfig;
import io.tempo.core.config.schema.HostName;
import io.tempo.core.index.IndexStore;
import io.tempo.core.model.TenantId;
import io.tempo.core.storage.DiskCapacity;
import io.tempo.core.storage.blocks.BlockList;
import io.tempo.core.storage.blocks.BlockStore;

import java.time.Clock;
import java.time.Duration;
import java.util.function.Function;

/**
 * The dependencies that all parts of the scheduler share.
 *
 * @param blocks of {@code store}, updated by the poller and by the scheduler's own changes
 * @param process names this process and its disk to the others; stays the same across restarts
 */
public record SchedulerContext(
        SchedulerSettings settings,
        Function<TenantId, CompactionPolicy> policy,
        BlockStore store,
        IndexStore indexes,
        BlockList blocks,
        BlockSizes sizes,
        Clocks clocks,
        SchedulerMetrics metrics,
        RecentSpans recent,
        DiskCapacity disk,
        String process) {

    private static final Duration QUIET = Duration.ofMinutes(2);

    /**
     * The context of a scheduler in this process.
     *
     * @param blocks the store's block list, which the caller keeps polling
     * @param policy returns each tenant's policy; its results are not cached
     * @param recent spans that are not in stored blocks yet
     */
    public static SchedulerContext of(
            LoadedConfig loaded,
            Function<TenantId, CompactionPolicy> policy,
            BlockStore store,
            IndexStore indexes,
            BlockList blocks,
            RecentSpans recent,
            Clock clock,
            MeterRegistry registry) {
        Config config = loaded.config();
        StorageConfig.Trace storage = config.storage().trace();
        return new SchedulerContext(
                SchedulerSettings.of(loaded),
                policy,
                store,
                indexes,
                blocks,
                new BlockSizes(store.objects()),
                new Clocks(clock, System::nanoTime),
                new SchedulerMetrics(registry),
                recent,
                storage.backend() == StorageBackend.LOCAL
                        ? DiskCapacity.of(storage.local().path())
                        : DiskCapacity.ENDLESS,
                HostName.get()
                        + ":"
                        + config.liveStore().wal().path().toAbsolutePath().normalize());
    }

    /** Returns how long after the end of its newest block a tenant counts as inactive. */
    public Duration quietAfter() {
        // A separate scheduler learns of blocks only when it polls.
        return recent.isMonolithic()
                ? QUIET
                : QUIET.plus(settings.receivedBlocksInterval().multipliedBy(2));
    }

    /** How long the live-stores of other processes keep spans after these are in blocks. */
    public Duration liveStoreCopies() {
        return recent.isMonolithic()
                ? Duration.ZERO
                : settings.linked().plus(settings.listPropagation());
    }
}
