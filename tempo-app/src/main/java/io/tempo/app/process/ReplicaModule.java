package io.tempo.app.process;

import io.micrometer.core.instrument.Gauge;
import io.tempo.app.peers.PeerDirectory;
import io.tempo.app.peers.PeerRecentSpans;
import io.tempo.app.peers.PeerTasks;
import io.tempo.app.peers.PeersPage;
import io.tempo.backend.redaction.RecentSpans;
import io.tempo.backend.scheduler.BackendScheduler;
import io.tempo.core.config.Config;
import io.tempo.core.config.PeersConfig;
import io.tempo.core.ingest.RecentRequests;
import io.tempo.core.ingest.SpanSink;
import io.tempo.core.memory.UsableProcessors;
import io.tempo.core.peers.MembershipSnapshot;
import io.tempo.core.peers.NonPeerDetector;
import io.tempo.core.peers.PeerLifecycle;
import io.tempo.core.peers.PeerSharedStorage;
import io.tempo.core.peers.PeerTimings;
import io.tempo.core.peers.TraceRouter;
import io.tempo.core.peers.remote.PeerClient;
import io.tempo.core.peers.remote.PeerServer;
import io.tempo.core.server.BuildInfo;
import io.tempo.core.server.GrpcChannels;
import io.tempo.core.storage.ObjectStore;
import io.tempo.core.storage.blocks.BlockListPoller;
import io.tempo.core.storage.lease.SharedState;
import io.tempo.livestore.LiveStore;
import io.tempo.livestore.LiveStoreSettings;
import io.tempo.livestore.PeerLiveStore;
import io.tempo.livestore.kafka.AdvertisedAddress;
import io.tempo.querier.PartitionJobRunner;
import io.tempo.querier.frontend.queue.FrontendMetrics;
import io.tempo.querier.frontend.queue.JobQueue;
import io.tempo.querier.remote.LiveStoreServer;
import io.tempo.querier.remote.PeerJobRunner;
import io.tempo.querier.remote.ReplicaScanRouter;
import io.tempo.querier.sources.RecentSource;

import java.io.IOException;
import java.time.Duration;
import java.util.Locale;
import java.util.UUID;

/**
 * Sets up the live store, querier and metrics-generator of a replica ({@code peers.enabled}). At
 * shutdown it refuses spans, flushes its blocks and leaves, and answers other replicas until they
 * know these blocks.
 */
final class ReplicaModule implements RecentDataModule {

    private static final int PROCESSORS = UsableProcessors.count();

    /** The extra jobs that may wait for other replicas, besides those that use the processors. */
    private static final int WAITING_JOBS = 16;

    /** Jobs of other instances that may queue up here, for each processor. */
    private static final int QUEUED_JOBS = 200;

    /** How many members' objects are read concurrently. */
    private static final int PARALLEL_READS = 32;

    private final Shell shell;
    private final PeerDirectory directory;
    private final PeerLiveStore store;
    private final PeerClient client;
    private final PeerLifecycle peer;
    private final PeerTasks tasks;
    private final SpanSink ownSpans;
    private final RecentRequests stored;

    /** Adds the parts to the shell, before it listens. */
    ReplicaModule(
            Shell shell,
            LiveStoreSettings settings,
            LiveStore.Backend backend,
            BlockListPoller poller,
            RecentRequests stored)
            throws IOException {
        this.shell = shell;
        this.stored = stored;
        Config config = shell.config();
        PeerTimings times = new PeerTimings(config.peers().heartbeatTimeout(), System::nanoTime);
        directory = shell.serving("peer-directory", PeerDirectory.open(settings.walPath()));
        client =
                shell.serving(
                        "peer-client",
                        new PeerClient(
                                GrpcChannels.of(
                                        "live_store_client.grpc_client_config",
                                        config.liveStoreClient().grpcClientConfig(),
                                        shell.internalToken()),
                                times.patience(),
                                pushBatchDelay(config.peers())));
        store =
                new PeerLiveStore(
                        settings,
                        shell.tenants(),
                        backend,
                        new PeerLiveStore.Options(
                                config.peers().log(),
                                directory.scratch(),
                                keptAfterCopy(config),
                                config.peers().logInterval()),
                        shell.clock(),
                        shell.metrics());
        shell.serving("peer-store", store);
        ObjectStore objects = backend.store().objects();
        peer =
                new PeerLifecycle(
                        new PeerSharedStorage(
                                objects, poller, nonPeerDetector(objects), PARALLEL_READS),
                        store,
                        stored,
                        client,
                        times,
                        UUID::randomUUID);
        tasks =
                shell.serving(
                        "peer-tasks", new PeerTasks(peer, client, times.tick(), shell.metrics()));
        addQueries(backend);
        shell.<AutoCloseable>intake(
                "live-store",
                this::leave,
                () -> store.liveStore().flatMap(LiveStore::unreadyReason));
        ownSpans = MetricsGeneratorModule.tap(shell, store, directory.suffix());
        shell.<AutoCloseable>intake("peers", peer::stopAccepting, peer::unreadyReason);
        shell.grpc(
                new PeerServer(
                                peer,
                                shell.memory().account(MemoryShare.REQUEST_BODIES),
                                times.patience())
                        ::register);
        shell.page(PeersPage.of(peer, client));
        shell.status().joinReplicas(directory.name(), peer::membership, client);
        bindMetrics();
    }

