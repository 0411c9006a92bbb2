package io.tempo.distributor;

import com.google.common.base.Ascii;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import io.tempo.core.config.DistributorConfig;
import io.tempo.core.model.TenantId;
import io.tempo.core.otlp.AttributeKeys;
import io.tempo.core.otlp.OtlpJsonWriter;
import io.tempo.core.otlp.SpanBatch;
import io.tempo.core.otlp.SpanFieldReader;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.IntStream;

/**
 * Logs and counts single spans, as {@code log_received_spans}, {@code log_discarded_spans} and
 * {@code metric_received_spans} ask. Costs nothing while they are off. Thread-safe.
 */
final class SpanDebugging {

    private static final Logger log = LoggerFactory.getLogger(SpanDebugging.class);

    /** Span names often contain ids. Spans beyond this many series count as {@link #OTHER}. */
    private static final int MAX_SERIES = 10_000;

    private static final String OTHER = "__other__";
    private static final int MAX_LABEL_LENGTH = 200;
    private static final int STATUS_ERROR = 2;
    private static final AttributeKeys NO_KEYS = new AttributeKeys(List.of());

    private final DistributorConfig config;
    private final MeterRegistry registry;
    private final Map<Tags, Counter> series = new ConcurrentHashMap<>();

    SpanDebugging(DistributorConfig config, MeterRegistry registry) {
        this.config = config;
        this.registry = registry;
    }

    void received(TenantId tenant, SpanBatch batch) {
        if (config.logReceivedSpans().enabled()) {
            log(config.logReceivedSpans(), "received span", tenant, batch, all(batch));
        }
        if (config.metricReceivedSpans().enabled()) {
            count(tenant, batch);
        }
    }

    void discardedAll(TenantId tenant, SpanBatch batch, String reason) {
        discarded(tenant, batch, all(batch), reason);
    }

    void discarded(TenantId tenant, SpanBatch batch, IntStream spans, String reason) {
        if (config.logDiscardedSpans().enabled()) {
            log(
                    config.logDiscardedSpans(),
                    "discarded span (" + reason + ")",
                    tenant,
                    batch,
                    spans);
        }
    }

    private static IntStream all(SpanBatch batch) {
        return IntStream.range(0, batch.spanCount());
    }

    private static void log(
            DistributorConfig.LogSpans options,
            String event,
            TenantId tenant,
            SpanBatch batch,
            IntStream spans) {
        SpanFieldReader span = new SpanFieldReader(NO_KEYS);
        span.begin(batch);
        spans.forEach(s -> {
            span.read(s);
            if (options.filterByStatusError() && span.statusCode != STATUS_ERROR) {
                return;
            }
            log.info(
                    "{}: tenant={} traceid={} spanid={}{}",
                    event,
                    tenant,
                    batch.traceId(s).toHex(),
                    HexFormat.of().toHexDigits(span.id),
                    options.includeAllAttributes() ? " otlp=" + json(batch, s) : "");
        });
    }

    private static String json(SpanBatch batch, int span) {
        return new String(
                OtlpJsonWriter.toJson(batch.encode(span, span + 1)), StandardCharsets.UTF_8);
    }

    private void count(TenantId tenant, SpanBatch batch) {
        SpanFieldReader span = new SpanFieldReader(NO_KEYS);
        span.begin(batch);
        String service = "";
        for (int s = 0; s < batch.spanCount(); s++) {
            if (span.read(s)) {
                service = batch.serviceName(batch.spanResource(s));
            }
            if (span.parentId != 0 && config.metricReceivedSpans().rootOnly()) {
                continue;
            }
            String name =
                    new String(
                            span.bytes, span.nameOffset, span.nameLength, StandardCharsets.UTF_8);
            Tags labels = labels(tenant, service, name);
            if (series.size() >= MAX_SERIES && !series.containsKey(labels)) {
                labels = labels(tenant, OTHER, OTHER);
            }
            series.computeIfAbsent(labels, this::counter).increment();
        }
    }

    private static Tags labels(TenantId tenant, String service, String name) {
        return Tags.of("tenant", tenant.value())
                .and("service", Ascii.truncate(service, MAX_LABEL_LENGTH, "…"))
                .and("name", Ascii.truncate(name, MAX_LABEL_LENGTH, "…"));
    }

    private Counter counter(Tags labels) {
        return registry.counter("tempo_distributor_debug_spans_received_total", labels);
    }
}
