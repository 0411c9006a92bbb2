package io.tempo.querier.frontend.index;

import com.google.common.collect.Lists;
import com.google.common.collect.Multimaps;
import com.google.common.collect.Sets;

import io.tempo.core.block.BlockMeta;
import io.tempo.core.index.IndexCatalog;
import io.tempo.core.index.IndexEntry;
import io.tempo.core.index.IndexStore;
import io.tempo.core.index.rollup.RollupQuery;
import io.tempo.core.index.search.IndexPredicate;
import io.tempo.core.index.search.IndexPredicates;
import io.tempo.core.index.search.IndexSearch.Overlap;
import io.tempo.core.index.search.IndexSearch.Window;
import io.tempo.core.model.TenantId;
import io.tempo.core.model.TraceId;
import io.tempo.core.recent.BlockPart;
import io.tempo.core.recent.RecentPart;
import io.tempo.querier.job.Answer;
import io.tempo.querier.job.BlockScanDecision;
import io.tempo.querier.job.IndexQuery;
import io.tempo.querier.job.IndexTask;
import io.tempo.querier.job.Job;
import io.tempo.querier.job.JobScope;
import io.tempo.querier.job.PlannedJob;
import io.tempo.querier.job.QuerierAffinity;
import io.tempo.querier.job.SearchTask;
import io.tempo.querier.job.SeriesTask;
import io.tempo.querier.job.TagNamesTask;
import io.tempo.querier.job.Task;
import io.tempo.querier.plan.ReadPlanner;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * Runs rounds of index jobs to find the blocks that a query need not scan. Each round covers only
 * the blocks that earlier rounds have not ruled out. Only the thread that runs the query may use
 * this class.
 */
public final class BlockSelector {

    /** Each has a cache of its own, which is outside the memory pool. */
    private static final int LOCAL_INDEXES_AT_A_TIME = 32;

    /** Up to this many blocks are better scanned than waited for while the catalog's read hangs. */
    private static final int BLOCKS_WITHOUT_CATALOG = 100;

    private static final String SOURCE = "indexes";

    private final IndexStore indexes;
    private final IndexJobs jobs;

    /** Creates a selector that reads only the catalogs of {@code indexes} itself. */
    public BlockSelector(IndexStore indexes, IndexJobs jobs) {
        this.indexes = indexes;
        this.jobs = jobs;
    }

    /** The given blocks that are in the window of a task, without what indexes exclude. */
    public BlockSelection select(List<BlockMeta> stored, Task.OfTables<?> task)
            throws InterruptedException {
        BlockSelection selection = all(stored, task);
        boolean isSearch = task instanceof SearchTask;
        boolean findsDurations = task instanceof SearchTask search && search.needsDurations();
        narrow(
                selection,
                new IndexQuery.Match(task.window(), task.condition(), isSearch, findsDurations));
        return selection;
    }

    /** The given blocks that are in the window of a task; no index has been read yet. */
    public BlockSelection all(List<BlockMeta> stored, Task.OfTables<?> task) {
        List<BlockMeta> blocks =
                stored.stream()
                        .filter(meta -> meta.overlaps(task.startNanos(), task.endNanos()))
                        .toList();
        jobs.holdSelection((long) BlockScanDecision.BYTES * blocks.size());
        return new BlockSelection(blocks, List.of(), task.usesIndex());
    }

    /** The local blocks of some recent data that are in the window of a task. */
    public BlockSelection allLocal(List<RecentPart> recent, Task.OfTables<?> task) {
        List<BlockPart> blocks =
                recent.stream()
                        .filter(BlockPart.class::isInstance)
                        .map(BlockPart.class::cast)
                        .filter(block -> block.meta().overlaps(task.startNanos(), task.endNanos()))
                        .toList();
        return new BlockSelection(
                Lists.transform(blocks, BlockPart::meta), blocks, task.usesIndex());
    }

    /** Tells those of some blocks that may meet a condition, at any time. */
    public Predicate<BlockMeta> mayMeet(List<BlockMeta> blocks, IndexPredicate predicate)
            throws InterruptedException {
        return mayMatch(blocks, new IndexQuery.Match(Window.NONE, predicate));
    }

