package io.tempo.metricsgen.series;

import io.tempo.core.otlp.ProtoWriter;

/**
 * The buckets of native histograms as Prometheus' protobuf messages encode them: spans of adjacent
 * buckets, and each count as its difference to the one before.
 */
public final class NativeHistogramSpans {

    private static final int SPAN_OFFSET = 1;
    private static final int SPAN_LENGTH = 2;

    private NativeHistogramSpans() {}

    /**
     * Writes the buckets into a histogram's message.
     *
     * @param spans number of the field for spans
     * @param deltas number of the field for differences
     */
    public static void write(ProtoWriter out, int spans, int deltas, NativeHistogram histogram) {
        int[] indexes = histogram.indexes();
        int behindLast = 0;
        for (int from = 0; from < indexes.length; ) {
            int to = from + 1;
            while (to < indexes.length && indexes[to] == indexes[to - 1] + 1) {
                to++;
            }
            int span = out.begin(spans);
            out.varint(SPAN_OFFSET, zigZag(indexes[from] - behindLast));
            out.varint(SPAN_LENGTH, to - from);
            out.end(span);
            behindLast = indexes[to - 1] + 1;
            from = to;
        }
        int packed = out.begin(deltas);
        long before = 0;
        for (long count : histogram.counts()) {
            out.packed(zigZag(count - before));
            before = count;
        }
        out.end(packed);
    }

    /** Zigzag encoding, as in protobuf's {@code sint} types. */
    public static long zigZag(long value) {
        return value << 1 ^ value >> 63;
    }
}
