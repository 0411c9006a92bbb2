package io.tempo.querier.index;

import com.google.common.collect.Sets;

import io.tempo.core.block.BlockMeta;
import io.tempo.core.index.IndexCatalog;
import io.tempo.core.index.IndexStore;
import io.tempo.core.index.file.IndexFile;
import io.tempo.core.index.search.IndexPredicate;
import io.tempo.core.index.search.IndexSearch;
import io.tempo.core.index.search.IndexSearch.Window;
import io.tempo.core.index.search.OmittedFields;
import io.tempo.core.index.search.Stripes;
import io.tempo.core.memory.QueryAccount;
import io.tempo.core.model.TenantId;
import io.tempo.querier.index.IndexedBlocks.Block;
import io.tempo.querier.job.Answer;
import io.tempo.querier.job.BlockScanDecision;

import java.io.IOException;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * Holds the index files of one job, and tracks which row groups of their blocks still have to be
 * scanned. Initially, every row group has to be scanned. A row group is removed when a lookup in
 * the files shows that it cannot match, or supplies its result. Not thread-safe.
 */
final class IndexFileSelection {

    /** Where more row groups of a file match, the condition is no search for a rare value. */
    private static final int MAX_STRIPED_ROW_GROUPS = 64;

    private final IndexReads reads;
    private final IndexStore indexes;
    private final Window window;
    private final IdentityHashMap<BlockMeta, BlockScanDecision> choices = new IdentityHashMap<>();
    private final List<IndexedBlocks> indexed = new ArrayList<>();
    private final Set<IndexedBlocks.Source> failed = ConcurrentHashMap.newKeySet();
    private int dayFiles;

    /** Decides which of some row groups of a file are still to be scanned. */
    @FunctionalInterface
    interface Narrowing {
        BitSet apply(IndexSearch search, BitSet rowGroups) throws IOException;
    }

    /** Work on an item and its open file. */
    @FunctionalInterface
    interface FileRead<T, R> {
        R apply(T item, IndexFile file) throws IOException;
    }

    /** The row groups of a file that are left, and when their data in the window ends. */
    private record Narrowed(BitSet rowGroups, long[] endNanos) {}

    /**
     * Creates a selection of all row groups of some blocks, which are scanned unless an index
     * excludes them.
     */
    IndexFileSelection(
            IndexReads reads, IndexStore indexes, List<BlockMeta> blocks, Window window) {
        this.reads = reads;
        this.indexes = indexes;
        this.window = window;
        reads.holdSelection((long) BlockScanDecision.BYTES * blocks.size());
        blocks.forEach(
                meta -> choices.put(meta, new BlockScanDecision(BlockScanDecision.NO_INDEX)));
    }

    QueryAccount account() {
        return reads.account();
    }

    Window window() {
        return window;
    }

    /** Adds the file that the catalog names for some of the blocks. */
    void add(IndexedBlocks file) {
        dayFiles += file.isDayFile() ? 1 : 0;

        for (Block block : file.blocks()) {
            BlockScanDecision choice = choices.get(block.meta());
            choice.rowGroupCount = file.member(block).rowGroups();
            choice.rowGroups = new BitSet();
            choice.rowGroups.set(0, choice.rowGroupCount);
            choice.scanReason = BlockScanDecision.MAY_MATCH;
            choice.usedOwnIndex = !file.isDayFile();
        }
        indexed.add(file);
    }

    /** The blocks that have an index and are still to be scanned, by file. */
    List<IndexedBlocks> indexed() {
        return IndexedBlocks.only(indexed, this::isScanned);
    }

    /** Asks some files side by side, as {@link IndexReads#each}. */
    <R> List<Optional<R>> read(List<IndexedBlocks> files, FileRead<IndexedBlocks, R> read)
            throws InterruptedException {
        return read(files, each -> each, each -> each.source().open(), read);
    }

    /**
     * Runs reads of index files in parallel, one for each item; several items may name one file.
     */
    <T, R> List<Optional<R>> read(
            List<T> items,
            Function<T, IndexedBlocks> blocksOf,
            IndexReads.Read<T, IndexFile> open,
            FileRead<T, R> read)
            throws InterruptedException {
        return reads.each(
                items,
                each -> {
                    IndexFile file = null;
                    try {
                        file = open.apply(each);
                        return read.apply(each, file);
                    } catch (IOException e) {
                        failed.add(blocksOf.apply(each).source());
                        throw file == null ? e : indexes.failed(file, e);
                    }
                });
    }

    /** Whether a file was found missing or damaged. One that is only slow has not failed. */
    boolean hasFailed(IndexedBlocks file) {
        return failed.contains(file.source());
    }