    /** Tells those of some blocks that may have traces between two times, in unix nanoseconds. */
    public Predicate<BlockMeta> mayOverlap(List<BlockMeta> blocks, long startNanos, long endNanos)
            throws InterruptedException {
        Window window = new Window(startNanos, endNanos, Overlap.TRACES);
        return mayMatch(blocks, new IndexQuery.Match(window, IndexPredicate.ALWAYS));
    }

    /** The given blocks that may have spans of any of the traces. */
    public List<BlockMeta> withTraces(List<BlockMeta> blocks, List<TraceId> ids)
            throws InterruptedException {
        IndexPredicate any =
                IndexPredicates.anyOf(
                        ids.stream().<IndexPredicate>map(IndexPredicate.HasTrace::new).toList());
        return blocks.stream().filter(mayMeet(blocks, any)).toList();
    }

    private Predicate<BlockMeta> mayMatch(List<BlockMeta> blocks, IndexQuery.Match query)
            throws InterruptedException {
        jobs.holdSelection((long) BlockScanDecision.BYTES * blocks.size());
        BlockSelection selection = new BlockSelection(blocks, List.of(), true);
        narrow(selection, query);
        return selection::isScanned;
    }

    /** Takes the row groups out of a selection that cannot match. */
    public void narrow(BlockSelection selection, IndexQuery.Match query)
            throws InterruptedException {
        run(selection, selection.toAsk(), query, _ -> {});
    }

    /**
     * Passes on the series that rollups have, and takes those blocks out of the selection.
     *
     * @param scanned the blocks whose rollups must not be used
     */
    public void addRollups(
            BlockSelection selection,
            SeriesTask task,
            Predicate<BlockMeta> scanned,
            Consumer<Answer> series)
            throws InterruptedException {
        Optional<RollupQuery> query = RollupQuery.of(task.plan());
        if (query.isEmpty()) {
            return;
        }
        List<BlockMeta> asked = selection.toAsk().stream().filter(scanned.negate()).toList();
        run(selection, asked, new IndexQuery.Rollups(task, false), series);
        if (query.get().withAnyExemplars().isPresent()) {
            List<BlockMeta> left = new ArrayList<>(selection.toAsk());
            left.removeIf(scanned);
            left.removeIf(spread(left, ReadPlanner.EXEMPLAR_BLOCKS)::contains);
            run(selection, left, new IndexQuery.Rollups(task, true), series);
        }
    }

    /**
     * Passes on the tags that summaries list, and takes out of the selections the row groups that
     * cannot add any.
     *
     * @param known gives all tags that were passed on so far
     */
    public void addTags(
            List<BlockSelection> selections,
            Task.OfTables<?> task,
            Consumer<Answer> tags,
            Supplier<Answer> known)
            throws InterruptedException {
        for (BlockSelection selection : selections) {
            addListedTags(selection, task, tags);
        }
        IndexQuery others = new IndexQuery.OtherTags(task, known.get());
        for (BlockSelection selection : selections) {
            run(selection, selection.toAsk(), others, _ -> {});
        }
    }

    private void addListedTags(
            BlockSelection selection, Task.OfTables<?> task, Consumer<Answer> tags)
            throws InterruptedException {
        IndexQuery collect = new IndexQuery.Tags(task);
        run(selection, selection.toAsk(), collect, tags);
        List<BlockMeta> lacking = selection.toAsk(choice -> choice.hasLostTags);
        Set<BlockMeta> asked =
                spread(
                        lacking,
                        task instanceof TagNamesTask
                                ? Integer.MAX_VALUE
                                : ReadPlanner.TAG_VALUE_INDEXES);
        asked.forEach(block -> selection.choice(block).usedOwnIndex = true);
        run(selection, lacking.stream().filter(asked::contains).toList(), collect, tags);
    }

