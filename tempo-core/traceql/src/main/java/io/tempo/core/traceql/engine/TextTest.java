package io.tempo.core.traceql.engine;

import io.tempo.core.otlp.AttributeValue;
import io.tempo.core.tasks.CancellationPoint;
import io.tempo.core.traceql.Operator;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/** A test of one text, given as UTF-8 bytes. Thread-safe. */
interface TextTest {

    boolean test(byte[] bytes, int offset, int length);

    /** {@code text = value}. */
    static TextTest equal(byte[] value) {
        return (bytes, offset, length) ->
                length == value.length
                        && Arrays.equals(bytes, offset, offset + length, value, 0, length);
    }

    /** {@code text operator value} for an equality or an ordering; bytes compare unsigned. */
    static TextTest comparison(Operator operator, byte[] value) {
        if (operator == Operator.EQUAL) {
            return equal(value);
        }
        if (operator == Operator.NOT_EQUAL) {
            TextTest equal = equal(value);
            return (bytes, offset, length) -> !equal.test(bytes, offset, length);
        }
        return (bytes, offset, length) ->
                operator.holds(
                        Arrays.compareUnsigned(
                                bytes, offset, offset + length, value, 0, value.length));
    }

    /** This test on the JSON text of an encoded AnyValue. A value that was never set fails. */
    default TextTest onJson() {
        return (bytes, offset, length) -> {
            CancellationPoint.pass(length);
            byte[] json = AttributeValue.text(bytes, offset, length).getBytes(StandardCharsets.UTF_8);
            return length > 0 && test(json, 0, json.length);
        };
    }

    default TextTest negate() {
        return (bytes, offset, length) -> !test(bytes, offset, length);
    }
}