    /**
     * Uses the blocks' own indexes instead of their day files from now on. Row groups that were
     * already excluded stay excluded.
     *
     * @return the own indexes of those blocks that are still to be scanned
     */
    List<IndexedBlocks> useOwnIndexes(List<IndexedBlocks> files) throws InterruptedException {
        List<IndexedBlocks> left =
                IndexedBlocks.only(
                        files.stream().filter(IndexedBlocks::isDayFile).toList(), this::isScanned);
        if (left.isEmpty()) {
            return List.of();
        }
        List<Optional<List<IndexedBlocks>>> found = reads.each(left, this::ownIndexes);
        List<IndexedBlocks> own =
                found.stream().flatMap(Optional::stream).flatMap(List::stream).toList();
        Set<BlockMeta> moved = Sets.newIdentityHashSet();
        own.forEach(index -> moved.add(index.blocks().getFirst().meta()));
        for (BlockMeta meta : moved) {
            scanned(meta, BlockScanDecision.MAY_MATCH);
            choices.get(meta).usedOwnIndex = true;
        }
        List<IndexedBlocks> staying = IndexedBlocks.only(indexed, meta -> !moved.contains(meta));
        indexed.clear();
        indexed.addAll(staying);
        indexed.addAll(own);

        return own;
    }

    private List<IndexedBlocks> ownIndexes(IndexedBlocks dayFile) {
        String tenant = dayFile.blocks().getFirst().meta().tenantId();
        IndexCatalog catalog = indexes.catalog(new TenantId(tenant));
        List<IndexedBlocks> own = new ArrayList<>();
        for (Block block : dayFile.blocks()) {
            int rowGroups = dayFile.member(block).rowGroups();
            catalog.blockIndex(block.meta().blockId())
                    .map(entry -> IndexedBlocks.unopened(indexes, entry, block.meta(), rowGroups))
                    .ifPresent(own::add);
        }
        return own;
    }

    /** The blocks in day files that have one of the row groups which a question keeps. */
    private List<IndexedBlocks> inDayFiles(Narrowing question) throws InterruptedException {
        List<IndexedBlocks> files = indexed().stream().filter(IndexedBlocks::isDayFile).toList();
        IdentityHashMap<IndexedBlocks, BitSet> before = new IdentityHashMap<>();
        files.forEach(each -> before.put(each, rowGroups(each)));
        List<Optional<BitSet>> kept =
                read(
                        files,
                        (each, file) -> question.apply(new IndexSearch(file), before.get(each)));
        List<IndexedBlocks> found = new ArrayList<>();
        for (int i = 0; i < files.size(); i++) {
            IndexedBlocks file = files.get(i);
            BitSet rowGroups = kept.get(i).orElseGet(BitSet::new);
            found.add(
                    file.with(
                            file.blocks().stream()
                                    .filter(block -> file.hasAny(block, rowGroups))
                                    .toList()));
        }
        return found;
    }

    /**
     * Excludes the row groups that have nothing in the window, or where a condition cannot hold.
     */
    void exclude(IndexPredicate predicate) throws InterruptedException {
        Narrowing matching = (search, rowGroups) -> search.matching(rowGroups, window, predicate);
        narrow(null, matching);
        if (predicate.equals(IndexPredicate.ALWAYS)) {
            return;
        }
        List<IndexedBlocks> undecided =
                inDayFiles((search, rowGroups) -> search.withLostValues(rowGroups, predicate));
        narrow(useOwnIndexes(undecided), null, matching);
        List<IndexedBlocks> files = indexed();
        List<Optional<Map<String, BitSet>>> omitted =
                read(files, (_, file) -> OmittedFields.of(file, predicate));
        for (int i = 0; i < files.size(); i++) {
            IndexedBlocks file = files.get(i);
            omitted.get(i)
                    .orElse(Map.of())
                    .forEach((field, rowGroups) -> noteOmission(file, field, rowGroups));
        }
    }

    private void noteOmission(IndexedBlocks file, String field, BitSet rowGroups) {
        for (Block block : file.blocks()) {
            if (file.hasAny(block, rowGroups)) {
                scanned(block.meta(), "the index leaves out the values of " + field);
            }
        }
    }

    /**
     * Finds the stripes where a condition may hold. Call it after {@link #exclude}, whose pages it
     * needs.
     */
    void findStripes(IndexPredicate predicate) throws InterruptedException {
        IdentityHashMap<IndexedBlocks, BitSet> left = new IdentityHashMap<>();
        indexed().forEach(each -> left.put(each, rowGroups(each)));
        left.values().removeIf(rowGroups -> rowGroups.cardinality() > MAX_STRIPED_ROW_GROUPS);
        List<IndexedBlocks> files = List.copyOf(left.keySet());
        List<Optional<Map<Integer, Stripes>>> found =
                read(
                        files,
                        (each, file) -> new IndexSearch(file).stripes(left.get(each), predicate));
        for (int i = 0; i < files.size(); i++) {
            IndexedBlocks each = files.get(i);
            found.get(i).orElse(Map.of()).forEach((g, stripes) -> keepStripes(each, g, stripes));
        }
    }

    private void keepStripes(IndexedBlocks file, int rowGroup, Stripes stripes) {
        for (Block block : file.blocks()) {
            IndexFile.Member member = file.member(block);
            if (stripes.areFew()
                    && rowGroup >= member.firstRowGroup()
                    && rowGroup < member.endRowGroup()) {
                BlockScanDecision choice = choices.get(block.meta());
                choice.stripes = new HashMap<>(choice.stripes);
                choice.stripes.put(rowGroup - member.firstRowGroup(), stripes);
            }
        }
    }