    /** Up to this many blocks, spread evenly over time. */
    private static Set<BlockMeta> spread(List<BlockMeta> blocks, int most) {
        List<BlockMeta> byTime = new ArrayList<>(blocks);
        byTime.sort(
                Comparator.comparingLong(BlockMeta::endNanos).thenComparing(BlockMeta::blockId));
        Set<BlockMeta> chosen = Sets.newIdentityHashSet();
        long count = Math.min(most, byTime.size());
        for (long i = 0; i < count; i++) {
            chosen.add(byTime.get((int) ((2 * i + 1) * byTime.size() / (2 * count))));
        }
        return chosen;
    }

    private void run(
            BlockSelection selection,
            List<BlockMeta> blocks,
            IndexQuery query,
            Consumer<Answer> found)
            throws InterruptedException {
        List<PlannedJob> planned = new ArrayList<>();
        Map<String, List<BlockMeta>> byTenant =
                Multimaps.asMap(Multimaps.index(blocks, BlockMeta::tenantId));
        byTenant.forEach(
                (tenant, own) -> plan(new TenantId(tenant), own, selection, query, planned));
        int[] dayFiles = {0};
        jobs.run(
                planned,
                (job, result) -> {
                    Answer.Selection answer = (Answer.Selection) result.answer();
                    answer.found().ifPresent(found);
                    selection.narrow((JobScope.Places) job.job().scope(), answer.choices());
                    dayFiles[0] += answer.dayFiles();
                });
        selection.endRound(dayFiles[0]);
    }

    private void plan(
            TenantId tenant,
            List<BlockMeta> blocks,
            BlockSelection selection,
            IndexQuery query,
            List<PlannedJob> planned) {
        List<RecentPart> local = selection.localParts(blocks);
        for (List<RecentPart> some : Lists.partition(local, LOCAL_INDEXES_AT_A_TIME)) {
            IndexTask<?> task = new IndexTask.Select(query, List.of());
            planned.add(job(tenant, task, new JobScope.Places(some, List.of())));
        }
        if (local.isEmpty()) {
            for (IndexFileBatches.Batch batch : batches(tenant, blocks, selection)) {
                IndexTask<?> task = new IndexTask.Select(query, batch.files);
                planned.add(job(tenant, task, new JobScope.Places(List.of(), batch.blocks)));
            }
        }
    }

    public static PlannedJob job(TenantId tenant, IndexTask<?> task, JobScope.Places blocks) {
        return PlannedJob.ofAnyTime(new Job.Index(tenant, task, blocks), SOURCE);
    }

    private IndexCatalog catalog(TenantId tenant, List<BlockMeta> blocks) {
        // The catalog grows with the history, and recent blocks have come with their index.
        if (blocks.stream().allMatch(IndexStore::isRecent)) {
            return IndexCatalog.EMPTY;
        }
        return blocks.size() <= BLOCKS_WITHOUT_CATALOG
                ? indexes.catalogIfPrompt(tenant)
                : indexes.catalog(tenant);
    }

    private List<IndexFileBatches.Batch> batches(
            TenantId tenant, List<BlockMeta> blocks, BlockSelection selection) {
        IndexCatalog catalog = catalog(tenant, blocks);
        IndexFileBatches batches = new IndexFileBatches(jobs.preferredQueriers());
        // By identity, since the hash of an entry takes all its blocks.
        IdentityHashMap<IndexEntry, List<BlockMeta>> byDayFile = new IdentityHashMap<>();
        for (BlockMeta block : blocks) {
            Optional<IndexEntry> file =
                    Optional.of(block.blockId())
                            .filter(_ -> selection.choice(block).usedOwnIndex)
                            .flatMap(catalog::blockIndex)
                            .or(() -> catalog.fileOf(block.blockId()));
            if (file.isPresent() && file.get().isDayFile()) {
                byDayFile.computeIfAbsent(file.get(), _ -> new ArrayList<>()).add(block);
            } else if (file.isPresent() || IndexStore.isIndexedEarly(block)) {
                batches.add(QuerierAffinity.of(block), file.stream().toList(), List.of(block));
            }
        }
        for (IndexEntry file : catalog.dayFiles()) {
            if (byDayFile.containsKey(file)) {
                batches.add(QuerierAffinity.of(file), List.of(file), byDayFile.get(file));
            }
        }
        return batches.all();
    }
}
