package io.tempo.core.otlp;

/**
 * Iterates over a resource's attributes in the bytes of a validated request, in their order. Not
 * thread-safe.
 */
public final class AttributeCursor {

    private static final int KEY_TAG = 1 << 3 | MessageType.BYTES;
    private static final int VALUE_TAG = 2 << 3 | MessageType.BYTES;

    private final AttributeValue value = new AttributeValue();
    private byte[] bytes;
    private WireCursor fields = new WireCursor(new byte[0], 0, 0);
    private int keyOffset;
    private int keyLength;

    // The range of the value of the last KeyValue that was split.
    private int valueFrom;
    private int valueEnd;

    /** Starts at the resource of the span that was read last. */
    public void begin(SpanFieldReader span) {
        bytes = span.bytes;
        fields = span.resource();
    }

    /** Moves to the next attribute; false if there is none. */
    public boolean next() {
        while (fields.next()) {
            if (fields.field() == SpanFieldReader.RESOURCE_ATTRIBUTES) {
                split(bytes, fields.start(), fields.end());
                value.read(bytes, valueFrom, valueEnd);
                return true;
            }
        }
        return false;
    }

    /** The array that holds the key. */
    public byte[] bytes() {
        return bytes;
    }

    /** Returns the offset of the current key in the request. */
    public int keyOffset() {
        return keyOffset;
    }

    /** Returns the current key's length in bytes. */
    public int keyLength() {
        return keyLength;
    }

    /** The value, until the next attribute. */
    public AttributeValue value() {
        return value;
    }

    /** Finds key and value of an encoded KeyValue. */
    void split(byte[] body, int from, int end) {
        keyOffset = from;
        keyLength = 0;
        valueFrom = from;
        valueEnd = from;
        WireCursor cursor = new WireCursor(body, from, end);
        while (cursor.next()) {
            if (cursor.tag() == KEY_TAG) {
                keyOffset = cursor.start();
                keyLength = cursor.length();
            } else if (cursor.tag() == VALUE_TAG) {
                valueFrom = cursor.start();
                valueEnd = cursor.end();
            }
        }
    }

    int valueFrom() {
        return valueFrom;
    }

    int valueEnd() {
        return valueEnd;
    }
}
