package io.tempo.backend.worker;

import com.google.common.io.Closer;

import io.micrometer.core.instrument.MeterRegistry;
import io.tempo.backend.job.BlockJob;
import io.tempo.backend.job.BlockJobResult;
import io.tempo.backend.job.ExpiredTraces;
import io.tempo.backend.job.JobTraceFilter;
import io.tempo.backend.job.TraceIdListFile;
import io.tempo.core.block.BlockLineage;
import io.tempo.core.block.BlockMeta;
import io.tempo.core.block.BlockReader;
import io.tempo.core.block.BlockSource;
import io.tempo.core.block.BlockSpec;
import io.tempo.core.block.BlockVersion;
import io.tempo.core.block.DedicatedColumn;
import io.tempo.core.block.SpooledBlockSource;
import io.tempo.core.block.merge.BlockMerger;
import io.tempo.core.block.merge.DamagedInputException;
import io.tempo.core.block.merge.DropFilter;
import io.tempo.core.block.merge.OversizedTrace;
import io.tempo.core.block.merge.SpanDropFilter;
import io.tempo.core.config.BlockConfig;
import io.tempo.core.files.FileFailure;
import io.tempo.core.memory.MemoryAccount;
import io.tempo.core.model.TenantId;
import io.tempo.core.model.TraceId;
import io.tempo.core.parquet.ColumnCache;
import io.tempo.core.split.DuplicateSpans;
import io.tempo.core.storage.blocks.BlockStore;
import io.tempo.core.storage.blocks.PossiblyDuplicateBlock;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.io.UncheckedIOException;
import java.nio.channels.ClosedByInterruptException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/** Runs the jobs that merge, rewrite or search blocks. Thread-safe. */
public final class BlockRewriter {

    private static final Logger LOG = LoggerFactory.getLogger(BlockRewriter.class);

    /**
     * The size of the column cache. It is small, because each page is read once, and separate from
     * the cache of queries.
     */
    private static final long COLUMN_CACHE_BYTES = 16 << 20;

    /** Memory for a split trace that a query needs whole. */
    private static final long ASSEMBLED_BYTES = Runtime.getRuntime().maxMemory() / 8;

    private final BlockStore store;
    private final BlockConfig config;
    private final Function<TenantId, List<DedicatedColumn>> dedicatedColumns;
    private final WorkerMetrics metrics;

    /**
     * Creates a rewriter.
     *
     * @param config how blocks are written; they keep the version of their inputs, except that
     *     vParquet3 becomes vParquet4
     * @param dedicatedColumns returns each tenant's dedicated columns, and is not cached; empty if
     *     they are chosen automatically
     */
    public BlockRewriter(
            BlockStore store,
            BlockConfig config,
            Function<TenantId, List<DedicatedColumn>> dedicatedColumns,
            MeterRegistry registry) {
        this.store = store;
        this.config = config;
        this.dedicatedColumns = dedicatedColumns;
        this.metrics = new WorkerMetrics(registry);
    }

    WorkerMetrics metrics() {
        return metrics;
    }

    /** The heap that a job may need for whole traces, in bytes; 0 if it assembles none. */
    static long assembledBytes(BlockJob job) {
        boolean assembles =
                switch (job.operation()) {
                    case BlockJob.DropDuplicates _ -> true;
                    case BlockJob.Drop drop -> !drop.others().isEmpty();
                    case BlockJob.Search search -> !search.others().isEmpty();
                    case BlockJob.Merge _, BlockJob.IndexBlocks _, BlockJob.IndexDay _ -> false;
                };
        return assembles ? ASSEMBLED_BYTES : 0;
    }

    /** Runs a job. If the thread is interrupted, the result is {@code Returned}. */
    public BlockJobResult run(BlockJob job) {
        long bytes = BlockMerger.DEFAULT_MEMORY_BYTES;
        return run(job, new JobMemory(new MemoryAccount(bytes), bytes), () -> {});
    }

    /** Runs a job as {@link #run(BlockJob)} does; {@code pace} may delay each read of a merge. */
    BlockJobResult run(BlockJob job, JobMemory memory, Runnable pace) {
        // Counted only: the limit of a trace must not depend on the load.
        memory.set(assembledBytes(job));
        BlockJobResult result = attempt(job, memory, pace);
        if (result instanceof BlockJobResult.Rewritten
                || result instanceof BlockJobResult.Unchanged
                || result instanceof BlockJobResult.PartlySearched
                || result instanceof BlockJobResult.Oversized) {
            metrics.lastSuccess.record(job.kind());
            return result;
        }
        boolean interrupted = Thread.interrupted() || result instanceof BlockJobResult.Returned;
        if (!interrupted) {
            metrics.errors.increment();
        }
        deleteRemains(job);
        return interrupted ? new BlockJobResult.Returned() : result;
    }

