package io.tempo.core.otlp;

import com.google.protobuf.InvalidProtocolBufferException;

import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import io.opentelemetry.proto.common.v1.AnyValue;
import io.tempo.core.model.AttributeScope;
import io.tempo.core.model.TenantId;
import io.tempo.core.otlp.MessageType.Field;
import io.tempo.core.otlp.MessageType.Kind;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;

/**
 * Cuts the attribute keys and string values of a request to a length, before the first character
 * that does not fit whole. Strings inside lists and maps are not cut, and stack traces lose
 * {@linkplain StackTraceTruncation frames} instead of their end. A resource, scope, span, event or
 * link that loses something gets the attribute {@link TruncationMarks#ATTRIBUTES}. {@link #toFit}
 * cuts all other values too.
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

    private static final byte[] MARK = TruncationMarks.ATTRIBUTES.getBytes(StandardCharsets.UTF_8);

    /** {@link #toFit} cuts no value that is shorter, so keys, ids and ordinary names stay whole. */
    private static final int SHORTEST_CUT = 256;

    /**
     * An attribute that was truncated.
     *
     * @param resource the index of the resource that it belongs to, directly or not
     * @param key the key as it is stored
     * @param bytes the original length of the key or the value, whichever is longer
     */
    public record Cut(int resource, AttributeScope scope, String key, int bytes) {

        /** Adds this cut to the tenant's counter of truncated attributes. */
        public void countIn(MeterRegistry registry, TenantId tenant) {
            String label =
                    scope == AttributeScope.INSTRUMENTATION
                            ? "scope"
                            : scope.name().toLowerCase(Locale.ROOT);
            registry.counter(
                            "tempo_distributor_attributes_truncated_total",
                            Tags.of("tenant", tenant.value(), "scope", label))
                    .increment();
        }
    }

    /** Receives each truncated attribute. */
    @FunctionalInterface
    public interface Listener {
        void truncated(Cut cut);
    }

    private final byte[] bytes;
    private final int maxBytes;
    private final boolean cutsAll;
    private final Listener listener;
    private final AttributeCursor attribute = new AttributeCursor();
    private int resource = -1;

    // The string value of the attribute that was read last; of length 0 if it has another type.
    private int textStart;
    private int textLength;

    private AttributeTruncation(byte[] bytes, int maxBytes, boolean cutsAll, Listener listener) {
        this.bytes = bytes;
        this.cutsAll = cutsAll;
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
        return apply(batch, maxBytes, /* cutsAll= */ false, listener);
    }

    /**
     * Cuts the longest values of a batch that is too large, all to the same length, which is close
     * to the greatest at which it fits. Lists, maps, bytes, names and status messages are cut too.
     * The listener does not hear of values that were cut before. Copies the batch about 20 times.
     *
     * @return the shortest form of the batch if none fits; that may be the batch itself
     */
    public static SpanBatch toFit(SpanBatch batch, Predicate<SpanBatch> fits, Listener listener) {
        int length = SHORTEST_CUT;
        int tooLong = batch.wireBytes();
        if (apply(batch, length, /* cutsAll= */ true, _ -> {}).wireBytes() >= tooLong) {
            return batch;
        }
        while (tooLong - length > length / 64) {
            int middle = (length + tooLong) >>> 1;
            if (fits.test(apply(batch, middle, /* cutsAll= */ true, _ -> {}))) {
                length = middle;
            } else {
                tooLong = middle;
            }
        }
        return apply(batch, length, /* cutsAll= */ true, listener);
    }

    private static SpanBatch apply(
            SpanBatch batch, int maxBytes, boolean cutsAll, Listener listener) {
        if (maxBytes <= 0 || batch.wireBytes() <= maxBytes) {
            return batch;
        }
        AttributeTruncation truncation =
                new AttributeTruncation(batch.body, maxBytes, cutsAll, listener);
        if (!truncation.isNeeded(batch)) {
            return batch;
        }
        ProtoWriter out = new ProtoWriter(batch.wireBytes() / 2);
        int from = batch.requestOffset();
        truncation.copy(MessageType.REQUEST, from, from + batch.wireBytes(), out, null);
        return OtlpScanner.scanOwn(out.array(), out.size());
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
            if (isLongText(type, cursor)
                    || (inner != null && hasLong(inner, cursor.start(), cursor.end()))) {
                return true;
            }
        }
        return false;
    }

    /** Whether the current field is a text to cut that is not in an attribute, such as a name. */
    private boolean isLongText(MessageType type, WireCursor cursor) {
        Field field = cutsAll ? type.field(cursor.field()) : null;
        return field != null && field.kind() == Kind.TEXT && cursor.length() > maxBytes;
    }

    /** The type of the current field if it is a message longer than the limit; otherwise null. */
    private MessageType longMessage(MessageType type, WireCursor cursor) {
        Field field = type.field(cursor.field());
        return field == null || cursor.length() <= maxBytes ? null : field.message();
    }

    /** Returns the length of the key or of the value to cut, whichever is longer. */
    private int readAttribute(int from, int end) {
        attribute.split(bytes, from, end);
        textLength = 0;
        int longest = attribute.keyLength();
        WireCursor value = new WireCursor(bytes, attribute.valueFrom(), attribute.valueEnd());
        while (value.next()) {
            longest = cutsAll && !isMark() ? Math.max(longest, value.length()) : longest;
            if (value.field() == STRING_VALUE) {
                textStart = value.start();
                textLength = value.length();
            }
        }
        return Math.max(longest, cutsAll && isMark() ? 0 : textLength);
    }

    private boolean isMark() {
        int from = attribute.keyOffset();
        return Arrays.equals(bytes, from, from + attribute.keyLength(), MARK, 0, MARK.length);
    }

    /** A resource, scope, span, event or link that is being copied. */
    private final class Owner {
        final AttributeScope scope;
        final Set<String> markedBefore = new LinkedHashSet<>();
        final List<Cut> cuts = new ArrayList<>();

        Owner(AttributeScope scope) {
            this.scope = scope;
        }

        /**
         * Adopts the keys of an earlier truncation mark; returns whether the cursor is at such a
         * mark.
         */
        boolean takeMark(MessageType type, WireCursor at) {
            if (!cutsAll || at.field() != type.field("attributes").number()) {
                return false;
            }
            attribute.split(bytes, at.start(), at.end());
            if (!isMark()) {
                return false;
            }
            try {
                int length = attribute.valueEnd() - attribute.valueFrom();
                AnyValue.parser()
                        .parseFrom(bytes, attribute.valueFrom(), length)
                        .getArrayValue()
                        .getValuesList()
                        .forEach(key -> markedBefore.add(key.getStringValue()));
                return true;
            } catch (InvalidProtocolBufferException notOurs) {
                return false;
            }
        }

        void finish(MessageType type, ProtoWriter out) {
            List<String> keys = new ArrayList<>(markedBefore);
            for (Cut cut : cuts) {
                if (!markedBefore.contains(cut.key)) {
                    keys.add(cut.key);
                    listener.truncated(cut);
                }
            }
            if (!keys.isEmpty()) {
                mark(type.field("attributes").number(), keys, out);
            }
        }
    }

    /** Copies a message, whose nearest owner is {@code outer} or else null. */
    private void copy(MessageType type, int from, int end, ProtoWriter out, Owner outer) {
        boolean isOwner = OWNERS.containsKey(type);
        Owner owner = isOwner ? new Owner(OWNERS.get(type)) : outer;
        WireCursor cursor = new WireCursor(bytes, from, end);
        while (cursor.next()) {
            resource += type == MessageType.REQUEST && cursor.field() == 1 ? 1 : 0;
            MessageType inner = longMessage(type, cursor);
            if (isOwner && owner.takeMark(type, cursor)) {
                continue;
            }
            if (owner != null && isLongText(type, cursor)) {
                int length = kept(bytes, cursor.start(), cursor.length(), maxBytes);
                out.bytes(cursor.field(), bytes, cursor.start(), length);
                String name =
                        type == MessageType.STATUS
                                ? "statusMessage"
                                : type.field(cursor.field()).name();
                owner.cuts.add(new Cut(resource, owner.scope, name, cursor.length()));
            } else if (inner == null || !hasLong(inner, cursor.start(), cursor.end())) {
                out.raw(bytes, cursor.tagStart(), cursor.end() - cursor.tagStart());
            } else {
                int mark = out.begin(cursor.field());
                if (inner == MessageType.KEY_VALUE) {
                    owner.cuts.add(copyCut(owner.scope, cursor, out));
                } else {
                    copy(inner, cursor.start(), cursor.end(), out, owner);
                }
                out.end(mark);
            }
        }
        if (isOwner) {
            owner.finish(type, out);
        }
    }

    /** Copies the fields of a value that begin before {@code stop}, and cuts the last of them. */
    private void copyStart(MessageType type, WireCursor cursor, int stop, ProtoWriter out) {
        while (cursor.next() && cursor.start() < stop) {
            Field field = type.field(cursor.field());
            if (cursor.end() <= stop || (field != null && field.wireType() != MessageType.BYTES)) {
                out.raw(bytes, cursor.tagStart(), cursor.end() - cursor.tagStart());
            } else if (field != null && field.message() != null) {
                int mark = out.begin(cursor.field());
                copyStart(field.message(), cursor.inside(), stop, out);
                out.end(mark);
            } else if (field != null) {
                int length = kept(bytes, cursor.start(), cursor.length(), stop - cursor.start());
                out.bytes(cursor.field(), bytes, cursor.start(), length);
            }
        }
    }

    /** Writes the fields of the attribute at the cursor. */
    private Cut copyCut(AttributeScope scope, WireCursor at, ProtoWriter out) {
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
        } else if (cutsAll && textLength == 0 && attribute.valueEnd() - valueFrom > maxBytes) {
            int value = out.begin(VALUE);
            WireCursor fields = new WireCursor(bytes, valueFrom, attribute.valueEnd());
            copyStart(MessageType.ANY_VALUE, fields, valueFrom + maxBytes, out);
            out.end(value);
        } else if (valueFrom > at.start()) {
            out.bytes(VALUE, bytes, valueFrom, attribute.valueEnd() - valueFrom);
        }
        return new Cut(resource, scope, key, longest);
    }

    private static void mark(int attributesField, List<String> keys, ProtoWriter out) {
        int attribute = out.begin(attributesField);
        out.bytes(KEY, MARK);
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
