package io.tempo.querier.frontend.index;

import com.google.common.collect.Lists;

import io.tempo.core.block.BlockMeta;
import io.tempo.core.index.IndexCatalog;
import io.tempo.core.index.IndexEntry;
import io.tempo.core.index.IndexStore;
import io.tempo.core.index.file.IndexFile;
import io.tempo.core.index.search.Condition;
import io.tempo.core.index.search.Conditions;
import io.tempo.core.index.search.IndexSearch.Overlap;
import io.tempo.core.index.search.IndexSearch.Window;
import io.tempo.core.model.TenantId;
import io.tempo.core.model.TraceId;
import io.tempo.core.recent.BlockPart;
import io.tempo.core.recent.RecentPart;
import io.tempo.querier.job.SearchTask;
import io.tempo.querier.job.Task;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.function.BiFunction;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * Finds and opens the index files of a query's blocks, and lets them exclude what cannot match.
 * With empty caches that takes three rounds of reads: catalogs, heads, pages. For the query's
 * thread.
 */
public final class BlockSelector {
    private final IndexStore indexes;
    private final IndexReads reads;

    /** A file that is still to be opened, and the blocks that it is expected to have. */
    private record Wanted(IndexEntry entry, List<BlockMeta> blocks) {
        Wanted(IndexEntry entry) {
            this(entry, new ArrayList<>());
        }
    }

    public BlockSelector(IndexStore indexes, IndexReads reads) {
        this.indexes = indexes;
        this.reads = reads;
    }

    /** The given blocks that are in the window of a task, without what indexes exclude. */
    public BlockSelection select(List<BlockMeta> stored, Task.OfTables<?> task)
            throws InterruptedException {
        BlockSelection selection = open(stored, task);
        Condition condition = task.condition();
        selection.exclude(condition);
        if (task instanceof SearchTask && !condition.equals(Condition.ALWAYS)) {
            selection.findStripes(condition);
        }
        return selection;
    }

    /** Those in the window of a task, with their index files; nothing is excluded. */
    public BlockSelection open(List<BlockMeta> stored, Task.OfTables<?> task)
            throws InterruptedException {
        List<BlockMeta> blocks =
                stored.stream()
                        .filter(meta -> meta.overlaps(task.startNanos(), task.endNanos()))
                        .toList();
        Window window = task.window();
        if (!task.usesIndex()) {
            return new BlockSelection(reads, indexes, blocks, window, "index=false");
        }
        return open(blocks, window);
    }

    /**
     * Selects the local blocks of some recent data that are in the window of a task, with their
     * index files.
     */
    public BlockSelection openLocal(List<RecentPart> recent, Task.OfTables<?> task)
            throws InterruptedException {
        List<BlockPart> blocks =
                recent.stream()
                        .filter(part -> part instanceof BlockPart && task.usesIndex())
                        .map(BlockPart.class::cast)
                        .filter(block -> block.meta().overlaps(task.startNanos(), task.endNanos()))
                        .toList();
        List<BlockMeta> metas = Lists.transform(blocks, BlockPart::meta);
        BlockSelection selection =
                new BlockSelection(reads, indexes, metas, Window.NONE, BlockSelection.NO_INDEX);
        List<Optional<IndexFile>> files =
                reads.each(
                        blocks,
                        block -> {
                            IndexStore local = IndexStore.of(block);
                            Optional<IndexEntry> entry = local.earlyIndex(block.meta());
                            return entry.isEmpty() ? null : local.open(entry.get());
                        });
        for (int i = 0; i < blocks.size(); i++) {
            BlockMeta meta = blocks.get(i).meta();
            files.get(i)
                    .ifPresent(file -> selection.add(IndexedBlocks.of(file, false, List.of(meta))));
        }
        return selection;
    }

    /** Tells those of some blocks that may meet a condition, at any time. */
    public Predicate<BlockMeta> mayMeet(List<BlockMeta> blocks, Condition condition)
            throws InterruptedException {
        BlockSelection selection = open(blocks, Window.NONE);
        selection.exclude(condition);
        return selection::isScanned;
    }

    /** Tells those of some blocks that may have traces between two times, in unix nanoseconds. */
    public Predicate<BlockMeta> mayOverlap(List<BlockMeta> blocks, long startNanos, long endNanos)
            throws InterruptedException {
        BlockSelection selection = open(blocks, new Window(startNanos, endNanos, Overlap.TRACES));
        selection.exclude(Condition.ALWAYS);
        return selection::isScanned;
    }

