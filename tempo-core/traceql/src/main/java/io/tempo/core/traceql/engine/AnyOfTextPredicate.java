package io.tempo.core.traceql.engine;

import io.tempo.core.tasks.CancellationPoint;

import java.util.Arrays;
import java.util.List;

/** Holds for a text that is one of some values, or passes one of some tests. Immutable. */
final class AnyOfTextPredicate implements TextTest {

    /** Sorted, for a binary search: Grafana lists every value of a variable for "All". */
    private final byte[][] values;

    private final TextTest[] tests;

    private AnyOfTextPredicate(List<byte[]> values, List<TextTest> tests) {
        this.values = values.toArray(byte[][]::new);
        this.tests = tests.toArray(TextTest[]::new);
        Arrays.sort(this.values, Arrays::compareUnsigned);
    }

    static TextTest of(List<byte[]> values, List<TextTest> tests) {
        if (values.size() + tests.size() != 1) {
            return new AnyOfTextPredicate(values, tests);
        }
        return tests.isEmpty() ? TextTest.equal(values.getFirst()) : tests.getFirst();
    }

    @Override
    public boolean test(byte[] bytes, int offset, int length) {
        for (int low = 0, high = values.length - 1; low <= high; ) {
            int middle = (low + high) >>> 1;
            byte[] value = values[middle];
            int order =
                    Arrays.compareUnsigned(value, 0, value.length, bytes, offset, offset + length);
            if (order == 0) {
                return true;
            } else if (order < 0) {
                low = middle + 1;
            } else {
                high = middle - 1;
            }
        }
        for (TextTest test : tests) {
            CancellationPoint.pass(length + 1L);
            if (test.test(bytes, offset, length)) {
                return true;
            }
        }
        return false;
    }
}
