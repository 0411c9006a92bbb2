package io.tempo.querier.facts.frontend;

import io.tempo.core.traceql.metrics.MetricsPlan;
import io.tempo.querier.facts.plan.ReadBudget;
import io.tempo.querier.facts.plan.ScanSample;
import io.tempo.querier.frontend.QuerySession;
import io.tempo.querier.frontend.SamplerPlugin;
import io.tempo.querier.job.PlannedJob;
import io.tempo.querier.plan.WeightedScans;

import java.util.List;
import java.util.Optional;

/** The plugin that draws a {@link ScanSample} for a metrics query. */
public final class MetricsSampler implements SamplerPlugin {

    @Override
    public Optional<WeightedScans> sample(
            QuerySession session, List<PlannedJob> scans, MetricsPlan plan, long maxTraces)
            throws InterruptedException {
        return FactPlanning.of(session)
                .decide(ReadBudget.DEFAULT, planner -> planner.sample(scans, plan, maxTraces));
    }
}
