package io.tempo.querier.frontend;

import io.tempo.core.traceql.metrics.MetricsPlan;
import io.tempo.querier.job.PlannedJob;
import io.tempo.querier.job.QueryPlugin;
import io.tempo.querier.plan.WeightedScans;

import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * Samples the scans of a metrics query that has the hint {@code scan_traces}. A good sample needs
 * statistics about the blocks that only the diagnosis stores: their errors, and their traces over
 * time.
 */
public interface SamplerPlugin extends QueryPlugin {

    Supplier<SamplerPlugin> INSTANCE = QueryPlugin.lazily(SamplerPlugin.class);

    /**
     * Draws a sample of scans that are ordered by time, and may run jobs to do so. Returns nothing
     * if all scans together have at most {@code maxTraces} traces.
     */
    Optional<WeightedScans> sample(
            QuerySession session, List<PlannedJob> scans, MetricsPlan plan, long maxTraces)
            throws InterruptedException;
}