    /**
     * Returns how long spans for another replica are batched. With the log in the bucket a request
     * waits anyway, so they can wait a little longer.
     */
    private static Duration pushBatchDelay(PeersConfig peers) {
        return peers.log() == PeersConfig.Log.BUCKET
                ? peers.logInterval().dividedBy(8)
                : Duration.ZERO;
    }

    private NonPeerDetector nonPeerDetector(ObjectStore objects) {
        return new NonPeerDetector(
                new SharedState(
                        objects, BackendScheduler.STATE, BackendModule.name(), shell.clock()),
                BackendModule::seemsEnded);
    }

    /**
     * Returns how long uploaded blocks are kept locally. A replica whose block list is older than
     * this reports its results as partial.
     */
    private static Duration keptAfterCopy(Config config) {
        return BlockListPoller.reliableFor(config.storage().trace().blocklistPoll());
    }

    private void addQueries(LiveStore.Backend backend) throws IOException {
        Config config = shell.config();
        shell.memory()
                .countLiveColumns(() -> store.liveStore().map(LiveStore::memoryBytes).orElse(0L));
        shell.memory()
                .pool()
                .yieldToIngest(() -> store.liveStore().filter(LiveStore::isBehind).isPresent());
        PartitionJobRunner own =
                new PartitionJobRunner(
                        store, PROCESSORS, false, shell.clock(), shell.scans(), shell.metrics());
        LiveStoreServer server =
                new LiveStoreServer(
                        own,
                        new LiveStoreServer.Settings(
                                PROCESSORS * QUEUED_JOBS,
                                config.server().grpcServerMaxRecvMsgSize(),
                                config.server().grpcServerMaxSendMsgSize()));
        shell.grpc(shell.serving("live-store-queries", server)::register);

        FrontendMetrics metrics = new FrontendMetrics(shell.metrics());
        JobQueue queue = new JobQueue(config.queryFrontend().maxOutstandingPerTenant(), metrics);
        PeerJobRunner recent = new PeerJobRunner(peer::membership, client, own);
        QuerierFactory queriers =
                distributeScans(
                        QuerierFactory.of(shell, backend.store(), recent, PROCESSORS), server);
        shell.serving("querier", queriers.start(queue, WAITING_JOBS));
        shell.serving("job-queue", queue);
        FrontendApi.add(
                shell,
                new RecentSource.Peers(peer::membership),
                backend.store(),
                backend.list(),
                queue,
                metrics);
    }

    /**
     * Distributes the scans of a bucket among the replicas. With a local folder that would gain
     * nothing.
     */
    private QuerierFactory distributeScans(QuerierFactory own, LiveStoreServer server) {
        if (own.waitingScans() == 0) {
            return own;
        }
        server.takeScans(
                own.runner(),
                own.scans() + own.waitingScans(),
                id -> peer.self().filter(self -> self.id().toString().equals(id)).isPresent());
        return new QuerierFactory(
                new ReplicaScanRouter(peer::membership, client, own.runner(), shell.metrics()),
                own.scans(),
                own.waitingScans());
    }

    private void bindMetrics() {
        for (MembershipSnapshot.State state : MembershipSnapshot.State.values()) {
            Gauge.builder(
                            "tempo_peers_members",
                            () ->
                                    peer.membership().entries().stream()
                                            .filter(entry -> entry.state() == state)
                                            .count())
                    .tag("state", state.name().toLowerCase(Locale.ROOT))
                    .strongReference(true)
                    .register(shell.metrics());
        }
    }

    @Override
    public RecentSpans recentSpans() {
        return new PeerRecentSpans(
                peer, store, liveStore -> new LiveStoreRecentSpans(liveStore, stored));
    }

    @Override
    public SpanSink start() throws IOException {
        peer.join(
                directory.name(),
                address(),
                shell.config().peers().log(),
                BuildInfo.current().version(),
                ownSpans);
        tasks.start();
        return new TraceRouter(peer, client, Thread::startVirtualThread, shell.metrics());
    }

    private String address() {
        Config config = shell.config();
        String advertised = config.peers().advertiseAddress();
        if (advertised.isEmpty()) {
            return AdvertisedAddress.of(
                    config.liveStore().ring(),
                    config.server().grpcListenAddress(),
                    shell.grpcPort());
        }
        return advertised.matches(".*:[0-9]+") ? advertised : advertised + ":" + shell.grpcPort();
    }

    @Override
    public int distributors() {
        return peer.membership().active().size();
    }

    private void leave() {
        try {
            peer.leave();
        } catch (IOException e) {
            shell.stoppedIncompletely(
                    "this replica could not leave the cluster cleanly: " + e.getMessage());
        }
    }
}
