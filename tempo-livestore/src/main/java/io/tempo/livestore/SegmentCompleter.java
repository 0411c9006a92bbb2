package io.tempo.livestore;

import io.tempo.core.columns.SpanColumns;
import io.tempo.core.columns.TraceLayout;
import io.tempo.core.otlp.OtlpException;
import io.tempo.core.otlp.OtlpScanner;
import io.tempo.core.otlp.SpanBatch;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * Turns cut segments into blocks: carries live traces over to the head, writes the block, puts it
 * in the segment's place, deletes the segment's log. Thread-safe; one segment is completed by one
 * thread.
 */
final class SegmentCompleter {

    private static final Logger LOG = LoggerFactory.getLogger(SegmentCompleter.class);

    /** Spans that move to the head under one hold of the tenant's lock. */
    private static final int SPANS_PER_CARRY = 2000;

    /** What a block writer takes of the heap, about, relative to its segment. */
    private static final double WRITER_SHARE = 2.0 / 3;

    private final LiveContext context;
    private final LocalBlocks blocks;
    private final TaskQueue tasks;
    private final Consumer<LiveTenant> whenDone;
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
    }

    // ---- tasks ----

    /** Queues the completion of all segments of a tenant that wait for no time to come. */
    void submitDue(LiveTenant tenant) {
        Instant now = context.clock().instant();
        for (Segment segment : tenant.cutSegments()) {
            if (segment.retry.claim(now)) {
                tasks.submit(segment.isSmall(), () -> run(tenant, segment));
            }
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
                    tenant.endCompletion();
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
        long writerBytes = (long) (segment.memoryBytes() * WRITER_SHARE);
        context.memory().addWriting(writerBytes);
        try {
            LocalBlock block = complete(tenant, segment);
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
            Duration wait = segment.retry.postpone(context.clock().instant());
            LOG.error(
                    "Cannot write block {} of tenant {}, will retry in {} s; its spans are safe"
                            + " in the log: {}",
                    segment.blockId,
                    tenant.id(),
                    wait.toSeconds(),
                    e.getMessage(),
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
     * @return the block; null if all traces were carried over
     * @throws IOException if the block cannot be written; the segment stays as it is
     */
    private LocalBlock complete(LiveTenant tenant, Segment segment) throws IOException {
        carry(tenant, segment);
        LocalBlock block = null;
        if (!segment.isEmpty()) {
            SpanColumns columns = segment.columns();
            TraceLayout layout = TraceLayout.of(columns, segment.remainingTraces());
            block =
                    blocks.write(
                            tenant.id(),
                            segment,
                            columns,
                            layout,
                            tenant.dedicatedColumns(),
                            context.clock().instant());
            context.metrics().completionSize.record(block.meta().size());
        }
        tenant.completed(segment, block);
        segment.log.finished(tenant, Set.copyOf(segment.carriedFrom));
        return block;
    }

    // ---- carrying over ----

    private void carry(LiveTenant tenant, Segment segment) throws IOException {
        int[] chosen = tenant.tracesToCarry(segment);
        if (chosen.length == 0) {
            return;
        }
        Set<SegmentLog> logs = new HashSet<>();
        try {
            move(tenant, segment, chosen, logs);
        } catch (IOException e) {
            LOG.warn(
                    "Cannot move live traces from block {} to the next block: {}",
                    segment.blockId,
                    e.getMessage());
        }
        // What was carried must not be lost when this segment's log is deleted.
        for (SegmentLog log : logs) {
            log.sync();
        }
    }

    private static void move(LiveTenant tenant, Segment segment, int[] chosen, Set<SegmentLog> logs)
            throws IOException {
        SpanColumns columns = segment.columns();
        SpansByTrace spans = SpansByTrace.of(columns, chosen);
        if (segment.cutReason == Segment.CutReason.MAX_BLOCK_BYTES
                && spans.count(0, chosen.length) > columns.spanCount / 4) {
            // They would fill the next head, and be copied again and again.
            return;
        }
        for (int from = 0; from < chosen.length; ) {
            int to = from + 1;
            while (to < chosen.length && spans.count(from, to + 1) <= SPANS_PER_CARRY) {
                to++;
            }
            int count = spans.count(from, to);
            SpanBatch batch = encode(spans.encode(columns, from, to));
            if (batch.spanCount() != count) {
                throw new IOException(
                        "expected %d spans, encoded %d".formatted(count, batch.spanCount()));
            }
            Segment target = tenant.carry(segment, chosen, from, to, count, batch);
            if (target == null) {
                return;
            }
            logs.add(target.log);
            from = to;
        }
    }

    private static SpanBatch encode(byte[] encoded) throws IOException {
        try {
            return OtlpScanner.scan(encoded);
        } catch (OtlpException e) {
            throw new IOException("encoded spans cannot be read back: " + e.getMessage(), e);
        }
    }
}
