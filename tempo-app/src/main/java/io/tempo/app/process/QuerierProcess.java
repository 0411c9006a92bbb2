package io.tempo.app.process;

import io.tempo.app.status.PartitionPages;
import io.tempo.app.status.RingMetrics;
import io.tempo.core.config.Config;
import io.tempo.core.config.StorageBackend;
import io.tempo.core.ingest.kafka.PartitionOwners;
import io.tempo.querier.Querier;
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
                shell.serving("partition-ring", new PartitionOwners(config.ingest().kafka()));
        LiveStoreClient liveStores =
                shell.serving(
                        "live-store-client",
                        LiveStoreClient.open(config, owners, shell.internalToken()));
        Querier querier =
                new Querier(StoredBlocks.open(shell), liveStores)
                        .with(shell.memory().tables());
        RingMetrics.bind(owners, shell.metrics());
        PartitionPages pages = shell.partitionPages();
        shell.page(pages.owners(owners));
        shell.page(pages.liveStores(owners));
        shell.listen();
        FrontendPullers pullers =
                FrontendPullers.open(
                        shell.internalToken(),
                        config.querier(),
                        scans(config.storage().trace().backend()),
                        config.server().gracefulShutdownTimeout(),
                        new MeasuredJobs(querier, shell));
        shell.intake("querier", pullers, pullers::unreadyReason);
    }

    /**
     * Scans of blocks at a time of one query-frontend: as many as keep the processors busy, though
     * some wait for object storage. More would all be slower; they wait better at the
     * query-frontend, which gives short queries the first turn.
     */
    private static int scans(StorageBackend backend) {
        int processors = Runtime.getRuntime().availableProcessors();
        return backend == StorageBackend.LOCAL ? processors : 3 * processors;
    }
}
