package io.tempo.app.process;

import io.tempo.backend.redaction.RecentSpans;
import io.tempo.core.ingest.RecentRequests;
import io.tempo.core.ingest.SpanSink;
import io.tempo.core.memory.UsableProcessors;
import io.tempo.livestore.LiveStore;
import io.tempo.livestore.LiveStoreSettings;
import io.tempo.querier.Querier;
import io.tempo.querier.frontend.queue.FrontendMetrics;
import io.tempo.querier.frontend.queue.JobQueue;
import io.tempo.querier.sources.RecentSource;

import java.io.IOException;
import java.nio.file.Path;

/**
 * Sets up the live store, querier and metrics-generator of a monolithic process without replicas.
 */
final class SingleProcessModule implements RecentDataModule {
    private final LiveStore liveStore;
    private final SpanSink sink;
    private final RecentRequests requests;

    /** Adds the parts to the shell, before it listens. */
    SingleProcessModule(
            Shell shell,
            LiveStoreSettings settings,
            LiveStore.Backend backend,
            RecentRequests requests)
            throws IOException {
        this.requests = requests;
        liveStore =
                new LiveStore(settings, shell.tenants(), backend, shell.clock(), shell.metrics());
        FrontendMetrics metrics = new FrontendMetrics(shell.metrics());
        JobQueue queue =
                new JobQueue(shell.config().queryFrontend().maxOutstandingPerTenant(), metrics);
        shell.memory().countLiveColumns(liveStore::memoryBytes);
        shell.memory().pool().yieldToIngest(liveStore::isBehind);
        int processors = UsableProcessors.count();
        QuerierFactory queriers =
                QuerierFactory.of(shell, backend.store(), Querier.NO_PARTITIONS, processors);
        shell.serving("querier", queriers.start(queue, 0));
        shell.serving("job-queue", queue);
        FrontendApi.add(
                shell,
                new RecentSource.InProcess(liveStore),
                backend.store(),
                backend.list(),
                queue,
                metrics);
        shell.<AutoCloseable>intake(
                "live-store", () -> stop(shell, settings.walPath()), liveStore::unreadyReason);
        sink = MetricsGeneratorModule.tap(shell, liveStore, "");
        shell.onStart("recovering the live-store's folder", () -> liveStore.start(requests));
    }

    @Override
    public RecentSpans recentSpans() {
        return new LiveStoreRecentSpans(liveStore, requests);
    }

    @Override
    public SpanSink start() {
        return sink;
    }

    @Override
    public int distributors() {
        return 1;
    }

    private void stop(Shell shell, Path folder) {
        if (!liveStore.stop(LiveStore.STOP_TIME)) {
            shell.stoppedIncompletely(
                    "some spans are not in object storage yet. Keep %s: the next start will flush them"
                            .formatted(folder));
        }
    }
}
