package io.tempo.metricsgen.processor;

import io.tempo.metricsgen.registry.SeriesRegistry;

import java.util.Arrays;
import java.util.List;
import java.util.TreeSet;

/**
 * Labels with fixed names whose values change from span to span. It keeps the order that series
 * have, and leaves out empty values. Columns with the same name are one label, which has the last
 * value that is not empty.
 *
 * <p>A value is set either for a resource, between {@link #beginResource} and the next, or for a
 * span, between {@link #beginSpan} and the next.
 */
final class LabelTemplate {

    /** Texts of the names, each once, in the order of a series. */
    private final int[] names;

    /** The index into the names, for each column. */
    private final int[] places;

    private final int[] ofResource;
    private final int[] values;
    private final int[] pairs;
    private int length;

    /**
     * @param columns names of the labels
     */
    LabelTemplate(SeriesRegistry registry, List<String> columns) {
        // ASCII: the order of characters is that of bytes.
        List<String> cut = columns.stream().map(registry::labelName).toList();
        List<String> sorted = List.copyOf(new TreeSet<>(cut));
        names = sorted.stream().mapToInt(registry::constant).toArray();
        places = cut.stream().mapToInt(sorted::indexOf).toArray();
        ofResource = new int[names.length];
        values = new int[names.length];
        pairs = new int[names.length * 2];
    }

    void beginResource() {
        Arrays.fill(ofResource, 0);
    }

    /** Sets a value for all spans of the resource; text 0 is none. */
    void resource(int column, int text) {
        if (text != 0) {
            ofResource[places[column]] = text;
        }
    }

    void beginSpan() {
        System.arraycopy(ofResource, 0, values, 0, values.length);
    }

    /** Sets a value for the span; text 0 is none. */
    void span(int column, int text) {
        if (text != 0) {
            values[places[column]] = text;
        }
    }

    /**
     * The labels that have a value, in the registry's layout; {@link #length} gives the used part.
     */
    int[] pairs() {
        int at = 0;
        for (int i = 0; i < names.length; i++) {
            if (values[i] != 0) {
                pairs[at] = names[i];
                pairs[at + 1] = values[i];
                at += 2;
            }
        }
        length = at;
        return pairs;
    }

    /** Returns the used length of the array that {@link #pairs} last returned. */
    int length() {
        return length;
    }
}
