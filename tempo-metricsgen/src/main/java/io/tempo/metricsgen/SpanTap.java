package io.tempo.metricsgen;

import io.tempo.core.ingest.IngestBackpressureException;
import io.tempo.core.ingest.PushResult;
import io.tempo.core.ingest.SpanSink;
import io.tempo.core.memory.MemoryAccount;
import io.tempo.core.model.TenantId;
import io.tempo.core.otlp.SpanBatch;
import io.tempo.core.tasks.Warnings;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.Map;

/**
 * Forwards spans to the store, and queues them for a {@link MetricsGenerator} of the same process.
 * Senders never wait for the generator: spans that do not fit into the queue are left out and
 * counted.
 *
 * <p>Spans that a limit removes from an accepted request are still counted in the metrics.
 * Thread-safe.
 */
public final class SpanTap implements SpanSink, AutoCloseable {

    private static final Logger log = LoggerFactory.getLogger(SpanTap.class);

    /** Heap bytes of a {@link SpanBatch} per span, excluding the request. */
    private static final int BYTES_PER_SPAN = 32;

    private final SpanSink store;
    private final MetricsGenerator generator;
    private final MemoryAccount memory;
    private final int shareRatio;
    private final Thread thread =
            Thread.ofPlatform().daemon().name("metrics-generator").unstarted(this::run);

    // Guarded by the queue.
    private final Deque<Stored> queue = new ArrayDeque<>();
    private final Map<TenantId, Long> queuedBytes = new HashMap<>();
    private boolean closed;

    private final Warnings warnings = new Warnings(SpanTap.class);

    private record Stored(TenantId tenant, SpanBatch batch, long bytes) {}

    /**
     * Starts processing stored spans.
     *
     * @param memory for the queue, of which one of several tenants gets at most half. An empty
     *     queue takes a request of any size
     */
    public SpanTap(SpanSink store, MetricsGenerator generator, MemoryAccount memory) {
        this.store = store;
        this.generator = generator;
        this.memory = memory;
        this.shareRatio = generator.isMultitenant() ? 1 : Integer.MAX_VALUE;
        thread.start();
    }

    @Override
    public PushResult push(TenantId tenant, SpanBatch batch) throws IngestBackpressureException {
        PushResult result = store.push(tenant, batch);
        if (generator.isOn(tenant)) {
            offer(tenant, batch);
        }
        return result;
    }

    private void offer(TenantId tenant, SpanBatch batch) {
        long size = batch.body().length + (long) batch.spanCount() * BYTES_PER_SPAN;
        synchronized (queue) {
            if (queuedBytes.isEmpty()) {
                size = Math.min(size, memory.limit() / 2);
            }
            if (memory.tryAcquireShare(size, queuedBytes.getOrDefault(tenant, 0L), shareRatio)) {
                queuedBytes.merge(tenant, size, Long::sum);
                queue.add(new Stored(tenant, batch, size));
                queue.notifyAll();
                return;
            }
        }
        generator.leaveOut(tenant, batch.spanCount());
        warnings.warn(
                "behind",
                "The metrics-generator cannot keep up, so spans of tenant {} are missing from"
                        + " the metrics; /status/generator has the count",
                tenant);
    }

    private void run() {
        Stored next = next();
        while (next != null) {
            try {
                generator.add(next.tenant(), next.batch());
            } catch (RuntimeException e) {
                log.error("Generating metrics from spans of tenant {} failed", next.tenant(), e);
            }
            synchronized (queue) {
                memory.release(next.bytes());
                queuedBytes.merge(
                        next.tenant(),
                        -next.bytes(),
                        (held, less) -> held + less == 0 ? null : held + less);
            }
            next = next();
        }
    }

    /** Waits for the next request in the queue; null after close. */
    private Stored next() {
        synchronized (queue) {
            while (queue.isEmpty() && !closed) {
                try {
                    queue.wait();
                } catch (InterruptedException e) {
                    return null;
                }
            }
            return queue.poll();
        }
    }

    /** Returns when all queued spans have been processed. */
    @Override
    public void close() {
        synchronized (queue) {
            closed = true;
            queue.notifyAll();
        }
        try {
            thread.join();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
