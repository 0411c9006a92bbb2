package io.tempo.core.index.flat;

import io.tempo.core.columns.HashIndex;

import java.util.Arrays;
import java.util.Optional;
import java.util.function.IntUnaryOperator;

/**
 * Deduplicates the resources of a row group, which stores a copy for each trace. Uses partition
 * refinement: all resources start in one class, and each attribute splits the classes whose members
 * differ in it. Not thread-safe.
 */
final class DistinctResources {

    static final int MAX = 1 << 15;

    /** Maps each stored resource to the ID of its distinct resource. */
    private int[] numbers;

    /** For each distinct resource, the one from which it was split. */
    private final int[] origins = new int[MAX];

    private int count = 1;

    DistinctResources(int stored) {
        numbers = new int[stored];
    }

    int count() {
        return count;
    }

    int numberOf(int stored) {
        return numbers[stored];
    }

    /**
     * Splits the resources by one more attribute.
     *
     * @param values the attribute's non-negative value ID for each stored resource
     * @return the value ID of each distinct resource, including those split off later; empty,
     *     without a split, if there would be more than {@link #MAX}
     */
    Optional<IntUnaryOperator> divide(int[] values) {
        int[] divided = new int[numbers.length];
        int[] valueOf = new int[MAX];
        boolean[] seen = new boolean[count];
        HashIndex added = new HashIndex(0);
        for (int stored = 0; stored < numbers.length; stored++) {
            int origin = numbers[stored];
            int number = origin;
            if (seen[origin] && valueOf[origin] != values[stored]) {
                number = count + added.add((long) values[stored] * MAX + origin);
                if (number == MAX) {
                    return Optional.empty();
                }
                origins[number] = origin;
            }
            seen[origin] = true;
            valueOf[number] = values[stored];
            divided[stored] = number;
        }
        numbers = divided;
        count += added.size();
        int[] known = Arrays.copyOf(valueOf, count);
        return Optional.of(number -> known[originBelow(number, known.length)]);
    }

    private int originBelow(int number, int bound) {
        int origin = number;
        while (origin >= bound) {
            origin = origins[origin];
        }
        return origin;
    }
}
