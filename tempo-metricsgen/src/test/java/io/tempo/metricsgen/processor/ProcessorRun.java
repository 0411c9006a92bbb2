package io.tempo.metricsgen.processor;

import io.tempo.core.config.Config;
import io.tempo.core.config.loader.ConfigLoader;
import io.tempo.core.memory.MemoryAccount;
import io.tempo.metricsgen.registry.Registry;
import io.tempo.metricsgen.registry.RegistrySettings;
import io.tempo.metricsgen.series.KeptSeries;

import java.time.Duration;
import java.util.Map;

/** A tenant's processors, configured by YAML, and the series that they produce. */
final class ProcessorRun {

    private final Registry registry =
            new Registry(
                    new RegistrySettings(Map.of(), 900_000, 1024, 2048, false),
                    new MemoryAccount(1L << 30),
                    SentSpans.NOW);
    private final KeptSeries kept = new KeptSeries();
    final Processors processors;

    /**
     * @param names of the processors, with commas
     * @param yaml the content of block {@code metrics_generator.processor}
     */
    ProcessorRun(String names, String yaml) {
        this(names, "", yaml);
    }

    /**
     * @param sanitization of span names
     */
    ProcessorRun(String names, String sanitization, String yaml) {
        processors = new Processors(registry, settings(names, sanitization, yaml));
    }

    static ProcessorSettings settings(String names, String yaml) {
        return settings(names, "", yaml);
    }

    private static ProcessorSettings settings(String names, String sanitization, String yaml) {
        Config config =
                ConfigLoader.fromYaml(
                        """
                        overrides:
                          defaults:
                            metrics_generator: {processors: [%s], span_name_sanitization: "%s"}
                        metrics_generator:
                          processor: {%s}
                        """
                                .formatted(names, sanitization, yaml));
        return ProcessorSettings.of(
                config.metricsGenerator(), config.overrides().defaults().metricsGenerator());
    }

    ProcessorRun send(SentSpans spans) {
        processors.add(spans.batch(), Duration.ofSeconds(30));
        return this;
    }

    ProcessorRun later(long seconds) {
        registry.now(registry.nowMillis() + seconds * 1000);
        processors.expire();
        return this;
    }

    /** The series whose text begins so, by the rest of the text. */
    Map<String, Double> series(String start) {
        registry.collect(kept);
        return kept.values(start);
    }

    /** The estimated number of series with sanitized names. */
    long seriesWouldBe() {
        return registry.counts().seriesWouldBe();
    }

    /** The results other than series. */
    KeptSeries.Moment moment() {
        registry.collect(kept);
        return kept.last();
    }
}
