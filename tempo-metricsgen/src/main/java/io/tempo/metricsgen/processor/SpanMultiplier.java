package io.tempo.metricsgen.processor;

import io.tempo.core.model.TraceState;
import io.tempo.core.model.ValueType;
import io.tempo.core.otlp.AttributeKeys;
import io.tempo.core.otlp.AttributeValue;
import io.tempo.core.otlp.KeyedAttributes;
import io.tempo.core.otlp.SpanFields;

/**
 * The number of spans that a sampled span represents: from the threshold in its trace state (<a
 * href="https://opentelemetry.io/docs/specs/otel/trace/tracestate-probability-sampling/">OpenTelemetry's
 * probability sampling</a>), otherwise from an attribute with the sampling probability, otherwise
 * one.
 */
final class SpanMultiplier {

    private final boolean traceState;
    private final int key;

    /**
     * @param key of the attribute with the probability; "" for none
     */
    SpanMultiplier(boolean traceState, String key, AttributeKeys keys) {
        this.traceState = traceState;
        this.key = key.isEmpty() ? -1 : keys.number(key);
    }

    double of(SpanFields span) {
        if (traceState && span.traceStateLength > 0) {
            long threshold =
                    TraceState.threshold(span.bytes, span.traceStateOffset, span.traceStateLength);
            if (threshold >= 0) {
                return TraceState.adjustedCount(threshold);
            }
        }
        if (key < 0) {
            return 1;
        }
        double probability = probability(span.attributes);
        if (probability <= 0) {
            probability = probability(span.resourceAttributes);
        }
        return probability > 0 ? 1 / probability : 1;
    }

    private double probability(KeyedAttributes attributes) {
        if (!attributes.has(key)) {
            return 0;
        }
        AttributeValue value = attributes.get(key);
        double probability = Double.longBitsToDouble(value.number());
        return value.type() == ValueType.DOUBLE && Double.isFinite(probability) ? probability : 0;
    }
}
