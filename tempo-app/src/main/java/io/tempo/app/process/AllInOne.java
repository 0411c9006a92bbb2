package io.tempo.app.process;

import io.tempo.app.peers.SecondWriterCheck;
import io.tempo.backend.scheduler.BackendScheduler;
import io.tempo.backend.scheduler.state.RetentionPolicy;
import io.tempo.backend.worker.BackendWorker;
import io.tempo.core.config.Config;
import io.tempo.core.ingest.RecentRequests;
import io.tempo.core.model.TenantId;
import io.tempo.core.storage.blocks.BlockList;
import io.tempo.core.storage.blocks.BlockListPoller;
import io.tempo.core.storage.blocks.BlockStore;
import io.tempo.livestore.LiveStore;
import io.tempo.livestore.LiveStoreSettings;

import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.time.Duration;
import java.util.Optional;

/**
 * {@code -target=all}: every component in this process, with direct method calls and no Kafka. At
 * the end the live store finishes its blocks while queries are still answered.
 */
final class AllInOne implements Composition {

    /** Remembered requests may take this fraction (1/n) of the memory of live spans. */
    private static final int REQUESTS_ONE_IN = 32;

    private Intake intake;
    private String location;

    /** Null until there is one. */
    private volatile BackendScheduler scheduler;

    @Override
    public void start(Shell shell) throws IOException {
        Config config = shell.config();
        BlockStore store = StoredBlocks.open(shell);
        location = store.objects().location();
        BlockList blocks = new BlockList(shell.clock());
        // Peers list the blocks themselves: an index may lack those of a member that has left.
        boolean peers = config.peers().enabled();
        BlockListPoller poller =
                StoredBlocks.poll(shell, store, blocks, false, () -> peers || looksAfterBlocks());
        LiveStoreSettings settings =
                LiveStoreSettings.of(
                        config.liveStore(),
                        config.storage().trace().block(),
                        shell.memory().bytes(MemoryShare.LIVE_COLUMNS));
        LiveStore.Backend backend = new LiveStore.Backend(store, blocks);
        long requestBytes = settings.memoryLimitBytes() / REQUESTS_ONE_IN;
        RecentRequests stored =
                new RecentRequests(requestBytes, System::nanoTime, RecentRequests.counter("live_store", shell.metrics()));
        // Among peers, an instance stores other requests than it receives.
        RecentRequests received =
                peers ? stored.inFront(RecentRequests.counter("distributor", shell.metrics())) : stored;
        shell.memory().pool().count("recent_requests", () -> peers ? 2 * requestBytes : requestBytes);
        RecentDataModule recent =
                peers
                        ? new ReplicaModule(shell, settings, backend, poller, stored)
                        : new SingleProcessModule(shell, settings, backend, stored);
        scheduler = BackendModule.scheduler(shell, store, blocks, poller, recent.recentSpans());
        if (!peers) {
            shell.serving(
                    "second-writer-check",
                    new SecondWriterCheck(
                            store.objects(),
                            BackendModule.name(),
                            scheduler::isActive,
                            shell.metrics()));
        }
        // The next start does what the worker has begun: this end must not wait for it.
        BackendWorker worker = BackendModule.worker(shell, store, scheduler, Duration.ZERO);
        shell.intake("backend-worker", worker);
        DiskUsageMonitor.add(shell);
        shell.status().addPage(blocks);
        TempoTwoWalCheck.warning(shell.loaded()).ifPresent(LoggerFactory.getLogger(TempoTwoWalCheck.class)::warn);
        shell.addDownscaleHooks();
        intake = new Intake(shell);
        shell.listen();
        scheduler.start();
        worker.start();
        intake.start(recent.start(), received, recent::distributors);
    }

    private boolean looksAfterBlocks() {
        BackendScheduler now = scheduler;
        return now != null && now.isActive();
    }

    @Override
    public Optional<Intake> intake() {
        return Optional.of(intake);
    }

    @Override
    public Optional<String> dataLocation(Shell shell) {
        RetentionPolicy policy =
                shell.tenants().compactionPolicy(TenantId.SINGLE_TENANT).retention();
        return Optional.of(StorageNotice.of(shell.config(), location, policy));
    }
}
