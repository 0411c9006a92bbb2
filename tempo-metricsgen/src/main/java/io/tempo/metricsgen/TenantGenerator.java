package io.tempo.metricsgen;

import io.tempo.core.model.TenantId;
import io.tempo.core.otlp.SpanBatch;
import io.tempo.core.server.MemoryBudget;
import io.tempo.metricsgen.processor.Processors;
import io.tempo.metricsgen.processor.SpanCounts;
import io.tempo.metricsgen.registry.Registry;
import io.tempo.metricsgen.registry.RegistrySettings;
import io.tempo.metricsgen.series.SampleSink;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.LongAdder;

/** The processors and the series of one tenant. Thread-safe: one call at a time gets in. */
final class TenantGenerator {

    private static final Logger log = LoggerFactory.getLogger(TenantGenerator.class);

    private final TenantId tenant;
    private final Registry registry;
    private final Optional<SampleSink> sink;
    private final TenantMetrics metrics;

    /** Null before the first {@link #configure}. */
    private TenantSettings settings;

    /** Null if none is on. */
    private Processors processors;

    /** What of the settings cannot be used; "" if nothing. */
    private String problem = "";

    private final LongAdder leftOut = new LongAdder();
    private long collectedMillis;
    private long receivedMillis;
    private boolean closed;

    /**
     * @param sink takes the series, if anybody does
     */
    TenantGenerator(
            TenantId tenant,
            RegistrySettings common,
            MemoryBudget memory,
            Optional<SampleSink> sink,
            TenantMetrics metrics,
            long nowMillis) {
        this.tenant = tenant;
        this.sink = sink;
        this.metrics = metrics;
        registry = new Registry(common, memory, nowMillis);
        collectedMillis = nowMillis;
        receivedMillis = nowMillis;
    }

    /** Applies settings. Series go on as far as they are made as before. */
    synchronized void configure(TenantSettings now) {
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
                            "metrics of tenant {} are made as before: {}", tenant, e.getMessage());
                }
                return;
            }
            replaceProcessors(now);
        }
        registry.limits(now.limits());
        settings = now;
    }

    private void replaceProcessors(TenantSettings now) {
        if (processors != null) {
            metrics.spans(processors.counts());
            metrics.beginAnew();
            processors.close();
        }
        processors = now.processors().isEmpty() ? null : new Processors(registry, now.processors());
        metrics.active(now.processors().active());
        Set<String> unknown = now.processors().unknown();
        problem = unknown.isEmpty() ? "" : "there are no processors " + String.join(", ", unknown);
        if (!unknown.isEmpty()) {
            log.warn("metrics of tenant {}: {}", tenant, problem);
        }
    }

    /** Takes the spans of a request; false if this generator has been closed. */
    synchronized boolean add(SpanBatch batch, long nowMillis) {
        receivedMillis = nowMillis;
        if (processors != null) {
            registry.now(nowMillis);
            processors.add(batch, settings.slack());
        }
        return !closed;
    }

    /** Spans were not taken, since there were too many to look at. Does not wait. */
    void leaveOut(int spans) {
        leftOut.add(spans);
        metrics.leftOut(spans);
    }

    /** Does what has become due; to be called every second or so. */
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
     * Hands over the current series; see {@link Registry#scan}. The lock is not held while the sink
     * is flushed, so a slow reader does not delay new spans.
     */
    void show(SampleSink to, boolean fromZero, long nowMillis) {
        Registry.Scan scan;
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

    private synchronized boolean advance(Registry.Scan scan) {
        return scan.advance();
    }

    /** Whether series were refused because the tenant's share of the memory was used up. */
    synchronized boolean isMemoryLimited() {
        return registry.isMemoryLimited();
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
                processors == null ? SpanCounts.NONE : processors.counts(),
                leftOut.sum(),
                registry.seriesByMetric(),
                registry.counts(),
                registry.labelCounts(),
                processors == null ? List.of() : processors.unmatched());
    }

    /** Hands over the last values, and that the series have ended. */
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
