package io.tempo.metricsgen.processor;

import io.tempo.metricsgen.series.LegacyPrometheusNames;

import java.util.Collection;

/**
 * Converts attribute keys to label names: invalid characters become underscores, and a leading
 * digit gets an underscore before it.
 */
final class LabelNames {

    private LabelNames() {}

    /**
     * The label name of a dimension.
     *
     * @param taken reserved names; a colliding name gets two leading underscores
     */
    static String of(String attribute, Collection<String> taken) {
        String label = LegacyPrometheusNames.label(attribute);
        return taken.contains(label) ? "__" + label : label;
    }

    /**
     * Writes the label name of an attribute.
     *
     * @param utf8 holds the attribute's key from {@code from} to {@code end}
     * @param to must have room for one byte more than the key
     * @return the length of the name
     */
    static int write(byte[] utf8, int from, int end, byte[] to) {
        int length = 0;
        if (from < end && utf8[from] >= '0' && utf8[from] <= '9') {
            to[length++] = '_';
        }
        for (int i = from; i < end; i++) {
            byte b = utf8[i];
            if (LegacyPrometheusNames.isValid(b)) {
                to[length++] = b;
            } else if ((b & 0xC0) != 0x80) { // once for a character of several bytes
                to[length++] = '_';
            }
        }
        return length;
    }
}
