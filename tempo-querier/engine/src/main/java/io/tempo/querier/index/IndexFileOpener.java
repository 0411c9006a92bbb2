package io.tempo.querier.index;

import io.tempo.core.block.BlockMeta;
import io.tempo.core.index.IndexCatalog;
import io.tempo.core.index.IndexEntry;
import io.tempo.core.index.IndexStore;
import io.tempo.core.index.file.IndexFile;
import io.tempo.core.model.TenantId;
import io.tempo.core.recent.BlockPart;
import io.tempo.querier.job.BlockScanDecision;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.function.BiFunction;
import java.util.stream.Collectors;

/**
 * Opens the index files of one job, and adds them to its {@link IndexFileSelection}. Not
 * thread-safe.
 */
final class IndexFileOpener {
    private final IndexStore indexes;
    private final IndexReads reads;
    private final IndexFileSelection selection;

    /** A file that is still to be opened, and the blocks that it is expected to have. */
    private record Wanted(IndexEntry entry, List<BlockMeta> blocks) {
        Wanted(IndexEntry entry) {
            this(entry, new ArrayList<>());
        }
    }

    IndexFileOpener(IndexStore indexes, IndexReads reads, IndexFileSelection selection) {
        this.indexes = indexes;
        this.reads = reads;
        this.selection = selection;
    }

    void openLocal(List<BlockPart> blocks) throws InterruptedException {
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
    }

    /**
     * Opens the listed files. The catalog is read only for the blocks of a day file that cannot be
     * opened, and for recent blocks that did not come with their index.
     */
    void openStored(List<BlockMeta> blocks, List<IndexEntry> listed) throws InterruptedException {
        List<BlockMeta> left = add(wanted(blocks, IndexCatalog.of(listed), IndexCatalog::fileOf));
        add(wanted(left, catalog(left), IndexCatalog::blockIndex));
        add(early(untried(blocks)));
        List<BlockMeta> recent = untried(blocks).stream().filter(IndexStore::isRecent).toList();
        add(wanted(recent, catalog(recent), IndexCatalog::fileOf));
    }

    private List<BlockMeta> untried(List<BlockMeta> blocks) {
        return blocks.stream().filter(selection::isUncatalogued).toList();
    }

    private IndexCatalog catalog(List<BlockMeta> blocks) throws InterruptedException {
        List<TenantId> tenant =
                blocks.stream().limit(1).map(block -> new TenantId(block.tenantId())).toList();
        return reads.each(tenant, indexes::catalog).stream()
                .flatMap(Optional::stream)
                .findFirst()
                .orElse(IndexCatalog.EMPTY);
    }

    /**
     * Opens files; returns the blocks of the day files that could not be opened. The job holds as
     * many as its memory allows: day files first, then those that describe the most data. It opens
     * the others for each use.
     */
    private List<BlockMeta> add(List<Wanted> all) throws InterruptedException {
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
            each.blocks.forEach(meta -> selection.scanned(meta, BlockScanDecision.UNUSABLE));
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

    private static List<Wanted> wanted(
            List<BlockMeta> blocks,
            IndexCatalog catalog,
            BiFunction<IndexCatalog, UUID, Optional<IndexEntry>> fileOf) {
        // By identity, since the hash of an entry takes all its blocks.
        IdentityHashMap<IndexEntry, Wanted> byEntry = new IdentityHashMap<>();
        for (BlockMeta meta : blocks) {
            fileOf.apply(catalog, meta.blockId())
                    .map(entry -> byEntry.computeIfAbsent(entry, Wanted::new))
                    .ifPresent(wanted -> wanted.blocks.add(meta));
        }
        return new ArrayList<>(byEntry.values());
    }
}
