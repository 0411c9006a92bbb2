package io.tempo.querier.frontend.index;

import com.google.common.collect.Sets;

import io.tempo.core.block.BlockMeta;
import io.tempo.core.index.IndexCatalog;
import io.tempo.core.index.IndexStore;
import io.tempo.core.index.file.IndexFile;
import io.tempo.core.index.search.Condition;
import io.tempo.core.index.search.IndexSearch;
import io.tempo.core.index.search.IndexSearch.Window;
import io.tempo.core.index.search.Omissions;
import io.tempo.core.index.search.Stripes;
import io.tempo.core.memory.QueryAccount;
import io.tempo.core.model.TenantId;
import io.tempo.querier.frontend.index.IndexedBlocks.Block;
import io.tempo.querier.job.Job;
import io.tempo.querier.job.PlannedJob;
import io.tempo.querier.job.Scope;

import java.io.IOException;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;

/**
 * Which row groups of a query's stored blocks still have to be scanned. It begins with all, and
 * indexes take away those that they exclude or answer for. For the query's thread.
 */
public final class BlockSelection {
    /** Why a block is scanned although the catalog lists an index of it. */
    public static final String UNUSABLE = "the index is missing, damaged or stale";

    static final String NO_INDEX = "no index";

    private static final String MAY_MATCH = "the index cannot answer or exclude it";

    /** Where more row groups of a file match, the condition is no search for a rare value. */
    private static final int MAX_STRIPED_ROW_GROUPS = 64;

    /** The heap for each block: its choice, and its place in a file. */
    private static final int BLOCK_BYTES = 250;

    private final IndexReads reads;
    private final IndexStore indexes;
    private final Window window;
    private final IdentityHashMap<BlockMeta, Choice> choices = new IdentityHashMap<>();
    private final List<IndexedBlocks> indexed = new ArrayList<>();
    private final Set<IndexedBlocks.Source> failed = ConcurrentHashMap.newKeySet();
    private int dayFiles;
    private int blockIndexes;

    /** What is to be done with a block. */
    private static final class Choice {
        String scanReason;

        /** The part of the index that answered for some or all of it; null if none did. */
        String answeredBy;

        /** Null for all, where there is no index. */
        BitSet rowGroups;

        /** By row group, of those that need not be read whole. */
        Map<Integer, Stripes> stripes = Map.of();

        int rowGroupCount;
        long endNanos = Long.MAX_VALUE;

        Stripes stripesOf(int rowGroup) {
            return stripes.getOrDefault(rowGroup, Stripes.ALL);
        }

        boolean isScanned() {
            return rowGroups == null || !rowGroups.isEmpty();
        }
    }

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

