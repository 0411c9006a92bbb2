package io.tempo.backend.scheduler.retention;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;

import io.tempo.backend.scheduler.state.JobLock;
import io.tempo.backend.scheduler.state.SchedulerContext;
import io.tempo.backend.scheduler.state.SchedulerStateStore;
import io.tempo.core.block.BlockMeta;
import io.tempo.core.block.BlockMetaJson;
import io.tempo.core.json.Json;
import io.tempo.core.model.TenantId;
import io.tempo.core.storage.Concurrently;
import io.tempo.core.storage.NoSuchObjectException;
import io.tempo.core.storage.blocks.BlockFiles;
import io.tempo.core.storage.blocks.BlockStore;
import io.tempo.core.storage.blocks.CompactedBlock;
import io.tempo.core.storage.blocks.IncompleteBlocks;
import io.tempo.core.storage.blocks.KnownBlocks;
import io.tempo.core.storage.blocks.StrandedBlocks;
import io.tempo.core.storage.blocks.TenantBlocks;
import io.tempo.core.storage.blocks.TenantListing;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Manages expired blocks, which are hidden from queries but can still be restored. Such a block is
 * marked as compacted and has an object {@value BlockFiles#EXPIRED}: {@code {"reason": …, "hold":
 * …}}.
 *
 * <p>Only blocks with this marker are restored. The marker is removed before another block replaces
 * the block, so retention never restores merged or redacted blocks. Thread-safe.
 */
public final class ExpiredBlocks {

    private static final Logger LOG = LoggerFactory.getLogger(ExpiredBlocks.class);

    private final SchedulerStateStore stateStore;
    private final SchedulerContext context;
    private final BlockStore store;
    private final JobLock jobLock;
    private final BlockSuccessors successors;

    /** Caches the markers of compacted blocks; empty for a block without one. */
    private final Map<TenantId, Map<UUID, Optional<Expiry>>> markers = new ConcurrentHashMap<>();

    /**
     * The content of a marker.
     *
     * @param reason names the limit that the block exceeded
     * @param hold id of the hold that delays the deletion; null for none
     */
    public record Expiry(String reason, UUID hold) {
        /** The marker of a stranded block, which no policy expired; see {@link #adoptStranded}. */
        static final Expiry STRANDED = new Expiry("its meta or its successor was lost", null);
    }

    /** An expired block. */
    public record Expired(CompactedBlock block, Expiry expiry) {

        public BlockMeta meta() {
            return block.meta();
        }

        boolean isStranded() {
            return expiry.equals(Expiry.STRANDED);
        }
    }

    /** Creates an instance, which reads markers on demand. */
    public ExpiredBlocks(
            SchedulerStateStore stateStore, SchedulerContext context, JobLock jobLock) {
        this.stateStore = stateStore;
        this.context = context;
        this.store = context.store();
        this.jobLock = jobLock;
        this.successors = new BlockSuccessors(context);
    }

    private Map<UUID, Optional<Expiry>> markers(TenantId tenant) {
        return markers.computeIfAbsent(tenant, _ -> new ConcurrentHashMap<>());
    }

    /** The expired blocks of a tenant. Reads each marker once. */
    public List<Expired> of(TenantId tenant) throws IOException {
        return of(tenant, context.blocks().blocks(tenant));
    }

    /** The expired blocks among a snapshot of the tenant's blocks. */
    public List<Expired> of(TenantId tenant, TenantBlocks blocks) throws IOException {
        RetentionFailures failed = new RetentionFailures();
        List<Expired> expired = of(tenant, blocks, failed);
        failed.report();
        return expired;
    }

