package io.tempo.core.block;

import io.tempo.core.columns.ByteStrings;

import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.Map;

/**
 * Finds attribute keys in a dictionary: the few of a filter by comparing, and by a hash table when
 * all are asked for. Not thread-safe.
 */
final class KeyFinder {

    /** This many linear searches cost about as much as hashing them. */
    private static final int LINEAR_SEARCHES = 32;

    private final ByteStrings strings;
    private int searches;

    /** Null during the first searches. */
    private Map<ByteBuffer, Integer> ids;

    KeyFinder(ByteStrings strings) {
        this.strings = strings;
    }

    /** As {@link ByteStrings#find}. */
    int find(byte[] value) {
        if (ids == null) {
            if (++searches <= LINEAR_SEARCHES) {
                return strings.find(value);
            }
            ids = new HashMap<>();
            for (int id = 0; id < strings.size(); id++) {
                ids.putIfAbsent(
                        ByteBuffer.wrap(strings.bytes(), strings.offset(id), strings.length(id)),
                        id);
            }
        }
        return ids.getOrDefault(ByteBuffer.wrap(value), -1);
    }
}
