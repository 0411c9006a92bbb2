package io.tempo.metricsgen.series;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;

/**
 * Records series by their text: {@code name{label="value"}}. Checks that the caller keeps the
 * contract of {@link SampleSink}.
 */
public class KeptSeries implements SampleSink {

    /** The series of one timestamp. */
    public record Moment(
            long timeMillis,
            Map<String, Double> values,
            Map<String, NativeHistogram> histograms,
            Map<String, List<SeriesExemplar>> exemplars,
            Set<String> ended) {}

    public final List<Moment> moments = new ArrayList<>();

    /** Type and help text of each family. */
    public final Map<String, String> families = new TreeMap<>();

    private final Map<String, Long> lastMoments = new HashMap<>();
    private Moment moment;
    private String family;

    /** The last moment. */
    public Moment last() {
        return moments.getLast();
    }

    /** The last values of the series whose text begins so, by the rest of the text. */
    public Map<String, Double> values(String start) {
        return last().values().entrySet().stream()
                .filter(e -> e.getKey().startsWith(start))
                .collect(
                        Collectors.toMap(
                                e -> e.getKey().substring(start.length()),
                                Map.Entry::getValue,
                                (a, b) -> a,
                                TreeMap::new));
    }

    @Override
    public void begin(long timeMillis) {
        assertThat(moment).isNull();
        moment =
                new Moment(
                        timeMillis,
                        new TreeMap<>(),
                        new TreeMap<>(),
                        new TreeMap<>(),
                        new TreeSet<>());
        family = null;
    }

    @Override
    public void family(String name, MetricType type, String help) {
        family = name;
        families.put(name, type + ": " + help);
    }

    @Override
    public void sample(Labels labels, double value, SeriesExemplar exemplar) {
        String series = text(labels);
        moment.values().put(series, value);
        if (exemplar != null) {
            moment.exemplars().put(series, List.of(exemplar));
        }
    }

    @Override
    public void histogram(
            Labels labels, NativeHistogram histogram, List<SeriesExemplar> exemplars) {
        String series = text(labels);
        moment.histograms().put(series, histogram);
        if (!exemplars.isEmpty()) {
            moment.exemplars().put(series, List.copyOf(exemplars));
        }
    }

    @Override
    public void stale(Labels labels) {
        moment.ended().add(text(labels));
    }

    @Override
    public void end() {
        moments.add(moment);
        moment = null;
    }

    private String text(Labels labels) {
        String name = null;
        List<String> others = new ArrayList<>();
        for (int i = 0; i < labels.size(); i++) {
            String value = labels.texts().text(labels.value(i));
            String label = labels.texts().text(labels.name(i));
            assertThat(label).isNotEmpty();
            assertThat(value).isNotEmpty();
            if (i > 0) {
                assertThat(labels.texts().compare(labels.name(i - 1), labels.name(i))).isNegative();
            }
            if (label.equals("__name__")) {
                name = value;
            } else {
                others.add(label + "=\"" + value + '"');
            }
        }
        assertThat(name).startsWith(family);
        String series = name + "{" + String.join(",", others) + "}";
        Long before = lastMoments.put(series, moment.timeMillis());
        assertThat(before == null || before < moment.timeMillis())
                .as("%s has one value at a time", series)
                .isTrue();
        return series;
    }
}
