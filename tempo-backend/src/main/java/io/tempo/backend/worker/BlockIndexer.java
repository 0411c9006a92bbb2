package io.tempo.backend.worker;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import io.tempo.backend.job.BlockJob;
import io.tempo.backend.job.BlockJobResult;
import io.tempo.backend.job.JobSource;
import io.tempo.core.block.BlockMeta;
import io.tempo.core.files.FileFailure;
import io.tempo.core.index.IndexEntry;
import io.tempo.core.index.IndexStore;
import io.tempo.core.index.copies.TraceCopiesPart;
import io.tempo.core.index.file.IndexFile;
import io.tempo.core.index.search.OmittedFields;
import io.tempo.core.model.SizeThresholds;
import io.tempo.core.model.TraceIds;
import io.tempo.core.split.NeighbourBlocks;
import io.tempo.core.tasks.RateLimitedLogger;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CancellationException;
import java.util.function.BooleanSupplier;

/** Runs index jobs. Thread-safe. */
public final class BlockIndexer {

    private static final Logger LOG = LoggerFactory.getLogger(BlockIndexer.class);

    /**
     * The smallest block that gets trace copies. Queries read a smaller block's traces about as
     * fast without them.
     */
    private static final long LEAST_COPIED_BYTES = SizeThresholds.get("copiedBlockBytes", 8 << 20);

    /** Heap for a fragment of a split trace while these are found. */
    private static final int FRAGMENT_BYTES = 128;

    private final IndexStore store;
    private final Counter blockIndexes;
    private final Counter dayFiles;
    private final Counter errors;
    private final Counter omittedFields;
    private final RateLimitedLogger warnings = new RateLimitedLogger(BlockIndexer.class);

    public BlockIndexer(IndexStore store, MeterRegistry registry) {
        this.store = store;
        String written = "tempo_backend_worker_index_files_written_total";
        this.blockIndexes = registry.counter(written, "type", "block");
        this.dayFiles = registry.counter(written, "type", "day");
        this.errors = registry.counter("tempo_backend_worker_index_errors_total");
        this.omittedFields = registry.counter("tempo_backend_worker_index_omitted_fields_total");
    }

    /** Half of a job's heap is for the columns of a row group. */
    private static long builderBytes(long heapBytes) {
        return heapBytes / 2;
    }

    /**
     * Runs a job. A block that fails does not hold up the others. The job ends early, with the
     * files made so far, if the thread is interrupted or the scheduler no longer wants it.
     *
     * @param heapBytes the heap that the job may use
     */
    public BlockJobResult run(BlockJob job, JobSource scheduler, long heapBytes) {
        return run(job, scheduler, heapBytes, () -> {});
    }

    /**
     * Runs a job as {@link #run(BlockJob, JobSource, long)} does; {@code pace} may delay each step.
     */
    BlockJobResult run(BlockJob job, JobSource scheduler, long heapBytes, Runnable pace) {
        BooleanSupplier cancelled = paced(new Cancellation(job.id(), scheduler), pace);
        List<List<BlockMeta>> files =
                job.operation() instanceof BlockJob.IndexDay
                        ? List.of(job.inputs())
                        : job.inputs().stream().map(List::of).toList();
        List<IndexEntry> made = new ArrayList<>();
        String problem = "";
        for (List<BlockMeta> blocks : files) {
            try {
                IndexEntry file = write(job, blocks, scheduler, builderBytes(heapBytes), cancelled);
                made.add(file);
                (file.isDayFile() ? dayFiles : blockIndexes).increment();
                if (!file.isDayFile()) {
                    reportOmissions(file);
                }
                if (file.blocks().size() < blocks.size()) {
                    problem =
                            "their indexes must be rebuilt first, as after an upgrade, or are too"
                                    + " large for one day file";
                }
            } catch (CancellationException e) {
                return new BlockJobResult.Indexed(made, "");
            } catch (IOException | RuntimeException | OutOfMemoryError e) {
                if (cancelled.getAsBoolean()) {
                    return new BlockJobResult.Indexed(made, "");
                }
                errors.increment();
                problem =
                        e instanceof IOException
                                ? String.valueOf(FileFailure.describe(e))
                                : e.toString();
                LOG.debug("index job {} of tenant {} failed", job.id(), job.tenant(), e);
            }
        }
        return new BlockJobResult.Indexed(made, problem);
    }

