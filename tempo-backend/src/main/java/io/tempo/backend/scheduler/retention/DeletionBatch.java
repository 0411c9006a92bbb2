package io.tempo.backend.scheduler.retention;

import io.tempo.backend.scheduler.state.SchedulerContext;
import io.tempo.backend.scheduler.state.SchedulerStateStore;
import io.tempo.core.block.BlockMeta;
import io.tempo.core.model.TenantId;
import io.tempo.core.storage.Concurrently;
import io.tempo.core.storage.ObjectInfo;
import io.tempo.core.storage.blocks.BlockFiles;
import io.tempo.core.storage.blocks.BlockStore;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Deletes a batch of compacted blocks with shared requests. Each step completes for all blocks
 * before the next begins, and a block whose step fails leaves the batch. Use each instance once.
 */
final class DeletionBatch {

    private final SchedulerStateStore stateStore;
    private final SchedulerContext context;
    private final ExpiredBlocks expired;
    private final TenantId tenant;
    private final BlockStore store;
    private final BlockSuccessors successors;
    private final int concurrency;

    /** The blocks that have passed all steps so far. */
    private final Map<UUID, Folder> folders = new ConcurrentHashMap<>();

    private final RetentionFailures failed;

    /** A block with its successor and its stored objects. */
    private record Folder(BlockMeta block, Optional<UUID> successor, List<ObjectInfo> objects) {
        UUID id() {
            return block.blockId();
        }

        Stream<String> keys() {
            return objects.stream().map(ObjectInfo::key);
        }

        boolean has(String name) {
            return keys().anyMatch(key -> key.endsWith('/' + name));
        }
    }

    DeletionBatch(
            SchedulerStateStore stateStore,
            SchedulerContext context,
            ExpiredBlocks expired,
            TenantId tenant,
            RetentionFailures failed) {
        this.failed = failed;
        this.stateStore = stateStore;
        this.context = context;
        this.expired = expired;
        this.tenant = tenant;
        this.store = context.store();
        this.successors = new BlockSuccessors(context);
        this.concurrency = context.settings().retentionConcurrency();
    }

    /**
     * Deletes the blocks that may be deleted, and returns their bytes.
     *
     * @throws IOException if the lease is lost or the thread is interrupted
     */
    long delete(List<BlockMeta> blocks) throws IOException {
        forEach(blocks, BlockMeta::blockId, this::examine);
        keepThoseWithoutSafeSuccessor();
        folders.keySet().removeAll(stateStore.state().busy());
        if (folders.isEmpty()) {
            return 0;
        }
        stateStore.check();
        // Remove the markers first, so that a partly deleted block cannot be restored.
        forEach(List.copyOf(folders.values()), Folder::id, this::unlinkPredecessors);
        deleteObjects(
                folder -> folder.successor.stream().map(_ -> key(folder, BlockStore.SUCCESSOR)));
        forEach(List.copyOf(folders.values()), Folder::id, this::removeExpiry);
        stateStore.check();
        deleteObjects(folder -> folder.keys().filter(DeletionBatch::isContent));
        // The meta goes last, so a block whose deletion fails stays listed and is tried again.
        deleteObjects(folder -> Stream.of(key(folder, BlockStore.COMPACTED_META)));
        if (!folders.isEmpty()) {
            folders.keySet().forEach(id -> store.forget(tenant, id));
            context.blocks().update(tenant, List.of(), Set.of(), List.of(), folders.keySet());
            context.metrics().deleted.increment(folders.size());
        }
        return folders.values().stream()
                .flatMap(folder -> folder.objects.stream())
                .mapToLong(ObjectInfo::size)
                .sum();
    }

    private void examine(BlockMeta block) throws IOException {
        UUID id = block.blockId();
        List<ObjectInfo> objects = store.files(tenant, id);
        Folder listed = new Folder(block, Optional.empty(), objects);
        if (!listed.has(BlockStore.META) && !stateStore.state().busy().contains(id)) {
            folders.put(id, new Folder(block, store.successor(tenant, id), objects));
        }
    }

    private void keepThoseWithoutSafeSuccessor() throws IOException {
        Map<UUID, List<Folder>> inputs =
                folders.values().stream()
                        .filter(folder -> folder.successor.isPresent())
                        .collect(Collectors.groupingBy(folder -> folder.successor.orElseThrow()));
        Map<UUID, BlockSuccessors.Presence> found = new ConcurrentHashMap<>();
        forEach(inputs.keySet(), id -> id, id -> found.put(id, successors.presence(tenant, id)));
        inputs.forEach((successor, linked) -> {
            BlockSuccessors.Presence presence = found.get(successor);
            for (Folder folder : linked) {
                if (presence == null
                        || !successors.allowDeleting(tenant, folder.id(), successor, presence)) {
                    folders.remove(folder.id());
                }
            }
        });
    }

    private void unlinkPredecessors(Folder folder) throws IOException {
        for (UUID predecessor : successors.predecessors(tenant, folder.block)) {
            successors.unlink(tenant, predecessor);
        }
    }

    /**
     * Removes the expiry marker. A block with a successor has one only if it was stranded later.
     */
    private void removeExpiry(Folder folder) throws IOException {
        if (folder.successor.isEmpty() || folder.has(BlockFiles.EXPIRED)) {
            expired.removeMarker(tenant, folder.id());
        }
    }

    private static boolean isContent(String key) {
        return Stream.of(BlockStore.COMPACTED_META, BlockFiles.EXPIRED, BlockStore.SUCCESSOR)
                .noneMatch(name -> key.endsWith('/' + name));
    }

    private String key(Folder folder, String name) {
        return BlockStore.key(tenant, folder.id(), name);
    }

    private void deleteObjects(Function<Folder, Stream<String>> keys) throws IOException {
        List<String> all = new ArrayList<>();
        folders.values().forEach(folder -> keys.apply(folder).forEach(all::add));
        Map<String, IOException> errors = store.objects().deleteAll(all, concurrency);
        for (Folder folder : List.copyOf(folders.values())) {
            Optional<String> key = keys.apply(folder).filter(errors::containsKey).findFirst();
            if (key.isPresent()) {
                failed.add(folder.id(), errors.get(key.get()));
                folders.remove(folder.id());
            }
        }
    }

    /** Runs a step in parallel. If it fails for an item, that item's block leaves the batch. */
    private <T> void forEach(
            Collection<T> items, Function<T, UUID> block, Concurrently.Work<T> step)
            throws IOException {
        Concurrently.forEach(
                items,
                concurrency,
                item -> {
                    if (!failed.attempt(block.apply(item), () -> step.run(item))) {
                        folders.remove(block.apply(item));
                    }
                });
    }
}
