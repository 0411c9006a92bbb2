package io.tempo.querier.frontend.index;

import io.tempo.core.block.BlockMeta;
import io.tempo.core.index.IndexEntry;
import io.tempo.core.index.IndexStore;
import io.tempo.core.index.file.IndexFile;
import io.tempo.core.index.search.Condition;
import io.tempo.core.index.search.IndexSearch;
import io.tempo.core.index.search.IndexSearch.Window;
import io.tempo.core.index.search.Omissions;
import io.tempo.core.index.search.Stripes;
import io.tempo.core.memory.QueryAccount;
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
import java.util.TreeMap;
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

    private final IndexReads reads;
    private final IndexStore indexes;
    private final Window window;
    private final IdentityHashMap<BlockMeta, Choice> choices = new IdentityHashMap<>();
    private final List<IndexedBlocks> indexed = new ArrayList<>();
    private int dayFiles;

    /** What is to be done with a block. */
    private static final class Choice {
        String scanReason;

        /** The part of the index that answered for some or all of it; null if none did. */
        String answeredBy;

        /** Null for all, where there is no index. */
        BitSet rowGroups;

        /** By row group, of those that need not be read whole. */
        final Map<Integer, Stripes> stripes = new HashMap<>();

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
    void add(IndexFile file, boolean isDayFile, List<BlockMeta> expected) {
        add(
                new IndexedBlocks(
                        () -> file,
                        file.members(),
                        expected.stream()
                                .map(meta -> new Block(meta, file.memberOf(meta)))
                                .filter(block -> block.member() >= 0)
                                .toList()));
        dayFiles += isDayFile ? 1 : 0;
    }

    /** Adds a block's own index without opening it. It takes memory only while it is asked. */
    void add(IndexEntry entry, BlockMeta meta) {
        int rowGroups = Math.clamp(meta.totalRecords(), 1, IndexFile.MAX_ROW_GROUPS);
        List<IndexFile.Member> expected =
                List.of(
                        new IndexFile.Member(
                                meta.blockId(), meta.size(), meta.totalObjects(), 0, rowGroups));
        IndexedBlocks.Source source =
                () -> {
                    IndexFile file = indexes.open(entry);
                    if (!file.members().equals(expected)) {
                        throw new IOException(entry.key() + " was made from other data");
                    }
                    return file;
                };
        add(new IndexedBlocks(source, expected, List.of(new Block(meta, 0))));
    }

    private void add(IndexedBlocks file) {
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
        return read(files, IndexedBlocks::source, read);
    }

    /**
     * Runs reads of index files in parallel, one for each item; several items may name one file.
     */
    <T, R> List<Optional<R>> read(
            List<T> items, Function<T, IndexedBlocks.Source> sourceOf, FileRead<T, R> read)
            throws InterruptedException {
        return reads.each(
                items,
                each -> {
                    IndexFile file = sourceOf.apply(each).open();
                    try {
                        return read.apply(each, file);
                    } catch (IOException e) {
                        throw indexes.failed(file, e);
                    }
                });
    }

    /** Takes away the row groups that have nothing in the window, or where a condition fails. */
    public void exclude(Condition condition) throws InterruptedException {
        narrow(null, (search, rowGroups) -> search.matching(rowGroups, window, condition));
        List<IndexedBlocks> files = condition.equals(Condition.ALWAYS) ? List.of() : indexed();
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
            IndexFile.Member member = file.member(block);
            if (!rowGroups.get(member.firstRowGroup(), member.endRowGroup()).isEmpty()) {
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
                choices.get(block.meta()).stripes.put(rowGroup - member.firstRowGroup(), stripes);
            }
        }
    }

    /**
     * Takes away row groups.
     *
     * @param answeredBy the part of the index that answers for them; null if they have no answer
     */
    void narrow(String answeredBy, Narrowing narrowing) throws InterruptedException {
        List<IndexedBlocks> files = indexed();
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
        return new IndexUse(
                dayFiles,
                indexed.size() - dayFiles,
                answered,
                excluded,
                excludedRowGroups,
                scanned);
    }
}
