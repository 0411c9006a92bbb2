package io.tempo.metricsgen.scrape;

import io.tempo.core.model.Varint;
import io.tempo.core.otlp.ProtoWriter;
import io.tempo.metricsgen.series.Labels;
import io.tempo.metricsgen.series.LegacyPrometheusNames;
import io.tempo.metricsgen.series.MetricType;
import io.tempo.metricsgen.series.NativeHistogram;
import io.tempo.metricsgen.series.NativeHistogramSpans;
import io.tempo.metricsgen.series.SampleSink;
import io.tempo.metricsgen.series.SeriesExemplar;
import io.tempo.metricsgen.series.SymbolTable;

import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.List;

/**
 * Writes series as length-prefixed {@code io.prometheus.client.MetricFamily} messages. A histogram
 * is one message with all its buckets, classic and native. Not thread-safe.
 *
 * @see <a
 *     href="https://github.com/prometheus/client_model/blob/master/io/prometheus/client/metrics.proto">the
 *     messages</a>
 */
final class ProtobufExposition implements SampleSink {

    private static final int FAMILY_NAME = 1;
    private static final int FAMILY_HELP = 2;
    private static final int FAMILY_TYPE = 3;
    private static final int FAMILY_METRIC = 4;

    private static final int METRIC_LABEL = 1;
    private static final int METRIC_GAUGE = 2;
    private static final int METRIC_COUNTER = 3;
    private static final int METRIC_HISTOGRAM = 7;

    private static final int NAME = 1;
    private static final int VALUE = 2;

    /** The field number of the value in a counter and in a gauge. */
    private static final int NUMBER = 1;

    private static final int COUNTER_EXEMPLAR = 2;

    private static final int HISTOGRAM_COUNT = 1;
    private static final int HISTOGRAM_SUM = 2;
    private static final int HISTOGRAM_BUCKET = 3;
    private static final int HISTOGRAM_SCHEMA = 5;
    private static final int HISTOGRAM_ZERO_THRESHOLD = 6;
    private static final int HISTOGRAM_ZERO_COUNT = 7;
    private static final int HISTOGRAM_POSITIVE_SPAN = 12;
    private static final int HISTOGRAM_POSITIVE_DELTA = 13;

    private static final int HISTOGRAM_EXEMPLAR = 16;

    private static final int BUCKET_COUNT = 1;
    private static final int BUCKET_BOUND = 2;
    private static final int BUCKET_EXEMPLAR = 3;

    private static final int EXEMPLAR_LABEL = 1;
    private static final int EXEMPLAR_VALUE = 2;
    private static final int EXEMPLAR_TIMESTAMP = 3;

    private static final int SECONDS = 1;
    private static final int NANOS = 2;

    /** A message is buffered until its length is known, so a larger family is sent as several. */
    private static final int MAX_MESSAGE_BYTES = 256 << 10;

    private final OutputStream out;
    private final byte[] traceIdLabel;
    private final ProtoWriter message = new ProtoWriter(4096);
    private String family = "";
    private String help = "";
    private MetricType type = MetricType.GAUGE;
    private int metrics;

    /** Marks of a histogram whose buckets are still coming; -1 if there is none. */
    private int openMetric = -1;

    private int openHistogram;

    ProtobufExposition(OutputStream out, String traceIdLabel) {
        this.out = out;
        this.traceIdLabel = traceIdLabel.getBytes(StandardCharsets.UTF_8);
    }

    @Override
    public void begin(long timeMillis) {}

    @Override
    public void family(String name, MetricType newType, String newHelp) {
        endFamily();
        family = name;
        type = newType;
        help = newHelp;
        text(FAMILY_NAME, LegacyPrometheusNames.metric(name));
        text(FAMILY_HELP, help);
        message.varint(
                FAMILY_TYPE,
                switch (newType) {
                    case COUNTER -> 0;
                    case GAUGE -> 1;
                    case HISTOGRAM -> 4;
                });
    }

    private void text(int field, String text) {
        message.bytes(field, text.getBytes(StandardCharsets.UTF_8));
    }

    @Override
    public void sample(Labels labels, double value, SeriesExemplar exemplar) {
        if (type == MetricType.HISTOGRAM) {
            classic(labels, value, exemplar);
            return;
        }
        int metric = metric(labels);
        int number = message.begin(type == MetricType.COUNTER ? METRIC_COUNTER : METRIC_GAUGE);
        message.fixed64(NUMBER, Double.doubleToRawLongBits(value));
        if (type == MetricType.COUNTER && exemplar != null) {
            exemplar(COUNTER_EXEMPLAR, exemplar);
        }
        message.end(number);
        message.end(metric);
    }