    private void reportOmissions(IndexEntry index) throws IOException {
        IndexFile file = store.open(index);
        if (OmittedFields.hasUnnamed(file)) {
            omittedFields.increment();
            warnings.warn(
                    index.tenant(),
                    "The block of the index {} has too many attribute keys to index them all, so"
                            + " searches by attribute scan it. Check whether an application puts"
                            + " IDs into keys",
                    index.key());
        }
        List<String> fields = OmittedFields.fields(file);
        omittedFields.increment(fields.size());
        if (!fields.isEmpty()) {
            warnings.warn(
                    index.tenant(),
                    "The index {} would be too large with the values of {} fields, so searches for"
                            + " these scan the block: {}",
                    index.key(),
                    fields.size(),
                    fields.stream().limit(10).toList());
        }
    }

    private IndexEntry write(
            BlockJob job,
            List<BlockMeta> blocks,
            JobSource scheduler,
            long memoryBytes,
            BooleanSupplier cancelled)
            throws IOException {
        if (job.operation() instanceof BlockJob.IndexDay day) {
            return store.writeDayFile(job.tenant(), day.day(), blocks, memoryBytes, cancelled);
        }
        BlockMeta block = blocks.getFirst();
        Optional<IndexEntry> early = store.verifiedEarlyIndex(block);
        return early.isPresent()
                ? early.get()
                : store.writeBlockIndex(
                        block, copyFiles(block, scheduler, memoryBytes), memoryBytes, cancelled);
    }

    /** Indexes the output of a merge before it replaces its inputs, which have indexes too. */
    void indexNewBlock(BlockMeta block, JobSource scheduler, long heapBytes, Runnable pace) {
        long memoryBytes = builderBytes(heapBytes);
        store.indexNewBlock(
                block,
                () -> copyFiles(block, scheduler, memoryBytes),
                memoryBytes,
                paced(Thread.currentThread()::isInterrupted, pace));
    }

    private static BooleanSupplier paced(BooleanSupplier cancelled, Runnable pace) {
        return () -> {
            pace.run();
            return cancelled.getAsBoolean();
        };
    }

    /** The neighbours are asked for only now: the later ones were written during the merge. */
    private Optional<TraceCopiesPart> copyFiles(
            BlockMeta block, JobSource scheduler, long memoryBytes) {
        if (block.size() < LEAST_COPIED_BYTES) {
            return Optional.empty();
        }
        TraceIds split = TraceIds.NONE;
        try {
            split =
                    NeighbourBlocks.sharedTraces(
                            store.blocks(),
                            block,
                            scheduler.neighbours(block),
                            memoryBytes / FRAGMENT_BYTES);
        } catch (IOException e) {
            warnings.warn(
                    "neighbours",
                    "Cannot find the split traces of block {}, queries that join them will be"
                            + " slower: {}",
                    block.blockId(),
                    FileFailure.describe(e));
        }
        return Optional.of(new TraceCopiesPart(split));
    }

    /**
     * Lets a job go on only while the scheduler has just confirmed it. A redaction waits for the
     * jobs that its scheduler knows; no other job may store a file behind its back.
     */
    private static final class Cancellation implements BooleanSupplier {
        private static final long CONFIRMED_NANOS = Duration.ofSeconds(1).toNanos();

        private final UUID job;
        private final JobSource scheduler;
        private long confirmedAt = System.nanoTime() - CONFIRMED_NANOS;
        private boolean cancelled;

        Cancellation(UUID job, JobSource scheduler) {
            this.job = job;
            this.scheduler = scheduler;
        }

        @Override
        public boolean getAsBoolean() {
            long now = System.nanoTime();
            cancelled |= Thread.currentThread().isInterrupted();
            if (!cancelled && now - confirmedAt >= CONFIRMED_NANOS) {
                confirmedAt = now;
                try {
                    cancelled = !scheduler.isWanted(job);
                } catch (IOException e) {
                    cancelled = true;
                }
            }
            return cancelled;
        }
    }
}