    /** All of some blocks, which are scanned for a reason unless they get an index. */
    BlockSelection(
            IndexReads reads,
            IndexStore indexes,
            List<BlockMeta> blocks,
            Window window,
            String scanReason) {
        this.reads = reads;
        this.indexes = indexes;
        this.window = window;
        reads.holdSelection((long) BLOCK_BYTES * blocks.size());
        for (BlockMeta meta : blocks) {
            choices.put(meta, new Choice());
            scanned(meta, scanReason);
        }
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
        blockIndexes += file.isDayFile() ? 0 : 1;
        for (Block block : file.blocks()) {
            Choice choice = choices.get(block.meta());
            choice.rowGroupCount = file.member(block).rowGroups();
            choice.rowGroups = new BitSet();
            choice.rowGroups.set(0, choice.rowGroupCount);
            choice.scanReason = MAY_MATCH;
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
     * Lets the own indexes of some blocks take the place of their day files, from now on. What was
     * taken away so far stays so.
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
        moved.forEach(meta -> scanned(meta, MAY_MATCH));
        List<IndexedBlocks> staying = IndexedBlocks.only(indexed, meta -> !moved.contains(meta));
        indexed.clear();
        indexed.addAll(staying);
        indexed.addAll(own);
        blockIndexes += own.size();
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
    List<IndexedBlocks> inDayFiles(Narrowing question) throws InterruptedException {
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

    /** Takes away the row groups that have nothing in the window, or where a condition fails. */
    public void exclude(Condition condition) throws InterruptedException {
        Narrowing matching = (search, rowGroups) -> search.matching(rowGroups, window, condition);
        narrow(null, matching);
        if (condition.equals(Condition.ALWAYS)) {
            return;
        }
        List<IndexedBlocks> undecided =
                inDayFiles((search, rowGroups) -> search.withLostValues(rowGroups, condition));
        narrow(useOwnIndexes(undecided), null, matching);
        List<IndexedBlocks> files = indexed();
        List<Optional<Map<String, BitSet>>> omitted =
                read(files, (_, file) -> Omissions.of(file, condition));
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
     * After {@link #exclude}, whose pages this needs, finds the stripes where a condition holds.
     */
    public void findStripes(Condition condition) throws InterruptedException {
        IdentityHashMap<IndexedBlocks, BitSet> left = new IdentityHashMap<>();
        indexed().forEach(each -> left.put(each, rowGroups(each)));
        left.values().removeIf(rowGroups -> rowGroups.cardinality() > MAX_STRIPED_ROW_GROUPS);
        List<IndexedBlocks> files = List.copyOf(left.keySet());
        List<Optional<Map<Integer, Stripes>>> found =
                read(
                        files,
                        (each, file) -> new IndexSearch(file).stripes(left.get(each), condition));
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
                Choice choice = choices.get(block.meta());
                choice.stripes = new HashMap<>(choice.stripes);
                choice.stripes.put(rowGroup - member.firstRowGroup(), stripes);
            }
        }
    }

    /**
     * Takes away row groups.
     *
     * @param answeredBy the part of the index that answers for them; null if they have no answer
     */
    void narrow(String answeredBy, Narrowing narrowing) throws InterruptedException {
        narrow(indexed(), answeredBy, narrowing);
    }

    /** Takes away row groups of some files. Own indexes stand in for a day file that fails. */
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
                                () -> scanned(block.meta(), UNUSABLE));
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
        Choice choice = choices.get(block.meta());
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
        Choice choice = choices.get(meta);
        choice.answeredBy = part;
        choice.rowGroups = new BitSet();
    }

    /** The blocks for which an index has answered, in whole or in part. */
    public List<BlockMeta> answered() {
        return choices.keySet().stream()
                .filter(meta -> choices.get(meta).answeredBy != null)
                .toList();
    }

    /** Notes why a block is scanned, for {@code explain}. */
    void scanned(BlockMeta meta, String reason) {
        choices.get(meta).scanReason = reason;
    }

    /** Whether a block needs a job. So does any that this selection was not made for. */
    public boolean isScanned(BlockMeta meta) {
        Choice choice = choices.get(meta);
        return choice == null || choice.isScanned();
    }

    /** Whether an index has answered for some row groups. */
    public boolean hasAnswers() {
        return choices.values().stream().anyMatch(choice -> choice.answeredBy != null);
    }

    /** Jobs for those row groups and stripes of a job that are left. */
    public List<PlannedJob> cut(PlannedJob planned) {
        return switch (planned.job().scope()) {
            case Scope.StoredBlock stored when isIndexed(stored.meta()) -> cut(planned, stored);
            case Scope.Places places when places.blocks().stream().anyMatch(this::hasStripes) ->
                    planned.byBlock().stream().flatMap(one -> cut(one).stream()).toList();
            default -> List.of(planned);
        };
    }

    /** Whether a block has a usable index. */
    public boolean isIndexed(BlockMeta meta) {
        return choices.containsKey(meta) && choices.get(meta).rowGroups != null;
    }

    /** Whether no index of a block has been tried. */
    boolean isUncatalogued(BlockMeta meta) {
        return choices.get(meta).scanReason.equals(NO_INDEX);
    }

    private boolean hasStripes(BlockMeta meta) {
        return isIndexed(meta) && !choices.get(meta).stripes.isEmpty();
    }

    private List<PlannedJob> cut(PlannedJob planned, Scope.StoredBlock all) {
        Choice choice = choices.get(all.meta());
        List<PlannedJob> jobs = new ArrayList<>();
        int first = choice.rowGroups.nextSetBit(all.fromRowGroup());
        while (first >= 0 && first < all.toRowGroup()) {
            Stripes stripes = choice.stripesOf(first);
            int end = first + 1;
            while (end < all.toRowGroup()
                    && choice.rowGroups.get(end)
                    && choice.stripesOf(end).equals(stripes)) {
                end++;
            }
            Scope scope = new Scope.StoredBlock(all.meta(), first, end, stripes);
            Job job = new Job(planned.job().tenant(), planned.job().task(), scope);
            jobs.add(
                    new PlannedJob(
                            job, planned.source(), planned.startNanos(), planned.endNanos()));
            first = choice.rowGroups.nextSetBit(end);
        }
        return jobs;
    }

    /**
     * A job with the true end of its data in the window. A block of imported traces ends when they
     * arrived, and would otherwise be searched before all that is newer than they are.
     */
    public PlannedJob withTrueEnd(PlannedJob planned) {
        List<BlockMeta> blocks =
                switch (planned.job().scope()) {
                    case Scope.StoredBlock stored -> List.of(stored.meta());
                    case Scope.Places places when places.recent().isEmpty() -> places.blocks();
                    default -> List.of();
                };
        long end = blocks.stream().mapToLong(this::endNanos).max().orElse(planned.endNanos());
        return new PlannedJob(planned.job(), planned.source(), planned.startNanos(), end);
    }

    private long endNanos(BlockMeta meta) {
        Choice choice = choices.get(meta);
        return Math.min(meta.startsByNanos(), choice == null ? Long.MAX_VALUE : choice.endNanos);
    }

    /** What the indexes have done so far. */
    public IndexUse use() {
        Map<String, Integer> answered = new TreeMap<>();
        Map<String, Integer> scanned = new TreeMap<>();
        int excluded = 0;
        int excludedRowGroups = 0;
        for (Choice choice : choices.values()) {
            if (choice.isScanned()) {
                scanned.merge(choice.scanReason, 1, Integer::sum);
                if (choice.rowGroups != null) {
                    excludedRowGroups += choice.rowGroupCount - choice.rowGroups.cardinality();
                }
            } else if (choice.answeredBy != null) {
                answered.merge(choice.answeredBy, 1, Integer::sum);
            } else {
                excluded++;
            }
        }
        return new IndexUse(dayFiles, blockIndexes, answered, excluded, excludedRowGroups, scanned);
    }
}
