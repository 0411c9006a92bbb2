package io.tempo.metricsgen.processor;

import io.tempo.metricsgen.series.ClassicNames;

import java.util.Collection;

/**
 * Names of labels that attributes have: an underscore for each character that a label's name cannot
 * have, and one before a digit at its start.
 */
final class LabelNames {

    private LabelNames() {}

    /**
     * The name for an attribute that is a dimension.
     *
     * @param taken names that mean something else; two underscores tell the attribute from them
     */
    static String of(String attribute, Collection<String> taken) {
        String label = ClassicNames.label(attribute);
        return taken.contains(label) ? "__" + label : label;
    }

    /**
     * Writes the name for an attribute.
     *
     * @param utf8 has the attribute's name from {@code from} to {@code end}
     * @param to has room for a byte more
     * @return how long it is
     */
    static int write(byte[] utf8, int from, int end, byte[] to) {
        int length = 0;
        if (from < end && utf8[from] >= '0' && utf8[from] <= '9') {
            to[length++] = '_';
        }
        for (int i = from; i < end; i++) {
            byte b = utf8[i];
            if (ClassicNames.isValid(b)) {
                to[length++] = b;
            } else if ((b & 0xC0) != 0x80) { // once for a character of several bytes
                to[length++] = '_';
            }
        }
        return length;
    }
}
