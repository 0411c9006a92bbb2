package io.tempo.metricsgen.processor;

import io.tempo.core.config.DimensionMappingConfig;
import io.tempo.core.config.MetricsGeneratorConfig;
import io.tempo.core.otlp.AttributeKeys;
import io.tempo.core.otlp.SpanFieldReader;
import io.tempo.metricsgen.processor.SpanMetricsSettings.Sanitization;
import io.tempo.metricsgen.registry.CounterColumn;
import io.tempo.metricsgen.registry.HistogramColumn;
import io.tempo.metricsgen.registry.SeriesGroup;
import io.tempo.metricsgen.registry.SeriesRegistry;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;

/**
 * Counts spans, their durations and their bytes by service, name, kind, status, and the configured
 * dimensions.
 *
 * <p>Cost per span: a look-up of its name, one of its series, and the additions. Labels of the
 * resource are computed once for all of its spans in a request.
 */
final class SpanMetricsProcessor {

    private static final String PREFIX = "traces_spanmetrics_";

    private static final int SERVICE = 0;
    private static final int SPAN_NAME = 1;
    private static final int SPAN_KIND = 2;
    private static final int STATUS_CODE = 3;
    private static final int STATUS_MESSAGE = 4;
    private static final int JOB = 5;
    private static final int INSTANCE = 6;

    static final List<String> OWN_LABELS =
            List.of(
                    "service",
                    "span_name",
                    "span_kind",
                    "status_code",
                    "status_message",
                    "job",
                    "instance");

    private final SeriesRegistry registry;
    private final MetricsGeneratorConfig.IntrinsicDimensions intrinsics;
    private final FilterPolicies filter;
    private final SpanMultiplier multiplier;
    private final LabelValues values;
    private final SeriesGroup group;
    private final LabelTemplate labels;
    private final TargetInfo targetInfo;
    private final CounterColumn calls;
    private final HistogramColumn latency;
    private final CounterColumn size;

    private final int serviceName;
    private final int[] kinds;
    private final int[] statusCodes;

    /** Keys of the dimensions, and whether the resource has a value for them. */
    private final int[] dimensions;

    private final boolean[] ofResource;
    private final Mapping[] mappings;

    private final Sanitization sanitization;
    private final SpanNamePatterns patterns;

    /** Texts of the span name as it is counted, and of its sanitized form. */
    private int name;

    private int pattern;

    /** Whether the resource has been added to {@link #targetInfo}. */
    private boolean targetTold;

    private long filteredSpans;
    private long invalidSpans;
    private long sanitizedSpans;

    /** A label that several attributes are joined to. */
    private record Mapping(int[] keys, byte[] separator) {}

    SpanMetricsProcessor(
            SeriesRegistry registry, SpanMetricsSettings settings, AttributeKeys keys) {
        MetricsGeneratorConfig.SpanMetrics config = settings.config();
        this.registry = registry;
        intrinsics = config.intrinsicDimensions();
        filter = new FilterPolicies(config.filterPolicies(), keys);
        multiplier =
                new SpanMultiplier(
                        config.enableTracestateSpanMultiplier(), config.spanMultiplierKey(), keys);
        values = new LabelValues(registry);
        sanitization = settings.sanitization();
        patterns = sanitization == Sanitization.OFF ? null : new SpanNamePatterns(registry);
        group = registry.group(true);
        labels = new LabelTemplate(registry, labelNames(config));
        targetInfo =
                config.enableTargetInfo() ? new TargetInfo(registry, values, config, keys) : null;
        calls = settings.calls() ? group.counter(PREFIX + "calls_total", "Spans") : null;
        latency =
                settings.latency()
                        ? group.histogram(
                                PREFIX + "latency", "Duration of spans", settings.histogram())
                        : null;
        size =
                settings.size()
                        ? group.counter(PREFIX + "size_total", "Bytes of spans as protobuf")
                        : null;
        serviceName = keys.number(SpanMetricsSettings.SERVICE_NAME);
        kinds = SpanFieldReader.KINDS.stream().mapToInt(registry::constant).toArray();
        statusCodes = SpanFieldReader.STATUS_CODES.stream().mapToInt(registry::constant).toArray();
        dimensions = config.dimensions().stream().mapToInt(keys::number).toArray();
        ofResource = new boolean[dimensions.length];
        mappings =
                config.dimensionMappings().stream()
                        .map(mapping -> mapping(mapping, keys))
                        .toArray(Mapping[]::new);
    }

    private static List<String> labelNames(MetricsGeneratorConfig.SpanMetrics config) {
        // Without target info, its label names are not reserved.
        List<String> taken = OWN_LABELS.subList(0, config.enableTargetInfo() ? INSTANCE + 1 : JOB);
        List<String> names = new ArrayList<>(OWN_LABELS);
        config.dimensions().forEach(name -> names.add(LabelNames.of(name, taken)));
        config.dimensionMappings()
                .forEach(mapping -> names.add(LabelNames.of(mapping.name(), taken)));
        return names;
    }