    private BlockJobResult attempt(BlockJob job, JobMemory memory, Runnable pace) {
        boolean readsAll =
                job.operation() instanceof BlockJob.Merge
                        || job.operation() instanceof BlockJob.DropDuplicates
                        || (job.operation() instanceof BlockJob.Drop && job.inputs().size() > 1);
        try (Closer spools = Closer.create()) {
            ColumnCache cache = new ColumnCache(COLUMN_CACHE_BYTES);
            List<BlockReader> inputs = new ArrayList<>();
            for (BlockMeta input : job.inputs()) {
                try {
                    BlockSource source = store.source(input);
                    source =
                            readsAll
                                    ? spools.register(new SpooledBlockSource(source, pace))
                                    : source;
                    inputs.add(BlockReader.open(input, source, cache));
                } catch (IOException e) {
                    return failure(
                            e,
                            new BlockJobResult.Damaged(input.blockId(), FileFailure.describe(e)));
                }
            }
            return switch (job.operation()) {
                case BlockJob.Merge _ -> merge(job, inputs, null, memory);
                case BlockJob.DropDuplicates(List<BlockMeta> originals) ->
                        dropDuplicates(job, inputs, originals, memory);
                case BlockJob.Drop(JobTraceFilter traces, List<BlockMeta> others) ->
                        drop(job, inputs, filter(job, traces, others), memory);
                case BlockJob.Search(JobTraceFilter traces, List<BlockMeta> others) ->
                        new BlockSearch(
                                        store,
                                        job,
                                        inputs,
                                        traces,
                                        some -> filter(job, traces, some))
                                .run(others);
                case BlockJob.IndexBlocks _, BlockJob.IndexDay _ ->
                        throw new IllegalArgumentException(
                                "expected a job that rewrites blocks, got an index job");
            };
        } catch (DamagedInputException e) {
            return failure(e, new BlockJobResult.Damaged(e.block(), FileFailure.describe(e)));
        } catch (IOException e) {
            return failure(e, new BlockJobResult.Failed(String.valueOf(FileFailure.describe(e))));
        } catch (RuntimeException | OutOfMemoryError e) {
            LOG.error("job {} of tenant {} failed", job.id(), job.tenant(), e);
            return new BlockJobResult.Failed(e.toString());
        }
    }

    private DropFilter filter(BlockJob job, JobTraceFilter traces) throws IOException {
        return traces.filter(list ->
                TraceIdListFile.read(store.objects(), job.tenant(), list, id -> mayHave(job, id)));
    }

    private boolean mayHave(BlockJob job, TraceId id) throws IOException {
        for (BlockMeta block : job.inputs()) {
            if (store.mayContain(block, id)) {
                return true;
            }
        }
        return false;
    }

    /** Returns a filter that evaluates traces together with their fragments in other blocks. */
    private DropFilter filter(BlockJob job, JobTraceFilter traces, List<BlockMeta> others)
            throws IOException {
        if (others.isEmpty()) {
            return filter(job, traces);
        }
        return WholeTraceFilter.of(
                traces, filter(job, traces), store, job.inputs(), others, ASSEMBLED_BYTES);
    }

    /** Writes the new block; {@code filter} is null if all traces stay. */
    private BlockJobResult merge(
            BlockJob job, List<BlockReader> inputs, DropFilter filter, JobMemory memory)
            throws IOException {
        // A failure would exclude all inputs from compaction and from trace_retention.
        boolean isCompaction = job.operation() instanceof BlockJob.Merge || inputs.size() > 1;
        for (BlockReader input : inputs) {
            if (isCompaction && input.rewriteObstacle().isPresent()) {
                return new BlockJobResult.Oversized(
                        List.of(input.meta().blockId()), input.rewriteObstacle().get());
            }
        }
        // Rewriting a single block joins nothing, and a redaction must not be refused.
        Optional<OversizedTrace> oversized =
                inputs.size() > 1
                        ? OversizedTrace.find(inputs, OversizedTrace.MAX_BYTES)
                        : Optional.empty();
        if (oversized.isPresent()) {
            OversizedTrace trace = oversized.get();
            return new BlockJobResult.Oversized(
                    trace.blocks(),
                    "trace %s would have about %d MiB in one block, the limit is %d MiB"
                            .formatted(
                                    trace.id().toHex(),
                                    Math.ceilDiv(trace.bytes(), 1 << 20),
                                    OversizedTrace.MAX_BYTES >> 20));
        }
        BlockMerger.Merged merged =
                new BlockMerger(spec(job), filter, store::create, memory::set).merge(inputs);
        metrics.rewritten(job, merged);
        return new BlockJobResult.Rewritten(merged.meta());
    }

