package io.tempo.metricsgen.remotewrite;

import io.airlift.compress.v3.snappy.SnappyJavaCompressor;
import io.tempo.core.otlp.ProtoWriter;
import io.tempo.metricsgen.series.Labels;
import io.tempo.metricsgen.series.MetricType;
import io.tempo.metricsgen.series.NativeHistogram;
import io.tempo.metricsgen.series.SeriesExemplar;

import java.util.Arrays;
import java.util.List;

/**
 * Builds one remote write request from series. All their labels must come from the same symbol
 * table. Not thread-safe.
 */
abstract sealed class WriteRequest permits WriteRequestV1, WriteRequestV2 {

    /** The bits of the NaN that ends a series. */
    static final long STALE = 0x7ff0000000000002L;

    private final SnappyJavaCompressor snappy = new SnappyJavaCompressor();
    private int samples;
    private int histograms;
    private int exemplars;

    /**
     * An empty request.
     *
     * @param traceIdLabel the exemplars' label for the trace id
     */
    static WriteRequest create(RequestFormat format, String traceIdLabel) {
        return switch (format) {
            case V1 -> new WriteRequestV1(traceIdLabel);
            case V2 -> new WriteRequestV2(traceIdLabel);
        };
    }

    /** The series that follow belong to this family. */
    abstract void family(MetricType type, String help);

    /**
     * Adds a series with one sample.
     *
     * @param valueBits of the double; not the number itself, as {@link #STALE} is a NaN of its own
     * @param exemplar may be null
     */
    final void sample(Labels labels, long valueBits, long timeMillis, SeriesExemplar exemplar) {
        samples++;
        exemplars += exemplar == null ? 0 : 1;
        writeSample(labels, valueBits, timeMillis, exemplar);
    }

    /** Adds a series with one histogram. */
    final void histogram(
            Labels labels,
            NativeHistogram histogram,
            long timeMillis,
            List<SeriesExemplar> recent) {
        histograms++;
        exemplars += recent.size();
        writeHistogram(labels, histogram, timeMillis, recent);
    }

    abstract void writeSample(
            Labels labels, long valueBits, long timeMillis, SeriesExemplar exemplar);

    abstract void writeHistogram(
            Labels labels, NativeHistogram histogram, long timeMillis, List<SeriesExemplar> recent);

    /** Bytes so far, before compression. */
    abstract int size();

    /** The whole message; nothing is added until the request is cleared. */
    abstract ProtoWriter message();

    abstract void clearSeries();

    /** Clears the request, keeping the family and the buffers. */
    final void clear() {
        samples = 0;
        histograms = 0;
        exemplars = 0;
        clearSeries();
    }

    /** Series so far, each with one sample. */
    final int seriesCount() {
        return samples + histograms;
    }

    final SampleCounts counts() {
        return new SampleCounts(samples, histograms, exemplars);
    }

    /** The whole message as it is sent: a block of Snappy. */
    final byte[] compressed() {
        ProtoWriter message = message();
        byte[] out = new byte[snappy.maxCompressedLength(message.size())];
        int length = snappy.compress(message.array(), 0, message.size(), out, 0, out.length);
        return Arrays.copyOf(out, length);
    }
}
