package io.tempo.querier.frontend.index;

import io.tempo.core.block.BlockMeta;
import io.tempo.core.index.search.Stripes;
import io.tempo.core.recent.BlockPart;
import io.tempo.core.recent.RecentPart;
import io.tempo.querier.job.BlockScanDecision;
import io.tempo.querier.job.Job;
import io.tempo.querier.job.JobScope;
import io.tempo.querier.job.PlannedJob;
import io.tempo.querier.job.Task;

import java.util.ArrayList;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Predicate;

/**
 * Tracks which row groups of a query's blocks still have to be scanned. Initially, every row group
 * has to be scanned. A row group is removed when an index job shows that it cannot match, or
 * computes its result from the index. Only the thread that runs the query may use this class.
 */
public final class BlockSelection {

    private final List<BlockMeta> blocks;
    private final IdentityHashMap<BlockMeta, BlockScanDecision> choices;
    private final IdentityHashMap<BlockMeta, BlockPart> local = new IdentityHashMap<>();
    private final boolean usesIndex;
    private boolean hasResults;
    private int dayFiles;

    /** Selects all of some blocks; {@code parts} has them too if they are local. */
    BlockSelection(List<BlockMeta> blocks, List<BlockPart> parts, boolean usesIndex) {
        this.blocks = blocks;
        this.usesIndex = usesIndex;
        this.choices = new IdentityHashMap<>(blocks.size());
        String reason = usesIndex ? BlockScanDecision.NO_INDEX : "index=false";
        blocks.forEach(meta -> choices.put(meta, new BlockScanDecision(reason)));
        parts.forEach(part -> local.put(part.meta(), part));
    }

    /** The blocks for the next round of jobs. One that had no usable index is not tried again. */
    List<BlockMeta> toAsk() {
        return toAsk(_ -> true);
    }

    List<BlockMeta> toAsk(Predicate<BlockScanDecision> wanted) {
        Predicate<BlockScanDecision> isOpen =
                choice -> usesIndex && choice.isScanned() && (choice.isIndexed() || !hasResults);
        return blocks.stream().filter(meta -> isOpen.and(wanted).test(choices.get(meta))).toList();
    }

    BlockScanDecision choice(BlockMeta meta) {
        return choices.get(meta);
    }

    /** The parts of some blocks; none if the blocks are stored ones. */
    List<RecentPart> localParts(List<BlockMeta> some) {
        return local.isEmpty() ? List.of() : some.stream().<RecentPart>map(local::get).toList();
    }

    /** Adds the result of a job. */
    void narrow(JobScope.Places asked, List<BlockScanDecision> results) {
        for (int i = 0; i < results.size(); i++) {
            BlockMeta meta =
                    local.isEmpty()
                            ? asked.blocks().get(i)
                            : ((BlockPart) asked.recent().get(i)).meta();
            choices.get(meta).narrow(results.get(i));
        }
    }

    /** Ends a round of jobs, which has read this many day files. */
    void endRound(int dayFilesRead) {
        hasResults = true;
        dayFiles = Math.max(dayFiles, dayFilesRead);
    }

    /** The blocks for which an index has answered, in whole or in part. */
    public List<BlockMeta> answered() {
        return choices.keySet().stream()
                .filter(meta -> !choices.get(meta).answeredBy.isEmpty())
                .toList();
    }

    /** Whether a block needs a job. So does any that this selection was not made for. */
    public boolean isScanned(BlockMeta meta) {
        BlockScanDecision choice = choices.get(meta);
        return choice == null || choice.isScanned();
    }

    /** Whether an index has answered for some row groups. */
    public boolean hasAnswers() {
        return choices.values().stream().anyMatch(choice -> !choice.answeredBy.isEmpty());
    }

    /** Jobs for those row groups and stripes of a job that are left. */
    public List<PlannedJob> cut(PlannedJob planned) {
        return switch (planned.job()) {
            case Job.Scan(_, Task.OfTables<?> task, JobScope.StoredBlock stored, _)
                    when isIndexed(stored.meta()) ->
                    cut(planned, task, stored);
            case Job.Scan(_, _, JobScope.Places places, _)
                    when places.blocks().stream().anyMatch(this::hasStripes) ->
                    planned.byBlock().stream().flatMap(one -> cut(one).stream()).toList();
            default -> List.of(planned);
        };
    }

