package io.tempo.querier.index;

import com.google.common.collect.Lists;

import io.tempo.core.block.BlockMeta;
import io.tempo.core.index.IndexStore;
import io.tempo.core.index.rollup.RollupQuery;
import io.tempo.core.index.search.IndexPredicate;
import io.tempo.core.index.search.IndexSearch.Window;
import io.tempo.core.memory.MemoryCategory;
import io.tempo.core.memory.MemoryReservation;
import io.tempo.core.memory.QueryAccount;
import io.tempo.core.recent.BlockPart;
import io.tempo.core.traceql.metrics.PartialSeries;
import io.tempo.querier.job.Answer;
import io.tempo.querier.job.IndexQuery;
import io.tempo.querier.job.IndexTask;
import io.tempo.querier.job.Job;
import io.tempo.querier.job.JobResult;
import io.tempo.querier.job.JobScope;
import io.tempo.querier.job.JobWorkStats;

import java.util.List;
import java.util.Optional;
import java.util.concurrent.CancellationException;

/** Runs one job with an {@link IndexTask}. Not thread-safe. */
public final class IndexJobRun {

    private final IndexStore indexes;
    private final IndexReads reads;
    private final JobScope.Places scope;

    /** Holds what the job has found until it ends. The caller then reserves the result. */
    private final MemoryReservation found;

    private IndexJobRun(
            IndexStore indexes, IndexReads reads, JobScope.Places scope, MemoryReservation found) {
        this.indexes = indexes;
        this.reads = reads;
        this.scope = scope;
        this.found = found;
    }

    /**
     * Runs a job on the calling thread, which must hold no memory of another job. Its scope has
     * either stored blocks or local ones.
     *
     * @param maxHeadBytes the heap for index files that stay open during the job
     * @param check throws if the query is over
     * @throws CancellationException if the thread is interrupted; it then stays so
     * @throws io.tempo.core.traceql.metrics.SeriesLimitException as a scan does
     */
    public static JobResult run(
            Job.Index job,
            IndexStore indexes,
            QueryAccount account,
            long maxHeadBytes,
            Runnable check) {
        JobScope.Places scope = job.scope();
        try (IndexReads reads = new IndexReads(account, maxHeadBytes, check);
                MemoryReservation found = account.reserve(MemoryCategory.RESULT)) {
            IndexJobRun run = new IndexJobRun(indexes, reads, scope, found);
            Answer answer =
                    switch (job.task()) {
                        case IndexTask.Select select -> run.select(select);
                        case IndexTask.OfPlugin<?> task ->
                                IndexPlugin.INSTANCE
                                        .get()
                                        .read(task, scope.blocks(), indexes, reads, found::force);
                    };
            return new JobResult(answer, JobWorkStats.NONE);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new CancellationException("the job was interrupted");
        }
    }

    private Answer.Selection select(IndexTask.Select task) throws InterruptedException {
        List<BlockPart> local = Lists.transform(scope.recent(), BlockPart.class::cast);
        List<BlockMeta> blocks =
                local.isEmpty() ? scope.blocks() : Lists.transform(local, BlockPart::meta);
        IndexFileSelection selection =
                new IndexFileSelection(reads, indexes, blocks, window(task.query()));
        IndexFileOpener opener = new IndexFileOpener(indexes, reads, selection);
        if (local.isEmpty()) {
            opener.openStored(blocks, task.files());
        } else {
            opener.openLocal(local);
        }
        return selection.toAnswer(blocks, ask(task.query(), selection));
    }

    private static Window window(IndexQuery query) {
        return switch (query) {
            case IndexQuery.Match match -> match.window();
            case IndexQuery.Rollups rollups -> rollups.task().window();
            case IndexQuery.Tags tags -> tags.task().window();
            case IndexQuery.OtherTags others -> others.task().window();
        };
    }

    private Optional<Answer> ask(IndexQuery query, IndexFileSelection selection)
            throws InterruptedException {
        return switch (query) {
            case IndexQuery.Match match -> {
                match(match, selection);
                yield Optional.empty();
            }
            case IndexQuery.Rollups rollups -> Optional.of(rollups(rollups, selection));
            case IndexQuery.Tags tags ->
                    Optional.of(IndexedTags.collect(selection, tags.task(), found::force));
            case IndexQuery.OtherTags others -> {
                IndexedTags.excludeKnown(selection, others.task(), others.known(), found::force);
                yield Optional.empty();
            }
        };
    }

    private static void match(IndexQuery.Match query, IndexFileSelection selection)
            throws InterruptedException {
        selection.exclude(query.predicate());
        if (query.findsStripes() && !query.predicate().equals(IndexPredicate.ALWAYS)) {
            selection.findStripes(query.predicate());
        }
        if (query.findsDurations()) {
            selection.findDurations();
        }
    }

    private Answer rollups(IndexQuery.Rollups query, IndexFileSelection selection)
            throws InterruptedException {
        PartialSeries series = query.task().plan().empty(found::force);
        Optional<RollupQuery> rollups = RollupQuery.of(query.task().plan());
        if (query.acceptsAnyExemplars()) {
            rollups = rollups.flatMap(RollupQuery::withAnyExemplars);
        }
        // Empty if the query-frontend is of a later release, whose rollups answer more.
        if (rollups.isPresent()) {
            RollupAnswers.add(rollups.get(), selection, selection.indexed(), series);
        }
        return new Answer.Series(series);
    }
}
