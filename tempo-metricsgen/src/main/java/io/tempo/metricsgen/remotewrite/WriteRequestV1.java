package io.tempo.metricsgen.remotewrite;

import io.tempo.core.otlp.ProtoWriter;
import io.tempo.metricsgen.series.Labels;
import io.tempo.metricsgen.series.MetricType;
import io.tempo.metricsgen.series.NativeHistogram;
import io.tempo.metricsgen.series.SeriesExemplar;
import io.tempo.metricsgen.series.SymbolTable;

import java.nio.charset.StandardCharsets;
import java.util.List;

/**
 * Encodes a {@code prometheus.WriteRequest} of remote write 1.0. Each series has the strings of its
 * labels. Metric types and help texts are not part of the protocol.
 */
final class WriteRequestV1 extends WriteRequest {

    private static final int TIMESERIES = 1;
    private static final int LABELS = 1;
    private static final int SAMPLES = 2;
    private static final int EXEMPLARS = 3;
    private static final int HISTOGRAMS = 4;

    private static final int LABEL_NAME = 1;
    private static final int LABEL_VALUE = 2;

    private static final int SAMPLE_VALUE = 1;
    private static final int SAMPLE_TIMESTAMP = 2;

    private static final int EXEMPLAR_LABELS = 1;
    private static final int EXEMPLAR_VALUE = 2;
    private static final int EXEMPLAR_TIMESTAMP = 3;

    private final ProtoWriter out = new ProtoWriter(4096);
    private final byte[] traceIdLabel;

    WriteRequestV1(String traceIdLabel) {
        this.traceIdLabel = traceIdLabel.getBytes(StandardCharsets.UTF_8);
    }

    @Override
    void family(MetricType type, String help) {}

    @Override
    void writeSample(Labels labels, long valueBits, long timeMillis, SeriesExemplar exemplar) {
        int series = begin(labels);
        int sample = out.begin(SAMPLES);
        out.fixed64(SAMPLE_VALUE, valueBits);
        out.varint(SAMPLE_TIMESTAMP, timeMillis);
        out.end(sample);
        if (exemplar != null) {
            write(exemplar);
        }
        out.end(series);
    }

    @Override
    void writeHistogram(
            Labels labels,
            NativeHistogram histogram,
            long timeMillis,
            List<SeriesExemplar> recent) {
        int series = begin(labels);
        recent.forEach(this::write);
        HistogramMessage.write(out, HISTOGRAMS, histogram, timeMillis);
        out.end(series);
    }

    private int begin(Labels labels) {
        int series = out.begin(TIMESERIES);
        SymbolTable texts = labels.texts();
        for (int i = 0; i < labels.size(); i++) {
            int label = out.begin(LABELS);
            text(LABEL_NAME, texts, labels.name(i));
            text(LABEL_VALUE, texts, labels.value(i));
            out.end(label);
        }
        return series;
    }

    private void text(int field, SymbolTable texts, int number) {
        int at = out.room(field, texts.length(number));
        texts.copy(number, out.array(), at);
    }

    private void write(SeriesExemplar exemplar) {
        int message = out.begin(EXEMPLARS);
        int label = out.begin(EXEMPLAR_LABELS);
        out.bytes(LABEL_NAME, traceIdLabel);
        out.bytes(
                LABEL_VALUE,
                exemplar.traceId().toTrimmedHex().getBytes(StandardCharsets.ISO_8859_1));
        out.end(label);
        out.fixed64(EXEMPLAR_VALUE, Double.doubleToRawLongBits(exemplar.value()));
        out.varint(EXEMPLAR_TIMESTAMP, exemplar.timeMillis());
        out.end(message);
    }

    @Override
    int size() {
        return out.size();
    }

    @Override
    void clearSeries() {
        out.clear();
    }

    @Override
    ProtoWriter message() {
        return out;
    }
}
