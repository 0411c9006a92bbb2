package io.tempo.querier;

import io.tempo.core.block.BlockMeta;
import io.tempo.core.block.BlockReader;
import io.tempo.core.recent.RecentPart;
import io.tempo.core.storage.blocks.BlockStore;
import io.tempo.querier.job.Job;
import io.tempo.querier.job.JobControl;
import io.tempo.querier.job.JobResult;
import io.tempo.querier.job.JobRunner;
import io.tempo.querier.job.Scope;
import io.tempo.querier.job.Task;

import java.io.IOException;
import java.util.List;

/** Does jobs on blocks and on recent data. Thread-safe. */
public final class Querier implements JobRunner {

    private final BlockStore store;
    private final JobRunner partitions;
    private final ScanScheduler scheduler;
    private final boolean inBucket;

    /** A querier of a process that has all recent data itself. */
    public Querier(BlockStore store) {
        this(
                store,
                (job, control) -> {
                    throw new IllegalStateException("this process does not consume from Kafka");
                });
    }

    /**
     * A querier.
     *
     * @param partitions does the jobs on partitions of the span log
     */
    public Querier(BlockStore store, JobRunner partitions) {
        this(store, partitions, ScanScheduler.standalone(), false);
    }

    private Querier(
            BlockStore store, JobRunner partitions, ScanScheduler scheduler, boolean inBucket) {
        this.store = store;
        this.partitions = partitions;
        this.scheduler = scheduler;
        this.inBucket = inBucket;
    }

    /** The same under the scheduler of a process, with its blocks in a bucket or a folder. */
    public Querier with(ScanScheduler scans, boolean blocksInBucket) {
        return new Querier(store, partitions, scans, blocksInBucket);
    }

    @Override
    public JobResult run(Job job, JobControl control) {
        if (job.scope() instanceof Scope.Partitions) {
            return partitions.run(job, control);
        }
        return scheduler.run(job, control, running -> runHere(job, running));
    }

    private JobResult runHere(Job job, RunningJob running) {
        return switch (job.task()) {
            case Task.OfTables<?> task ->
                    TableRun.of(task, running, scheduler, run -> visit(run, job.scope()));
            case Task.OfTraces<?> task -> {
                Scope scope = narrowed(job.scope(), task, running);
                yield TraceRun.of(task, running, scheduler, run -> visit(run, scope));
            }
        };
    }

    /** In a bucket, asking one bloom filter after the other would take a request's time each. */
    private Scope narrowed(Scope scope, Task.OfTraces<?> task, RunningJob job) {
        if (!inBucket || !(scope instanceof Scope.Places places)) {
            return scope;
        }
        List<BlockMeta> candidates = new BloomLookups(store).candidates(places.blocks(), task, job);
        return new Scope.Places(places.recent(), candidates);
    }

    private void visit(TableRun run, Scope scope) {
        switch (scope) {
            case Scope.Live live -> run.visit(live.part());
            case Scope.LocalBlock local -> run.visit(local);
            case Scope.StoredBlock stored -> visit(run, stored);
            case Scope.Places places -> {
                places.recent().forEach(run::visit);
                for (var meta : places.blocks()) {
                    visit(run, new Scope.StoredBlock(meta, 0, Integer.MAX_VALUE));
                }
            }
            case Scope.Partitions recent -> throw notHere(recent);
        }
    }

    private static IllegalStateException notHere(Scope.Partitions recent) {
        return new IllegalStateException("only live-stores have " + recent.name());
    }

    private void visit(TableRun run, Scope.StoredBlock stored) {
        if (run.isPast(stored.meta().endNanos())) {
            return;
        }
        BlockReader block;
        try {
            block = store.open(stored.meta());
        } catch (IOException e) {
            run.unreadable(e);
            return;
        }
        // What a meta counts beyond the file's row groups is not there.
        int rowGroups = Math.min(stored.toRowGroup(), block.rowGroupCount());
        for (int g = stored.fromRowGroup(); g < rowGroups; g++) {
            int rowGroup = g;
            int from = stored.stripes().fromRow(block.rows(g));
            int to = stored.stripes().toRow(block.rows(g));
            if (from < to) {
                run.scan(gate -> block.table(rowGroup, from, to, gate));
            }
        }
    }

    private void visit(TraceRun run, Scope scope) {
        switch (scope) {
            case Scope.Live live -> run.visit(live.part());
            case Scope.LocalBlock local -> run.visit(local.part());
            case Scope.StoredBlock stored -> run.visit(store, stored.meta());
            case Scope.Places places -> {
                for (RecentPart part : places.recent()) {
                    run.visit(part);
                }
                for (var meta : places.blocks()) {
                    run.visit(store, meta);
                }
            }
            case Scope.Partitions recent -> throw notHere(recent);
        }
    }
}
