package io.tempo.metricsgen.processor;

import com.google.common.primitives.Doubles;

import io.tempo.core.model.TraceState;
import io.tempo.core.model.ValueType;
import io.tempo.core.otlp.AttributeKeys;
import io.tempo.core.otlp.AttributePositions;
import io.tempo.core.otlp.AttributeValue;
import io.tempo.core.otlp.SpanFieldReader;

import java.util.Arrays;
import java.util.Objects;

/**
 * The number of spans that a sampled span represents: from the threshold in its trace state (<a
 * href="https://opentelemetry.io/docs/specs/otel/trace/tracestate-probability-sampling/">OpenTelemetry's
 * probability sampling</a>), otherwise from an attribute with the sampling probability, otherwise
 * one.
 */
final class SpanMultiplier {

    private final boolean traceState;
    private final int key;

    /** The last probability that was sent as text, and its value. Most spans repeat it. */
    private byte[] text = {};

    private double ofText;

    /**
     * @param key the attribute that holds the sampling probability; "" for none
     */
    SpanMultiplier(boolean traceState, String key, AttributeKeys keys) {
        this.traceState = traceState;
        this.key = key.isEmpty() ? -1 : keys.number(key);
    }

    double of(SpanFieldReader span) {
        if (traceState && span.traceStateLength > 0) {
            if (TraceState.hasZeroCount(span.bytes, span.traceStateOffset, span.traceStateLength)) {
                return 0;
            }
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

    private double probability(AttributePositions attributes) {
        if (!attributes.has(key)) {
            return 0;
        }
        AttributeValue value = attributes.get(key);
        double probability =
                switch (value.type()) {
                    case ValueType.DOUBLE -> Double.longBitsToDouble(value.number());
                    case ValueType.STRING -> parse(value);
                    default -> 0;
                };
        return Double.isFinite(probability) ? probability : 0;
    }

    private double parse(AttributeValue value) {
        int end = value.offset() + value.length();
        if (!Arrays.equals(text, 0, text.length, value.bytes(), value.offset(), end)) {
            text = Arrays.copyOfRange(value.bytes(), value.offset(), end);
            ofText = Objects.requireNonNullElse(Doubles.tryParse(value.text().strip()), 0.0);
        }
        return ofText;
    }
}
