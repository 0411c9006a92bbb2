package io.tempo.querier.facts.run;

import io.tempo.core.block.BlockReader;
import io.tempo.core.memory.MemoryCategory;
import io.tempo.core.recent.BlockPart;
import io.tempo.core.recent.LivePart;
import io.tempo.core.recent.RecentPart;
import io.tempo.core.recent.SegmentSlice;
import io.tempo.core.storage.blocks.BlockStore;
import io.tempo.core.traceql.engine.SearchStats;
import io.tempo.querier.BlockIndexReader;
import io.tempo.querier.JobResources;
import io.tempo.querier.ReadErrors;
import io.tempo.querier.RunnerPlugin;
import io.tempo.querier.ScanScheduler;
import io.tempo.querier.facts.CountSpans;
import io.tempo.querier.facts.FactQuery;
import io.tempo.querier.facts.FactResult;
import io.tempo.querier.facts.FindSpansWithoutFacts;
import io.tempo.querier.facts.job.FactTask;
import io.tempo.querier.facts.scan.FactSource;
import io.tempo.querier.facts.scan.ReadWindow;
import io.tempo.querier.job.Job;
import io.tempo.querier.job.JobResult;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * Runs one job of the diagnosis, which evaluates a query on the facts of a source. Not thread-safe.
 */
final class FactRun implements RunnerPlugin.SourceVisitor {
    /** Facts are not built for spans in memory that start more than this long after the window. */
    private static final long LATER_SECONDS = 3;

    private static final long SECOND = 1_000_000_000;

    private final long began = System.nanoTime();
    private final FactQuery query;
    private final Context context;
    private final FactResult.Builder answer = new FactResult.Builder();
    private final ReadErrors unreadable = new ReadErrors();
    private int visited;

    /**
     * The state that the sources of one job share.
     *
     * @param salt as {@link FactSource#salt}
     * @param steps as {@link JobWorkStats#steps}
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

    private FactRun(FactQuery query, Context context) {
        this.query = query;
        this.context = context;
    }

    /** Answers a task; {@code visits} gives it the sources of its job. */
    static JobResult of(
            Job.PluginScan job,
            JobResources resources,
            ScanScheduler scheduler,
            Consumer<RunnerPlugin.SourceVisitor> visits) {
        long salt = FactSource.saltOf(job.tenant());
        Context context =
                new Context(resources, scheduler, salt, new SearchStats(), new HashMap<>());
        FactRun run = new FactRun(((FactTask) job.task()).query(), context);
        visits.accept(run);
        return new JobResult(
                new FactTask.Result(run.answer.build()),
                run.unreadable
                        .work(context.stats, run.visited, run.began)
                        .plusSteps(context.steps));
    }

    @Override
    public void visit(RecentPart part, Function<LivePart, List<SegmentSlice>> slices) {
        ReadWindow window = query.window();
        if (part.endNanos() / SECOND < window.startSecond() - window.marginSeconds()
                || part.startNanos() / SECOND > window.endSecond() + window.marginSeconds()) {
            return;
        }
        switch (part.readable()) {
            case BlockPart block ->
                    visit(block.store(), BlockIndexReader.ofLocal(block), 0, block.rowGroupCount());
            case LivePart live -> {
                long latest = (window.endSecond() + 1 + LATER_SECONDS) * SECOND;
                slices.apply(live).forEach(slice -> answer(new SliceFacts(slice, latest, context)));
            }
        }
    }

    @Override
    public void visit(BlockStore store, BlockIndexReader index, int fromRowGroup, int toRowGroup) {
        if (query instanceof FindSpansWithoutFacts) {
            return;
        }
        try {
            BlockReader block = store.open(index.block());
            if (fromRowGroup == 0
                    && toRowGroup >= block.rowGroupCount()
                    && answerFromRollup(block, index)) {
                return;
            }
            for (int g = fromRowGroup; g < Math.min(toRowGroup, block.rowGroupCount()); g++) {
                answer(new BlockFacts(block, g, index, context));
            }
        } catch (IOException e) {
            unreadable.add(e);
        }
    }

    /** Returns false if the job must read the block's span facts. */
    private boolean answerFromRollup(BlockReader block, BlockIndexReader index) {
        if (!(query instanceof CountSpans count)
                || (count.shortcut() != CountSpans.Shortcut.ROLLUPS
                        && count.shortcut() != CountSpans.Shortcut.ONLY_ROLLUP)) {
            return false;
        }
        Optional<BlockCalls> calls = BlockCalls.read(block, index, count.spec(), context);
        if (calls.isEmpty()) {
            return count.shortcut() == CountSpans.Shortcut.ONLY_ROLLUP;
        }
        calls.get().addTo(answer.calls());
        for (int g = 0; g < block.rowGroupCount(); g++) {
            answer(
                    new BlockFacts(block, g, index, context),
                    calls.get().hasErrors() ? (_, _) -> {} : count::addErrors);
        }
        return true;
    }

    /** The work on one row group. */
    @FunctionalInterface
    private interface Step {
        void run(FactSource source, FactResult.Builder answer) throws IOException;
    }

    private void answer(FactSource source) {
        answer(source, query::answer);
    }

    private void answer(FactSource source, Step step) {
        try {
            context.job.begin(MemoryCategory.SCAN, 0);
            step.run(source, answer);
            context.job.hold(answer.memoryBytes());
            visited++;
        } catch (IOException | UncheckedIOException e) {
            unreadable.add(e);
        } finally {
            context.job.end();
        }
    }
}
