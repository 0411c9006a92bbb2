package io.tempo.metricsgen.remotewrite;

import io.tempo.core.otlp.ProtoWriter;
import io.tempo.metricsgen.series.Labels;
import io.tempo.metricsgen.series.MetricType;
import io.tempo.metricsgen.series.NativeHistogram;
import io.tempo.metricsgen.series.SeriesExemplar;
import io.tempo.metricsgen.series.SymbolTable;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Encodes an {@code io.prometheus.write.v2.Request} of remote write 2.0. Each string is stored
 * once, and series refer to it by its index.
 */
final class WriteRequestV2 extends WriteRequest {

    private static final int SYMBOLS = 4;
    private static final int TIMESERIES = 5;

    private static final int LABELS_REFS = 1;
    private static final int SAMPLES = 2;
    private static final int HISTOGRAMS = 3;
    private static final int EXEMPLARS = 4;
    private static final int METADATA = 5;

    private static final int SAMPLE_VALUE = 1;
    private static final int SAMPLE_TIMESTAMP = 2;

    private static final int EXEMPLAR_LABELS_REFS = 1;
    private static final int EXEMPLAR_VALUE = 2;
    private static final int EXEMPLAR_TIMESTAMP = 3;

    private static final int METADATA_TYPE = 1;
    private static final int METADATA_HELP_REF = 3;

    private final ProtoWriter symbols = new ProtoWriter(2048);
    private final ProtoWriter series = new ProtoWriter(2048);
    private final String traceIdLabel;
    private int symbolCount;

    /** Indexes of strings that are not in the labels' table. */
    private final Map<String, Integer> otherRefs = new HashMap<>();

    /** The index in the request of each text of the labels' table; 0 if it has none yet. */
    private int[] refs = new int[256];

    /** The text numbers that have an index. */
    private int[] referred = new int[64];

    private int referredCount;
    private MetricType type = MetricType.GAUGE;
    private String help = "";

    WriteRequestV2(String traceIdLabel) {
        this.traceIdLabel = traceIdLabel;
        ref("");
    }

    private int ref(String text) {
        Integer known = otherRefs.get(text);
        if (known != null) {
            return known;
        }
        symbols.bytes(SYMBOLS, text.getBytes(StandardCharsets.UTF_8));
        otherRefs.put(text, symbolCount);
        return symbolCount++;
    }

    @Override
    void family(MetricType newType, String newHelp) {
        type = newType;
        help = newHelp;
    }

    @Override
    void writeSample(Labels labels, long valueBits, long timeMillis, SeriesExemplar exemplar) {
        int message = begin(labels);
        int sample = series.begin(SAMPLES);
        series.fixed64(SAMPLE_VALUE, valueBits);
        series.varint(SAMPLE_TIMESTAMP, timeMillis);
        series.end(sample);
        if (exemplar != null) {
            write(exemplar);
        }
        end(message);
    }

    @Override
    void writeHistogram(
            Labels labels,
            NativeHistogram histogram,
            long timeMillis,
            List<SeriesExemplar> recent) {
        int message = begin(labels);
        HistogramMessage.write(series, HISTOGRAMS, histogram, timeMillis);
        recent.forEach(this::write);
        end(message);
    }

    private int begin(Labels labels) {
        int message = series.begin(TIMESERIES);
        int packed = series.begin(LABELS_REFS);
        for (int number : labels.pairs()) {
            series.packed(ref(labels.texts(), number));
        }
        series.end(packed);
        return message;
    }

    private int ref(SymbolTable texts, int number) {
        if (number >= refs.length) {
            refs = Arrays.copyOf(refs, Math.max(texts.size(), refs.length * 2));
        }
        if (refs[number] == 0) {
            int at = symbols.room(SYMBOLS, texts.length(number));
            texts.copy(number, symbols.array(), at);
            refs[number] = symbolCount++;
            if (referredCount == referred.length) {
                referred = Arrays.copyOf(referred, referredCount * 2);
            }
            referred[referredCount++] = number;
        }
        return refs[number];
    }

    private void write(SeriesExemplar exemplar) {
        int message = series.begin(EXEMPLARS);
        int packed = series.begin(EXEMPLAR_LABELS_REFS);
        series.packed(ref(traceIdLabel));
        series.packed(ref(exemplar.traceId().toTrimmedHex()));
        series.end(packed);
        series.fixed64(EXEMPLAR_VALUE, Double.doubleToRawLongBits(exemplar.value()));
        series.varint(EXEMPLAR_TIMESTAMP, exemplar.timeMillis());
        series.end(message);
    }

    private void end(int message) {
        int metadata = series.begin(METADATA);
        series.varint(
                METADATA_TYPE,
                switch (type) {
                    case COUNTER -> 1;
                    case GAUGE -> 2;
                    case HISTOGRAM -> 3;
                });
        series.varint(METADATA_HELP_REF, ref(help));
        series.end(metadata);
        series.end(message);
    }

    @Override
    int size() {
        return symbols.size() + series.size();
    }

    @Override
    void clearSeries() {
        symbols.clear();
        series.clear();
        symbolCount = 0;
        otherRefs.clear();
        for (int i = 0; i < referredCount; i++) {
            refs[referred[i]] = 0;
        }
        referredCount = 0;
        ref("");
    }

    @Override
    ProtoWriter message() {
        symbols.raw(series.array(), 0, series.size());
        return symbols;
    }
}