    /** Returns a tenant's expired blocks, except those whose markers are unreadable. */
    List<Expired> of(TenantId tenant, TenantBlocks blocks, RetentionFailures failed)
            throws IOException {
        Map<UUID, CompactedBlock> candidates = new HashMap<>();
        for (CompactedBlock block : blocks.compacted()) {
            if (!blocks.isReplaced(block.meta().blockId())) {
                candidates.put(block.meta().blockId(), block);
            }
        }
        Map<UUID, Optional<Expiry>> cached = markers(tenant);
        cached.keySet().retainAll(candidates.keySet());
        Map<UUID, Optional<Expiry>> found = new ConcurrentHashMap<>(cached);
        Concurrently.forEach(
                candidates.keySet().stream().filter(id -> !found.containsKey(id)).toList(),
                context.settings().retentionConcurrency(),
                id -> {
                    if (failed.attempt(id, () -> found.put(id, read(tenant, id)))) {
                        cached.putIfAbsent(id, found.get(id));
                    }
                });
        List<Expired> expired = new ArrayList<>();
        candidates.forEach((id, block) ->
                found.getOrDefault(id, Optional.empty())
                        .ifPresent(e -> expired.add(new Expired(block, e))));
        return expired;
    }

    /** The live and the expired blocks of a snapshot: all that queries read or may read again. */
    public List<BlockMeta> withLive(TenantId tenant, TenantBlocks blocks) throws IOException {
        RetentionFailures failed = new RetentionFailures();
        List<BlockMeta> all = withLive(tenant, blocks, failed);
        failed.report();
        return all;
    }

    /**
     * Returns the result of {@link #withLive(TenantId, TenantBlocks)}, except blocks with
     * unreadable markers.
     */
    List<BlockMeta> withLive(TenantId tenant, TenantBlocks blocks, RetentionFailures failed)
            throws IOException {
        Set<BlockMeta> all = new LinkedHashSet<>(blocks.live());
        of(tenant, blocks, failed).forEach(block -> all.add(block.meta()));
        return List.copyOf(all);
    }

    /** Reads a block's marker from the store. */
    public Optional<Expiry> read(TenantId tenant, UUID block) throws IOException {
        byte[] content;
        try {
            content = store.objects().get(BlockStore.key(tenant, block, BlockFiles.EXPIRED));
        } catch (NoSuchObjectException none) {
            return Optional.empty();
        }
        try {
            JsonNode json = Json.MAPPER.readTree(content);
            UUID hold = json.has("hold") ? UUID.fromString(json.get("hold").asText()) : null;
            return Optional.of(new Expiry(json.path("reason").asText(), hold));
        } catch (JsonProcessingException | IllegalArgumentException e) {
            return Optional.of(new Expiry("unknown, " + BlockFiles.EXPIRED + " is damaged", null));
        }
    }

    private void write(TenantId tenant, UUID block, Expiry expiry) throws IOException {
        markers(tenant).remove(block);
        if (expiry.equals(Expiry.STRANDED)) {
            successors.linkToNothing(tenant, block);
        }
        ObjectNode json = Json.MAPPER.createObjectNode().put("reason", expiry.reason());
        if (expiry.hold() != null) {
            json.put("hold", expiry.hold().toString());
        }
        store.objects()
                .put(
                        BlockStore.key(tenant, block, BlockFiles.EXPIRED),
                        Json.MAPPER.writeValueAsBytes(json));
    }

    /** Expires a live block; returns false if it is in a job or no longer live. */
    boolean expire(TenantId tenant, BlockMeta block, Expiry expiry) throws IOException {
        UUID id = block.blockId();
        synchronized (jobLock) {
            if (stateStore.state().busy().contains(id) || !store.has(tenant, id, BlockStore.META)) {
                return false;
            }
            stateStore.check();
            write(tenant, id, expiry);
            store.markCompacted(tenant, id);
            listAsExpired(tenant, block, expiry);
            return true;
        }
    }

    /** Publishes the rewrite of an expired block, also as expired. Idempotent. */
    public void publish(TenantId tenant, BlockMeta block, Expiry expiry) throws IOException {
        write(tenant, block.blockId(), expiry);
        byte[] meta = BlockMetaJson.write(block);
        for (String name : List.of(BlockStore.COMPACTED_META, BlockStore.META_COPY)) {
            store.objects().put(BlockStore.key(tenant, block.blockId(), name), meta);
        }
        listAsExpired(tenant, block, expiry);
    }

