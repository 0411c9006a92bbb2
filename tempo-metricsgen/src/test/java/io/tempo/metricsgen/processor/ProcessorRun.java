package io.tempo.metricsgen.processor;

import io.tempo.core.config.Config;
import io.tempo.core.config.loader.ConfigLoader;
import io.tempo.core.memory.MemoryAccount;
import io.tempo.metricsgen.registry.RegistrySettings;
import io.tempo.metricsgen.registry.SeriesRegistry;
import io.tempo.metricsgen.series.KeptSeries;

import java.time.Duration;
import java.util.List;
import java.util.Map;

/** A tenant's processors, configured by YAML, and the series that they produce. */
final class ProcessorRun {

    private final SeriesRegistry registry;
    private final KeptSeries kept = new KeptSeries();
    final TenantProcessors processors;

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
        this(names, sanitization, yaml, new MemoryAccount(1L << 30));
    }

    ProcessorRun(String names, String sanitization, String yaml, MemoryAccount memory) {
        registry = registry(memory);
        processors = new TenantProcessors(registry, settings(names, sanitization, yaml));
    }

    static SeriesRegistry registry(MemoryAccount memory) {
        return new SeriesRegistry(
                new RegistrySettings(Map.of(), 900_000, 1024, 2048, false), memory, SentSpans.NOW);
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
        processors.add(spans.batch(), Duration.ofMinutes(10));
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

    /** The timestamps of a collection, including those of series that end. */
    List<KeptSeries.Moment> moments() {
        registry.collect(kept);
        return kept.moments;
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
