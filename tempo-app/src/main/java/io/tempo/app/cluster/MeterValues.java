package io.tempo.app.cluster;

import io.micrometer.core.instrument.Meter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;

import java.util.Collection;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/** Reads metrics by name, without visiting the registry's other meters. Thread-safe. */
final class MeterValues {

    private final MeterRegistry registry;
    private final Map<String, Map<Meter.Id, Meter>> byName = new ConcurrentHashMap<>();

    MeterValues(MeterRegistry registry) {
        this.registry = registry;
        registry.config()
                .onMeterAdded(meter -> ifWatched(meter, all -> all.put(meter.getId(), meter)))
                .onMeterRemoved(meter -> ifWatched(meter, all -> all.remove(meter.getId())));
    }

    private void ifWatched(Meter meter, Consumer<Map<Meter.Id, Meter>> change) {
        Optional.ofNullable(byName.get(meter.getId().getName())).ifPresent(change);
    }

    /** The series of a metric. Only the first call for a name searches the registry. */
    Collection<Meter> series(String name) {
        if (!byName.containsKey(name)) {
            Map<Meter.Id, Meter> found =
                    byName.computeIfAbsent(name, _ -> new ConcurrentHashMap<>());
            registry.find(name).meters().forEach(meter -> found.put(meter.getId(), meter));
        }
        return byName.get(name).values();
    }

    double sum(String name) {
        return sum(name, Tags.empty());
    }

    /** Returns the sum of a metric's series that have these labels. */
    double sum(String name, Tags labels) {
        return series(name).stream()
                .filter(meter -> labels.stream().allMatch(meter.getId().getTags()::contains))
                .mapToDouble(MeterValues::value)
                .sum();
    }

    /**
     * Returns a metric's maximum; NaN without a series, so that each comparison with a threshold is
     * false.
     */
    double max(String name) {
        double max = Double.NaN;
        for (Meter meter : series(name)) {
            double value = value(meter);
            max = (Double.isNaN(max) || value > max) ? value : max;
        }
        return max;
    }

    /** The values of a label in the series that are above 0, separated by commas. */
    String labelsOfPositive(String name, String label) {
        return series(name).stream()
                .filter(meter -> value(meter) > 0)
                .map(meter -> String.valueOf(meter.getId().getTag(label)))
                .distinct()
                .sorted()
                .collect(Collectors.joining(", "));
    }

    /** The value of a gauge or counter, or the count of a timer. */
    static double value(Meter meter) {
        return meter.measure().iterator().next().getValue();
    }
}
