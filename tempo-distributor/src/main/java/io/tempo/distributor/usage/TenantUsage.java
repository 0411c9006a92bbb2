package io.tempo.distributor.usage;

import io.prometheus.metrics.model.snapshots.CounterSnapshot;
import io.prometheus.metrics.model.snapshots.CounterSnapshot.CounterDataPointSnapshot;
import io.prometheus.metrics.model.snapshots.Labels;
import io.tempo.core.memory.MemoryAccount;
import io.tempo.core.model.TenantId;
import io.tempo.core.model.ValueType;
import io.tempo.core.otlp.AttributeKeys;
import io.tempo.core.otlp.AttributePositions;
import io.tempo.core.otlp.AttributeValue;
import io.tempo.core.otlp.SpanBatch;
import io.tempo.core.otlp.SpanFieldReader;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import java.util.function.Predicate;

/**
 * Counts one tenant's ingested bytes by the values of its cost attribution dimensions. Thread-safe.
 */
final class TenantUsage {

    private static final String MISSING = "__missing__";
    private static final String OVERFLOW = "__overflow__";

    /** Heap of a series without its label values, and of a value without its characters. */
    private static final int SERIES_BYTES = 128;

    private static final int VALUE_BYTES = 56;

    /**
     * An attribute that gives a label its value.
     *
     * @param key the attribute's number in {@link #keys}
     * @param label an index of {@link #labels}
     */
    private record Dimension(int key, boolean ofResource, boolean ofSpan, int label) {}

    private static final class Series {
        long bytes;
        long usedMillis;
        long heapBytes;
    }

    private final Map<String, String> configured;
    private final AttributeKeys keys;
    private final List<Dimension> dimensions = new ArrayList<>();
    private final List<String> labels = new ArrayList<>();
    private final MemoryAccount memory;
    private final Map<List<String>, Series> series = new HashMap<>();

    /**
     * Counts by these dimensions.
     *
     * @param configured labels by attribute; an empty label is named after its attribute
     */
    TenantUsage(Map<String, String> configured, MemoryAccount memory) {
        this.configured = configured;
        this.memory = memory;
        keys = new AttributeKeys(configured.keySet().stream().map(TenantUsage::unscoped).toList());
        for (String attribute : new TreeSet<>(configured.keySet())) {
            String label = label(attribute, configured.get(attribute));
            if (!labels.contains(label)) {
                labels.add(label);
            }
            dimensions.add(
                    new Dimension(
                            keys.number(unscoped(attribute)),
                            !attribute.startsWith("span."),
                            !attribute.startsWith("resource."),
                            labels.indexOf(label)));
        }
    }

    private static String unscoped(String attribute) {
        return attribute.replaceFirst("^(resource|span)\\.", "");
    }

    private static String label(String attribute, String configured) {
        String label =
                configured == null || configured.isEmpty()
                        ? unscoped(attribute).replaceAll("\\W", "_")
                        : configured;
        // Prometheus would refuse the whole page for a repeated, reserved or malformed label.
        return label.matches("tenant|tracker|__.*|\\d.*|") ? "attribute_" + label : label;
    }

    boolean hasDimensions(Map<String, String> others) {
        return configured.equals(others);
    }

    /**
     * Counts a request. A span counts with its own bytes and an equal share of its resource's; all
     * other bytes are shared equally, so the sum is the size of the request.
     *
     * @return whether bytes were counted as overflow
     */
    boolean add(SpanBatch batch, int maxSeries, long nowMillis) {
        int[] spans = new int[batch.resourceCount()];
        long rest = batch.wireBytes();
        for (int s = 0; s < batch.spanCount(); s++) {
            spans[batch.spanResource(s)]++;
            rest -= batch.spanLength(s);
        }
        int[] shares = new int[spans.length];
        for (int r = 0; r < spans.length; r++) {
            shares[r] = spans[r] == 0 ? 0 : batch.resourceLength(r) / spans[r];
            rest -= (long) shares[r] * spans[r];
        }
        Map<List<String>, Long> sums = new LinkedHashMap<>();
        SpanFieldReader fields = new SpanFieldReader(keys);
        fields.begin(batch);
        String[] ofResource = new String[labels.size()];
        for (int s = 0; s < batch.spanCount(); s++) {
            if (fields.read(s)) {
                Arrays.fill(ofResource, MISSING);
                read(fields.resourceAttributes, Dimension::ofResource, ofResource);
            }
            String[] values = ofResource.clone();
            read(fields.attributes, Dimension::ofSpan, values);
            long share = rest / batch.spanCount() + (s == 0 ? rest % batch.spanCount() : 0);
            long bytes = batch.spanLength(s) + share + shares[batch.spanResource(s)];
            sums.merge(Arrays.asList(values), bytes, Long::sum);
        }
        return add(sums, maxSeries, nowMillis);
    }

    private void read(
            AttributePositions attributes, Predicate<Dimension> applies, String[] values) {
        for (Dimension dimension : dimensions) {
            if (applies.test(dimension) && attributes.has(dimension.key())) {
                AttributeValue value = attributes.get(dimension.key());
                if (value.type() == ValueType.STRING && value.length() > 0) {
                    values[dimension.label()] = value.text();
                }
            }
        }
    }

    private synchronized boolean add(Map<List<String>, Long> sums, int maxSeries, long nowMillis) {

        boolean overflowed = false;
        for (Map.Entry<List<String>, Long> sum : sums.entrySet()) {
            Series counted = series.get(sum.getKey());
            if (counted == null) {
                List<String> values = sum.getKey();
                long heap = SERIES_BYTES;
                for (String value : values) {
                    heap += VALUE_BYTES + 2L * value.length();
                }
                if (series.size() >= maxSeries || !memory.tryAcquire(heap)) {
                    overflowed = true;
                    values = Collections.nCopies(labels.size(), OVERFLOW);
                    heap = 0;
                }
                counted = series.computeIfAbsent(values, _ -> new Series());
                counted.heapBytes += heap;
            }
            counted.bytes += sum.getValue();
            counted.usedMillis = nowMillis;
        }
        return overflowed;
    }

    /** Removes the series that were last used before a time; returns whether none is left. */
    synchronized boolean removeUnusedSince(long millis) {
        for (Iterator<Series> all = series.values().iterator(); all.hasNext(); ) {
            Series one = all.next();
            if (one.usedMillis < millis) {
                memory.release(one.heapBytes);
                all.remove();
            }
        }
        return series.isEmpty();
    }

    /** Adds the series to a counter. */
    synchronized void addTo(CounterSnapshot.Builder counter, TenantId tenant) {
        series.forEach((values, counted) ->
                counter.dataPoint(
                        CounterDataPointSnapshot.builder()
                                .labels(
                                        Labels.of(labels, values)
                                                .merge(
                                                        Labels.of(
                                                                "tenant",
                                                                tenant.value(),
                                                                "tracker",
                                                                "cost-attribution")))
                                .value((double) counted.bytes)
                                .build()));
    }
}
