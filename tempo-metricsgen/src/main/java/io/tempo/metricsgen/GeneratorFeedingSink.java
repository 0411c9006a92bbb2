package io.tempo.metricsgen;

import io.tempo.core.ingest.IngestBackpressureException;
import io.tempo.core.ingest.PushResult;
import io.tempo.core.ingest.SpanSink;
import io.tempo.core.memory.MemoryAccount;
import io.tempo.core.memory.UsableProcessors;
import io.tempo.core.model.TenantId;
import io.tempo.core.otlp.SpanBatch;
import io.tempo.core.tasks.RateLimitedLogger;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;

/**
 * Forwards spans to the store, and queues them for a {@link MetricsGenerator} of the same process.
 * Senders never wait for the generator: spans that do not fit into the queue are left out and
 * counted.
 *
 * <p>Spans that a limit removes from an accepted request are still counted in the metrics. Tenants
 * are processed in parallel, and the requests of each in order. Thread-safe.
 */
public final class GeneratorFeedingSink implements SpanSink, AutoCloseable {

    private static final Logger log = LoggerFactory.getLogger(GeneratorFeedingSink.class);

    /** Heap bytes of a {@link SpanBatch} per span, excluding the request. */
    private static final int BYTES_PER_SPAN = 32;

    private final SpanSink store;
    private final MetricsGenerator generator;
    private final MemoryAccount memory;
    private final int shareRatio;
    private final ExecutorService threads =
            Executors.newFixedThreadPool(
                    UsableProcessors.count(),
                    Thread.ofPlatform().daemon().name("metrics-generator-", 0).factory());

    /**
     * The tenants that have a queued or running task, of which each has at most one. The map is its
     * own lock.
     */
    private final Map<TenantId, Backlog> backlogs = new HashMap<>();

    private boolean closed;

    private final RateLimitedLogger warnings = new RateLimitedLogger(GeneratorFeedingSink.class);

    private record Stored(SpanBatch batch, long bytes) {}

    /** The requests of a tenant, including the one that is being processed. */
    private static final class Backlog {
        final Deque<Stored> requests = new ArrayDeque<>();
        long bytes;
    }

    /**
     * Starts processing stored spans.
     *
     * @param memory for the queue, of which one of several tenants gets at most half. An empty
     *     queue takes a request of any size
     */
    public GeneratorFeedingSink(SpanSink store, MetricsGenerator generator, MemoryAccount memory) {
        this.store = store;
        this.generator = generator;
        this.memory = memory;
        this.shareRatio = generator.isMultitenant() ? 1 : Integer.MAX_VALUE;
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
        synchronized (backlogs) {
            if (closed) {
                return;
            }
            if (backlogs.isEmpty()) {
                size = Math.min(size, memory.limit() / 2);
            }
            Backlog backlog = backlogs.getOrDefault(tenant, new Backlog());
            if (memory.tryAcquireShare(size, backlog.bytes, shareRatio)) {
                backlog.requests.add(new Stored(batch, size));
                backlog.bytes += size;
                if (backlogs.put(tenant, backlog) == null) {
                    scheduleOldest(tenant, backlog);
                }
                return;
            }
        }
        generator.leaveOut(tenant, batch.spanCount());
        warnings.warn(
                "behind",
                "The metrics-generator cannot keep up, so spans of tenant {} are missing from the"
                        + " metrics; /status/generator has the count. Give the process more CPU",
                tenant);
    }

    /** Schedules only a tenant's oldest request, so that tenants take turns. */
    private void scheduleOldest(TenantId tenant, Backlog backlog) {
        SpanBatch oldest = backlog.requests.element().batch();
        threads.execute(() -> process(tenant, oldest, backlog));
    }

    private void process(TenantId tenant, SpanBatch batch, Backlog backlog) {
        try {
            generator.add(tenant, batch);
        } catch (RuntimeException e) {
            log.error("Generating metrics from spans of tenant {} failed", tenant, e);
        } finally {
            synchronized (backlogs) {
                long bytes = backlog.requests.remove().bytes();
                backlog.bytes -= bytes;
                memory.release(bytes);
                if (backlog.requests.isEmpty()) {
                    backlogs.remove(tenant);
                    backlogs.notifyAll();
                } else {
                    scheduleOldest(tenant, backlog);
                }
            }
        }
    }

    /** Returns when all queued spans have been processed. */
    @Override
    public void close() {
        synchronized (backlogs) {
            closed = true;
            try {
                while (!backlogs.isEmpty()) {
                    backlogs.wait();
                }
                threads.shutdown();
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
        }
    }
}