    /**
     * Excludes row groups, using all files.
     *
     * @param answeredBy the part of the index that answers for them; null if they have no answer
     */
    void narrow(String answeredBy, Narrowing narrowing) throws InterruptedException {
        narrow(indexed(), answeredBy, narrowing);
    }

    /**
     * Excludes row groups, using some files. If a day file fails, its blocks' own indexes are used
     * instead.
     */
    void narrow(List<IndexedBlocks> files, String answeredBy, Narrowing narrowing)
            throws InterruptedException {
        if (files.isEmpty()) {
            return;
        }
        IdentityHashMap<IndexedBlocks, BitSet> before = new IdentityHashMap<>();
        files.forEach(each -> before.put(each, rowGroups(each)));
        List<Optional<Narrowed>> results =
                read(files, (each, file) -> narrow(file, before.get(each), narrowing));
        for (int i = 0; i < files.size(); i++) {
            IndexedBlocks each = files.get(i);
            for (Block block : each.blocks()) {
                results.get(i)
                        .ifPresentOrElse(
                                left -> keep(block, each.member(block), left, answeredBy),
                                () -> scanned(block.meta(), BlockScanDecision.UNUSABLE));
            }
        }
        narrow(
                useOwnIndexes(files.stream().filter(this::hasFailed).toList()),
                answeredBy,
                narrowing);
    }

    private BitSet rowGroups(IndexedBlocks file) {
        BitSet all = new BitSet();
        for (Block block : file.blocks()) {
            int first = file.member(block).firstRowGroup();
            choices.get(block.meta()).rowGroups.stream().forEach(each -> all.set(first + each));
        }
        return all;
    }

    private Narrowed narrow(IndexFile file, BitSet before, Narrowing narrowing) throws IOException {
        IndexSearch search = new IndexSearch(file);
        BitSet left = narrowing.apply(search, before);
        long[] ends = new long[left.length()];
        for (int g = left.nextSetBit(0); g >= 0; g = left.nextSetBit(g + 1)) {
            ends[g] = search.endNanos(g, window);
        }
        return new Narrowed(left, ends);
    }

    private void keep(Block block, IndexFile.Member member, Narrowed left, String answeredBy) {
        BlockScanDecision choice = choices.get(block.meta());
        BitSet kept = left.rowGroups.get(member.firstRowGroup(), member.endRowGroup());
        if (answeredBy != null && !kept.equals(choice.rowGroups)) {
            choice.answeredBy = answeredBy;
        }
        choice.rowGroups = kept;
        choice.endNanos =
                kept.stream()
                        .mapToLong(rowGroup -> left.endNanos[member.firstRowGroup() + rowGroup])
                        .max()
                        .orElse(Long.MAX_VALUE);
    }

    /** Notes that a part of the index has answered for a whole block, which then gets no job. */
    void answered(BlockMeta meta, String part) {
        BlockScanDecision choice = choices.get(meta);
        choice.answeredBy = part;
        choice.rowGroups = new BitSet();
    }

    /** Notes why a block is scanned, for {@code explain}. */
    void scanned(BlockMeta meta, String reason) {
        choices.get(meta).scanReason = reason;
    }

    private boolean isScanned(BlockMeta meta) {
        return choices.get(meta).isScanned();
    }

    /** Whether no index of a block has been tried. */
    boolean isUncatalogued(BlockMeta meta) {
        return choices.get(meta).scanReason.equals(BlockScanDecision.NO_INDEX);
    }

    /** Marks the blocks whose own indexes list tags that their day file had no room for. */
    void noteLostTags(Narrowing lost) throws InterruptedException {
        for (IndexedBlocks file : inDayFiles(lost)) {
            file.blocks().forEach(block -> choices.get(block.meta()).hasLostTags = true);
        }
    }

    /** Notes the longest trace of each row group that is left. */
    void findDurations() throws InterruptedException {
        List<IndexedBlocks> files = indexed();
        List<Optional<Map<Integer, Long>>> found =
                read(files, (_, file) -> new IndexSearch(file).longestTraces());
        for (int i = 0; i < files.size(); i++) {
            Map<Integer, Long> longest = found.get(i).orElse(Map.of());
            for (Block block : files.get(i).blocks()) {
                int first = files.get(i).member(block).firstRowGroup();
                BlockScanDecision choice = choices.get(block.meta());
                choice.longestNanos =
                        choice.rowGroups.stream()
                                .filter(rowGroup -> longest.containsKey(first + rowGroup))
                                .boxed()
                                .collect(
                                        Collectors.toUnmodifiableMap(
                                                g -> g, g -> longest.get(first + g)));
            }
        }
    }

    /** The result of the job on these blocks, in their order. */
    Answer.Selection toAnswer(List<BlockMeta> blocks, Optional<Answer> found) {
        return new Answer.Selection(blocks.stream().map(choices::get).toList(), dayFiles, found);
    }
}
