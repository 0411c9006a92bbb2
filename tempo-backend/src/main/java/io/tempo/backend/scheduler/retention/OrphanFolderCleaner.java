package io.tempo.backend.scheduler.retention;

import io.tempo.backend.redaction.Redaction;
import io.tempo.backend.scheduler.state.SchedulerContext;
import io.tempo.backend.scheduler.state.SchedulerStateStore;
import io.tempo.core.model.TenantId;
import io.tempo.core.storage.blocks.BlockStore;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.UUID;

/**
 * Deletes the remains of unfinished or partly deleted blocks: folders that have not changed for a
 * day, and that have only a block's files but no meta, or were restored and lack their data. Not
 * thread-safe.
 */
final class OrphanFolderCleaner {

    private static final Logger LOG = LoggerFactory.getLogger(OrphanFolderCleaner.class);
    private static final Duration AGE = Duration.ofDays(1);

    private final SchedulerStateStore stateStore;
    private final SchedulerContext context;

    /**
     * The folders found in the previous pass. A hard-linked file can be older than its folder, so a
     * folder that is found only once may be about to become a block.
     */
    private final Map<TenantId, Set<UUID>> found = new HashMap<>();

    OrphanFolderCleaner(SchedulerStateStore stateStore, SchedulerContext context) {
        this.stateStore = stateStore;
        this.context = context;
    }

    void delete(TenantId tenant, RetentionFailures failed) throws IOException {
        BlockStore store = context.store();
        Set<UUID> now = store.remains(tenant, context.clocks().now().minus(AGE));
        now.removeAll(stateStore.state().busy());
        for (Redaction redaction : stateStore.state().openRedactions()) {
            now.remove(redaction.id());
            redaction.lists().forEach(now::remove);
        }
        Set<UUID> before = found.getOrDefault(tenant, Set.of());
        found.put(tenant, now);
        if (!now.isEmpty() && context.recent().awaitsTakeover()) {
            // A dead replica's log may still hold the commit of one of these blocks.
            return;
        }
        for (UUID block : now) {
            if (before.contains(block)) {
                stateStore.check();
                failed.attempt(block, () -> deleteIfUnfinished(tenant, block));
            }
        }
    }

    private void deleteIfUnfinished(TenantId tenant, UUID block) throws IOException {
        BlockStore store = context.store();
        if (!store.hasForeignData(tenant, block)
                && !(store.has(tenant, block, BlockStore.META)
                        && store.has(tenant, block, BlockStore.DATA))) {
            store.delete(tenant, block);
            LOG.info("deleted the remains of unfinished block {} of tenant {}", block, tenant);
        }
    }
}
