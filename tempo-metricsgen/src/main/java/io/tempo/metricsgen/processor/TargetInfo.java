package io.tempo.metricsgen.processor;

import io.tempo.core.config.MetricsGeneratorConfig;
import io.tempo.core.otlp.AttributeCursor;
import io.tempo.core.otlp.AttributeKeys;
import io.tempo.core.otlp.SpanFieldReader;
import io.tempo.core.otlp.TruncationMarks;
import io.tempo.metricsgen.registry.SeriesGroup;
import io.tempo.metricsgen.registry.SeriesRegistry;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * {@code traces_target_info}: the attributes of each resource as labels, to be joined to the other
 * metrics by {@code job} and {@code instance}.
 */
final class TargetInfo {

    /** The most attributes of a resource. Further ones are left out, and its series is marked. */
    static final int MAX_ATTRIBUTES = 256;

    private final SeriesRegistry registry;
    private final LabelValues values;
    private final SeriesGroup group;

    private final int serviceName;
    private final int serviceNamespace;
    private final int serviceInstance;
    private final boolean hasInstance;
    private final byte[][] excluded;

    /** Texts of the labels of span metrics, and of the names that attributes get instead. */
    private final int[] takenNames;

    private final int[] prefixedNames;
    private final int jobName;
    private final int instanceName;

    /** The symbols of the current resource's labels; 0 if a label is absent. */
    private int job;

    private int instance;

    private byte[] name = new byte[128];
    private int[] pairs = new int[64];
    private int length;

    TargetInfo(
            SeriesRegistry registry,
            LabelValues values,
            MetricsGeneratorConfig.SpanMetrics config,
            AttributeKeys keys) {
        this.registry = registry;
        this.values = values;
        takenNames =
                SpanMetricsProcessor.OWN_LABELS.stream().mapToInt(registry::constant).toArray();
        prefixedNames =
                SpanMetricsProcessor.OWN_LABELS.stream()
                        .map(label -> "__" + label)
                        .mapToInt(registry::constant)
                        .toArray();
        group = registry.group(false);
        group.info("traces_target_info", "Attributes of a resource that sends spans");
        serviceName = keys.number(SpanMetricsSettings.SERVICE_NAME);
        serviceNamespace = keys.number(SpanMetricsSettings.SERVICE_NAMESPACE);
        serviceInstance = keys.number(SpanMetricsSettings.SERVICE_INSTANCE);
        hasInstance = config.enableInstanceLabel();
        List<String> names =
                new ArrayList<>(
                        List.of(
                                SpanMetricsSettings.SERVICE_NAME,
                                SpanMetricsSettings.SERVICE_NAMESPACE,
                                SpanMetricsSettings.SERVICE_INSTANCE,
                                TruncationMarks.ATTRIBUTES));
        names.addAll(config.targetInfoExcludedDimensions());
        excluded =
                names.stream()
                        .map(excludedName -> excludedName.getBytes(StandardCharsets.UTF_8))
                        .toArray(byte[][]::new);
        jobName = registry.constant("job");
        instanceName = registry.constant("instance");
    }

    /** Switches to the resource of the following spans. */
    void resource(SpanFieldReader span) {
        job = values.of(span.resourceAttributes, serviceName);
        if (job != 0 && LabelValues.has(span.resourceAttributes, serviceNamespace)) {
            values.beginJoin();
            values.join(span.resourceAttributes.get(serviceNamespace));
            values.join(new byte[] {'/'}, 0, 1);
            values.join(span.resourceAttributes.get(serviceName));
            job = values.joined();
        }
        instance = hasInstance ? values.of(span.resourceAttributes, serviceInstance) : 0;
    }

    /** Namespace and name of the service; 0 if it has no name. */
    int job() {
        return job;
    }

    /** Returns the symbol of the service's instance ID; 0 if there is none, or it is not wanted. */
    int instance() {
        return instance;
    }

    /** Adds the resource, unless it has no job and instance or no other attributes. */
    void add(SpanFieldReader span) {
        if (job == 0 && instance == 0) {
            return;
        }
        length = 0;
        AttributeCursor attributes = new AttributeCursor();
        attributes.begin(span);
        for (int count = 0; attributes.next(); ) {
            if (isExcluded(attributes)) {
                continue;
            }
            if (++count > MAX_ATTRIBUTES) {
                put(registry.constant("metric_overflow"), registry.constant("true"));
                break;
            }
            put(name(attributes), values.of(attributes.value()));
        }
        if (length > 0) {
            put(jobName, job);
            put(instanceName, instance);
            group.series(pairs, length);
        }
    }

    private boolean isExcluded(AttributeCursor attributes) {
        int from = attributes.keyOffset();
        int end = from + attributes.keyLength();
        for (byte[] key : excluded) {
            if (Arrays.equals(key, 0, key.length, attributes.bytes(), from, end)) {
                return true;
            }
        }
        return false;
    }

    private int name(AttributeCursor attributes) {
        int from = attributes.keyOffset();
        int bytes = Math.min(attributes.keyLength(), registry.significantBytes());
        if (name.length <= bytes) {
            name = new byte[bytes * 2];
        }
        int nameBytes = LabelNames.write(attributes.bytes(), from, from + bytes, name);
        int label = registry.labelName(name, nameBytes);
        for (int i = 0; i < takenNames.length; i++) {
            if (label == takenNames[i]) {
                return prefixedNames[i];
            }
        }
        return label;
    }

    /** Inserts a label where it belongs; a later value of the same name replaces the earlier. */
    private void put(int label, int value) {
        if (label == 0 || value == 0) {
            return;
        }
        int at = length;
        while (at > 0 && registry.texts().compare(pairs[at - 2], label) > 0) {
            at -= 2;
        }
        if (at > 0 && pairs[at - 2] == label) {
            pairs[at - 1] = value;
            return;
        }
        if (length == pairs.length) {
            pairs = Arrays.copyOf(pairs, length * 2);
        }
        System.arraycopy(pairs, at, pairs, at + 2, length - at);
        pairs[at] = label;
        pairs[at + 1] = value;
        length += 2;
    }

    /** Removes the metric's series. */
    void close() {
        registry.end(group);
    }
}
