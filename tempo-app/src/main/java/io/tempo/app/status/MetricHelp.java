package io.tempo.app.status;

import io.micrometer.core.instrument.Meter;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.config.MeterFilter;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.Properties;

/** Adds the help text from {@code metric-help.properties} to each meter. Thread-safe. */
public final class MetricHelp implements MeterFilter {

    private final Properties texts = new Properties();

    public MetricHelp() {
        try (InputStream in = MetricHelp.class.getResourceAsStream("metric-help.properties")) {
            texts.load(in);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public Meter.Id map(Meter.Id id) {
        // Prometheus' client appends the suffix to the name of a counter that lacks it.
        String text = texts.getProperty(id.getName(), texts.getProperty(id.getName() + "_total"));
        return text == null
                ? id
                : new Meter.Id(
                        id.getName(), Tags.of(id.getTags()), id.getBaseUnit(), text, id.getType());
    }
}
