package io.tempo.backend.scheduler.redaction;

import io.tempo.backend.scheduler.retention.BlockDeleter;
import io.tempo.backend.scheduler.state.SchedulerContext;
import io.tempo.core.files.FileFailure;
import io.tempo.core.model.TenantId;
import io.tempo.core.retry.Backoff;
import io.tempo.core.storage.blocks.BlockStore;
import io.tempo.core.storage.blocks.CompactedBlock;
import io.tempo.core.storage.blocks.TenantListing;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;

/**
 * The folders that may still contain the traces of a redaction after all blocks were rewritten:
 * replaced blocks, blocks with an unreadable meta, and remains of unfinished blocks. Only a listing
 * of the store counts as proof that they are gone. Not thread-safe.
 */
final class RedactionLeftovers {

    private final SchedulerContext context;
    private final BlockDeleter deleter;
    private final TenantId tenant;
    private final Set<UUID> folders;
    private final Backoff listings = new Backoff(Duration.ofSeconds(1), Duration.ofMinutes(1));
    private String obstacle;

    /** Lists the tenant's folders; any that is not clean later on counts as left over. */
    RedactionLeftovers(SchedulerContext context, BlockDeleter deleter, TenantId tenant)
            throws IOException {
        this.context = context;
        this.deleter = deleter;
        this.tenant = tenant;
        this.folders = list();
    }

    private Set<UUID> list() throws IOException {
        TenantListing listing = TenantListing.of(context.store().objects(), tenant);
        Set<UUID> found = new TreeSet<>(listing.having(BlockStore.DATA));
        found.addAll(listing.having(BlockStore.COMPACTED_META));
        return found;
    }

    /**
     * Deletes the replaced blocks that are due.
     *
     * @param clean blocks that are known to be without the traces
     * @return a description of what is left; empty if nothing is
     */
    Optional<String> delete(Set<UUID> clean) throws IOException {
        folders.removeAll(clean);
        if (folders.isEmpty()) {
            return Optional.empty();
        }
        List<CompactedBlock> replaced =
                deleter.obsolete(tenant).stream()
                        .filter(block -> folders.contains(block.meta().blockId()))
                        .toList();
        if (!replaced.stream().allMatch(deleter::isDue)) {
            return Optional.of(
                    "replaced blocks are deleted after"
                            + " backend_worker.compaction.compacted_block_retention");
        }
        Instant now = context.clocks().monotonic();
        if (listings.isDue(now)) {
            listings.failed(now);
            try {
                deleter.delete(tenant, replaced);
                folders.retainAll(list());
                obstacle =
                        "files of %d blocks still exist, such as %s/%s; remains of unfinished blocks %s"
                                .formatted(
                                        folders.size(),
                                        tenant,
                                        folders.stream().findFirst().orElse(null),
                                        context.policy().apply(tenant).disabled()
                                                ? "must be deleted by hand, since the tenant has"
                                                        + " compaction_disabled"
                                                : "are deleted after a day, or by hand if their"
                                                        + " folder has other files too");
            } catch (IOException e) {
                obstacle = "deleting a replaced block failed: " + FileFailure.describe(e);
            }
        }
        return folders.isEmpty() ? Optional.empty() : Optional.of(obstacle);
    }
}