    private static Mapping mapping(DimensionMappingConfig mapping, AttributeKeys keys) {
        return new Mapping(
                mapping.sourceLabels().stream().mapToInt(keys::number).toArray(),
                mapping.join().getBytes(StandardCharsets.UTF_8));
    }

    /** Switches to the resource of the following spans. */
    void resource(SpanFieldReader span) {
        targetTold = false;
        labels.beginResource();
        if (intrinsics.service()) {
            labels.resource(SERVICE, values.of(span.resourceAttributes, serviceName));
        }
        if (targetInfo != null) {
            targetInfo.resource(span);
            labels.resource(JOB, targetInfo.job());
            labels.resource(INSTANCE, targetInfo.instance());
        }
        for (int d = 0; d < dimensions.length; d++) {
            int value = values.of(span.resourceAttributes, dimensions[d]);
            ofResource[d] = value != 0;
            labels.resource(OWN_LABELS.size() + d, value);
        }
    }

    /** Processes a span. */
    void span(SpanFieldReader span) {
        if (!filter.pass(span)) {
            filteredSpans++;
            return;
        }
        if (targetInfo != null && !targetTold) {
            targetInfo.add(span);
            targetTold = true;
        }
        labels.beginSpan();
        intrinsics(span);
        for (int d = 0; d < dimensions.length; d++) {
            if (!ofResource[d]) {
                labels.span(OWN_LABELS.size() + d, values.of(span.attributes, dimensions[d]));
            }
        }
        for (int m = 0; m < mappings.length; m++) {
            labels.span(OWN_LABELS.size() + dimensions.length + m, joined(mappings[m], span));
        }
        if (sanitization == Sanitization.DRY_RUN && intrinsics.spanName()) {
            labels.span(SPAN_NAME, pattern);
            registry.wouldBe(labels.pairs(), labels.length());
            labels.span(SPAN_NAME, name);
        }
        int series = group.series(labels.pairs(), labels.length());
        if (series == SeriesGroup.INVALID) {
            invalidSpans++;
            return;
        }
        add(series, span);
    }

    private void intrinsics(SpanFieldReader span) {
        if (intrinsics.spanName()) {
            name = registry.value(span.bytes, span.nameOffset, span.nameLength);
            if (sanitization != Sanitization.OFF) {
                pattern = patterns.of(name);
                sanitizedSpans += pattern == name ? 0 : 1;
                name = sanitization == Sanitization.ON ? pattern : name;
            }
            labels.span(SPAN_NAME, name);
        }
        if (intrinsics.spanKind()) {
            labels.span(
                    SPAN_KIND, kinds[span.kind > 0 && span.kind < kinds.length ? span.kind : 0]);
        }
        if (intrinsics.statusCode()) {
            int code = span.statusCode;
            labels.span(STATUS_CODE, statusCodes[code > 0 && code < statusCodes.length ? code : 0]);
        }
        if (intrinsics.statusMessage()) {
            labels.span(
                    STATUS_MESSAGE,
                    registry.value(span.bytes, span.statusMessageOffset, span.statusMessageLength));
        }
    }

    /** Returns the symbol of the joined values; 0 if there are none. */
    private int joined(Mapping mapping, SpanFieldReader span) {
        values.beginJoin();
        boolean any = false;
        for (int key : mapping.keys()) {
            boolean resource = LabelValues.has(span.resourceAttributes, key);
            if (resource || LabelValues.has(span.attributes, key)) {
                if (any) {
                    values.join(mapping.separator(), 0, mapping.separator().length);
                }
                any = true;
                values.join((resource ? span.resourceAttributes : span.attributes).get(key));
            }
        }
        return any ? values.joined() : 0;
    }

    private void add(int series, SpanFieldReader span) {
        double times = multiplier.of(span);
        if (calls != null) {
            calls.add(series, times);
        }
        if (latency != null) {
            latency.observe(
                    series,
                    span.seconds(),
                    times,
                    span.traceIdHigh,
                    span.traceIdLow,
                    registry.nowMillis());
        }
        if (size != null) {
            size.add(series, span.encodedLength);
        }
    }

    /** Removes the processor's series. */
    void close() {
        registry.end(group);
        if (patterns != null) {
            patterns.close();
        }
        if (targetInfo != null) {
            targetInfo.close();
        }
    }

    /** Spans that a filter policy left out. */
    long filteredSpans() {
        return filteredSpans;
    }

    /** Spans whose names have parts that vary. */
    long sanitizedSpans() {
        return sanitizedSpans;
    }

    /** Spans that were left out since a label would not be UTF-8. */
    long invalidSpans() {
        return invalidSpans;
    }
}
