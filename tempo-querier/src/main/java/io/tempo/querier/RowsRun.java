package io.tempo.querier;

import io.tempo.core.block.BlockReader;
import io.tempo.core.memory.Purpose;
import io.tempo.core.recent.BlockPart;
import io.tempo.core.recent.LivePart;
import io.tempo.core.recent.LivePiece;
import io.tempo.core.recent.RecentPart;
import io.tempo.core.storage.blocks.BlockStore;
import io.tempo.core.traceql.engine.SearchStats;
import io.tempo.querier.diagnosis.count.CountedRowGroup;
import io.tempo.querier.diagnosis.count.FindSpansWithoutRows;
import io.tempo.querier.diagnosis.count.RowsQuery;
import io.tempo.querier.diagnosis.count.RowsResult;
import io.tempo.querier.diagnosis.count.TraceRange;
import io.tempo.querier.job.Answer;
import io.tempo.querier.job.Job;
import io.tempo.querier.job.JobResult;
import io.tempo.querier.job.RowsTask;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Function;

/** One job that answers a query on rows. For one thread. */
final class RowsRun {
    /** Of the spans in memory that have no rows yet, those that start later are left alone. */
    private static final long LATER_SECONDS = 3;

    private static final long SECOND = 1_000_000_000;

    private final long began = System.nanoTime();
    private final RowsQuery question;
    private final Context context;
    private final RowsResult.Builder answer = new RowsResult.Builder();
    private final ReadErrors unreadable = new ReadErrors();
    private int visited;

    /**
     * What the sources of one job share.
     *
     * @param salt as {@link CountedRowGroup#salt}
     * @param steps as {@link JobWork#steps}
     */
    record Context(
            JobResources job,
            ScanScheduler scheduler,
            long salt,
            SearchStats stats,
            Map<String, Integer> steps) {
        void did(String step) {
            steps.merge(step, 1, Integer::sum);
        }
    }

    private RowsRun(RowsQuery question, Context context) {
        this.question = question;
        this.context = context;
    }

    /** Answers a task; {@code visits} gives it the sources of its job. */
    static JobResult of(
            Job job,
            RowsTask task,
            JobResources resources,
            ScanScheduler scheduler,
            Consumer<RowsRun> visits) {
        long salt = CountedRowGroup.saltOf(job.tenant());
        Context context =
                new Context(resources, scheduler, salt, new SearchStats(), new HashMap<>());
        RowsRun run = new RowsRun(task.question(), context);
        visits.accept(run);
        return new JobResult(
                new Answer.Rows(run.answer.build()),
                run.unreadable
                        .work(context.stats, run.visited, run.began)
                        .plusSteps(context.steps));
    }

    /** Visits a part of the view that the query has in this process. */
    void visit(RecentPart part) {
        visit(part, LivePart::pieces);
    }

    void visit(RecentPart part, Function<LivePart, List<LivePiece>> pieces) {
        TraceRange extent = question.extent();
        if (part.endNanos() / SECOND < extent.startSecond() - extent.reachSeconds()
                || part.startNanos() / SECOND > extent.endSecond() + extent.reachSeconds()) {
            return;
        }
        switch (part.readable()) {
            case BlockPart block -> visit(block, 0, block.rowGroupCount());
            case LivePart live -> {
                long latest = (extent.endSecond() + 1 + LATER_SECONDS) * SECOND;
                pieces.apply(live).forEach(piece -> answer(new PieceRows(piece, latest, context)));
            }
        }
    }

    void visit(BlockPart block, int fromRowGroup, int toRowGroup) {
        visit(block.store(), BlockIndexReader.ofLocal(block), fromRowGroup, toRowGroup);
    }

    void visit(BlockStore store, BlockIndexReader index, int fromRowGroup, int toRowGroup) {
        if (question instanceof FindSpansWithoutRows) {
            return;
        }
        try {
            BlockReader block = store.open(index.block());
            for (int g = fromRowGroup; g < Math.min(toRowGroup, block.rowGroupCount()); g++) {
                answer(new BlockRows(block, g, index, context));
            }
        } catch (IOException e) {
            unreadable.add(e);
        }
    }

    private void answer(CountedRowGroup source) {
        try {
            context.job.begin(Purpose.SCAN, 0);
            question.answer(source, answer);
            context.job.hold(answer.memoryBytes());
            visited++;
        } catch (IOException | UncheckedIOException e) {
            unreadable.add(e);
        } finally {
            context.job.end();
        }
    }
}
