package io.tempo.metricsgen.scrape;

import io.tempo.metricsgen.series.Labels;
import io.tempo.metricsgen.series.LegacyPrometheusNames;
import io.tempo.metricsgen.series.MetricType;
import io.tempo.metricsgen.series.NativeHistogram;
import io.tempo.metricsgen.series.SampleSink;
import io.tempo.metricsgen.series.SeriesExemplar;
import io.tempo.metricsgen.series.SymbolTable;

import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;

/**
 * Series as text, a line each: in <a
 * href="https://prometheus.io/docs/instrumenting/exposition_formats/">Prometheus' format</a> or as
 * <a href="https://prometheus.io/docs/specs/om/open_metrics_spec/">OpenMetrics</a>. Not
 * thread-safe.
 */
final class TextExposition implements SampleSink {

    private static final String TOTAL = "_total";

    private final OutputStream out;
    private final boolean openMetrics;
    private final String traceIdLabel;
    private byte[] line = new byte[512];
    private int size;

    /** The table of the last labels, and the number that {@code __name__} has there. */
    private SymbolTable named;

    private int name;

    /** Whether the family has classic buckets, so that it needs no others. */
    private boolean classic;

    TextExposition(OutputStream out, boolean openMetrics, String traceIdLabel) {
        this.out = out;
        this.openMetrics = openMetrics;
        this.traceIdLabel = traceIdLabel;
    }

    @Override
    public void begin(long timeMillis) {}

    @Override
    public void family(String name, MetricType type, String help) {
        classic = false;
        String shown = LegacyPrometheusNames.metric(name);
        String shownType = type.name().toLowerCase(Locale.ROOT);
        if (openMetrics && type == MetricType.COUNTER) {
            if (name.endsWith(TOTAL)) {
                shown = shown.substring(0, shown.length() - TOTAL.length());
            } else {
                shownType = "unknown";
            }
        }
        text("# HELP " + shown + " ");
        escaped(help, openMetrics);
        text("\n# TYPE " + shown + " " + shownType);
        endLine();
    }

    @Override
    public void sample(Labels labels, double value, SeriesExemplar exemplar) {
        classic = true;
        series(labels, "", "");
        number(value);
        if (openMetrics && exemplar != null) {
            exemplar(exemplar);
        }
        endLine();
    }

    private void exemplar(SeriesExemplar exemplar) {
        text(" # {" + traceIdLabel + "=\"" + exemplar.traceId().toTrimmedHex() + "\"} ");
        number(exemplar.value());
        text(" %d.%03d".formatted(exemplar.timeMillis() / 1000, exemplar.timeMillis() % 1000));
    }

    @Override
    public void histogram(
            Labels labels, NativeHistogram histogram, List<SeriesExemplar> exemplars) {
        if (classic) {
            return;
        }
        series(labels, "_sum", "");
        number(histogram.sum());
        endLine();
        series(labels, "_count", "");
        number((double) histogram.count());
        endLine();
        series(labels, "_bucket", "le=\"+Inf\"");
        number((double) histogram.count());
        if (openMetrics && !exemplars.isEmpty()) {
            exemplar(exemplars.getLast());
        }
        endLine();
    }

    /** Scrapers detect stale series themselves. */
    @Override
    public void stale(Labels labels) {}

    @Override
    public void flush() {
        try {
            out.flush();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public void end() {
        if (openMetrics) {
            text("# EOF");
            endLine();
        }
    }

    /** Writes the name, the labels and the space after them. */
    private void series(Labels labels, String suffix, String lastLabel) {
        SymbolTable texts = labels.texts();
        if (texts != named) {
            named = texts;
            name = texts.intern("__name__");
        }
        for (int i = 0; i < labels.size(); i++) {
            if (labels.name(i) == name) {
                classicName(texts, labels.value(i), true);
            }
        }
        text(suffix);
        char before = '{';
        for (int i = 0; i < labels.size(); i++) {
            if (labels.name(i) != name) {
                character(before);
                classicName(texts, labels.name(i), false);
                character('=');
                character('"');
                value(texts, labels.value(i));
                character('"');
                before = ',';
            }
        }
        if (!lastLabel.isEmpty()) {
            character(before);
            text(lastLabel);
            before = ',';
        }
        text(before == '{' ? " " : "} ");
    }

    private void value(SymbolTable texts, int number) {
        int start = size;
        raw(texts, number);
        for (int i = start; i < size; i++) {
            if (line[i] == '\\' || line[i] == '"' || line[i] == '\n') {
                size = start;
                escaped(texts.text(number), true);
                return;
            }
        }
    }

    /**
     * Writes a name in its legacy form. Only configured names can be invalid, so most names cost
     * only the check.
     */
    private void classicName(SymbolTable texts, int number, boolean metric) {
        int start = size;
        raw(texts, number);
        for (int i = start; i < size; i++) {
            if (!LegacyPrometheusNames.isValid(line[i]) || (i == start && line[i] <= '9')) {
                size = start;
                String name = texts.text(number);
                text(
                        metric
                                ? LegacyPrometheusNames.metric(name)
                                : LegacyPrometheusNames.label(name));
                return;
            }
        }
    }

    private void raw(SymbolTable texts, int number) {
        reserve(texts.length(number));
        size = texts.copy(number, line, size);
    }

    private void escaped(String value, boolean quotes) {
        String text = value.replace("\\", "\\\\").replace("\n", "\\n");
        text(quotes ? text.replace("\"", "\\\"") : text);
    }

    private void number(double value) {
        if (value == Math.rint(value) && Math.abs(value) < 1e15) {
            text(Long.toString((long) value));
        } else if (Double.isInfinite(value)) {
            text(value > 0 ? "+Inf" : "-Inf");
        } else {
            text(Double.toString(value));
        }
    }

    private void text(String text) {
        byte[] utf8 = text.getBytes(StandardCharsets.UTF_8);
        reserve(utf8.length);
        System.arraycopy(utf8, 0, line, size, utf8.length);
        size += utf8.length;
    }

    private void character(char ascii) {
        reserve(1);
        line[size++] = (byte) ascii;
    }

    private void reserve(int more) {
        if (line.length - size < more) {
            line = Arrays.copyOf(line, Math.max(line.length * 2, size + more));
        }
    }

    private void endLine() {
        character('\n');
        try {
            out.write(line, 0, size);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        size = 0;
    }
}
