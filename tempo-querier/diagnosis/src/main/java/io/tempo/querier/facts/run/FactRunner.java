package io.tempo.querier.facts.run;

import io.tempo.core.block.BlockMeta;
import io.tempo.core.index.IndexStore;
import io.tempo.querier.JobResources;
import io.tempo.querier.RunnerPlugin;
import io.tempo.querier.ScanScheduler;
import io.tempo.querier.facts.job.JoinTask;
import io.tempo.querier.facts.job.SumTask;
import io.tempo.querier.index.IndexPlugin;
import io.tempo.querier.index.IndexReads;
import io.tempo.querier.job.Answer;
import io.tempo.querier.job.IndexTask;
import io.tempo.querier.job.Job;
import io.tempo.querier.job.JobResult;

import java.util.List;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongConsumer;

/** The plugin through which queriers and live-stores run the jobs of the diagnosis. */
public final class FactRunner implements RunnerPlugin, IndexPlugin {

    @Override
    public JobResult scan(
            Job.PluginScan job,
            JobResources resources,
            ScanScheduler scheduler,
            Consumer<SourceVisitor> sources) {
        return FactRun.of(job, resources, scheduler, sources);
    }

    @Override
    public JobResult join(
            Job.PluginJoin job, JobResources resources, Function<Job, JobResult> reader) {
        JoinTask task = (JoinTask) job.task();
        return JoinRun.of(
                task.query(), task.queryStartNanos(), job.scope().shares(), resources, reader);
    }

    @Override
    public Answer read(
            IndexTask.OfPlugin<?> task,
            List<BlockMeta> blocks,
            IndexStore indexes,
            IndexReads reads,
            LongConsumer hold)
            throws InterruptedException {
        return new SummedFactsReader(indexes, reads, (SumTask) task, blocks).read(hold);
    }
}
