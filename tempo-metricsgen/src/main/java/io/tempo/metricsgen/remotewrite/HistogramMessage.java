package io.tempo.metricsgen.remotewrite;

import io.tempo.core.otlp.ProtoWriter;
import io.tempo.metricsgen.series.NativeHistogram;
import io.tempo.metricsgen.series.NativeHistogramSpans;

/** Encodes the message {@code Histogram}, which both versions of remote write have. */
final class HistogramMessage {

    private static final int COUNT = 1;
    private static final int SUM = 3;
    private static final int SCHEMA = 4;
    private static final int ZERO_THRESHOLD = 5;
    private static final int ZERO_COUNT = 6;
    private static final int POSITIVE_SPANS = 11;
    private static final int POSITIVE_DELTAS = 12;
    private static final int TIMESTAMP = 15;

    private HistogramMessage() {}

    static void write(ProtoWriter out, int field, NativeHistogram histogram, long timeMillis) {
        int message = out.begin(field);
        out.varint(COUNT, histogram.count());
        out.fixed64(SUM, Double.doubleToRawLongBits(histogram.sum()));
        out.varint(SCHEMA, NativeHistogramSpans.zigZag(histogram.schema()));
        out.fixed64(ZERO_THRESHOLD, Double.doubleToRawLongBits(histogram.zeroThreshold()));
        out.varint(ZERO_COUNT, histogram.zeroCount());
        NativeHistogramSpans.write(out, POSITIVE_SPANS, POSITIVE_DELTAS, histogram);
        out.varint(TIMESTAMP, timeMillis);
        out.end(message);
    }
}