    private BlockJobResult dropDuplicates(
            BlockJob job, List<BlockReader> inputs, List<BlockMeta> originals, JobMemory memory)
            throws IOException {
        PossiblyDuplicateBlock candidate =
                new PossiblyDuplicateBlock(job.inputs().getFirst(), originals);
        DuplicateSpans duplicates = DuplicateSpans.of(store, candidate, ASSEMBLED_BYTES);
        SpanDropFilter filter =
                table -> {
                    try {
                        return duplicates.in(table);
                    } catch (IOException e) {
                        // The merger would report an unreadable original as damage of its input.
                        throw new UncheckedIOException(e);
                    }
                };
        try {
            return merge(job, inputs, filter, memory);
        } catch (UncheckedIOException e) {
            throw new IOException(
                    "looking for duplicates failed: " + e.getCause().getMessage(), e.getCause());
        }
    }

    private BlockJobResult drop(
            BlockJob job, List<BlockReader> inputs, DropFilter filter, JobMemory memory)
            throws IOException {
        if (inputs.size() > 1) {
            return merge(job, inputs, filter, memory);
        }
        BlockJobResult counted = count(inputs, filter);
        return counted instanceof BlockJobResult.Unchanged(long found) && found > 0
                ? merge(job, inputs, filter, memory)
                : counted;
    }

    private static BlockJobResult count(List<BlockReader> inputs, DropFilter filter) {
        long found = 0;
        for (BlockReader input : inputs) {
            try {
                found += count(input, filter);
            } catch (IOException e) {
                return failure(
                        e,
                        new BlockJobResult.Damaged(
                                input.meta().blockId(), FileFailure.describe(e)));
            }
        }
        return new BlockJobResult.Unchanged(found);
    }

    /** The number of a block's traces that a filter selects. */
    static long count(BlockReader input, DropFilter filter) throws IOException {
        long found = 0;
        for (int group = 0; group < input.rowGroupCount(); group++) {
            if (Thread.interrupted()) {
                throw new InterruptedIOException("a search for traces was interrupted");
            }
            found += filter.dropped(input.table(group)).cardinality();
        }
        return found;
    }

    /** Maps an interrupt to {@code Returned}. */
    static BlockJobResult failure(IOException e, BlockJobResult unlessInterrupted) {
        return isInterrupt(e) ? new BlockJobResult.Returned() : unlessInterrupted;
    }

    /** Whether an interrupt has caused a failure. A time-out does not count. */
    static boolean isInterrupt(Exception e) {
        for (Throwable cause = e; cause != null; cause = cause.getCause()) {
            if (cause.getClass() == InterruptedIOException.class
                    || cause instanceof ClosedByInterruptException) {
                return true;
            }
        }
        return false;
    }

    private BlockSpec spec(BlockJob job) {
        BlockMeta first = job.inputs().getFirst();
        List<DedicatedColumn> configured = dedicatedColumns.apply(job.tenant());
        return new BlockSpec(
                        job.output(),
                        job.tenant().value(),
                        first.version().isWritable() ? first.version() : BlockVersion.VPARQUET4,
                        // With the same columns most of a block can be copied.
                        configured.isEmpty()
                                        || (job.operation() instanceof BlockJob.Drop
                                                && job.inputs().size() == 1)
                                ? largest(job).dedicatedColumns()
                                : configured,
                        config.bloomFilterFalsePositive(),
                        config.bloomFilterShardSizeBytes(),
                        config.parquetRowGroupSizeBytes(),
                        0,
                        null,
                        null)
                .withLineage(lineage(job));
    }

    private static BlockLineage lineage(BlockJob job) {
        BlockLineage inherited = BlockLineage.of(job.inputs());
        if (job.operation() instanceof BlockJob.Drop(ExpiredTraces expired, _)) {
            return inherited.withRetentionApplied(expired.signature());
        }
        return job.operation() instanceof BlockJob.DropDuplicates
                ? inherited.asDeduplicated()
                : inherited;
    }

    private static BlockMeta largest(BlockJob job) {
        return Collections.max(job.inputs(), Comparator.comparingLong(BlockMeta::size));
    }

    /**
     * Deletes the partial output, which no other attempt writes and the scheduler does not know.
     */
    private void deleteRemains(BlockJob job) {
        try {
            store.delete(job.tenant(), job.output());
        } catch (IOException e) {
            LOG.warn(
                    "cannot delete unfinished block {} of tenant {}: {}",
                    job.output(),
                    job.tenant(),
                    FileFailure.describe(e));
        }
    }
}
