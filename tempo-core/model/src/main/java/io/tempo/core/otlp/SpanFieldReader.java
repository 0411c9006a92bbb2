package io.tempo.core.otlp;

import io.tempo.core.model.BigEndian;
import io.tempo.core.model.LittleEndian;

import java.util.List;

/**
 * Reads a few fields of each span in place, without decoding the request: {@link #begin} with a
 * request, then {@link #read} its spans. All fields are those of the span that was read last; an
 * absent one is 0, an absent text has length 0.
 *
 * <p>Cost per span: one pass over its fields, most of which are skipped; nothing is allocated. Not
 * thread-safe.
 */
public final class SpanFieldReader {

    /** Names of {@link #kind}. */
    public static final List<String> KINDS =
            List.of(
                    "SPAN_KIND_UNSPECIFIED",
                    "SPAN_KIND_INTERNAL",
                    "SPAN_KIND_SERVER",
                    "SPAN_KIND_CLIENT",
                    "SPAN_KIND_PRODUCER",
                    "SPAN_KIND_CONSUMER");

    /** Names of {@link #statusCode}. */
    public static final List<String> STATUS_CODES =
            List.of("STATUS_CODE_UNSET", "STATUS_CODE_OK", "STATUS_CODE_ERROR");

    /**
     * A bit of a span's flags that OTLP leaves unused. The Zipkin receiver sets it on a server span
     * that has the id of its client span. It counts only as the sole flag, since OTLP senders may
     * leave anything in the unused bits. Flags are not stored.
     */
    public static final int SHARED_ID_FLAG = 1 << 30;

    /** Field number of the attributes of a Resource. */
    static final int RESOURCE_ATTRIBUTES = 1;

    private static final int FLAGS_FIELD = 16;
    private static final int ATTRIBUTE_TAG = 9 << 3 | MessageType.BYTES;

    /** Attributes of the span, of the keys that are read. */
    public final AttributePositions attributes;

    /** Attributes of the span's resource, of the keys that are read. */
    public final AttributePositions resourceAttributes;

    /** The request. Callers must not modify it. */
    public byte[] bytes;

    /** Bytes of the encoded span. */
    public int encodedLength;

    public long traceIdHigh;
    public long traceIdLow;
    public long id;

    /** The parent's span ID; 0 for a root span. */
    public long parentId;

    /** Whether the span has the {@link #SHARED_ID_FLAG}. */
    public boolean hasSharedId;

    public int nameOffset;
    public int nameLength;

    /** The span kind, as OTLP numbers it. */
    public int kind;

    /** The span's start, in Unix nanoseconds. */
    public long startNanos;

    /** The span's end, in Unix nanoseconds. */
    public long endNanos;

    /** The status code, as OTLP numbers it. */
    public int statusCode;

    public int statusMessageOffset;
    public int statusMessageLength;
    public int traceStateOffset;
    public int traceStateLength;

    private SpanBatch batch;
    private int resource;

    /**
     * @param keys the keys of the attributes to read
     */
    public SpanFieldReader(AttributeKeys keys) {
        attributes = new AttributePositions(keys);
        resourceAttributes = new AttributePositions(keys);
    }

    /** Starts reading a request. */
    public void begin(SpanBatch request) {
        batch = request;
        bytes = request.body;
        resource = -1;
    }

    /** Drops all references to the request, which an idle tenant would otherwise keep alive. */
    public void end() {
        batch = null;
        bytes = null;
        attributes.end();
        resourceAttributes.end();
    }

    /**
     * Reads a span.
     *
     * @return whether its resource is not that of the span read before
     */
    public boolean read(int span) {
        traceIdHigh = batch.traceIdHigh[span];
        traceIdLow = batch.traceIdLow[span];
        encodedLength = batch.spanLength[span];
        id = 0;
        parentId = 0;
        hasSharedId = false;
        nameLength = 0;
        kind = 0;
        startNanos = 0;
        endNanos = 0;
        statusCode = 0;
        statusMessageLength = 0;
        traceStateLength = 0;
        attributes.begin(bytes);
        fields(batch.spanOffset[span]);
        int current = batch.scopeResource[batch.spanScope[span]];
        if (current == resource) {
            return false;
        }
        resource = current;
        resourceAttributes.begin(bytes);
        WireCursor fields = resource();
        while (fields.next()) {
            if (fields.field() == RESOURCE_ATTRIBUTES) {
                resourceAttributes.add(fields.start(), fields.end());
            }
        }
        return true;
    }

    /** How long the span lasted, in seconds; 0 if it ended before it began. */
    public double seconds() {
        return Math.max(0, endNanos - startNanos) / 1e9;
    }

    /** The fields of the span's resource. */
    WireCursor resource() {
        int from = batch.resourceOffset[resource];
        return new WireCursor(bytes, from, from + batch.resourceLength[resource]);
    }

    private void fields(int offset) {
        byte[] b = bytes;
        int pos = offset;
        int end = offset + encodedLength;
        while (pos < end) {
            int tag = b[pos++];
            if (tag < 0) {
                tag = (tag & 0x7F) | (b[pos] & 0x7F) << 7;
                for (int shift = 14; b[pos++] < 0; shift += 7) {
                    tag |= (b[pos] & 0x7F) << shift;
                }
            }
            switch (tag & 7) {
                case MessageType.BYTES -> {
                    int length = b[pos++];
                    if (length < 0) {
                        length = (length & 0x7F) | (b[pos] & 0x7F) << 7;
                        for (int shift = 14; b[pos++] < 0; shift += 7) {
                            length |= (b[pos] & 0x7F) << shift;
                        }
                    }
                    if (tag == ATTRIBUTE_TAG) {
                        attributes.add(pos, pos + length);
                    } else {
                        part(tag >>> 3, pos, length);
                    }
                    pos += length;
                }
                case MessageType.FIXED64 -> {
                    time(tag >>> 3, LittleEndian.getLong(b, pos));
                    pos += 8;
                }
                case MessageType.VARINT -> {
                    int number = b[pos] & 0x7F;
                    for (int shift = 7; b[pos++] < 0; shift += 7) {
                        number |= shift < 32 ? (b[pos] & 0x7F) << shift : 0;
                    }
                    if (tag >>> 3 == 6) {
                        kind = number;
                    }
                }
                case MessageType.START_GROUP -> pos = WireCursor.groupEnd(b, pos);
                default -> {
                    if (tag >>> 3 == FLAGS_FIELD) {
                        hasSharedId = LittleEndian.getInt(b, pos) == SHARED_ID_FLAG;
                    }
                    pos += 4;
                }
            }
        }
    }

    private void time(int field, long value) {
        if (field == 7) {
            startNanos = value;
        } else if (field == 8) {
            endNanos = value;
        }
    }

    private void part(int field, int from, int length) {
        switch (field) {
            case 2 -> id = BigEndian.getLong(bytes, from);
            case 3 -> {
                traceStateOffset = from;
                traceStateLength = length;
            }
            case 4 -> parentId = length == 8 ? BigEndian.getLong(bytes, from) : 0;
            case 5 -> {
                nameOffset = from;
                nameLength = length;
            }
            case 15 -> status(from, from + length);
            default -> {}
        }
    }

    private void status(int from, int end) {
        WireCursor cursor = new WireCursor(bytes, from, end);
        while (cursor.next()) {
            if (cursor.field() == 2) {
                statusMessageOffset = cursor.start();
                statusMessageLength = cursor.length();
            } else if (cursor.field() == 3) {
                statusCode = (int) cursor.number();
            }
        }
    }
}
