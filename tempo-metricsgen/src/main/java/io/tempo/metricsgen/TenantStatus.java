package io.tempo.metricsgen;

import io.tempo.core.model.TenantId;
import io.tempo.metricsgen.processor.ProcessedSpanCounts;
import io.tempo.metricsgen.processor.UnmatchedService;
import io.tempo.metricsgen.registry.RegistryCounts;
import io.tempo.metricsgen.registry.SeriesRegistry;

import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * A tenant's generated metrics and skipped spans.
 *
 * @param settings the settings in use; empty if none were ever valid
 * @param problem why the configured settings are invalid; "" if they are valid
 * @param leftOut spans skipped because the queue was full
 * @param seriesByMetric the number of series of each metric
 */
record TenantStatus(
        TenantId tenant,
        Optional<GeneratorSettings> settings,
        String problem,
        ProcessedSpanCounts spans,
        long leftOut,
        Map<String, Long> seriesByMetric,
        RegistryCounts series,
        Map<String, SeriesRegistry.LabelCounts> labels,
        List<UnmatchedService> unmatched) {}
