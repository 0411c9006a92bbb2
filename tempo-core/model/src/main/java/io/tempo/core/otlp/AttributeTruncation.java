package io.tempo.core.otlp;

import io.tempo.core.model.AttributeScope;
import io.tempo.core.otlp.MessageType.Field;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * Cuts the attribute keys and string values of a request to a length, before the first character
 * that does not fit whole. Strings inside lists and maps are not cut, and stack traces lose
 * {@linkplain StackTraceTruncation frames} instead of their end. A resource, scope, span, event or
 * link that loses something gets the attribute {@link TruncationMarks#ATTRIBUTES}.
 *
 * <p>Cost: one comparison per span, resource and scope that is no longer than the limit; a request
 * with something to cut is copied and scanned again.
 */
public final class AttributeTruncation {

    private static final Map<MessageType, AttributeScope> OWNERS =
            Map.of(
                    MessageType.RESOURCE, AttributeScope.RESOURCE,
                    MessageType.SCOPE, AttributeScope.INSTRUMENTATION,
                    MessageType.SPAN, AttributeScope.SPAN,
                    MessageType.EVENT, AttributeScope.EVENT,
                    MessageType.LINK, AttributeScope.LINK);

    private static final int KEY = 1;
    private static final int VALUE = 2;
    private static final int STRING_VALUE = 1;
    private static final int ARRAY_VALUE = 5;

    /**
     * An attribute that was cut.
     *
     * @param resource the index of the resource that it belongs to, directly or not
     * @param key as it is stored
     * @param bytes the original length of the key or the value, whichever is longer
     */
    public record Cut(int resource, AttributeScope scope, String key, int bytes) {}

    /** Receives each truncated attribute. */
    @FunctionalInterface
    public interface Listener {
        void truncated(Cut cut);
    }

    private final byte[] bytes;
    private final int maxBytes;
    private final Listener listener;
    private final AttributeCursor attribute = new AttributeCursor();
    private int resource = -1;

    // The string value of the attribute that was read last; of length 0 if it has another type.
    private int textStart;
    private int textLength;

    private AttributeTruncation(byte[] bytes, int maxBytes, Listener listener) {
        this.bytes = bytes;
        this.maxBytes = maxBytes;
        this.listener = listener;
    }

    /**
     * Returns the batch itself if nothing is too long, or else one with the same spans, resources
     * and scopes at the same indexes.
     *
     * @param maxBytes 0 for no limit
     */
    public static SpanBatch apply(SpanBatch batch, int maxBytes, Listener listener) {
        if (maxBytes <= 0 || batch.wireBytes() <= maxBytes) {
            return batch;
        }
        AttributeTruncation truncation = new AttributeTruncation(batch.body, maxBytes, listener);
        if (!truncation.isNeeded(batch)) {
            return batch;
        }
        ProtoWriter out = new ProtoWriter(batch.wireBytes() / 2);
        int from = batch.requestOffset();
        truncation.copy(MessageType.REQUEST, from, from + batch.wireBytes(), out);
        return OtlpScanner.scanOwn(out);
    }

    private boolean isNeeded(SpanBatch b) {
        return any(MessageType.SPAN, b.spanOffset, b.spanLength, b.spanCount)
                || any(MessageType.RESOURCE, b.resourceOffset, b.resourceLength, b.resourceCount)
                || any(MessageType.SCOPE, b.scopeOffset, b.scopeLength, b.scopeCount);
    }

    private boolean any(MessageType type, int[] offsets, int[] lengths, int count) {
        for (int i = 0; i < count; i++) {
            if (lengths[i] > maxBytes && hasLong(type, offsets[i], offsets[i] + lengths[i])) {
                return true;
            }
        }
        return false;
    }

    private boolean hasLong(MessageType type, int from, int end) {
        if (type == MessageType.KEY_VALUE) {
            return readAttribute(from, end) > maxBytes;
        }
        WireCursor cursor = new WireCursor(bytes, from, end);
        while (cursor.next()) {
            MessageType inner = longMessage(type, cursor);
            if (inner != null && hasLong(inner, cursor.start(), cursor.end())) {
                return true;
            }
        }
        return false;
    }

    /** The type of the current field if it is a message longer than the limit; otherwise null. */
    private MessageType longMessage(MessageType type, WireCursor cursor) {
        Field field = type.field(cursor.field());
        return field == null || cursor.length() <= maxBytes ? null : field.message();
    }

    /** Returns the length of the key or of the string value, whichever is longer. */
    private int readAttribute(int from, int end) {
        attribute.split(bytes, from, end);
        textLength = 0;
        WireCursor value = new WireCursor(bytes, attribute.valueFrom(), attribute.valueEnd());
        while (value.next()) {
            if (value.field() == STRING_VALUE) {
                textStart = value.start();
                textLength = value.length();
            }
        }
        return Math.max(attribute.keyLength(), textLength);
    }

    private void copy(MessageType type, int from, int end, ProtoWriter out) {
        List<String> cutKeys = new ArrayList<>();
        int attributesField = 0;
        WireCursor cursor = new WireCursor(bytes, from, end);
        while (cursor.next()) {
            resource += type == MessageType.REQUEST && cursor.field() == 1 ? 1 : 0;
            MessageType inner = longMessage(type, cursor);
            if (inner == null || !hasLong(inner, cursor.start(), cursor.end())) {
                out.raw(bytes, cursor.tagStart(), cursor.end() - cursor.tagStart());
                continue;
            }
            int mark = out.begin(cursor.field());
            if (inner == MessageType.KEY_VALUE) {
                attributesField = cursor.field();
                cutKeys.add(copyCut(OWNERS.get(type), cursor, out));
            } else {
                copy(inner, cursor.start(), cursor.end(), out);
            }
            out.end(mark);
        }
        if (!cutKeys.isEmpty()) {
            mark(attributesField, cutKeys, out);
        }
    }

    /** Writes the fields of the attribute at the cursor; returns its key. */
    private String copyCut(AttributeScope scope, WireCursor at, ProtoWriter out) {
        int longest = readAttribute(at.start(), at.end());
        int keyLength = kept(bytes, attribute.keyOffset(), attribute.keyLength(), maxBytes);
        out.bytes(KEY, bytes, attribute.keyOffset(), keyLength);
        String key = new String(bytes, attribute.keyOffset(), keyLength, StandardCharsets.UTF_8);
        int valueFrom = attribute.valueFrom();
        if (textLength > maxBytes) {
            int value = out.begin(VALUE);
            if (StackTraceTruncation.appliesTo(key, maxBytes)) {
                out.bytes(
                        STRING_VALUE,
                        StackTraceTruncation.apply(bytes, textStart, textLength, maxBytes));
            } else {
                out.bytes(
                        STRING_VALUE,
                        bytes,
                        textStart,
                        kept(bytes, textStart, textLength, maxBytes));
            }
            out.end(value);
        } else if (valueFrom > at.start()) {
            out.bytes(VALUE, bytes, valueFrom, attribute.valueEnd() - valueFrom);
        }
        listener.truncated(new Cut(resource, scope, key, longest));
        return key;
    }

    private static void mark(int attributesField, List<String> keys, ProtoWriter out) {
        int attribute = out.begin(attributesField);
        out.bytes(KEY, TruncationMarks.ATTRIBUTES.getBytes(StandardCharsets.UTF_8));
        int value = out.begin(VALUE);
        int list = out.begin(ARRAY_VALUE);
        for (String key : keys) {
            int element = out.begin(1);
            out.bytes(STRING_VALUE, key.getBytes(StandardCharsets.UTF_8));
            out.end(element);
        }
        out.end(list);
        out.end(value);
        out.end(attribute);
    }

    /** How many bytes of a UTF-8 text to keep: up to the first character that does not fit. */
    static int kept(byte[] bytes, int from, int length, int maxBytes) {
        if (length <= maxBytes) {
            return length;
        }
        int end = from + maxBytes;
        int floor = Math.max(from, end - 3);
        int p = end;
        while (p > floor && (bytes[p] & 0xC0) == 0x80) {
            p--;
        }
        return (bytes[p] & 0xC0) == 0x80 ? maxBytes : p - from;
    }
}
