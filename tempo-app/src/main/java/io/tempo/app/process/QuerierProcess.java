package io.tempo.app.process;

import io.tempo.app.status.PartitionPages;
import io.tempo.app.status.RingMetrics;
import io.tempo.core.config.Config;
import io.tempo.core.ingest.kafka.PartitionOwners;
import io.tempo.core.memory.UsableProcessors;
import io.tempo.core.storage.blocks.BlockStore;
import io.tempo.querier.remote.FrontendPullers;
import io.tempo.querier.remote.LiveStoreClient;

import java.io.IOException;

/**
 * {@code -target=querier}: does jobs of query-frontends, on stored blocks itself, on recent data by
 * asking live-stores. Ready while a query-frontend is connected. At the end jobs under way are
 * finished.
 */
final class QuerierProcess implements Composition {

    @Override
    public void start(Shell shell) throws IOException {
        Config config = shell.config();
        PartitionOwners owners =
                shell.serving("partition-ring", new PartitionOwners(config.ingest().kafka(), shell.metrics()));
        LiveStoreClient liveStores =
                shell.serving(
                        "live-store-client",
                        LiveStoreClient.open(config, owners, shell.internalToken()));
        BlockStore store = StoredBlocks.openWithoutList(shell);
        RingMetrics.bind(owners, shell.metrics());
        PartitionPages pages = shell.partitionPages();
        shell.page(pages.owners(owners));
        shell.page(pages.liveStores(owners));
        shell.listen();
        int processors = UsableProcessors.count();
        QuerierFactory queriers =
                QuerierFactory.of(
                        shell,
                        store,
                        liveStores,
                        Math.min(processors, config.querier().maxConcurrentQueries()));
        FrontendPullers pullers =
                FrontendPullers.open(
                        shell.internalToken(),
                        config.querier(),
                        queriers.scans(),
                        queriers.waitingScans(),
                        config.server().gracefulShutdownTimeout(),
                        queriers.runner(), shell.metrics());
        shell.intake("querier", pullers, pullers::unreadyReason);
    }
}
