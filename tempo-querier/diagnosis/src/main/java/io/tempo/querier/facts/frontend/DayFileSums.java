package io.tempo.querier.facts.frontend;

import com.google.common.collect.Sets;

import io.tempo.core.block.BlockMeta;
import io.tempo.core.index.IndexEntry;
import io.tempo.core.index.IndexStore;
import io.tempo.core.index.file.Cacheable;
import io.tempo.core.model.TenantId;
import io.tempo.querier.facts.job.SumTask;
import io.tempo.querier.facts.job.SumsQuery;
import io.tempo.querier.frontend.index.BlockSelector;
import io.tempo.querier.frontend.index.IndexFileBatches;
import io.tempo.querier.frontend.index.IndexJobs;
import io.tempo.querier.job.JobScope;
import io.tempo.querier.job.PlannedJob;
import io.tempo.querier.job.QuerierAffinity;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import java.util.function.BiConsumer;
import java.util.stream.Collectors;

/**
 * Runs the index jobs that add up precomputed counts for the diagnosis. These counts are in day
 * files, the merged indexes of a day's blocks, and each is a sum over several blocks. A sum is used
 * only if all its blocks are among the query's blocks, so data that retention or a redaction has
 * removed never counts. Only the thread that runs the query may use this class.
 */
final class DayFileSums {

    private final IndexStore indexes;
    private final IndexJobs jobs;
    private final TenantId tenant;
    private final Map<UUID, BlockMeta> live = new HashMap<>();

    /** Day files that share blocks, as happens while some replace others; the largest first. */
    private record Overlapping(List<IndexEntry> files, Set<UUID> blocks) {}

    /** Creates a reader for a query that sees the given blocks of a tenant. */
    DayFileSums(IndexStore indexes, IndexJobs jobs, TenantId tenant, List<BlockMeta> blocks) {
        this.indexes = indexes;
        this.jobs = jobs;
        this.tenant = tenant;
        blocks.forEach(block -> live.put(block.blockId(), block));
    }

    /**
     * Reads the sums that have any of the wanted blocks. No block is in two of them. A file that is
     * missing or damaged is skipped, so the caller must ask the blocks that were in no sum.
     *
     * @param terms receives each term with the blocks of its job, in the order that numbers them
     * @return the blocks that were summed, by identity. These can include some that were not wanted
     */
    <T extends Cacheable> Set<BlockMeta> read(
            SumsQuery<T> query, List<BlockMeta> wanted, BiConsumer<T, List<BlockMeta>> terms)
            throws InterruptedException {
        Set<BlockMeta> summed = Sets.newIdentityHashSet();
        jobs.run(
                plan(query, wanted.stream().map(BlockMeta::blockId).collect(Collectors.toSet())),
                (job, result) -> {
                    List<BlockMeta> blocks = ((JobScope.Places) job.job().scope()).blocks();
                    SumTask.Result answer = (SumTask.Result) result.answer();
                    answer.terms()
                            .forEach(term -> terms.accept(query.section().cast(term), blocks));
                    answer.blocks().stream().forEach(number -> summed.add(blocks.get(number)));
                });
        return summed;
    }

    private List<PlannedJob> plan(SumsQuery<?> query, Set<UUID> wanted) {
        IndexFileBatches batches = new IndexFileBatches(jobs.preferredQueriers());
        for (Overlapping some : dayFilesOf(wanted)) {
            List<BlockMeta> blocks =
                    some.blocks.stream().map(live::get).filter(Objects::nonNull).toList();
            batches.add(QuerierAffinity.of(some.files.getFirst()), some.files, blocks);
        }
        List<PlannedJob> planned = new ArrayList<>();
        for (IndexFileBatches.Batch batch : batches.all()) {
            List<BlockMeta> blocks = batch.blocks;
            blocks.sort(Comparator.comparing(block -> !wanted.contains(block.blockId())));
            int count = (int) blocks.stream().filter(b -> wanted.contains(b.blockId())).count();
            planned.add(
                    BlockSelector.job(
                            tenant,
                            new SumTask(query, batch.files, count),
                            new JobScope.Places(List.of(), blocks)));
        }
        return planned;
    }

    /**
     * Returns all day files of some blocks, not only the largest: a file's sums are useless once
     * one of its blocks has expired.
     */
    private List<Overlapping> dayFilesOf(Set<UUID> wanted) {
        List<IndexEntry> files =
                indexes.catalog(tenant).dayFiles().stream()
                        .filter(file -> file.blocks().stream().anyMatch(wanted::contains))
                        .sorted(Comparator.comparingInt(file -> -file.blocks().size()))
                        .toList();
        List<Overlapping> all = new ArrayList<>();
        Map<UUID, Overlapping> byBlock = new HashMap<>();
        for (IndexEntry file : files) {
            Set<Overlapping> met = Sets.newIdentityHashSet();
            file.blocks().stream().map(byBlock::get).filter(Objects::nonNull).forEach(met::add);
            Overlapping joined = new Overlapping(new ArrayList<>(), new HashSet<>(file.blocks()));
            if (!met.isEmpty()) {
                for (Overlapping earlier : all.stream().filter(met::contains).toList()) {
                    joined.files.addAll(earlier.files);
                    joined.blocks.addAll(earlier.blocks);
                }
                all.removeIf(met::contains);
            }
            joined.files.add(file);
            joined.blocks.forEach(block -> byBlock.put(block, joined));
            all.add(joined);
        }
        return all;
    }
}
