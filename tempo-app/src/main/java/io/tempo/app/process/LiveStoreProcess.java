package io.tempo.app.process;

import io.tempo.app.status.PartitionPages;
import io.tempo.core.config.Config;
import io.tempo.core.memory.UsableProcessors;
import io.tempo.livestore.LiveStoreSettings;
import io.tempo.livestore.kafka.AdvertisedAddress;
import io.tempo.livestore.kafka.KafkaLiveStore;
import io.tempo.querier.PartitionJobRunner;
import io.tempo.querier.remote.LiveStoreServer;

import java.io.IOException;

/**
 * {@code -target=live-store}: recent data of its partitions of the span log, for queriers. Ready
 * once it has read them.
 */
final class LiveStoreProcess implements Composition {

    /** Jobs that may run or wait: beyond, queriers better ask the other zone. */
    private static final int JOBS_PER_PROCESSOR = 50;

    @Override
    public void start(Shell shell) throws IOException {
        Config config = shell.config();
        KafkaLiveStore store =
                new KafkaLiveStore(
                        config,
                        shell.tenants(),
                        LiveStoreSettings.of(
                                config.liveStore(),
                                config.storage().trace().block(),
                                shell.memory().bytes(MemoryShare.LIVE_COLUMNS)),
                        AdvertisedAddress.of(
                                config.liveStore().ring(),
                                config.server().grpcListenAddress(),
                                config.server().grpcListenPort()),
                        shell.clock(),
                        shell.metrics());
        shell.memory().countLiveColumns(store::memoryBytes);
        int jobs = UsableProcessors.count();
        LiveStoreServer server =
                new LiveStoreServer(
                        new PartitionJobRunner(
                                store,
                                jobs,
                                config.liveStore().failOnHighLag(),
                                shell.clock(),
                                shell.scans(),
                                shell.metrics()),
                        new LiveStoreServer.Settings(
                                jobs * JOBS_PER_PROCESSOR,
                                config.server().grpcServerMaxRecvMsgSize(),
                                config.server().grpcServerMaxSendMsgSize()));
        shell.serving("live-store-queries", server);
        shell.grpc(server::register);
        PartitionPages pages = shell.partitionPages();
        shell.page(pages.liveStore(store));
        shell.page(pages.liveStores());
        store.leaveGroupIf(shell.addDownscaleHooks()::isPrepared);
        shell.status().measureLag(store);
        shell.listen();
        shell.intake("live-store", store, store::unreadyReason);
        store.start();
    }
}
