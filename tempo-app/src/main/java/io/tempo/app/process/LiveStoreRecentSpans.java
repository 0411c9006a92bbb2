package io.tempo.app.process;

import io.tempo.backend.redaction.RecentSpans;
import io.tempo.core.ingest.RecentRequests;
import io.tempo.core.model.TenantId;
import io.tempo.livestore.LiveStore;

import java.nio.file.Path;
import java.time.Duration;
import java.util.HashSet;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;

/**
 * Tells a redaction which spans of this process's live-store are not in stored blocks yet. A mark
 * lists the IDs of the blocks that will contain them, separated by commas.
 */
final class LiveStoreRecentSpans implements RecentSpans {

    /** Time for the traces of the last flush to receive their remaining spans. */
    private static final Duration FLUSH_INTERVAL = Duration.ofSeconds(10);

    private final LiveStore liveStore;
    private final RecentRequests requests;
    private long flushedAt;

    LiveStoreRecentSpans(LiveStore liveStore, RecentRequests requests) {
        this.liveStore = liveStore;
        this.requests = requests;
    }

    @Override
    public Requests requests(TenantId tenant) {
        Runnable forgetting = requests.forgetting(tenant);
        return () -> {
            liveStore.forgetStoredRequests(tenant);
            forgetting.run();
        };
    }

    @Override
    public String mark(TenantId tenant) {
        Set<UUID> unstored = liveStore.unstored(tenant);
        flush();
        return unstored.stream().map(UUID::toString).sorted().collect(Collectors.joining(","));
    }

    @Override
    public boolean areStored(TenantId tenant, String mark) {
        Set<UUID> named = new HashSet<>();
        if (!mark.isEmpty()) {
            for (String id : mark.split(",", -1)) {
                named.add(UUID.fromString(id));
            }
        }
        if (liveStore.areStored(tenant, named)) {
            return true;
        }
        // A flush also retries the blocks that have failed.
        if (isDue()) {
            flush();
        }
        return false;
    }

    @Override
    public Copies copies(TenantId tenant) {
        Set<UUID> blocks = liveStore.copies(tenant);
        return () -> liveStore.purge(tenant, blocks).map(LiveStoreRecentSpans::describeLeftover);
    }

    private static String describeLeftover(Path path) {
        return "the live-store still has " + path + "; if it is damaged, delete it";
    }

    private synchronized boolean isDue() {
        return System.nanoTime() - flushedAt >= FLUSH_INTERVAL.toNanos();
    }

    private synchronized void flush() {
        flushedAt = System.nanoTime();
        liveStore.flush();
    }
}
