package io.tempo.querier;

import com.google.common.collect.Lists;

import io.tempo.core.block.BlockMeta;
import io.tempo.core.index.IndexStore;
import io.tempo.core.model.HashRange;
import io.tempo.core.recent.LivePart;
import io.tempo.core.split.FragmentReader;
import io.tempo.core.split.FragmentSource;
import io.tempo.core.split.SplitTraceBatches;
import io.tempo.core.storage.blocks.BlockStore;
import io.tempo.querier.index.IndexJobRun;
import io.tempo.querier.job.Job;
import io.tempo.querier.job.JobControl;
import io.tempo.querier.job.JobResult;
import io.tempo.querier.job.JobRunner;
import io.tempo.querier.job.JobScope;
import io.tempo.querier.job.SearchTask;
import io.tempo.querier.job.SourceSlice;
import io.tempo.querier.job.Task;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Semaphore;

/** Runs query jobs on blocks and on recent data. Thread-safe. */
public final class Querier implements JobRunner {

    /**
     * The runner of partition jobs in a process that holds all recent data itself, and so never
     * gets any.
     */
    public static final JobRunner NO_PARTITIONS =
            (_, _) -> {
                throw new IllegalStateException("this process does not consume from Kafka");
            };

    private final BlockStore store;
    private final JobRunner partitions;
    private final ScanScheduler scheduler;
    private final IndexStore indexes;
    private final boolean inBucket;

    /**
     * Creates a querier.
     *
     * @param partitions runs the jobs on partitions of the span log
     * @param scheduler the scheduler that all jobs of the process share
     * @param inBucket whether reads mostly wait for a bucket, so that traces are looked up in
     *     several blocks in parallel
     */
    public Querier(
            BlockStore store,
            JobRunner partitions,
            ScanScheduler scheduler,
            IndexStore indexes,
            boolean inBucket) {
        this.indexes = indexes;
        this.store = store;
        this.partitions = partitions;
        this.scheduler = scheduler;
        this.inBucket = inBucket;
    }

    @Override
    public JobResult run(Job job, JobControl control) {
        if (job.scope() instanceof JobScope.Partitions) {
            return partitions.run(job, control);
        }
        return scheduler.run(job, control, running -> runHere(job, running));
    }

    private JobResult runHere(Job job, JobResources running) {
        return switch (job) {
            case Job.Scan scan ->
                    ScanJobRun.of(
                            scan.task(),
                            scan.subset(),
                            running,
                            scheduler,
                            run -> visit(run, scan, running));
            case Job.PluginScan scan ->
                    RunnerPlugin.INSTANCE
                            .get()
                            .scan(scan, running, scheduler, run -> visit(run, scan.scope()));
            case Job.PluginJoin join ->
                    RunnerPlugin.INSTANCE
                            .get()
                            .join(
                                    join,
                                    running,
                                    one ->
                                            one.scope() instanceof JobScope.Partitions
                                                    ? partitions.run(one, running)
                                                    : runHere(one, running));
            case Job.Index index ->
                    IndexJobRun.run(
                            index,
                            indexes,
                            running.account().orElseThrow(),
                            scheduler.maxHeadBytes(),
                            running::checkCancelled);
            case Job.FindSplit(_, Task.FindSplit task, JobScope.Shares all) -> {
                ReadErrors unreadable = new ReadErrors();
                FragmentJobRun run = new FragmentJobRun(running, unreadable);
                List<FragmentSource> places =
                        all.shares().stream()
                                .map(one -> place(one, task.range(), running, unreadable))
                                .toList();
                yield task.isLookup()
                        ? run.findFragments(
                                places, Lists.transform(all.shares(), SourceSlice::traces))
                        : run.findSplit(task, places);
            }
            case Job.Lookup(_, Task.OfTraces<?> task, JobScope.Places places) ->
                    TraceLookupJobRun.of(task, running, scheduler, run -> visit(run, places));
            case Job.Lookup(_, _, JobScope.Partitions _), Job.Recent _ ->
                    partitions.run(job, running);
        };
    }

    private List<SplitTraceBatches.Share> shares(
            Job.Scan job, JobScope.Shares all, JobControl control, ReadErrors unreadable) {
        // A search of one block reads the few traces of a list, which a copy file seldom has.
        boolean usesCopyFiles =
                job.task().usesIndex() && !(job.task() instanceof SearchTask && all.isOneBlock());
        Semaphore copyFileBytes = new Semaphore(scheduler.maxCopyFileBytes());
        List<SplitTraceBatches.Share> shares = new ArrayList<>();
        for (SourceSlice share : all.shares()) {
            FragmentReader source =
                    switch (share.source()) {
                        case JobScope.StoredBlock block when usesCopyFiles ->
                                new CopiedFragmentSource(
                                        store, block.meta(), index(block), copyFileBytes);
                        default -> place(share, HashRange.ALL, control, unreadable);
                    };
            shares.add(new SplitTraceBatches.Share(source, share.traces()));
        }
        return shares;
    }

    private BlockIndexReader index(JobScope.StoredBlock block) {
        return BlockIndexReader.ofStored(indexes, block.meta());
    }

    private FragmentSource place(
            SourceSlice share, HashRange range, JobControl control, ReadErrors unreadable) {
        return switch (share.source()) {
            case JobScope.Live live -> FragmentSource.of(live.part());
            case JobScope.LocalBlock local -> FragmentSource.of(local.part());
            case JobScope.StoredBlock stored -> FragmentSource.of(store, stored.meta());
            case JobScope.Partitions scope ->
                    new RemoteFragmentSource(
                            share.tenant(),
                            scope,
                            share.times(),
                            range,
                            partitions,
                            control,
                            unreadable);
        };
    }

    private void visit(ScanJobRun run, Job.Scan job, JobControl control) {
        switch (job.scope()) {
            case JobScope.Shares all when all.isOneBlock() ->
                    run.visit(shares(job, all, control, run.unreadable()).getFirst());
            case JobScope.Shares all -> run.join(shares(job, all, control, run.unreadable()));
            case JobScope.Live live -> run.visit(live.part());
            case JobScope.LocalBlock local -> run.visit(local);
            case JobScope.StoredBlock stored -> run.visit(store, stored, index(stored));
            case JobScope.Places places -> {
                places.recent().forEach(run::visit);
                for (var meta : places.blocks()) {
                    var whole = new JobScope.StoredBlock(meta, 0, Integer.MAX_VALUE);
                    run.visit(store, whole, index(whole));
                }
            }
            case JobScope.Partitions recent ->
                    throw new IllegalStateException("only live-stores have " + recent.name());
        }
    }

    private void visit(RunnerPlugin.SourceVisitor run, JobScope.Source scope) {
        switch (scope) {
            case JobScope.Live live -> run.visit(live.part(), LivePart::slices);
            case JobScope.LocalBlock local ->
                    run.visit(
                            local.part().store(),
                            BlockIndexReader.ofLocal(local.part()),
                            local.fromRowGroup(),
                            local.toRowGroup());
            case JobScope.StoredBlock stored ->
                    run.visit(store, index(stored), stored.fromRowGroup(), stored.toRowGroup());
            case JobScope.Partitions recent ->
                    throw new IllegalStateException("only live-stores have " + recent.name());
        }
    }

    private void visit(TraceLookupJobRun run, JobScope.Places places) {
        List<BlockMeta> blocks = inBucket ? run.lookUp(store, places.blocks()) : places.blocks();
        places.recent().forEach(run::visit);
        blocks.forEach(meta -> run.visit(store, meta));
    }
}