    /** The given blocks that may have spans of any of the traces. */
    public List<BlockMeta> withTraces(List<BlockMeta> blocks, List<TraceId> ids)
            throws InterruptedException {
        Condition any =
                Conditions.anyOf(ids.stream().<Condition>map(Condition.HasTrace::new).toList());
        return blocks.stream().filter(mayMeet(blocks, any)).toList();
    }

    private BlockSelection open(List<BlockMeta> blocks, Window window) throws InterruptedException {
        BlockSelection selection =
                new BlockSelection(reads, indexes, blocks, window, BlockSelection.NO_INDEX);
        if (blocks.stream().allMatch(IndexStore::isRecent)) {
            add(selection, early(blocks));
        }
        List<BlockMeta> left =
                add(selection, wanted(untried(blocks, selection), IndexCatalog::fileOf));
        add(selection, wanted(left, IndexCatalog::blockIndex));
        add(selection, early(untried(blocks, selection)));
        return selection;
    }

    private static List<BlockMeta> untried(List<BlockMeta> blocks, BlockSelection selection) {
        return blocks.stream().filter(selection::isUncatalogued).toList();
    }

    /**
     * Opens files; returns the blocks of the day files that could not be opened. The query holds as
     * many as its memory allows: day files first, then those that describe the most data. It opens
     * the others for each use.
     */
    private List<BlockMeta> add(BlockSelection selection, List<Wanted> all)
            throws InterruptedException {
        all.sort(
                Comparator.comparing((Wanted each) -> !each.entry.isDayFile())
                        .thenComparingLong(
                                each -> -each.blocks.stream().mapToLong(BlockMeta::size).sum())
                        .thenComparing(each -> each.entry.key()));
        record Opening(Wanted wanted, boolean isHeld) {}
        List<Opening> openings = new ArrayList<>();
        long bytes = 0;
        for (Wanted each : all) {
            bytes += IndexStore.openBytes(each.entry);
            boolean isHeld = reads.holdHeads(bytes);
            if (isHeld || each.entry.isDayFile()) {
                openings.add(new Opening(each, isHeld));
            } else {
                BlockMeta meta = each.blocks.getFirst();
                int rowGroups = Math.clamp(meta.totalRecords(), 1, IndexFile.MAX_ROW_GROUPS);
                selection.add(IndexedBlocks.unopened(indexes, each.entry, meta, rowGroups));
            }
        }
        List<Optional<IndexedBlocks>> files =
                reads.each(openings, each -> open(each.wanted, each.isHeld));
        List<BlockMeta> left = new ArrayList<>();
        for (int i = 0; i < openings.size(); i++) {
            Wanted each = openings.get(i).wanted;
            each.blocks.forEach(meta -> selection.scanned(meta, BlockSelection.UNUSABLE));
            files.get(i).ifPresent(selection::add);
            if (files.get(i).isEmpty() && each.entry.isDayFile()) {
                left.addAll(each.blocks);
            }
        }
        return left;
    }

    private IndexedBlocks open(Wanted wanted, boolean isHeld) throws IOException {
        IndexedBlocks file =
                IndexedBlocks.of(
                        indexes.open(wanted.entry), wanted.entry.isDayFile(), wanted.blocks);
        return isHeld ? file : file.reopened(indexes, wanted.entry);
    }

    private List<Wanted> early(List<BlockMeta> uncatalogued) throws InterruptedException {
        List<BlockMeta> blocks = uncatalogued.stream().filter(IndexStore::isIndexedEarly).toList();
        return reads
                .each(
                        blocks,
                        meta ->
                                indexes.earlyIndex(meta)
                                        .map(entry -> new Wanted(entry, List.of(meta))))
                .stream()
                .flatMap(Optional::stream)
                .flatMap(Optional::stream)
                .collect(Collectors.toCollection(ArrayList::new));
    }

    private List<Wanted> wanted(
            List<BlockMeta> blocks, BiFunction<IndexCatalog, UUID, Optional<IndexEntry>> fileOf)
            throws InterruptedException {
        List<String> tenants = blocks.stream().map(BlockMeta::tenantId).distinct().toList();
        List<Optional<IndexCatalog>> catalogs =
                reads.each(tenants, tenant -> indexes.catalog(new TenantId(tenant)));
        // By identity, since the hash of an entry takes all its blocks.
        IdentityHashMap<IndexEntry, Wanted> byEntry = new IdentityHashMap<>();
        for (BlockMeta meta : blocks) {
            catalogs.get(tenants.indexOf(meta.tenantId()))
                    .flatMap(catalog -> fileOf.apply(catalog, meta.blockId()))
                    .map(entry -> byEntry.computeIfAbsent(entry, Wanted::new))
                    .ifPresent(wanted -> wanted.blocks.add(meta));
        }
        return new ArrayList<>(byEntry.values());
    }
}
