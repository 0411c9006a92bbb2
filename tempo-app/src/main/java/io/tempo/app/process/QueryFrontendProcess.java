package io.tempo.app.process;

import io.tempo.app.cluster.InstanceProbes;
import io.tempo.app.status.PartitionPages;
import io.tempo.app.status.RingMetrics;
import io.tempo.backend.redaction.RedactionApi;
import io.tempo.core.config.Config;
import io.tempo.core.ingest.kafka.PartitionOwners;
import io.tempo.core.storage.blocks.BlockList;
import io.tempo.core.storage.blocks.BlockStore;
import io.tempo.querier.frontend.queue.FrontendMetrics;
import io.tempo.querier.frontend.queue.JobQueue;
import io.tempo.querier.remote.JobServer;
import io.tempo.querier.sources.RecentSource;

import java.io.IOException;
import java.util.Optional;

/**
 * {@code -target=query-frontend}: the query API, which gives jobs to queriers that connect. Ready
 * once a querier has, once it is known how many partitions recent data has, and while the list of
 * stored blocks is up to date. At the end queries are answered first, then queriers are sent away.
 */
final class QueryFrontendProcess implements Composition {

    @Override
    public void start(Shell shell) throws IOException {
        Config config = shell.config();
        BlockStore store = StoredBlocks.open(shell);
        BlockList blocks = new BlockList(shell.clock());
        StoredBlocks.poll(shell, store, blocks, true, () -> false);
        PartitionOwners owners =
                shell.serving("partition-ring", new PartitionOwners(config.ingest().kafka(), shell.metrics()));
        FrontendMetrics metrics = new FrontendMetrics(shell.metrics());
        JobQueue queue = new JobQueue(config.queryFrontend().maxOutstandingPerTenant(), metrics);
        shell.grpc(
                server ->
                        JobServer.register(
                                server, queue, config.server().grpcServerMaxRecvMsgSize()));
        RecentSource recent = new RecentSource.Partitions(owners::ownership);
        FrontendApi.add(shell, recent, store, blocks, queue, metrics);
        new RedactionApi(FrontendApi.redactions(shell, store))
                .register(shell.http(), config.httpApiPrefix());
        RingMetrics.bind(owners, shell.metrics());
        PartitionPages pages = shell.partitionPages();
        shell.page(pages.owners(owners));
        shell.page(pages.liveStores(owners));
        shell.status().receive(InstanceProbes.ofComponents(config, shell.internalToken(), queue, owners, shell.clock()));
        shell.status().addPage(blocks);
        shell.listen();
        // After the listeners, so that it ends before them, and with it what queriers wait for.
        shell.serving("job-queue", queue, () -> unready(queue, owners));
    }

    private static Optional<String> unready(JobQueue queue, PartitionOwners owners) {
        if (queue.slots() == 0) {
            return Optional.of("no querier is connected");
        }
        // What is known stays good while Kafka is away.
        return owners.ownership().partitions().isEmpty()
                ? owners.unreadyReason()
                : Optional.empty();
    }
}
