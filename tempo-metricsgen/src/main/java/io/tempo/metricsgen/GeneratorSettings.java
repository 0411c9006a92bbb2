package io.tempo.metricsgen;

import io.tempo.core.config.Config;
import io.tempo.core.config.MetricsGeneratorConfig;
import io.tempo.core.config.OverrideLimits;
import io.tempo.metricsgen.processor.ProcessorSettings;
import io.tempo.metricsgen.registry.RegistryLimits;

import java.time.Duration;

/**
 * A tenant's effective settings: its limits, with the configuration as fallback.
 *
 * @param slack spans that ended further from now than this are skipped
 * @param collectionInterval how often series are collected
 * @param collected whether collection is enabled
 */
record GeneratorSettings(
        ProcessorSettings processors,
        RegistryLimits limits,
        Duration slack,
        Duration collectionInterval,
        boolean collected) {

    static GeneratorSettings of(Config all, OverrideLimits tenant) {
        MetricsGeneratorConfig config = all.metricsGenerator();
        OverrideLimits.MetricsGenerator limits = tenant.metricsGenerator();

        boolean entities = config.limiterType().equals("entity");
        return new GeneratorSettings(
                ProcessorSettings.of(config, limits),
                new RegistryLimits(
                        entities ? 0 : limits.maxActiveSeries(),
                        entities ? limits.maxActiveEntities() : 0,
                        limits.maxCardinalityPerLabel()),
                either(limits.ingestionTimeRangeSlack(), config.metricsIngestionTimeRangeSlack()),
                either(limits.collectionInterval(), config.registry().collectionInterval()),
                !limits.disableCollection());
    }

    private static Duration either(Duration own, Duration all) {
        return own.isZero() ? all : own;
    }
}
