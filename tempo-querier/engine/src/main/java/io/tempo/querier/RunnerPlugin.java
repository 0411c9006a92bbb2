package io.tempo.querier;

import io.tempo.core.recent.LivePart;
import io.tempo.core.recent.RecentPart;
import io.tempo.core.recent.SegmentSlice;
import io.tempo.core.storage.blocks.BlockStore;
import io.tempo.querier.job.Job;
import io.tempo.querier.job.JobResult;
import io.tempo.querier.job.PluginTask;
import io.tempo.querier.job.QueryPlugin;

import java.util.List;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;

/** Runs the jobs of {@link PluginTask}s in a querier or a live-store. */
public interface RunnerPlugin extends QueryPlugin {

    Supplier<RunnerPlugin> INSTANCE = QueryPlugin.lazily(RunnerPlugin.class);

    /** Reads the blocks and the recent data of one job. */
    interface SourceVisitor {
        /** Reads recent data; {@code slices} selects the batches of spans that are in memory. */
        void visit(RecentPart part, Function<LivePart, List<SegmentSlice>> slices);

        /**
         * Reads the row groups of a block from the first index up to, but excluding, the second.
         */
        void visit(BlockStore store, BlockIndexReader index, int fromRowGroup, int toRowGroup);
    }

    /** Runs a job on one source; {@code sources} passes the data of that source to a visitor. */
    JobResult scan(
            Job.PluginScan job,
            JobResources resources,
            ScanScheduler scheduler,
            Consumer<SourceVisitor> sources);

    /** Runs a join; {@code reader} runs a job on one of its sources, with the same resources. */
    JobResult join(Job.PluginJoin job, JobResources resources, Function<Job, JobResult> reader);
}