    /**
     * Marks a tenant's {@linkplain StrandedBlocks stranded blocks} as expired. They are then
     * restored like any expired block, which lets open redactions rewrite them first. This includes
     * the inputs of {@linkplain IncompleteBlocks incomplete blocks}, which are withdrawn first.
     */
    void adoptStranded(TenantId tenant) throws IOException {
        KnownBlocks known = context.blocks().known(tenant);
        if (known.missing().isEmpty()) {
            return;
        }
        TenantListing listing = TenantListing.of(store.objects(), tenant);
        RetentionFailures failed = new RetentionFailures();
        for (UUID block : IncompleteBlocks.suspects(listing, known.blocks())) {
            failed.attempt(block, () -> withdrawIfIncomplete(tenant, block));
        }
        adopt(
                tenant,
                new StrandedBlocks(listing).among(context.blocks().blocks(tenant), store, tenant));
        failed.report();
    }

    private void withdrawIfIncomplete(TenantId tenant, UUID block) throws IOException {
        synchronized (jobLock) {
            if (stateStore.state().busy().contains(block)
                    || !new IncompleteBlocks(store, tenant).canBeWithdrawn(block)) {
                return;
            }
            stateStore.check();
            LOG.warn(
                    "withdrawing block {} of tenant {}: its data file is missing or has the wrong"
                            + " size. The blocks that it replaced are restored",
                    block,
                    tenant);
            // Delete the block instead of marking it as compacted. The mark would prevent restoring
            // its inputs, and its later deletion would unlink them.
            store.delete(tenant, block);
        }
        // Only a listing removes the block and reports its inputs as missing in one step.
        context.blocks().refresh(tenant, Set.of(block));
    }

    private void adopt(TenantId tenant, List<BlockMeta> stranded) throws IOException {
        for (BlockMeta block : stranded) {
            UUID id = block.blockId();
            synchronized (jobLock) {
                boolean isAdopted =
                        read(tenant, id).equals(Optional.of(Expiry.STRANDED))
                                && store.hasMeta(tenant, id);
                if (!isAdopted
                        && !stateStore.state().busy().contains(id)
                        && !store.has(tenant, id, BlockStore.META)) {
                    stateStore.check();
                    publish(tenant, block, Expiry.STRANDED);
                    LOG.warn(
                            "block {} of tenant {} will be live again: {}",
                            id,
                            tenant,
                            Expiry.STRANDED.reason());
                }
            }
        }
    }

    private void listAsExpired(TenantId tenant, BlockMeta block, Expiry expiry) {
        CompactedBlock compacted = new CompactedBlock(block, context.clocks().now());
        context.blocks().update(tenant, List.of(), Set.of(), List.of(compacted), Set.of());
        markers(tenant).put(block.blockId(), Optional.of(expiry));
    }

    /** Restores an expired block; returns false if it is in a job or no longer expired. */
    boolean restore(TenantId tenant, BlockMeta block) throws IOException {
        UUID id = block.blockId();
        synchronized (jobLock) {
            if (stateStore.state().busy().contains(id) || read(tenant, id).isEmpty()) {
                return false;
            }
            stateStore.check();
            // Lets Orphans clean up if a bucket lifecycle rule deletes all but the new meta.
            store.objects().put(BlockStore.key(tenant, id, BlockStore.RESTORED), new byte[0]);
            try {
                store.objects()
                        .rename(
                                BlockStore.key(tenant, id, BlockStore.COMPACTED_META),
                                BlockStore.key(tenant, id, BlockStore.META));
            } catch (NoSuchObjectException e) {
                return false; // the next poll shows whether it is live or deleted
            }
            context.blocks().update(tenant, List.of(), Set.of(), List.of(), Set.of(id));
            context.blocks().add(tenant, block);
            successors.unlink(tenant, id);
            removeMarker(tenant, id);
            return true;
        }
    }

    /** Ensures that a block is never restored. A crash can leave a marker on a live block, too. */
    void removeMarker(TenantId tenant, UUID block) throws IOException {
        // Deleting a missing object would add a delete marker to a versioned bucket.
        if (store.has(tenant, block, BlockFiles.EXPIRED)) {
            store.objects().delete(BlockStore.key(tenant, block, BlockFiles.EXPIRED));
        }
        markers(tenant).put(block, Optional.empty());
    }
}
