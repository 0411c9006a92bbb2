package io.tempo.metricsgen.registry;

import io.tempo.core.columns.HashIndex;
import io.tempo.core.model.SeededHash;

import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;

/**
 * Keeps the number of distinct values of each label below a limit: further values become {@code
 * __cardinality_overflow__}. Values that have series stay as they are. It is asked for new label
 * sets only.
 */
final class LabelLimiter {

    /** The replacement for values above the limit. */
    static final String OVERFLOW = "__cardinality_overflow__";

    private final int overflow;

    /** Distinct pairs of name and value that have series. */
    private HashIndex known = new HashIndex(0);

    /** The state of each label, by the symbol of its name. */
    private final Map<Integer, OfLabel> labels = new HashMap<>();

    private int[] limited;

    /** The statistics of a label. */
    static final class OfLabel {
        private int values;

        /** How many times a value was replaced. */
        private long replaced;

        private final HyperLogLog wanted = new HyperLogLog();

        long replaced() {
            return replaced;
        }

        /** The estimated number of values without a limit. */
        long wanted() {
            return wanted.estimate();
        }
    }

    /**
     * @param overflow text of {@link #OVERFLOW}
     */
    LabelLimiter(int overflow) {
        this.overflow = overflow;
    }

    /** The statistics of each label, by the text of its name. */
    Map<Integer, OfLabel> labels() {
        return labels;
    }

    /**
     * Replaces values above the limit.
     *
     * @return {@code pairs} if there are none, else another array that is valid until the next call
     */
    int[] limit(int[] pairs, int length, int most) {
        boolean replaced = false;
        for (int p = 0; p < length; p += 2) {
            OfLabel label = labels.computeIfAbsent(pairs[p], name -> new OfLabel());
            label.wanted.add(hash(pairs[p], pairs[p + 1]));
            if (label.values >= most && known.find(key(pairs[p], pairs[p + 1])) < 0) {
                if (!replaced) {
                    limited = Arrays.copyOf(pairs, length);
                    replaced = true;
                }
                limited[p + 1] = overflow;
                label.replaced++;
            }
        }
        return replaced ? limited : pairs;
    }

    /** Records the values of a new label set. */
    void add(int[] pairs, int from, int end) {
        for (int p = from; p < end; p += 2) {
            if (pairs[p + 1] != overflow && known.addIfNew(key(pairs[p], pairs[p + 1]))) {
                OfLabel label = labels.computeIfAbsent(pairs[p], name -> new OfLabel());
                label.values++;
                label.wanted.add(hash(pairs[p], pairs[p + 1]));
            }
        }
    }

    /** Forgets which values have series; {@link #add} those that still do. */
    void clear() {
        known = new HashIndex(0);
        labels.values()
                .forEach(label -> {
                    label.values = 0;
                    label.wanted.clear();
                });
    }

    private static long key(int name, int value) {
        return (long) name << 32 | value;
    }

    private static long hash(int name, int value) {
        return SeededHash.mix(SeededHash.mix(0, name), value);
    }
}
