package io.tempo.app.process;

import io.tempo.backend.redaction.RecentSpans;
import io.tempo.backend.remote.SchedulerServer;
import io.tempo.backend.scheduler.BackendScheduler;
import io.tempo.core.config.IngestConfig;
import io.tempo.core.ingest.kafka.SpanLogSurvey;
import io.tempo.core.storage.blocks.BlockList;
import io.tempo.core.storage.blocks.BlockListPoller;
import io.tempo.core.storage.blocks.BlockStore;

import java.io.IOException;

/**
 * {@code -target=backend-scheduler}: plans compactions for backend-workers and applies retention. A
 * standby scheduler is ready, too.
 */
final class BackendSchedulerProcess implements Composition {

    /** Null until the scheduler is created. */
    private volatile BackendScheduler scheduler;

    @Override
    public void start(Shell shell) throws IOException {
        BlockStore store = StoredBlocks.open(shell);
        BlockList blocks = new BlockList(shell.clock());
        BlockListPoller poller =
                StoredBlocks.poll(
                        shell,
                        store,
                        blocks,
                        true,
                        () -> scheduler != null && scheduler.isActive());
        scheduler =
                BackendModule.scheduler(shell, store, blocks, poller, recentSpans(shell, store));
        shell.grpc(server ->
                SchedulerServer.register(
                        server,
                        scheduler,
                        scheduler::isActive,
                        scheduler::isLeaseRenewedByAnother));
        shell.listen();
        scheduler.start();
    }

    private static RecentSpans recentSpans(Shell shell, BlockStore store) {
        IngestConfig.Kafka kafka = shell.config().ingest().kafka();
        return kafka.address().isEmpty()
                ? RecentSpans.NONE
                : new KafkaRecentSpans(
                        new SpanLogSurvey(kafka, shell.clock()), kafka, store.objects());
    }
}
