package io.tempo.livestore;

import io.tempo.core.files.FileFailure;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * Turns closed segments into blocks: writes the block, puts it in the segment's place, deletes the
 * segment's log. Thread-safe; one segment is completed by one thread.
 */
final class SegmentCompleter {

    private static final Logger LOG = LoggerFactory.getLogger(SegmentCompleter.class);

    /** What a block writer takes of the heap, about, relative to its segment. */
    private static final double WRITER_SHARE = 2.0 / 3;

    private final LiveContext context;
    private final LocalBlocks blocks;
    private final TaskQueue tasks;
    private final Consumer<LiveTenant> whenDone;
    private final Semaphore indexers;
    private int running;
    private boolean closed;

    /**
     * @param whenDone is told of the tenant of each segment that has been completed
     */
    SegmentCompleter(
            LiveContext context,
            LocalBlocks blocks,
            TaskQueue tasks,
            Consumer<LiveTenant> whenDone) {
        this.context = context;
        this.blocks = blocks;
        this.tasks = tasks;
        this.whenDone = whenDone;
        this.indexers = new Semaphore(context.settings().maxIndexers());
    }

    // ---- tasks ----

    /** Queues the completion of all segments of a tenant that are due, and one skipped index. */
    void submitDue(LiveTenant tenant) {
        Instant now = context.clock().instant();
        for (Segment segment : tenant.cutSegments()) {
            if (segment.retry.claim(now)) {
                tasks.submit(segment.isSmall(), context.settings().budgetedBytes(writerBytes(segment)), () -> run(tenant, segment));
            }
        }
        // It takes the place of a writer, so it must not bring the pressure back.
        if (!context.memory().isNearlyFull() && !isUnderPressure(tenant) && indexers.tryAcquire()) {
            List<LocalBlock> skipped = tenant.blocks().takeUnindexed();
            if (skipped.isEmpty()) {
                indexers.release();
            } else {
                tasks.submit(false, context.settings().indexerBytes(), () -> index(tenant, skipped));
            }
        }
    }

    private static long writerBytes(Segment segment) {
        return (long) (segment.memoryBytes() * WRITER_SHARE);
    }

    private boolean isUnderPressure(LiveTenant tenant) {
        return context.memory().isInReserve() || tenant.isAheadOfWriters();
    }

    /** Makes up for indexes that were skipped, since each query scans these blocks. */
    private void index(LiveTenant tenant, List<LocalBlock> skipped) {
        try {
            if (enter()) {
                try {
                    skipped.forEach(block -> blocks.index(block.meta()));
                } finally {
                    leave();
                }
            }
        } finally {
            tenant.blocks().release(skipped);
            indexers.release();
        }
    }

    private void run(LiveTenant tenant, Segment segment) {
        if (!enter()) {
            return;
        }
        try {
            if (tenant.beginCompletion(segment)) {
                try {
                    if (attempt(tenant, segment)) {
                        whenDone.accept(tenant);
                    }
                } finally {
                    tenant.endCompletion(segment);
                }
            }
        } finally {
            leave();
        }
    }

    private boolean attempt(LiveTenant tenant, Segment segment) {
        LiveStoreMetrics metrics = context.metrics();
        if (segment.retry.failures() > 0) {
            metrics.completionRetries.increment();
        }
        long start = System.nanoTime();
        long writerBytes = writerBytes(segment);
        context.memory().addWriting(writerBytes);
        try {
            LocalBlock block = complete(tenant, segment);
            context.problems().succeeded(WriteProblems.Step.BLOCK);
            metrics.blocksCompleted.increment();
            metrics.completionDuration.record(System.nanoTime() - start, TimeUnit.NANOSECONDS);
            LOG.debug(
                    "Completed segment {} of tenant {}: {}", segment.blockId, tenant.id(), block);
            return true;
        } catch (IOException | RuntimeException | OutOfMemoryError | LinkageError e) {
            if (tasks.isClosed() || isClosed()) {
                LOG.info("Block {} was not written because the live-store is stopping", segment.blockId);
                return false;
            }
            metrics.failedCompletions.increment();
            context.problems().failed(WriteProblems.Step.BLOCK, e);
            Duration wait = segment.retry.postpone(context.clock().instant());
            LOG.error(
                    "Cannot write block {} of tenant {}, will retry in {} s; its spans are safe"
                            + " in the log: {}",
                    segment.blockId,
                    tenant.id(),
                    wait.toSeconds(),
                    FileFailure.describe(e),
                    // Failures of disks need no stack trace.
                    e instanceof IOException ? null : e);
            return false;
        } finally {
            context.memory().addWriting(-writerBytes);
        }
    }

    private synchronized boolean enter() {
        if (closed) {
            return false;
        }
        running++;
        return true;
    }

    private synchronized void leave() {
        running--;
    }

    private synchronized boolean isClosed() {
        return closed;
    }

    /** Begins no more completions. */
    synchronized void close() {
        closed = true;
    }

    /** Whether a segment is being completed. */
    synchronized boolean isBusy() {
        return running > 0;
    }

    /**
     * Completes a segment.
     *
     * @return the block; null if the segment has no spans
     * @throws IOException if the block cannot be written; the segment stays as it is
     */
    private LocalBlock complete(LiveTenant tenant, Segment segment) throws IOException {
        LocalBlock block = null;
        if (!segment.isEmpty()) {
            segment.log.completing(tenant.id());
            // Ingest comes first: the block then gets its index when the pressure has ended.
            boolean indexed = !isUnderPressure(tenant);
            Instant now = context.clock().instant();
            block = blocks.write(tenant.id(), segment, tenant.dedicatedColumns(), indexed, now);
            context.metrics().completionSize.record(block.meta().size());
        }
        tenant.completed(segment, block);
        segment.log.finished(tenant, Set.copyOf(segment.carriedFrom));
        return block;
    }
}
