package io.tempo.metricsgen.processor;

import io.tempo.core.model.ValueType;
import io.tempo.core.otlp.AttributePositions;
import io.tempo.core.otlp.AttributeValue;
import io.tempo.core.otlp.SpanFieldReader;
import io.tempo.metricsgen.registry.SeriesRegistry;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/** Converts attributes to label values. Strings and integers are converted without allocation. */
final class LabelValues {

    private static final int LONGEST_NUMBER = 20;

    private final SeriesRegistry registry;
    private final int yes;
    private final int no;
    private byte[] joined = new byte[32];
    private int joinedLength;

    LabelValues(SeriesRegistry registry) {
        this.registry = registry;
        yes = registry.constant("true");
        no = registry.constant("false");
    }

    /** Returns the symbol of an attribute's value; 0 if there is none. */
    int of(AttributePositions attributes, int key) {
        return attributes.has(key) ? of(attributes.get(key)) : 0;
    }

    /** Whether there is an attribute, and its text is not empty. */
    static boolean has(AttributePositions attributes, int key) {
        if (!attributes.has(key)) {
            return false;
        }
        AttributeValue value = attributes.get(key);
        return value.type() != ValueType.NIL
                && (value.type() != ValueType.STRING || value.length() > 0);
    }

    /**
     * Returns the symbol of a resource attribute's value, or else of the span's; 0 if there is
     * none.
     */
    int ofResourceOrSpan(SpanFieldReader span, int key) {
        int value = of(span.resourceAttributes, key);
        return value != 0 ? value : of(span.attributes, key);
    }

    /** Returns the symbol of a value; 0 if there is none. */
    int of(AttributeValue value) {
        return switch (value.type()) {
            case ValueType.NIL -> 0;
            case ValueType.STRING -> registry.value(value.bytes(), value.offset(), value.length());
            case ValueType.BOOL -> value.number() != 0 ? yes : no;
            default -> {
                beginJoin();
                join(value);
                yield joined();
            }
        };
    }

    /** Starts a text that is joined from several values. */
    void beginJoin() {
        joinedLength = 0;
    }

    void join(AttributeValue value) {
        switch (value.type()) {
            case ValueType.STRING -> join(value.bytes(), value.offset(), value.length());
            case ValueType.INT -> joinNumber(value.number());
            default -> {
                byte[] text = value.text().getBytes(StandardCharsets.UTF_8);
                join(text, 0, text.length);
            }
        }
    }

    void join(byte[] bytes, int offset, int length) {
        int kept = Math.clamp(registry.significantBytes() - joinedLength, 0, length);
        ensure(kept);
        System.arraycopy(bytes, offset, joined, joinedLength, kept);
        joinedLength += kept;
    }

    private void joinNumber(long number) {
        ensure(LONGEST_NUMBER);
        int end = joinedLength + LONGEST_NUMBER;
        int at = end;
        long rest = number;
        do {
            joined[--at] = (byte) ('0' + Math.abs(rest % 10));
            rest /= 10;
        } while (rest != 0);
        if (number < 0) {
            joined[--at] = '-';
        }
        System.arraycopy(joined, at, joined, joinedLength, end - at);
        joinedLength += end - at;
    }

    /** The number of the joined text; 0 if it is empty. */
    int joined() {
        return registry.value(joined, 0, joinedLength);
    }

    private void ensure(int more) {
        if (joinedLength + more > joined.length) {
            joined = Arrays.copyOf(joined, (joinedLength + more) * 2);
        }
    }
}
