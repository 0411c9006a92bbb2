package io.tempo.querier;

import io.tempo.core.block.BlockMeta;
import io.tempo.core.block.BlockReader;
import io.tempo.core.index.IndexStore;
import io.tempo.core.model.TraceIds;
import io.tempo.core.recent.RecentPart;
import io.tempo.core.split.PartSource;
import io.tempo.core.split.Place;
import io.tempo.core.split.TraceBatches;
import io.tempo.core.storage.blocks.BlockStore;
import io.tempo.querier.job.Job;
import io.tempo.querier.job.JobControl;
import io.tempo.querier.job.JobResult;
import io.tempo.querier.job.JobRunner;
import io.tempo.querier.job.PlaceShare;
import io.tempo.querier.job.Scope;
import io.tempo.querier.job.Task;
import io.tempo.querier.job.TraceSubset;

import java.io.IOException;
import java.util.List;
import java.util.concurrent.Semaphore;

/** Does jobs on blocks and on recent data. Thread-safe. */
public final class Querier implements JobRunner {

    private final BlockStore store;
    private final JobRunner partitions;
    private final ScanScheduler scheduler;
    private final IndexStore indexes;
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
        this(store, partitions, ScanScheduler.standalone(), new IndexStore(store, 1 << 20), false);
    }

    private Querier(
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

    /** The same with the scheduler and the index cache of a process. */
    public Querier with(ScanScheduler scans, IndexStore indexes, boolean blocksInBucket) {
        return new Querier(store, partitions, scans, indexes, blocksInBucket);
    }

    /** Where its blocks are. */
    public BlockStore store() {
        return store;
    }

    @Override
    public JobResult run(Job job, JobControl control) {
        if (job.scope() instanceof Scope.Partitions) {
            return partitions.run(job, control);
        }
        return scheduler.run(job, control, running -> runHere(job, running));
    }

    private JobResult runHere(Job job, JobResources running) {
        return switch (job.task()) {
            case Task.OfTables<?> task ->
                    TableRun.of(
                            task,
                            job.subset(),
                            running,
                            scheduler,
                            run -> visit(run, job.scope(), running));
            case Task.FindSplit task when job.scope() instanceof Scope.Shares all -> {
                ReadErrors unreadable = new ReadErrors();
                PartsRun run = new PartsRun(running, unreadable);
                yield task.equals(Task.FindSplit.PARTS)
                        ? run.findParts(places(all, running, unreadable), tracesOf(all))
                        : run.findSplit(task, places(all, running, unreadable));
            }
            case Task.OfParts<?> task ->
                    throw new IllegalArgumentException(task + " cannot be asked of blocks");
            case Task.OfTraces<?> task ->
                    TraceRun.of(
                            task,
                            running,
                            scheduler,
                            run -> visit(run, narrowed(job.scope(), run)));
        };
    }

    private Scope narrowed(Scope scope, TraceRun run) {
        if (!inBucket || !(scope instanceof Scope.Places places)) {
            return scope;
        }
        return new Scope.Places(places.recent(), run.lookUp(store, places.blocks()));
    }

    private List<Place> places(Scope.Shares all, JobControl control, ReadErrors unreadable) {
        return all.shares().stream().map(share -> place(share, control, unreadable)).toList();
    }

    private static List<TraceIds> tracesOf(Scope.Shares all) {
        return all.shares().stream().map(PlaceShare::traces).toList();
    }

    private List<TraceBatches.Share> shares(Scope.Shares all, JobControl control, TableRun run) {
        Semaphore excerptBytes = new Semaphore(scheduler.maxExcerptBytes());
        return TraceBatches.shares(
                all.shares().stream().map(share -> source(share, control, run, excerptBytes)).toList(),
                tracesOf(all));
    }

    private PartSource source(PlaceShare share, JobControl control, TableRun run, Semaphore excerptBytes) {
        if (run.copies() != TraceSubset.Copies.IGNORED) {
            return switch (share.place()) {
                case Scope.StoredBlock(BlockMeta meta, _, _, _) ->
                        new SampledPlace(
                                store, meta, BlockIndexReader.ofStored(indexes, meta), run.copies());
                case Scope.LocalBlock local -> SampledPlace.of(local.part(), run.copies());
                case Scope.Partitions _ -> new RemotePlace(share, run.copies(), partitions, control, run.unreadable());
                default -> place(share, control, run.unreadable());
            };
        }
        return run.usesIndex() && share.place() instanceof Scope.StoredBlock(BlockMeta meta, _, _, _)
                ? new ExcerptedPlace(store, meta, BlockIndexReader.ofStored(indexes, meta), excerptBytes)
                : place(share, control, run.unreadable());
    }

    private Place place(PlaceShare share, JobControl control, ReadErrors unreadable) {
        return switch (share.place()) {
            case Scope.Live live -> Place.of(live.part());
            case Scope.LocalBlock local -> Place.of(local.part());
            case Scope.StoredBlock stored -> Place.of(store, stored.meta());
            case Scope.Partitions _ -> new RemotePlace(share, TraceSubset.Copies.IGNORED, partitions, control, unreadable);
            case Scope.Places _, Scope.Shares _ ->
                    throw new IllegalArgumentException("expected one place, got several");
        };
    }

    private void visit(TableRun run, Scope scope, JobControl control) {
        switch (scope) {
            case Scope.Shares all when all.isOneBlock() && run.isSearch() -> {
                // These are the few traces of a list, which an excerpt seldom has.
                PlaceShare share = all.shares().getFirst();
                run.visit(new TraceBatches.Share(place(share, control, run.unreadable()), share.traces()));
            }
            case Scope.Shares all when all.isOneBlock() -> run.visit(shares(all, control, run).getFirst());
            case Scope.Shares all -> run.join(shares(all, control, run));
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
        BlockIndexReader index = BlockIndexReader.ofStored(indexes, stored.meta());
        if (run.isPast(stored.meta().startsByNanos()) || run.addStoredCensus(index)) {
            return;
        }
        BlockReader block;
        try {
            block = store.open(stored.meta());
        } catch (IOException e) {
            run.unreadable().add(e);
            return;
        }
        run.visit(stored, block, index);
    }

    private void visit(TraceRun run, Scope scope) {
        switch (scope) {
            case Scope.Shares _ -> throw new IllegalArgumentException("a lookup has no shares");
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
