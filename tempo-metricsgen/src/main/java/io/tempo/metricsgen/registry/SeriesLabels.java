package io.tempo.metricsgen.registry;

import io.tempo.metricsgen.series.Labels;
import io.tempo.metricsgen.series.SymbolTable;

import java.util.Arrays;

/**
 * Merges the labels of a series: the common labels, those of a label set, {@code __name__} and, for
 * a bucket, {@code le}. A label set has none of the common names ({@link
 * SeriesRegistry#withoutReservedLabels}), and the metric's own labels win over both.
 *
 * <p>A result is valid until the next label set: the series of a histogram differ in two numbers
 * only, which are replaced in place.
 */
final class SeriesLabels {

    private final SymbolTable texts;
    private final int name;
    private final int le;

    /** The common labels, sorted by name. */
    private int[] common;

    /**
     * Reused result arrays, indexed by their length, which is even. Odd indexes hold those with a
     * bucket bound.
     */
    private Labels[] reused = new Labels[32];

    private int[] merged = new int[32];
    private int length;

    private Labels plain;
    private int plainName;
    private Labels bucket;
    private int bucketName;
    private int bucketBound;

    /**
     * @param common labels of all series, pairs sorted by name
     */
    SeriesLabels(SymbolTable texts, int name, int le, int[] common) {
        this.texts = texts;
        this.name = name;
        this.le = le;
        this.common = common;
    }

    /** Switches to a label set. */
    void begin(LabelSets sets, int set) {
        int[] pairs = sets.pairs();
        int s = sets.start(set);
        int end = sets.end(set);
        int most = common.length + end - s;
        if (merged.length < most) {
            merged = new int[most * 2];
        }
        length = 0;
        int c = 0;
        while (s < end || c < common.length) {
            int order = s == end ? 1 : c == common.length ? -1 : texts.compare(pairs[s], common[c]);
            if (order < 0) {
                add(pairs[s], pairs[s + 1]);
                s += 2;
            } else {
                add(common[c], common[c + 1]);
                s += order == 0 ? 2 : 0;
                c += 2;
            }
        }
        plain = null;
        bucket = null;
    }

    private void add(int label, int value) {
        if (label != name) {
            merged[length++] = label;
            merged[length++] = value;
        }
    }

    /** The labels of a series by its name. */
    Labels of(int metric) {
        if (plain == null) {
            int at = place(name, length);
            plain = reuse(length + 2, 0);
            int[] pairs = plain.pairs();
            System.arraycopy(merged, 0, pairs, 0, at);
            System.arraycopy(merged, at, pairs, at + 2, length - at);
            pairs[at] = name;
            plainName = at + 1;
        }
        plain.pairs()[plainName] = metric;
        return plain;
    }

    /** The labels of a bucket by the name of its series and its upper bound. */
    Labels of(int metric, int bound) {
        if (bucket == null) {
            withBound();
        }
        bucket.pairs()[bucketName] = metric;
        bucket.pairs()[bucketBound] = bound;
        return bucket;
    }

    private void withBound() {
        int ownBound = -1;
        for (int p = 0; p < length; p += 2) {
            if (merged[p] == le) {
                ownBound = p;
            }
        }
        int n = ownBound < 0 ? length : length - 2;
        int[] rest = merged;
        if (ownBound >= 0) {
            rest = Arrays.copyOf(merged, length);
            System.arraycopy(merged, ownBound + 2, rest, ownBound, length - ownBound - 2);
        }
        bucket = reuse(n + 4, 1);
        int[] pairs = bucket.pairs();
        int at = 0;
        bucketName = 0;
        bucketBound = 0;
        for (int p = 0; p <= n; p += 2) {
            boolean last = p == n;
            if (bucketName == 0 && (last || texts.compare(rest[p], name) > 0)) {
                pairs[at] = name;
                bucketName = at + 1;
                at += 2;
            }
            if (bucketBound == 0 && (last || texts.compare(rest[p], le) > 0)) {
                pairs[at] = le;
                bucketBound = at + 1;
                at += 2;
            }
            if (!last) {
                pairs[at] = rest[p];
                pairs[at + 1] = rest[p + 1];
                at += 2;
            }
        }
    }

    /** Where a label belongs among the merged ones. */
    private int place(int label, int end) {
        int at = 0;
        while (at < end && texts.compare(merged[at], label) < 0) {
            at += 2;
        }
        return at;
    }

    private Labels reuse(int pairsLength, int kind) {
        int place = pairsLength + kind;
        if (place >= reused.length) {
            reused = Arrays.copyOf(reused, place * 2);
        }
        if (reused[place] == null) {
            reused[place] = new Labels(texts, new int[pairsLength]);
        }
        return reused[place];
    }
}