    /** Whether a block has a usable index. */
    public boolean isIndexed(BlockMeta meta) {
        return choices.containsKey(meta) && choices.get(meta).isIndexed();
    }

    /**
     * The duration of the longest trace of a job in nanoseconds, as far as the indexes were asked
     * for it; {@link Long#MAX_VALUE} if it is not known.
     */
    public long longestNanos(PlannedJob planned) {
        long longest = 0;
        for (PlannedJob one : planned.byBlock()) {
            if (!(one.job().scope() instanceof JobScope.StoredBlock block)
                    || !isIndexed(block.meta())) {
                return Long.MAX_VALUE;
            }
            Map<Integer, Long> known = choices.get(block.meta()).longestNanos;
            for (int rowGroup = block.fromRowGroup(); rowGroup < block.toRowGroup(); rowGroup++) {
                longest = Math.max(longest, known.getOrDefault(rowGroup, Long.MAX_VALUE));
            }
        }
        return longest;
    }

    private boolean hasStripes(BlockMeta meta) {
        return isIndexed(meta) && !choices.get(meta).stripes.isEmpty();
    }

    private List<PlannedJob> cut(
            PlannedJob planned, Task.OfTables<?> task, JobScope.StoredBlock all) {
        BlockScanDecision choice = choices.get(all.meta());
        List<PlannedJob> jobs = new ArrayList<>();
        int first = choice.rowGroups.nextSetBit(all.fromRowGroup());
        while (first >= 0 && first < all.toRowGroup()) {
            Stripes stripes = choice.stripes.getOrDefault(first, Stripes.ALL);
            int end = first + 1;
            while (end < all.toRowGroup()
                    && choice.rowGroups.get(end)
                    && choice.stripes.getOrDefault(end, Stripes.ALL).equals(stripes)) {
                end++;
            }
            JobScope scope = new JobScope.StoredBlock(all.meta(), first, end, stripes);
            jobs.add(planned.with(new Job.Scan(planned.job().tenant(), task, scope)));
            first = choice.rowGroups.nextSetBit(end);
        }
        return jobs;
    }

    /**
     * Returns a job with the actual end of its data in the window. A block of imported traces ends
     * when they arrived, and would otherwise be searched before newer data.
     */
    public PlannedJob withTrueEnd(PlannedJob planned) {
        List<BlockMeta> blocks =
                switch (planned.job().scope()) {
                    case JobScope.StoredBlock stored -> List.of(stored.meta());
                    case JobScope.Places places when places.recent().isEmpty() -> places.blocks();
                    default -> List.of();
                };
        long end = blocks.stream().mapToLong(this::endNanos).max().orElse(planned.endNanos());
        return new PlannedJob(planned.job(), planned.source(), planned.startNanos(), end);
    }

    private long endNanos(BlockMeta meta) {
        BlockScanDecision choice = choices.get(meta);
        return Math.min(meta.startsByNanos(), choice == null ? Long.MAX_VALUE : choice.endNanos);
    }

    /** Returns how the indexes have helped so far. */
    public IndexUsageStats use() {
        Map<String, Integer> answered = new TreeMap<>();
        Map<String, Integer> scanned = new TreeMap<>();
        int blockIndexes = 0;
        int excluded = 0;
        int excludedRowGroups = 0;
        for (BlockScanDecision choice : choices.values()) {
            blockIndexes += choice.usedOwnIndex ? 1 : 0;
            if (choice.isScanned()) {
                scanned.merge(choice.scanReason, 1, Integer::sum);
                if (choice.isIndexed()) {
                    excludedRowGroups += choice.rowGroupCount - choice.rowGroups.cardinality();
                }
            } else if (!choice.answeredBy.isEmpty()) {
                answered.merge(choice.answeredBy, 1, Integer::sum);
            } else {
                excluded++;
            }
        }
        return new IndexUsageStats(
                dayFiles, blockIndexes, answered, excluded, excludedRowGroups, scanned);
    }
}