    private int metric(Labels labels) {
        metrics++;
        int metric = message.begin(FAMILY_METRIC);
        SymbolTable texts = labels.texts();
        for (int i = 0; i < labels.size(); i++) {
            String name = texts.text(labels.name(i));
            if (!name.equals("__name__") && !name.equals("le")) {
                int label = message.begin(METRIC_LABEL);
                text(NAME, LegacyPrometheusNames.label(name));
                int at = message.room(VALUE, texts.length(labels.value(i)));
                texts.copy(labels.value(i), message.array(), at);
                message.end(label);
            }
        }
        return metric;
    }

    /** Writes one part of a classic histogram; the first part is the sum. */
    private void classic(Labels labels, double value, SeriesExemplar exemplar) {
        String part = value(labels, "__name__").substring(family.length());
        switch (part) {
            case "_sum" -> {
                endHistogram();
                beginHistogram(labels);
                message.fixed64(HISTOGRAM_SUM, Double.doubleToRawLongBits(value));
            }
            case "_count" -> message.varint(HISTOGRAM_COUNT, Math.round(value));
            default -> {
                String bound = value(labels, "le");
                int bucket = message.begin(HISTOGRAM_BUCKET);
                message.varint(BUCKET_COUNT, Math.round(value));
                message.fixed64(
                        BUCKET_BOUND,
                        Double.doubleToRawLongBits(
                                bound.equals("+Inf")
                                        ? Double.POSITIVE_INFINITY
                                        : Double.parseDouble(bound)));
                if (exemplar != null) {
                    exemplar(BUCKET_EXEMPLAR, exemplar);
                }
                message.end(bucket);
            }
        }
    }

    private static String value(Labels labels, String name) {
        for (int i = 0; i < labels.size(); i++) {
            if (labels.texts().text(labels.name(i)).equals(name)) {
                return labels.texts().text(labels.value(i));
            }
        }
        throw new IllegalArgumentException(labels + " has no label " + name);
    }

    private void beginHistogram(Labels labels) {
        openMetric = metric(labels);
        openHistogram = message.begin(METRIC_HISTOGRAM);
    }

    private void endHistogram() {
        if (openMetric >= 0) {
            message.end(openHistogram);
            message.end(openMetric);
            openMetric = -1;
        }
    }

    @Override
    public void histogram(
            Labels labels, NativeHistogram histogram, List<SeriesExemplar> exemplars) {
        if (openMetric < 0) {
            beginHistogram(labels);
            message.fixed64(HISTOGRAM_SUM, Double.doubleToRawLongBits(histogram.sum()));
        }
        // Takes the place of the classic one, which may differ after rounding.
        message.varint(HISTOGRAM_COUNT, histogram.count());
        message.varint(HISTOGRAM_SCHEMA, NativeHistogramSpans.zigZag(histogram.schema()));
        message.fixed64(
                HISTOGRAM_ZERO_THRESHOLD, Double.doubleToRawLongBits(histogram.zeroThreshold()));
        message.varint(HISTOGRAM_ZERO_COUNT, histogram.zeroCount());
        NativeHistogramSpans.write(
                message, HISTOGRAM_POSITIVE_SPAN, HISTOGRAM_POSITIVE_DELTA, histogram);
        exemplars.forEach(exemplar -> exemplar(HISTOGRAM_EXEMPLAR, exemplar));
        endHistogram();
    }

    private void exemplar(int field, SeriesExemplar exemplar) {
        int one = message.begin(field);
        int label = message.begin(EXEMPLAR_LABEL);
        message.bytes(NAME, traceIdLabel);
        text(VALUE, exemplar.traceId().toTrimmedHex());
        message.end(label);
        message.fixed64(EXEMPLAR_VALUE, Double.doubleToRawLongBits(exemplar.value()));
        int time = message.begin(EXEMPLAR_TIMESTAMP);
        message.varint(SECONDS, exemplar.timeMillis() / 1000);
        message.varint(NANOS, exemplar.timeMillis() % 1000 * 1_000_000);
        message.end(time);
        message.end(one);
    }

    /** Scrapers detect stale series themselves. */
    @Override
    public void stale(Labels labels) {}

    private void endFamily() {
        endHistogram();
        if (metrics > 0) {
            byte[] length = new byte[5];
            try {
                out.write(length, 0, Varint.put(length, 0, message.size()));
                out.write(message.array(), 0, message.size());
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
        message.clear();
        metrics = 0;
    }

    @Override
    public void flush() {
        if (message.size() >= MAX_MESSAGE_BYTES) {
            family(family, type, help);
        }
        try {
            out.flush();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public void end() {
        endFamily();
    }
}
