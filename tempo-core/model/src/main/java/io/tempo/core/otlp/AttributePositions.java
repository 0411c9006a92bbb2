package io.tempo.core.otlp;

import java.util.Arrays;

/**
 * The positions of a span's or resource's values for some {@link AttributeKeys}. For a duplicate
 * key the last value wins. Not thread-safe.
 */
public final class AttributePositions {

    private static final int KEY_TAG = 1 << 3 | MessageType.BYTES;
    private static final int VALUE_TAG = 2 << 3 | MessageType.BYTES;

    private final AttributeKeys keys;
    private final AttributeValue value = new AttributeValue();
    private final AttributeCursor splitter = new AttributeCursor();

    /** Start and end of the AnyValue of each key; a start of -1 if there is none. */
    private final int[] from;

    private final int[] end;
    private byte[] bytes;

    AttributePositions(AttributeKeys keys) {
        this.keys = keys;
        from = new int[keys.size()];
        end = new int[keys.size()];
        Arrays.fill(from, -1);
    }

    /** Whether there is an attribute with this key, of any value. */
    public boolean has(int key) {
        return from[key] >= 0;
    }

    /** The value of a key, until another is asked for. */
    public AttributeValue get(int key) {
        if (from[key] < 0) {
            value.clear();
        } else {
            value.read(bytes, from[key], end[key]);
        }
        return value;
    }

    /** Resets for another span or resource. */
    void begin(byte[] body) {
        bytes = body;
        Arrays.fill(from, -1);
    }

    /** Drops the references to the request. */
    void end() {
        bytes = null;
        value.clear();
    }

    /** Adds an encoded KeyValue. Nearly all consist of just a short key followed by the value. */
    void add(int start, int stop) {
        byte[] b = bytes;
        if (stop - start >= 4 && b[start] == KEY_TAG && b[start + 1] >= 0) {
            int valueTag = start + 2 + b[start + 1];
            if (valueTag + 2 <= stop && b[valueTag] == VALUE_TAG) {
                int valueFrom = valueTag + 2;
                int length = b[valueTag + 1];
                if (length < 0 && valueFrom < stop) {
                    length = (length & 0x7F) | b[valueFrom++] << 7;
                }
                if (valueFrom + length == stop) {
                    put(keys.find(b, start + 2, b[start + 1]), valueFrom, stop);
                    return;
                }
            }
        }
        splitter.split(b, start, stop);
        put(
                keys.find(b, splitter.keyOffset(), splitter.keyLength()),
                splitter.valueFrom(),
                splitter.valueEnd());
    }

    private void put(int key, int valueFrom, int valueEnd) {
        if (key >= 0) {
            from[key] = valueFrom;
            end[key] = valueEnd;
        }
    }
}
