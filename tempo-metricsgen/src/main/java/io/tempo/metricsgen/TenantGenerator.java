package io.tempo.metricsgen;

import io.tempo.core.memory.MemoryAccount;
import io.tempo.core.model.TenantId;
import io.tempo.core.otlp.SpanBatch;
import io.tempo.core.tasks.RateLimitedLogger;
import io.tempo.metricsgen.processor.ProcessedSpanCounts;
import io.tempo.metricsgen.processor.TenantProcessors;
import io.tempo.metricsgen.registry.RegistrySettings;
import io.tempo.metricsgen.registry.SeriesRegistry;
import io.tempo.metricsgen.series.SampleSink;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.LongAdder;

/** The processors and the series of one tenant. Thread-safe: calls are serialized. */
final class TenantGenerator {

    private static final Logger log = LoggerFactory.getLogger(TenantGenerator.class);

    private static final RateLimitedLogger warnings = new RateLimitedLogger(TenantGenerator.class);

    private final TenantId tenant;
    private final SeriesRegistry registry;
    private final Optional<SampleSink> sink;
    private final TenantMetrics metrics;

    /** The current settings; null before the first {@link #configure}. */
    private GeneratorSettings settings;

    /** The tenant's processors; null if none is enabled. */
    private TenantProcessors processors;

    /** Why the settings are invalid; "" if they are valid. */
    private String problem = "";

    private final LongAdder leftOut = new LongAdder();
    private long collectedMillis;
    private long receivedMillis;
    private long reportedMemoryLimited;
    private boolean closed;

    /**
     * @param sink receives the series; empty if they are only scraped
     */
    TenantGenerator(
            TenantId tenant,
            RegistrySettings common,
            MemoryAccount memory,
            Optional<SampleSink> sink,
            TenantMetrics metrics,
            long nowMillis) {
        this.tenant = tenant;
        this.sink = sink;
        this.metrics = metrics;
        registry = new SeriesRegistry(common, memory, nowMillis);
        collectedMillis = nowMillis;
        receivedMillis = nowMillis;
    }

    /** Applies settings. Series continue if their processor's settings are unchanged. */
    synchronized void configure(GeneratorSettings now) {
        if (now.equals(settings)) {
            return;
        }
        if (settings == null || !now.processors().equals(settings.processors())) {
            try {
                now.processors().check();
            } catch (IllegalArgumentException e) {
                if (!problem.equals(e.getMessage())) {
                    problem = e.getMessage();
                    metrics.updateFailed();
                    log.error(
                            "Invalid metrics-generator settings of tenant {}, keeping the previous"
                                    + " ones: {}",
                            tenant,
                            e.getMessage());
                }
                return;
            }
            replaceProcessors(now);
        }
        registry.limits(now.limits());
        metrics.maxSeries(now.limits().activeSeries());
        settings = now;
    }

    private void replaceProcessors(GeneratorSettings now) {
        if (processors != null) {
            metrics.spans(processors.counts());
            metrics.beginAnew();
            processors.close();
        }
        processors =
                now.processors().isEmpty()
                        ? null
                        : new TenantProcessors(registry, now.processors());
        metrics.active(now.processors().active());
        Set<String> unknown = now.processors().unknown();
        problem = unknown.isEmpty() ? "" : "unknown processors: " + String.join(", ", unknown);
        if (!unknown.isEmpty()) {
            log.warn("Metrics-generator settings of tenant {}: {}", tenant, problem);
        }
    }

    /** Processes the spans of a request; false if this generator has been closed. */
    synchronized boolean add(SpanBatch batch, long nowMillis) {
        receivedMillis = nowMillis;
        if (processors != null) {
            registry.now(nowMillis);
            long before = processors.outsideSlack();
            long evicted = processors.evicted();
            processors.add(batch, settings.slack());
            if (processors.evicted() > evicted) {
                warnings.warn(
                        List.of("evicted", tenant),
                        "The service graph of tenant {} misses calls, because too many spans wait"
                                + " for their other half. Raise the heap (-Xmx), or"
                                + " metrics_generator.processor.service_graphs.max_items if it is"
                                + " set; /status/generator has the count",
                        tenant);
            }
            if (processors.outsideSlack() > before) {
                warnings.warn(
                        tenant,
                        "The metrics-generator does not count spans of tenant {} that ended more"
                                + " than {} s before or after they arrived. Check the senders'"
                                + " clocks, or raise"
                                + " metrics_generator.metrics_ingestion_time_range_slack",
                        tenant,
                        settings.slack().toSeconds());
            }
        }
        return !closed;
    }

    /** Counts spans that were skipped because the queue was full. Does not block. */
    void leaveOut(int spans) {
        leftOut.add(spans);
        metrics.leftOut(spans);
    }

    /** Runs the periodic work that is due. Call it about once a second. */
    synchronized void tick(long nowMillis) {
        registry.now(nowMillis);
        if (processors != null) {
            processors.expire();
            metrics.spans(processors.counts());
        }
        if (settings != null
                && nowMillis - collectedMillis >= settings.collectionInterval().toMillis()) {
            collectedMillis = nowMillis;
            collect();
        }
    }

    private void collect() {
        if (sink.isPresent() && settings.collected()) {
            registry.collect(sink.get());
            metrics.collected();
        } else {
            registry.skipCollection();
        }
        metrics.series(registry.counts(), registry.labelCounts());
    }

    /**
     * Writes the current series; see {@link SeriesRegistry#scan}. The lock is not held while the
     * sink is flushed, so a slow reader does not delay new spans.
     */
    void show(SampleSink to, boolean fromZero, long nowMillis) {
        SeriesRegistry.Scan scan;
        synchronized (this) {
            registry.now(nowMillis);
            scan = registry.scan(to, fromZero);
        }
        try {
            while (advance(scan)) {
                to.flush();
            }
        } finally {
            synchronized (this) {
                scan.close();
            }
        }
    }

    private synchronized boolean advance(SeriesRegistry.Scan scan) {
        return scan.advance();
    }

    /** Whether series were refused since the last call because the tenant's memory was used up. */
    synchronized boolean takeMemoryLimited() {
        long before = reportedMemoryLimited;
        reportedMemoryLimited = registry.memoryLimited();
        return reportedMemoryLimited > before;
    }

    /** Closes the generator if it has no series and no span has arrived since a time. */
    synchronized boolean closeIfIdle(long sinceMillis, long nowMillis) {
        if (receivedMillis < sinceMillis && registry.isEmpty()) {
            close(nowMillis);
            metrics.close();
        }
        return closed;
    }

    synchronized TenantStatus status() {
        return new TenantStatus(
                tenant,
                Optional.ofNullable(settings),
                problem,
                processors == null ? ProcessedSpanCounts.NONE : processors.counts(),
                leftOut.sum(),
                registry.seriesByMetric(),
                registry.counts(),
                registry.labelCounts(),
                processors == null ? List.of() : processors.unmatched());
    }

    /** Sends the final values and marks the series stale. */
    synchronized void close(long nowMillis) {
        registry.now(nowMillis);
        if (settings != null) {
            collect();
        }
        if (processors != null) {
            processors.close();
            processors = null;
            collect();
        }
        registry.close();
        closed = true;
    }
}
