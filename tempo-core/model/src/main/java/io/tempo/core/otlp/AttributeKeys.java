package io.tempo.core.otlp;

import io.tempo.core.model.ByteRanges;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;

/**
 * A set of attribute keys to read from every span, numbered from 0. Most other keys are rejected by
 * their length alone. Thread-safe.
 */
public final class AttributeKeys {

    private final List<String> names;
    private final byte[][] keys;

    /** For each key length modulo 64, the first key with that length; -1 if there is none. */
    private final int[] first = new int[64];

    /** For each key, the next key with the same length modulo 64; -1 if there is none. */
    private final int[] next;

    /** Numbers the keys in their order; each counts once. */
    public AttributeKeys(Collection<String> names) {
        this.names = List.copyOf(new LinkedHashSet<>(names));
        keys = new byte[this.names.size()][];
        next = new int[keys.length];
        Arrays.fill(first, -1);
        for (int k = keys.length - 1; k >= 0; k--) {
            keys[k] = this.names.get(k).getBytes(StandardCharsets.UTF_8);
            next[k] = first[keys[k].length & 63];
            first[keys[k].length & 63] = k;
        }
    }

    /** How many keys there are. */
    public int size() {
        return keys.length;
    }

    /** The number of a key; -1 if it is none of these. */
    public int number(String name) {
        return names.indexOf(name);
    }

    int find(byte[] bytes, int offset, int length) {
        for (int k = first[length & 63]; k >= 0; k = next[k]) {
            byte[] key = keys[k];
            if (key.length == length && ByteRanges.equal(key, 0, bytes, offset, length)) {
                return k;
            }
        }
        return -1;
    }
}
