package io.tempo.core.columns;

import io.tempo.core.model.SeededHash;
import io.tempo.core.model.ValueType;

/**
 * Distinguishes a span that was sent twice from a second part of a span, which has the same ID and
 * kind but other content. It is called only for spans whose ID and kind are equal, so it need not
 * be fast.
 */
final class DuplicateSpanCheck {

    private DuplicateSpanCheck() {}

    /** Whether two spans have the same content. The order of attributes does not count. */
    static boolean areEqual(SpanColumns c, int a, int b) {
        return c.spanStartNanos[a] == c.spanStartNanos[b]
                && c.spanDurationNanos[a] == c.spanDurationNanos[b]
                && c.spanName[a] == c.spanName[b]
                && c.spanParentId[a] == c.spanParentId[b]
                && c.spanStatusCode[a] == c.spanStatusCode[b]
                && c.spanStatusMessage[a] == c.spanStatusMessage[b]
                && c.spanTraceState[a] == c.spanTraceState[b]
                && fingerprint(c, a) == fingerprint(c, b);
    }

    /** 64 bits of the attributes, events and links of a span. */
    private static long fingerprint(SpanColumns c, int span) {
        long hash = fingerprint(c, c.spanAttributes, span);
        for (int e = c.spanEventStart[span]; e < c.spanEventStart[span + 1]; e++) {
            hash =
                    SeededHash.mix(
                            SeededHash.mix(hash, c.eventName[e]), c.eventTimeSinceStartNanos[e]);
            hash = SeededHash.mix(hash, fingerprint(c, c.eventAttributes, e));
        }
        for (int l = c.spanLinkStart[span]; l < c.spanLinkStart[span + 1]; l++) {
            hash = SeededHash.mix(SeededHash.mix(hash, c.linkTraceId[l]), c.linkSpanId[l]);
            hash = SeededHash.mix(hash, fingerprint(c, c.linkAttributes, l));
        }
        return hash;
    }

    private static long fingerprint(SpanColumns c, AttributeColumns attributes, int owner) {
        long sum = 0;
        for (int i = attributes.start()[owner]; i < attributes.start()[owner + 1]; i++) {
            byte type = attributes.type()[i];
            long value = attributes.value()[i];
            long hash = SeededHash.mix(SeededHash.mix(1, attributes.key()[i]), type);
            if (ValueType.isArray(type)) {
                int start = ValueType.arrayStart(value);
                for (int e = start; e < start + ValueType.arrayCount(value); e++) {
                    hash = SeededHash.mix(hash, c.elements[e]);
                }
            } else {
                hash = SeededHash.mix(hash, value);
            }
            sum += hash;
        }
        return sum;
    }
}
