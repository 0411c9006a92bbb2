package io.tempo.metricsgen.processor;

import io.tempo.core.columns.LogRecordSpans;
import io.tempo.core.otlp.AttributeKeys;
import io.tempo.core.otlp.SpanBatch;
import io.tempo.core.otlp.SpanFieldReader;
import io.tempo.metricsgen.registry.SeriesRegistry;

import java.time.Duration;
import java.util.List;

/**
 * A tenant's enabled processors. Each span is read once for all of them.
 *
 * <p>Not thread-safe.
 */
public final class TenantProcessors implements AutoCloseable {

    private final SeriesRegistry registry;
    private final AttributeKeys keys;

    // Null if disabled.
    private final SpanMetricsProcessor spanMetrics;
    private final ServiceGraphProcessor serviceGraphs;
    private final HostInfoProcessor hostInfo;

    private long received;
    private long receivedBytes;
    private long outsideSlack;

    /**
     * @param registry receives the series
     * @throws IllegalArgumentException if a filter policy is invalid
     */
    public TenantProcessors(SeriesRegistry registry, ProcessorSettings settings) {
        this.registry = registry;
        keys = new AttributeKeys(settings.attributes());
        spanMetrics =
                settings.spanMetrics()
                        .map(s -> new SpanMetricsProcessor(registry, s, keys))
                        .orElse(null);
        serviceGraphs =
                settings.serviceGraphs()
                        .map(s -> new ServiceGraphProcessor(registry, s, keys))
                        .orElse(null);
        hostInfo =
                settings.hostInfo().map(s -> new HostInfoProcessor(registry, s, keys)).orElse(null);
    }

    /**
     * Processes the spans of a request.
     *
     * @param slack spans that ended further from now than this are skipped
     */
    public void add(SpanBatch batch, Duration slack) {
        long now = registry.nowMillis();
        long earliest = (now - slack.toMillis()) * 1_000_000;
        long latest = (now + slack.toMillis()) * 1_000_000;
        received += batch.spanCount();
        // Not kept in a field: the reader refers to the request, which would then stay in memory
        // for every tenant.
        SpanFieldReader span = new SpanFieldReader(keys);
        span.begin(batch);
        for (int s = 0; s < batch.spanCount(); s++) {
            if (span.read(s)) {
                resource(span);
            }
            receivedBytes += span.encodedLength;
            if (LogRecordSpans.isName(span.bytes, span.nameOffset, span.nameLength)) {
                continue;
            }
            if (span.endNanos < earliest || span.endNanos > latest) {
                outsideSlack++;
                continue;
            }
            if (spanMetrics != null) {
                spanMetrics.span(span);
            }
            if (serviceGraphs != null) {
                serviceGraphs.span(span);
            }
        }
        span.end();
        registry.tidyTexts(texts -> {
            if (serviceGraphs != null) {
                serviceGraphs.markTexts(texts);
            }
        });
    }

    private void resource(SpanFieldReader span) {
        if (spanMetrics != null) {
            spanMetrics.resource(span);
        }
        if (serviceGraphs != null) {
            serviceGraphs.resource(span);
        }
        if (hostInfo != null) {
            hostInfo.resource(span);
        }
    }

    /** Expires unmatched halves of edges. Call it every few seconds. */
    public void expire() {
        if (serviceGraphs != null) {
            serviceGraphs.expire();
        }
    }

    /** The span totals so far. */
    public ProcessedSpanCounts counts() {
        return new ProcessedSpanCounts(
                received,
                receivedBytes,
                outsideSlack,
                spanMetrics == null ? 0 : spanMetrics.filteredSpans(),
                spanMetrics == null ? 0 : spanMetrics.invalidSpans(),
                spanMetrics == null ? 0 : spanMetrics.sanitizedSpans(),
                serviceGraphs == null ? EdgeCounts.NONE : serviceGraphs.counts());
    }

    /** Services whose spans found no other half in the service graph, most spans first. */
    public List<UnmatchedService> unmatched() {
        return serviceGraphs == null ? List.of() : serviceGraphs.unmatched();
    }

    /** Series end with the registry's next collection. */
    @Override
    public void close() {
        if (spanMetrics != null) {
            spanMetrics.close();
        }
        if (serviceGraphs != null) {
            serviceGraphs.close();
        }
        if (hostInfo != null) {
            hostInfo.close();
        }
    }

    /** The number of spans so far that the service graph had no room for. */
    public long evicted() {
        return serviceGraphs == null ? 0 : serviceGraphs.dropped();
    }

    /** The number of spans so far that ended too long ago, or in the future. */
    public long outsideSlack() {
        return outsideSlack;
    }
}
