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

import java.util.ArrayList;
import java.util.Comparator;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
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
            files.get(i).ifPresent(file -> selection.add(file, false, List.of(meta)));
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
        List<BlockMeta> left = add(selection, wanted(blocks, catalog -> catalog));
        add(selection, wanted(left, all -> all.without(IndexEntry::isDayFile)));
        add(selection, early(blocks.stream().filter(selection::isUncatalogued).toList()));
        return selection;
    }

    /** Opens files; returns the blocks of the day files that could not be opened. */
    private List<BlockMeta> add(BlockSelection selection, List<Wanted> all)
            throws InterruptedException {
        List<BlockMeta> left = new ArrayList<>();
        List<Wanted> wanted = withinMemory(all, selection);
        List<Optional<IndexFile>> files = reads.each(wanted, each -> indexes.open(each.entry));
        for (int i = 0; i < wanted.size(); i++) {
            Wanted each = wanted.get(i);
            each.blocks.forEach(meta -> selection.scanned(meta, BlockSelection.UNUSABLE));
            files.get(i)
                    .ifPresent(file -> selection.add(file, each.entry.isDayFile(), each.blocks));
            if (files.get(i).isEmpty() && each.entry.isDayFile()) {
                left.addAll(each.blocks);
            }
        }
        return left;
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

    private List<Wanted> wanted(List<BlockMeta> blocks, UnaryOperator<IndexCatalog> usable)
            throws InterruptedException {
        List<String> tenants = blocks.stream().map(BlockMeta::tenantId).distinct().toList();
        List<Optional<IndexCatalog>> catalogs =
                reads.each(tenants, tenant -> usable.apply(indexes.catalog(new TenantId(tenant))));
        // By identity, since the hash of an entry takes all its blocks.
        IdentityHashMap<IndexEntry, Wanted> byEntry = new IdentityHashMap<>();
        for (BlockMeta meta : blocks) {
            catalogs.get(tenants.indexOf(meta.tenantId()))
                    .flatMap(catalog -> catalog.fileOf(meta.blockId()))
                    .map(entry -> byEntry.computeIfAbsent(entry, Wanted::new))
                    .ifPresent(wanted -> wanted.blocks.add(meta));
        }
        return new ArrayList<>(byEntry.values());
    }

    /**
     * The files whose heads the query holds: day files first, then those that describe the most
     * data. The other indexes of blocks are opened for each use.
     */
    private List<Wanted> withinMemory(List<Wanted> wanted, BlockSelection selection) {
        wanted.sort(
                Comparator.comparing((Wanted each) -> !each.entry.isDayFile())
                        .thenComparingLong(
                                each -> -each.blocks.stream().mapToLong(BlockMeta::size).sum())
                        .thenComparing(each -> each.entry.key()));
        List<Wanted> kept = new ArrayList<>();
        long bytes = 0;
        for (Wanted each : wanted) {
            bytes += Math.min(each.entry.size(), IndexFile.TAIL_BYTES);
            if (reads.holdHeads(bytes)) {
                kept.add(each);
            } else if (!each.entry.isDayFile()) {
                selection.add(each.entry, each.blocks.getFirst());
            } else {
                for (BlockMeta meta : each.blocks) {
                    selection.scanned(meta, "the query has no memory for more index files");
                }
            }
        }
        return kept;
    }
}
