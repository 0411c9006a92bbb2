package io.tempo.querier.frontend.index;

import com.google.common.collect.Lists;
import com.google.common.collect.Sets;

import io.tempo.core.block.BlockMeta;
import io.tempo.core.index.IndexCatalog;
import io.tempo.core.index.IndexEntry;
import io.tempo.core.index.IndexStore;
import io.tempo.core.index.file.IndexFile;
import io.tempo.core.index.file.Weighed;
import io.tempo.core.index.tracerows.SummedRows;
import io.tempo.core.model.TenantId;

import java.io.IOException;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.BiConsumer;
import java.util.stream.Collectors;

/**
 * Reads the {@link SummedRows} of day files for the diagnosis. A sum is used only if all its blocks
 * are among the query's blocks, so nothing counts that retention or a redaction has removed. For
 * the query's thread.
 */
public final class SummedRowsReader {
    /** These are in memory together, with a few megabytes each. */
    private static final int PAGES_AT_A_TIME = 8;

    private final IndexStore indexes;
    private final IndexReads reads;
    private final TenantId tenant;
    private final Map<UUID, BlockMeta> live = new HashMap<>();

    /** A page, and its blocks by their numbers in the file. */
    private record Page(IndexFile file, int number, Map<Integer, BlockMeta> blocks) {}

    /** Creates a reader for a query that sees the given blocks of a tenant. */
    public SummedRowsReader(
            IndexStore indexes, IndexReads reads, TenantId tenant, List<BlockMeta> blocks) {
        this.indexes = indexes;
        this.reads = reads;
        this.tenant = tenant;
        blocks.forEach(block -> live.put(block.blockId(), block));
    }

    /**
     * Reads the sums that have any of the wanted blocks. No block is in two of them. A file that is
     * missing or damaged is skipped, so the caller must ask the blocks that were in no sum.
     *
     * @param sums receives each sum with its blocks, by their numbers in the day file. These can
     *     include blocks that were not wanted
     */
    public <T extends Weighed> void read(
            SummedRows<T> section,
            List<BlockMeta> wanted,
            BiConsumer<T, Map<Integer, BlockMeta>> sums)
            throws InterruptedException {
        for (List<Page> some : Lists.partition(pagesOf(section, wanted), PAGES_AT_A_TIME)) {
            List<Optional<T>> read =
                    reads.each(
                            some, page -> from(page.file, file -> section.read(file, page.number)));
            for (int i = 0; i < some.size(); i++) {
                Page page = some.get(i);
                read.get(i).ifPresent(sum -> sums.accept(sum, page.blocks));
            }
        }
    }

    private List<Page> pagesOf(SummedRows<?> section, List<BlockMeta> wanted)
            throws InterruptedException {
        Set<BlockMeta> isWanted = Sets.newIdentityHashSet();
        isWanted.addAll(wanted);
        Set<BlockMeta> taken = Sets.newIdentityHashSet();
        List<Page> pages = new ArrayList<>();
        for (Optional<List<Page>> ofFile :
                reads.each(
                        dayFilesOf(wanted),
                        entry -> from(indexes.open(entry), file -> livePages(section, file)))) {
            for (Page page : ofFile.orElse(List.of())) {
                // Day files overlap while one replaces others.
                if (page.blocks.values().stream().anyMatch(isWanted::contains)
                        && page.blocks.values().stream().noneMatch(taken::contains)) {
                    taken.addAll(page.blocks.values());
                    pages.add(page);
                }
            }
        }
        return pages;
    }

    private List<IndexEntry> dayFilesOf(List<BlockMeta> blocks) throws InterruptedException {
        IndexCatalog catalog =
                reads.each(List.of(tenant), indexes::catalog).getFirst().orElse(IndexCatalog.EMPTY);
        Set<UUID> ids = blocks.stream().map(BlockMeta::blockId).collect(Collectors.toSet());
        // Not only the largest file of each block: its sums are useless once a member has expired.
        return catalog.dayFiles().stream()
                .filter(file -> file.blocks().stream().anyMatch(ids::contains))
                .sorted(Comparator.comparingInt(file -> -file.blocks().size()))
                .toList();
    }

    private List<Page> livePages(SummedRows<?> section, IndexFile file) throws IOException {
        List<Page> pages = new ArrayList<>();
        List<BitSet> membersByPage = section.membersByPage(file);
        for (int number = 0; number < membersByPage.size(); number++) {
            Map<Integer, BlockMeta> blocks = new HashMap<>();
            for (int member : membersByPage.get(number).stream().toArray()) {
                BlockMeta block = live.get(file.members().get(member).block());
                if (block != null && file.memberOf(block) == member) {
                    blocks.put(member, block);
                }
            }
            if (blocks.size() == membersByPage.get(number).cardinality()) {
                pages.add(new Page(file, number, blocks));
            }
        }
        return pages;
    }

    /** Reports a damaged file, so that it is rebuilt. */
    private <T> T from(IndexFile file, IndexReads.Read<IndexFile, T> read) throws IOException {
        try {
            return read.apply(file);
        } catch (IOException e) {
            throw indexes.failed(file, e);
        }
    }
}
